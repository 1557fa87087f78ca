// TLS over a connected socket.
#pragma once

#include <absl/status/status.h>

#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "log/base/asio.h"
#include "session/network.h"
#include "session/security/tls_context.h"
#include "session/security/tls_socket.h"

struct ssl_st;  // SSL

namespace slipstream {

// Closing the socket ends running calls too. A message of TLS, such as "certificate required", is an error code.
class TlsStream final : public ByteStream {
 public:
  // `socket` outlives this.
  TlsStream(asio::ip::tcp::socket& socket, TlsContext context);
  ~TlsStream() override;

  // Agrees on a key with a server, whose certificate must be valid for `host`, unless that is not to be verified.
  // kUnauthenticated: the certificate is wrong, or the server wants another one of ours; the message says what to do.
  asio::awaitable<absl::Status> HandshakeWith(const std::string& host, bool verify_host_name);
  // Agrees on a key with a client.
  asio::awaitable<absl::Status> Accept();

  asio::awaitable<IoResult> Read(std::span<std::byte> bytes) override;
  // Returns as soon as there is something.
  asio::awaitable<IoResult> ReadSome(std::span<std::byte> bytes);
  // Sends small pieces together in one TLS record, and several records with one system call. One write at a time.
  asio::awaitable<IoResult> Write(std::span<const asio::const_buffer> pieces) override;
  // Writes as above. With `more_follows` the kernel may hold back the last bytes until the next write.
  asio::awaitable<IoResult> Write(std::span<const asio::const_buffer> pieces, bool more_follows);
  void Close() override;

  // Returns whose certificate the other side has sent ("CN=writer,O=Example"); nullopt: it has sent none.
  std::optional<std::string> PeerSubject() const;

  // Sets whether OpenSSL overwrites its own copy of the bytes that are read. A server starts with true.
  void WipeWhatIsRead(bool wipe);

  enum class Peek { kNothing, kBytes, kEnd };
  // Looks what has arrived, without waiting.
  Peek LookAhead();

 private:
  asio::awaitable<boost::system::error_code> WaitFor(asio::ip::tcp::socket::wait_type direction);
  asio::awaitable<boost::system::error_code> WaitAfter(int result);
  asio::awaitable<absl::Status> Handshake();
  asio::awaitable<IoResult> ReadAtLeast(size_t bytes_min, std::span<std::byte> bytes);

  asio::ip::tcp::socket& socket_;
  TlsSocket below_;
  TlsContext context_;
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> ssl_;
  std::string refused_names_;  // in the certificate that was refused
};

// Returns true for an error code that stands for a message of TLS, not of the system.
bool IsTlsError(const boost::system::error_code& error);
// Explains why a server ended the connection before it served anything: it may want another certificate than ours.
// Empty: for a reason that has nothing to do with certificates.
std::string ExplainTlsRefusal(const boost::system::error_code& error);

}  // namespace slipstream
