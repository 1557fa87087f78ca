// The socket below a TlsStream, as OpenSSL reads and writes it. It sends several TLS records with one system call.
#pragma once

#include <boost/system/error_code.hpp>

#include <cstddef>
#include <span>
#include <vector>

struct bio_st;  // BIO

namespace slipstream {

// Used on one thread. Writing to a lost connection does not raise SIGPIPE.
class TlsSocket {
 public:
  // `descriptor`: of a non-blocking socket.
  explicit TlsSocket(int descriptor) : descriptor_(descriptor) {}
  TlsSocket(const TlsSocket&) = delete;
  TlsSocket& operator=(const TlsSocket&) = delete;

  // Returns a new BIO for this socket. The caller owns it, and frees it before this ends.
  bio_st* NewBio();

  // Collects the records that OpenSSL writes from now on, in a buffer that all sockets of the thread share.
  // REQUIRES: !has_unsent(); SendCollected follows before the thread runs anything else.
  void BeginCollecting();
  // Sends the collected records, and keeps those bytes that the socket does not take now. `more_follows`: the kernel
  // may hold back an incomplete packet until the next call.
  boost::system::error_code SendCollected(bool more_follows);
  bool has_unsent() const { return !unsent_.empty(); }
  boost::system::error_code SendUnsent();

 private:
  static int ReadFor(bio_st* bio, char* bytes, int size);
  static int WriteFor(bio_st* bio, const char* bytes, int size);
  // Removes from `bytes` what the socket has taken.
  boost::system::error_code Send(std::span<const char>& bytes, int flags) const;

  const int descriptor_;
  bool is_collecting_ = false;
  std::vector<char> unsent_;  // has memory only while the socket is full
  size_t unsent_from_ = 0;
};

}  // namespace slipstream
