#include "session/own_sockets.h"

#include <sys/sendfile.h>

#include <csignal>
#include <ctime>

#include "log/io/open_files.h"

namespace slipstream {

boost::system::error_code AcceptOwnSocket(asio::ip::tcp::acceptor& acceptor, asio::ip::tcp::socket& socket) {
  boost::system::error_code error;
  const asio::ip::tcp protocol = acceptor.local_endpoint(error).protocol();
  if (error) return error;
  int descriptor = -1;
  do {
    descriptor = ::accept4(acceptor.native_handle(), nullptr, nullptr, SOCK_CLOEXEC);
  } while (descriptor < 0 && (errno == EINTR || errno == ECONNABORTED || errno == EPROTO));
  if (descriptor < 0) return {errno, boost::system::system_category()};
  socket.assign(protocol, descriptor, error);
  if (error) ::close(descriptor);
  return error;
}

std::string DescribeSocketError(const boost::system::error_code& error) {
  return error == asio::error::no_descriptors ? error.message() + "; " + DescribeOpenFilesLimit() : error.message();
}

ssize_t SendFileWithoutSignal(int socket, int file, off_t& at, size_t bytes) {
  sigset_t broken_pipe, before;
  sigemptyset(&broken_pipe);
  sigaddset(&broken_pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
  const ssize_t sent = ::sendfile(socket, file, &at, bytes);
  if (sigismember(&before, SIGPIPE) == 1) return sent;
  const int error = errno;
  const timespec at_once{};
  if (sent != static_cast<ssize_t>(bytes)) (void)::sigtimedwait(&broken_pipe, nullptr, &at_once);  // also after a part
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  errno = error;
  return sent;
}

}  // namespace slipstream
