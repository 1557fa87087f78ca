// A library for LD_PRELOAD. Reads fail with EIO in files whose path begins with $BAD_PATH. Writes fail with ENOSPC
// while the file $FULL_WHILE exists.

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pread(int file, void* into, size_t count, off_t at) {
  const char* const bad = getenv("BAD_PATH");
  char name[64], path[4096] = "";
  snprintf(name, sizeof name, "/proc/self/fd/%d", file);
  if (bad == NULL || readlink(name, path, sizeof path - 1) < 0 || strncmp(path, bad, strlen(bad)) != 0)
    return syscall(SYS_pread64, file, into, count, at);
  errno = EIO;
  return -1;
}

ssize_t pwrite(int file, const void* from, size_t count, off_t at) {
  const char* const filler = getenv("FULL_WHILE");
  if (filler == NULL || access(filler, F_OK) != 0) return syscall(SYS_pwrite64, file, from, count, at);
  errno = ENOSPC;
  return -1;
}
