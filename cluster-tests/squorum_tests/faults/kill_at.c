// Kills the process just before its Nth call that publishes or removes a file. N is the value of
// KILL_AT_FILE_CHANGE, and the first call has the number 1.
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static atomic_long calls;

static void count(void) {
    const char *limit = getenv("KILL_AT_FILE_CHANGE");
    if (limit != NULL && atomic_fetch_add(&calls, 1) + 1 >= atol(limit)) {
        raise(SIGKILL);
    }
}

int rename(const char *from, const char *to) {
    count();
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int unlink(const char *path) {
    count();
    return unlinkat(AT_FDCWD, path, 0);
}
