#include "session/security/tls_stream.h"

#include <absl/strings/str_cat.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "log/base/check.h"
#include "session/security/distinguished_name.h"

namespace slipstream {
namespace {

constexpr size_t kTlsRecordBytes = 16 << 10;
// The records of one send. A connection keeps at most these while its socket is full.
constexpr int kRecordsPerSend = 8;
// A client reads this much from the socket at once. A server reads less: it wipes its buffer after each request.
// More costs more than it saves: before each record OpenSSL moves all that it has read ahead.
constexpr size_t kClientReadBytes = 50 << 10;

// Boost's base class has no virtual destructor, and needs none: the only object is static.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"
// Numbers are OpenSSL's packed error codes.
class TlsErrorCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "tls"; }
  std::string message(int value) const override {
    const char* const reason = ERR_reason_error_string(static_cast<unsigned long>(static_cast<unsigned int>(value)));
    return reason != nullptr ? absl::StrCat("TLS: ", reason) : "TLS error";
  }
};
#pragma GCC diagnostic pop

const TlsErrorCategory& TlsCategory() {
  static const TlsErrorCategory category;
  return category;
}

// Returns why a call failed that had no reason to wait for the socket.
boost::system::error_code TakeErrorCode() {
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  if (error == 0) return asio::error::eof;
  return {static_cast<int>(error), TlsCategory()};
}

// The bytes of a write that are not encrypted yet.
class Plaintext {
 public:
  explicit Plaintext(std::span<const asio::const_buffer> pieces) : pieces_(pieces) { Skip(0); }

  bool empty() const { return piece_.size() == 0; }

  // Encrypts the next TLS record; small pieces share one. Returns false if OpenSSL fails.
  bool EncryptRecord(SSL* ssl) {
    if (piece_.size() >= kTlsRecordBytes || pieces_.empty()) {
      const size_t size = std::min(piece_.size(), kTlsRecordBytes);
      const bool encrypted = Encrypt(ssl, asio::buffer(piece_, size));
      Skip(size);
      return encrypted;
    }
    std::array<std::byte, kTlsRecordBytes> record;
    size_t size = 0;
    while (size < record.size() && !empty()) {
      const size_t copied = asio::buffer_copy(asio::buffer(record) + size, piece_);
      size += copied;
      Skip(copied);
    }
    const bool encrypted = Encrypt(ssl, asio::buffer(record, size));
    explicit_bzero(record.data(), size);  // may hold a password
    return encrypted;
  }

 private:
  static bool Encrypt(SSL* ssl, asio::const_buffer bytes) {
    // The peer may have agreed on smaller records, and each call writes one.
    for (size_t written = 0; bytes.size() > 0; bytes += written)
      if (SSL_write_ex(ssl, bytes.data(), bytes.size(), &written) != 1) return false;
    return true;
  }

  void Skip(size_t bytes) {
    piece_ += bytes;
    for (; empty() && !pieces_.empty(); pieces_ = pieces_.subspan(1)) piece_ = pieces_.front();
  }

  asio::const_buffer piece_;                    // the rest of the present piece
  std::span<const asio::const_buffer> pieces_;  // after it
};

// Returns the names in a certificate, for an error: "broker1, *.example.org".
std::string NamesInCertificate(X509* certificate) {
  std::string names;
  auto* const found =
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(found); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(found, i);
    if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
    const ASN1_STRING* const text = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
    const auto* const bytes = ASN1_STRING_get0_data(text);
    const auto size = static_cast<size_t>(ASN1_STRING_length(text));
    std::string shown;
    if (name->type == GEN_DNS) {
      shown.assign(reinterpret_cast<const char*>(bytes), size);
    } else if (size == 4) {
      shown = absl::StrCat(bytes[0], ".", bytes[1], ".", bytes[2], ".", bytes[3]);
    } else {
      shown = "an IPv6 address";
    }
    absl::StrAppend(&names, names.empty() ? "" : ", ", shown);
  }
  GENERAL_NAMES_free(found);
  if (!names.empty()) return names;
  char common_name[256] = "nobody";
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, common_name, sizeof(common_name));
  return common_name;
}

// Keeps the names of a certificate that OpenSSL refuses: after the handshake it is gone.
int KeepRefusedNames(int accepted, X509_STORE_CTX* verification) {
  if (accepted == 1) return accepted;
  auto* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  X509* const certificate = X509_STORE_CTX_get0_cert(verification);
  if (certificate != nullptr) *static_cast<std::string*>(SSL_get_app_data(ssl)) = NamesInCertificate(certificate);
  return accepted;
}

