/* Opens the files that describe control groups below the directory CGROUP_FILES. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

static int open_with(const char *symbol, const char *path, int flags, int mode) {
  int (*real)(const char *, int, ...) = dlsym(RTLD_NEXT, symbol);
  if (fnmatch("/@(sys/fs/cgroup/*|proc/self/cgroup|proc/self/mountinfo)", path, FNM_EXTMATCH) != 0)
    return real(path, flags, mode);
  char mock[PATH_MAX];
  snprintf(mock, sizeof mock, "%s%s", getenv("CGROUP_FILES"), path);
  return real(mock, flags, mode);
}

int open(const char *path, int flags, int mode) { return open_with("open", path, flags, mode); }
int open64(const char *path, int flags, int mode) { return open_with("open64", path, flags, mode); }
