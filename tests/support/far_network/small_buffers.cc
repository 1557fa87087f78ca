// A library for LD_PRELOAD. It limits SO_RCVBUF and SO_SNDBUF as a kernel does whose net.core.rmem_max and wmem_max are
// 208 KiB, the default before Linux 6.18. A network namespace cannot change these two settings.

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" int setsockopt(int fd, int level, int name, const void* value, socklen_t size) noexcept {
  static constexpr int kBufferBytesMax = 208 << 10;
  const bool is_buffer = level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_SNDBUF) && size == sizeof(int);
  if (is_buffer && *static_cast<const int*>(value) > kBufferBytesMax) value = &kBufferBytesMax;
  return static_cast<int>(syscall(SYS_setsockopt, fd, level, name, value, size));
}
