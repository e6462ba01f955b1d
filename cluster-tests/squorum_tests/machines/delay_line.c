// The loop of delay_line.py. In Python, it would take CPU time from the nodes and wait for the GIL.
#define _GNU_SOURCE
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { NANOSECONDS = 1000000000, IPV4_DESTINATION = 16, IPV4_HEADER_BYTES = 20 };

struct packet {
    struct packet *next;
    int64_t due_ns;
    int tunnel;
    size_t size;
    char bytes[];
};

static int64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * NANOSECONDS + now.tv_nsec;
}

// Returns NULL if the packet is not an IPv4 packet for one of the addresses.
static struct packet *read_packet(int source, int count, const int *tunnels, const char *addresses) {
    char bytes[1 << 16];
    ssize_t size = read(source, bytes, sizeof bytes);
    if (size < IPV4_HEADER_BYTES || bytes[0] >> 4 != 4) return NULL;
    for (int i = 0; i < count; i++) {
        if (memcmp(bytes + IPV4_DESTINATION, addresses + 4 * i, 4) != 0) continue;
        struct packet *packet = malloc(sizeof *packet + size);
        if (packet == NULL) return NULL;
        *packet = (struct packet){.tunnel = tunnels[i], .size = size};
        memcpy(packet->bytes, bytes, size);
        return packet;
    }
    return NULL;
}

// Runs until `stop` is readable. `addresses` holds four bytes for each tunnel.
void run(int count, const int *tunnels, const char *addresses, volatile double *seconds, int stop) {
    struct pollfd sources[count + 1];
    for (int i = 0; i <= count; i++) {
        sources[i] = (struct pollfd){.fd = i < count ? tunnels[i] : stop, .events = POLLIN};
    }
    struct packet *first = NULL, *last = NULL;
    while (first != NULL || !sources[count].revents) {
        int64_t wait_ns = first == NULL ? NANOSECONDS : first->due_ns - now_ns();
        if (wait_ns <= 0 || sources[count].revents) {
            struct packet *packet = first;
            first = packet->next;
            // A network may drop packets, and does so for devices that are full.
            (void)!write(packet->tunnel, packet->bytes, packet->size);
            free(packet);
            continue;
        }
        struct timespec wait = {wait_ns / NANOSECONDS, wait_ns % NANOSECONDS};
        if (ppoll(sources, count + 1, &wait, NULL) <= 0) continue;
        for (int i = 0; i < count; i++) {
            if (!sources[i].revents) continue;
            struct packet *packet = read_packet(tunnels[i], count, tunnels, addresses);
            if (packet == NULL) continue;
            packet->due_ns = now_ns() + (int64_t)(*seconds * NANOSECONDS);
            *(first == NULL ? &first : &last->next) = packet;
            last = packet;
        }
    }
}
