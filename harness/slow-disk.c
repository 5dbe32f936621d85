/* A library for LD_PRELOAD that slows down or stalls file calls. slow-disk.ts describes its settings. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define DESCRIPTORS_MAX 65536

typedef long (*call)(long, long, long, long, long, long, long);
static atomic_llong unsynced_bytes[DESCRIPTORS_MAX];
static long long fsync_us, bytes_per_second;
static const volatile int *shared_fsync_us;
static const char *stall_directory, *stalled_paths;

__attribute__((constructor)) static void configure(void) {
    fsync_us = atoll(getenv("DISK_FSYNC_US") ?: "0");
    bytes_per_second = atoll(getenv("DISK_BYTES_PER_SECOND") ?: "0");
    stall_directory = getenv("DISK_STALL_DIRECTORY");
    stalled_paths = getenv("DISK_STALLED_PATHS");
    if (!getenv("DISK_FSYNC_FILE")) return;
    int file = open(getenv("DISK_FSYNC_FILE"), O_RDONLY);
    shared_fsync_us = mmap(NULL, sizeof(int), PROT_READ, MAP_SHARED, file, 0);
    close(file);
}

static void pause_us(long long us) {
    struct timespec left = {us / 1000000, us % 1000000 * 1000};
    while (us > 0 && nanosleep(&left, &left) == -1 && errno == EINTR) {}
}

static void on_path(const char *kind, long path) {
    char marker[4096], thread[16] = "";
    if (!stall_directory || !path || fnmatch(stalled_paths, (const char *)path, 0) != 0) return;
    prctl(PR_GET_NAME, thread);
    if (strcmp(thread, "libuv-worker") != 0) dprintf(2, "%d blocks on %s: %s\n", getpid(), kind, (const char *)path);
    snprintf(marker, sizeof marker, "%s/%s", stall_directory, kind);
    if (faccessat(AT_FDCWD, marker, F_OK, 0) != 0) return;
    dprintf(2, "%d stalls in %s: %s\n", getpid(), kind, (const char *)path);
    while (faccessat(AT_FDCWD, marker, F_OK, 0) == 0) pause_us(20000);
}

static void on_descriptor(const char *kind, int descriptor) {
    if (!stall_directory) return;
    char link[40], path[4096] = "";
    sprintf(link, "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof path - 1) > 0) on_path(kind, (long)path);
}

static void on_sync(int descriptor) {
    on_descriptor("sync", descriptor);
    long long bytes = atomic_exchange(&unsynced_bytes[(unsigned)descriptor % DESCRIPTORS_MAX], 0);
    pause_us((shared_fsync_us ? *shared_fsync_us : fsync_us) + (bytes_per_second ? bytes * 1000000 / bytes_per_second : 0));
}

/* A write to a file that was opened with O_DSYNC is also an fsync. */
static void on_write(int descriptor, long bytes) {
    on_descriptor("write", descriptor);
    unsynced_bytes[(unsigned)descriptor % DESCRIPTORS_MAX] += bytes;
    if (fcntl(descriptor, F_GETFL) & O_DSYNC) on_sync(descriptor);
}

/* All arguments of these functions are integers or pointers, so one signature serves for all. */
#define BEFORE(name, action) \
    long before_##name(long, long, long, long, long, long, long) __asm__(#name); \
    long before_##name(long a, long b, long c, long d, long e, long f, long g) { \
        static call next; \
        if (!next) next = (call)dlsym(RTLD_NEXT, #name); \
        action; \
        return next(a, b, c, d, e, f, g); \
    }

BEFORE(fsync, on_sync(a))
BEFORE(fdatasync, on_sync(a))
BEFORE(pwrite64, on_write(a, c))
BEFORE(pwritev, on_write(a, 0))
BEFORE(pwritev64, on_write(a, 0))
BEFORE(write, on_descriptor("write", a))
BEFORE(ftruncate64, on_descriptor("write", a))
BEFORE(read, on_descriptor("read", a))
BEFORE(pread64, on_descriptor("read", a))
BEFORE(open64, on_path("open", a))
BEFORE(mkdir, on_path("open", a))
BEFORE(scandir64, on_path("list", a))
BEFORE(statfs64, on_path("stat", a))
BEFORE(access, on_path("stat", a))
BEFORE(rename, on_path("rename", a))
BEFORE(unlink, on_path("remove", a))
/* Node makes these two calls without the C library's wrappers. */
BEFORE(syscall, a == SYS_statx ? on_path("stat", c) : a == SYS_close ? on_descriptor("close", b) : (void)0)
