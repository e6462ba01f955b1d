// Preloaded into a node: shifts its clocks by what a file says, also while it runs.
//
// The file holds two numbers of 64 bits, in nanoseconds: how far the wall clock is ahead, and for how
// long the machine has slept, which CLOCK_MONOTONIC does not count and CLOCK_BOOTTIME does.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL

static const int64_t true_clocks[2];
static const volatile int64_t *shifts = true_clocks;

__attribute__((constructor)) static void open_shifts(void) {
    const char *path = getenv("SQUORUM_TEST_CLOCKS");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return;
    void *mapped = mmap(NULL, sizeof true_clocks, PROT_READ, MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) shifts = mapped;
    close(file);
}

static struct timespec shifted(struct timespec time, int64_t by) {
    int64_t total = time.tv_sec * SECOND + time.tv_nsec + by;
    if (total < 0) total = 0;
    return (struct timespec){.tv_sec = total / SECOND, .tv_nsec = total % SECOND};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    static int (*next)(clockid_t, struct timespec *);
    if (!next) next = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
    int result = next(clock, time);
    if (result != 0) return result;
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) *time = shifted(*time, shifts[0]);
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE)
        *time = shifted(*time, -shifts[1]);
    return 0;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    (void)zone;
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    time->tv_sec = now.tv_sec;
    time->tv_usec = now.tv_nsec / 1000;
    return 0;
}

time_t time(time_t *result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (result) *result = now.tv_sec;
    return now.tv_sec;
}

// Deadlines are told to the kernel by the clocks that the program sees, and mean its own.

int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict deadline) {
    // A condition does not reveal its clock, but no machine has been running for 30 years. With the
    // wrong clock, jemalloc's background threads would never sleep.
    int is_monotonic = deadline->tv_sec < 1000000000;
    struct timespec real = shifted(*deadline, is_monotonic ? shifts[1] : -shifts[0]);
    clockid_t clock = is_monotonic ? CLOCK_MONOTONIC : CLOCK_REALTIME;
    return pthread_cond_clockwait(condition, mutex, clock, &real);
}

long syscall(long number, ...) {
    static long (*next)(long, ...);
    if (!next) next = (long (*)(long, ...))dlsym(RTLD_NEXT, "syscall");
    long a[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++) a[i] = va_arg(arguments, long);
    va_end(arguments);
    struct timespec deadline;
    if (number == SYS_futex && (a[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && a[3]) {
        int64_t by = a[1] & FUTEX_CLOCK_REALTIME ? -shifts[0] : shifts[1];
        deadline = shifted(*(const struct timespec *)a[3], by);
        a[3] = (long)&deadline;
    }
    return next(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
