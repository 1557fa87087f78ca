// Sockets that leave the process around them alone: programs that it starts do not inherit them, and they raise no
// signal. Asio's own calls set no close-on-exec flag, and setting it afterwards is too late for another thread's fork.
#pragma once

#include <sys/socket.h>
#include <sys/types.h>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>

#include <cerrno>
#include <cstddef>
#include <string>

#include "log/base/asio.h"

namespace slipstream {

// Opens a socket or an acceptor.
template <class Socket>
boost::system::error_code OpenOwnSocket(Socket& socket, const asio::ip::tcp& protocol) {
  const int descriptor = ::socket(protocol.family(), protocol.type() | SOCK_CLOEXEC, protocol.protocol());
  if (descriptor < 0) return {errno, boost::system::system_category()};
  boost::system::error_code error;
  socket.assign(protocol, descriptor, error);
  if (error) ::close(descriptor);
  return error;
}

// Accepts one connection. would_block: no client waits. REQUIRES: the acceptor does not block.
boost::system::error_code AcceptOwnSocket(asio::ip::tcp::acceptor& acceptor, asio::ip::tcp::socket& socket);

// Returns the error's message, and the remedy if the process has no free descriptor.
std::string DescribeSocketError(const boost::system::error_code& error);

// As sendfile, which has no flag against SIGPIPE.
ssize_t SendFileWithoutSignal(int socket, int file, off_t& at, size_t bytes);

}  // namespace slipstream