std::string ExplainWrongCertificate(const std::string& names, long why, const std::string& host) {
  switch (why) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return absl::StrCat("its certificate is for ", names, ", not for ", host,
                          ": connect to it by a name in its certificate, or advertise one (advertised.listeners)");
    case X509_V_ERR_CERT_HAS_EXPIRED: return "its certificate has expired: renew it";
    case X509_V_ERR_CERT_NOT_YET_VALID: return "its certificate is not valid yet: is this machine's clock right?";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return "its certificate is from a CA that is not trusted: name the file of that CA's certificate in "
             "ssl.truststore.location";
    default: return absl::StrCat("its certificate is refused: ", X509_verify_cert_error_string(why));
  }
}

// The event loop that has had a handshake in its current pass. It expires when a posted handler has run.
thread_local std::weak_ptr<asio::any_io_executor> turn_taken_in;

// A handshake takes about a millisecond of computing. Waits until the event loop has looked for other requests since
// the last one, so that many new clients do not hold up those who are connected.
asio::awaitable<void> WaitForTurn(asio::any_io_executor executor) {
  const auto is_taken = [&executor] {
    const std::shared_ptr<asio::any_io_executor> taken = turn_taken_in.lock();
    return taken != nullptr && *taken == executor;
  };
  while (is_taken()) co_await asio::post(executor, asio::use_awaitable);
  auto turn = std::make_shared<asio::any_io_executor>(executor);
  turn_taken_in = turn;
  asio::post(executor, [turn = std::move(turn)] {});
}

}  // namespace

TlsStream::TlsStream(asio::ip::tcp::socket& socket, TlsContext context)
    : socket_(socket),
      below_(socket.native_handle()),
      context_(std::move(context)),
      ssl_(SSL_new(context_.get()), SSL_free) {
  SLIP_CHECK(ssl_ != nullptr);
  SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);  // 34 KB that an idle connection does not need
  boost::system::error_code ignored;
  socket_.native_non_blocking(true, ignored);
  BIO* const bio = below_.NewBio();
  SSL_set_bio(ssl_.get(), bio, bio);
}

TlsStream::~TlsStream() = default;

void TlsStream::Close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
}

asio::awaitable<boost::system::error_code> TlsStream::WaitFor(asio::ip::tcp::socket::wait_type direction) {
  auto [error] = co_await socket_.async_wait(direction, kAwait);
  // Closed while the end of the wait was queued: the descriptor may belong to another socket by now.
  if (!error && !socket_.is_open()) error = asio::error::operation_aborted;
  co_return error;
}

// Waits until the call that returned `result` can go on. Returns the reason if it never can.
asio::awaitable<boost::system::error_code> TlsStream::WaitAfter(int result) {
  const int system_error = errno;
  const int why = SSL_get_error(ssl_.get(), result);
  if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
    const auto direction =
        why == SSL_ERROR_WANT_READ ? asio::ip::tcp::socket::wait_read : asio::ip::tcp::socket::wait_write;
    co_return co_await WaitFor(direction);
  }
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  if (why == SSL_ERROR_SSL && error != 0) co_return boost::system::error_code(static_cast<int>(error), TlsCategory());
  if (why == SSL_ERROR_SYSCALL && system_error != 0)
    co_return boost::system::error_code(system_error, boost::system::system_category());
  co_return asio::error::eof;
}

asio::awaitable<absl::Status> TlsStream::HandshakeWith(const std::string& host, bool verify_host_name) {
  SSL* const ssl = ssl_.get();
  boost::system::error_code no_address;
  asio::ip::make_address(host, no_address);
  if (no_address) SSL_set_tlsext_host_name(ssl, host.c_str());
  if (verify_host_name) {
    X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl);
    SLIP_CHECK((no_address ? X509_VERIFY_PARAM_set1_host(expected, host.c_str(), host.size())
                           : X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str())) == 1);
  }
  SSL_set_app_data(ssl, &refused_names_);
  SSL_set_verify(ssl, SSL_VERIFY_PEER, KeepRefusedNames);
  SSL_set_default_read_buffer_len(ssl, kClientReadBytes);
  SSL_set_connect_state(ssl);
  const absl::Status agreed = co_await Handshake();
  if (agreed.ok()) co_return agreed;
  const long wrong = SSL_get_verify_result(ssl);
  if (wrong != X509_V_OK) co_return absl::UnauthenticatedError(ExplainWrongCertificate(refused_names_, wrong, host));
  co_return agreed;
}

asio::awaitable<absl::Status> TlsStream::Accept() {
  SSL_set_accept_state(ssl_.get());
  const absl::Status accepted = co_await Handshake();
  if (absl::IsUnavailable(accepted) && BIO_number_read(SSL_get_rbio(ssl_.get())) == 0)
    co_return absl::CancelledError("the client disconnected before the TLS handshake");
  co_return accepted;
}

std::optional<std::string> TlsStream::PeerSubject() const {
  const X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  if (certificate == nullptr) return std::nullopt;
  return DistinguishedName(*X509_get_subject_name(certificate));
}

