#include "session/security/tls_socket.h"

#include <openssl/bio.h>
#include <sys/socket.h>

#include <cerrno>

#include "log/base/check.h"

namespace slipstream {
namespace {

// Encrypted bytes only. One buffer per thread stays in the CPU's cache, and an idle connection needs none.
thread_local std::vector<char> collected;

bool MayPass(ssize_t result) { return result < 0 && (errno == EAGAIN || errno == EINTR); }

long Control(BIO* bio, int command, long, void*) {
  if (command == BIO_CTRL_EOF) return BIO_test_flags(bio, BIO_FLAGS_IN_EOF) != 0 ? 1 : 0;
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

}  // namespace

BIO* TlsSocket::NewBio() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket without SIGPIPE");
    BIO_meth_set_read(made, ReadFor);
    BIO_meth_set_write(made, WriteFor);
    BIO_meth_set_ctrl(made, Control);
    return made;
  }();
  BIO* const bio = BIO_new(method);
  SLIP_CHECK(bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

int TlsSocket::ReadFor(BIO* bio, char* bytes, int size) {
  const auto& socket = *static_cast<const TlsSocket*>(BIO_get_data(bio));
  BIO_clear_flags(bio, BIO_FLAGS_RWS | BIO_FLAGS_SHOULD_RETRY | BIO_FLAGS_IN_EOF);
  const ssize_t received = ::recv(socket.descriptor_, bytes, static_cast<size_t>(size), 0);
  if (MayPass(received)) BIO_set_retry_read(bio);
  if (received == 0) BIO_set_flags(bio, BIO_FLAGS_IN_EOF);
  return static_cast<int>(received);
}

int TlsSocket::WriteFor(BIO* bio, const char* bytes, int size) {
  const auto& socket = *static_cast<const TlsSocket*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (socket.is_collecting_) {
    collected.insert(collected.end(), bytes, bytes + size);
    return size;
  }
  if (socket.has_unsent()) {  // a read may write an alert, which must not overtake earlier records
    BIO_set_retry_write(bio);
    return -1;
  }
  const ssize_t sent = ::send(socket.descriptor_, bytes, static_cast<size_t>(size), MSG_NOSIGNAL);
  if (MayPass(sent)) BIO_set_retry_write(bio);
  return static_cast<int>(sent);
}

void TlsSocket::BeginCollecting() {
  SLIP_CHECK(!has_unsent());
  collected.clear();
  is_collecting_ = true;
}

boost::system::error_code TlsSocket::SendCollected(bool more_follows) {
  is_collecting_ = false;
  std::span<const char> bytes = collected;
  const boost::system::error_code error = Send(bytes, more_follows ? MSG_MORE : 0);
  if (!error) unsent_.assign(bytes.begin(), bytes.end());
  unsent_from_ = 0;
  return error;
}

boost::system::error_code TlsSocket::SendUnsent() {
  std::span<const char> bytes = std::span(unsent_).subspan(unsent_from_);
  const boost::system::error_code error = Send(bytes, 0);
  unsent_from_ = unsent_.size() - bytes.size();
  if (error || bytes.empty()) unsent_ = std::vector<char>();
  return error;
}

boost::system::error_code TlsSocket::Send(std::span<const char>& bytes, int flags) const {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL | flags);
    if (sent >= 0) {
      bytes = bytes.subspan(static_cast<size_t>(sent));
    } else if (errno == EAGAIN) {
      break;
    } else if (errno != EINTR) {
      return {errno, boost::system::system_category()};
    }
  }
  return {};
}

}  // namespace slipstream
