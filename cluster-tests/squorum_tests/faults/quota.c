// Preloaded into a node: writes below one directory fail with EDQUOT while a file exists.
//
// SQUORUM_TEST_QUOTA_DIRECTORY is that directory, and SQUORUM_TEST_QUOTA_SWITCH is the file.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_over_quota(int file) {
    const char *directory = getenv("SQUORUM_TEST_QUOTA_DIRECTORY");
    const char *exceeded = getenv("SQUORUM_TEST_QUOTA_SWITCH");
    if (!directory || !exceeded || access(exceeded, F_OK) != 0) return 0;
    char link[32], path[PATH_MAX] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) < 0) return 0;
    errno = EDQUOT;
    return strncmp(path, directory, strlen(directory)) == 0;
}

#define LIMIT(name, parameters, arguments)                                  \
    ssize_t name parameters {                                               \
        static ssize_t (*next) parameters;                                  \
        if (!next) next = (ssize_t (*) parameters)dlsym(RTLD_NEXT, #name);  \
        return is_over_quota(file) ? -1 : next arguments;                   \
    }

LIMIT(write, (int file, const void *data, size_t bytes), (file, data, bytes))
LIMIT(writev, (int file, const struct iovec *parts, int count), (file, parts, count))
LIMIT(pwrite, (int file, const void *data, size_t bytes, off_t at), (file, data, bytes, at))
LIMIT(pwrite64, (int file, const void *data, size_t bytes, off64_t at), (file, data, bytes, at))
