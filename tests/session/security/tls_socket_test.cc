#include "session/security/tls_socket.h"

#include <gtest/gtest.h>
#include <openssl/bio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>

namespace slipstream {
namespace {

class TlsSocketTest : public ::testing::Test {
 protected:
  ~TlsSocketTest() override {
    BIO_free(bio_);
    for (const int end : ends_) ::close(end);
  }

  static std::array<int, 2> Connect() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    return ends;
  }
  int Write(const std::string& bytes) { return BIO_write(bio_, bytes.data(), static_cast<int>(bytes.size())); }
  std::string Receive() {
    std::string bytes(1 << 20, '\0');
    const ssize_t received = ::recv(ends_[1], bytes.data(), bytes.size(), 0);
    return received < 0 ? "" : bytes.substr(0, static_cast<size_t>(received));
  }

  const std::array<int, 2> ends_ = Connect();
  TlsSocket socket_{ends_[0]};
  BIO* const bio_ = socket_.NewBio();
};

TEST_F(TlsSocketTest, CollectedRecordsAreSentTogether) {
  socket_.BeginCollecting();
  EXPECT_EQ(Write("one"), 3);
  EXPECT_EQ(Write("two"), 3);
  EXPECT_EQ(Receive(), "");
  EXPECT_FALSE(socket_.SendCollected(/*more_follows=*/false));
  EXPECT_EQ(Receive(), "onetwo");
}

TEST_F(TlsSocketTest, AFullSocketKeepsTheOrderOfBytes) {
  const int buffer_bytes = 4096;
  ASSERT_EQ(::setsockopt(ends_[0], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes)), 0);
  std::string records;
  for (int i = 0; i < 20'000; ++i) records += std::to_string(i);
  socket_.BeginCollecting();
  Write(records);
  ASSERT_FALSE(socket_.SendCollected(/*more_follows=*/false));
  ASSERT_TRUE(socket_.has_unsent());
  std::string received = Receive();
  EXPECT_EQ(Write("alert"), -1);
  EXPECT_TRUE(BIO_should_retry(bio_));
  while (socket_.has_unsent()) {
    ASSERT_FALSE(socket_.SendUnsent());
    received += Receive();
  }
  EXPECT_EQ(Write("alert"), 5);
  EXPECT_EQ(received + Receive(), records + "alert");
}

}  // namespace
}  // namespace slipstream