asio::awaitable<absl::Status> TlsStream::Handshake() {
  for (;;) {
    ERR_clear_error();
    errno = 0;
    const int result = SSL_do_handshake(ssl_.get());
    if (result == 1) co_return absl::OkStatus();
    boost::system::error_code error = co_await WaitAfter(result);
    if (!error && SSL_is_server(ssl_.get()) == 1) {
      co_await WaitForTurn(socket_.get_executor());
      if (!socket_.is_open()) error = asio::error::operation_aborted;  // as in WaitFor
    }
    if (!error) continue;
    if (std::string refused = ExplainTlsRefusal(error); !refused.empty()) co_return absl::UnauthenticatedError(refused);
    if (error == asio::error::eof || error == asio::error::connection_reset)
      co_return absl::UnavailableError(
          "the peer closed the connection during the TLS handshake: does this port speak TLS (security.protocol)?");
    if (!IsTlsError(error))
      co_return absl::UnavailableError(absl::StrCat("connection lost during the TLS handshake: ", error.message()));
    co_return absl::DataLossError(absl::StrCat("no TLS handshake: ", error.message()));
  }
}

asio::awaitable<TlsStream::IoResult> TlsStream::ReadSome(std::span<std::byte> bytes) { return ReadAtLeast(1, bytes); }

asio::awaitable<TlsStream::IoResult> TlsStream::Read(std::span<std::byte> bytes) {
  return ReadAtLeast(bytes.size(), bytes);
}

asio::awaitable<TlsStream::IoResult> TlsStream::ReadAtLeast(size_t bytes_min, std::span<std::byte> bytes) {
  size_t done = 0;
  while (done < bytes_min) {
    ERR_clear_error();
    errno = 0;
    int result = 1;
    // Each call returns one record. Those that OpenSSL has read ahead need no system call.
    while (result == 1 && done < bytes.size() && (done < bytes_min || SSL_has_pending(ssl_.get()) == 1)) {
      size_t read = 0;
      result = SSL_read_ex(ssl_.get(), bytes.data() + done, bytes.size() - done, &read);
      done += read;
    }
    if (result == 1 || (done >= bytes_min && SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_READ)) break;
    const boost::system::error_code error = co_await WaitAfter(result);
    if (error) co_return IoResult{error, done};
  }
  co_return IoResult{boost::system::error_code(), done};
}

asio::awaitable<TlsStream::IoResult> TlsStream::Write(std::span<const asio::const_buffer> pieces) {
  return Write(pieces, /*more_follows=*/false);
}

asio::awaitable<TlsStream::IoResult> TlsStream::Write(std::span<const asio::const_buffer> pieces, bool more_follows) {
  Plaintext plaintext(pieces);
  while (!plaintext.empty()) {
    // Another connection may have the descriptor's number by now.
    if (!socket_.is_open()) co_return IoResult{asio::error::operation_aborted, 0};
    below_.BeginCollecting();
    ERR_clear_error();
    bool encrypted = true;
    for (int i = 0; i < kRecordsPerSend && encrypted && !plaintext.empty(); ++i)
      encrypted = plaintext.EncryptRecord(ssl_.get());
    boost::system::error_code error = below_.SendCollected(encrypted && (more_follows || !plaintext.empty()));
    if (!encrypted) error = TakeErrorCode();
    while (!error && below_.has_unsent()) {
      error = co_await WaitFor(asio::ip::tcp::socket::wait_write);
      if (!error) error = below_.SendUnsent();
    }
    if (error) co_return IoResult{error, 0};
  }
  co_return IoResult{boost::system::error_code(), asio::buffer_size(pieces)};
}

void TlsStream::WipeWhatIsRead(bool wipe) {
  if (wipe) {
    SSL_set_options(ssl_.get(), SSL_OP_CLEANSE_PLAINTEXT);
  } else {
    SSL_clear_options(ssl_.get(), SSL_OP_CLEANSE_PLAINTEXT);
  }
}

TlsStream::Peek TlsStream::LookAhead() {
  ERR_clear_error();
  std::byte next;
  size_t peeked = 0;
  const int result = SSL_peek_ex(ssl_.get(), &next, 1, &peeked);
  const int why = SSL_get_error(ssl_.get(), result);
  ERR_clear_error();
  if (result == 1) return Peek::kBytes;
  return why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE ? Peek::kNothing : Peek::kEnd;
}

bool IsTlsError(const boost::system::error_code& error) { return error.category() == TlsCategory(); }

std::string ExplainTlsRefusal(const boost::system::error_code& error) {
  if (!IsTlsError(error)) return "";
  switch (ERR_GET_REASON(static_cast<unsigned long>(static_cast<unsigned int>(error.value())))) {
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED: return "it requires a client certificate: set ssl.keystore.location";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_TLSV1_ALERT_ACCESS_DENIED:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
      return absl::StrCat("it refuses our certificate (", error.message(),
                          "): set ssl.keystore.location to a certificate that the broker trusts");
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "our certificate has expired: renew the one in ssl.keystore.location";
    default: return "";
  }
}

}  // namespace slipstream
