// The least that any follower does: fetches from a leader, checks the CRC of each batch, and writes the responses to a
// file. It has no logs, indexes, sessions or errors, so its rate is about the most that a real follower can reach.
// For scripts/compare.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <semaphore>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "log/base/rounding.h"
#include "log/io/aligned_buffer.h"
#include "log/record/record_batch.h"
#include "session/wire/codec.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {
namespace {

constexpr int16_t kVersion = 11;                 // the last one without topic ids and tagged fields
constexpr size_t kBeyondRequestBytes = 2 << 20;  // a response may end with a batch that is larger than what was asked
constexpr size_t kDirectBuffers = 4;

struct Job {
  int port = 0;
  std::string topic;
  int partitions = 0, connections = 0;
  int32_t response_bytes = 0;
  bool is_direct = false;
  std::string file;  // each connection adds its number
  off_t file_bytes = 0;
};

void Require(bool done, const char* what) {
  if (done) return;
  std::perror(what);
  std::_Exit(1);
}

// Fetches some partitions from their beginning to their high watermark.
class Fetcher {
 public:
  Fetcher(const Job& job, int number) : peer_(::socket(AF_INET, SOCK_STREAM, 0)) {
    const int yes = 1;
    ::setsockopt(peer_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(job.port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    Require(::connect(peer_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0, "connect");
    request_.max_bytes = job.response_bytes;
    request_.topics.emplace_back().topic = job.topic;
    for (int partition = number; partition < job.partitions; partition += job.connections) {
      FetchPartition& asked = wanted().emplace_back();
      asked.partition = partition;
      asked.fetch_offset = Offset{0};
      asked.partition_max_bytes = job.response_bytes;
    }
    Send();
  }

  // Receives a response, asks for the next one, and checks the batches. Returns its size; 0: all was fetched.
  size_t Next(std::span<std::byte> into) {
    if (wanted().empty()) return 0;
    std::array<std::byte, 4> prefix{};
    Receive(prefix);
    const std::span<std::byte> frame = into.first(static_cast<size_t>(ReadBigEndian<int32_t>(prefix, 0)));
    Receive(frame);
    Require(DecodeResponse(frame, kVersion, 0, response_).ok() && response_.responses.size() == 1, "decode");
    batches_.clear();
    for (const PartitionData& data : response_.responses.front().partitions) Advance(data);
    if (!wanted().empty()) Send();
    for (const RecordBatchView& batch : batches_) Require(batch.CrcValid(), "CRC");
    return frame.size();
  }

 private:
  std::vector<FetchPartition>& wanted() { return request_.topics.front().partitions; }

  void Advance(const PartitionData& data) {
    Require(data.error_code == KafkaError::kNone, "fetch");
    const auto asked = std::ranges::find(wanted(), data.partition_index, &FetchPartition::partition);
    BatchWalker walker(data.records.bytes);
    while (walker.Next()) asked->fetch_offset = batches_.emplace_back(walker.batch()).next_offset();
    Require(walker.status().ok(), "batches");
    if (asked->fetch_offset >= data.high_watermark) wanted().erase(asked);
  }

  void Send() {
    Require(EncodeRequestInto(request_, kVersion, 0, "bare", encoded_).ok(), "encode");
    Require(::send(peer_, encoded_.bytes.data(), encoded_.bytes.size(), 0) == std::ssize(encoded_.bytes), "send");
  }

  void Receive(std::span<std::byte> into) const {
    Require(::recv(peer_, into.data(), into.size(), MSG_WAITALL) == std::ssize(into), "recv");
  }

  const int peer_;
  FetchRequest request_;
  FetchResponse response_;
  EncodedFrame encoded_;
  std::vector<RecordBatchView> batches_;
};

void CopyBuffered(Fetcher& fetcher, int file, size_t buffer_bytes) {
  AlignedBuffer buffer(buffer_bytes);
  while (const size_t size = fetcher.Next(buffer.span()))
    Require(::write(file, buffer.data(), size) == static_cast<ssize_t>(size), "write");
}

// Another thread waits for the disk meanwhile.
void CopyDirect(Fetcher& fetcher, int file, size_t buffer_bytes) {
  std::array<std::unique_ptr<AlignedBuffer>, kDirectBuffers> buffers;
  std::array<size_t, kDirectBuffers> sizes{};
  for (auto& buffer : buffers) buffer = std::make_unique<AlignedBuffer>(buffer_bytes);
  std::counting_semaphore<kDirectBuffers> free(kDirectBuffers), full(0);
  const std::jthread writer([&] {
    for (size_t i = 0;; i = (i + 1) % kDirectBuffers) {
      full.acquire();
      if (sizes[i] == 0) return;
      Require(::write(file, buffers[i]->data(), sizes[i]) == static_cast<ssize_t>(sizes[i]), "write");
      free.release();
    }
  });
  for (size_t i = 0, size = 1; size > 0; i = (i + 1) % kDirectBuffers) {
    free.acquire();
    size = sizes[i] = RoundUp(fetcher.Next(buffers[i]->span()), kPageBytes);
    full.release();
  }
}

void Copy(const Job& job, int number) {
  const std::string path = job.file + std::to_string(number);
  const int file = ::open(path.c_str(), O_CREAT | O_EXCL | O_WRONLY | (job.is_direct ? O_DIRECT : 0), 0644);
  Require(file >= 0, path.c_str());
  if (job.is_direct) Require(::fallocate(file, 0, 0, job.file_bytes) == 0, "fallocate");
  Fetcher fetcher(job, number);
  const size_t buffer_bytes = RoundUp(static_cast<size_t>(job.response_bytes) + kBeyondRequestBytes, kPageBytes);
  (job.is_direct ? CopyDirect : CopyBuffered)(fetcher, file, buffer_bytes);
  Require(::fdatasync(file) == 0, "fdatasync");  // as `follow` does before it ends
}

}  // namespace
}  // namespace slipstream

int main(int argc, char** argv) {
  if (argc != 9) {
    std::fputs("usage: bare_copy PORT TOPIC PARTITIONS CONNECTIONS RESPONSE-BYTES direct|buffered FILE BYTES\n",
               stderr);
    return 2;
  }
  const slipstream::Job job{.port = std::stoi(argv[1]),
                            .topic = argv[2],
                            .partitions = std::stoi(argv[3]),
                            .connections = std::stoi(argv[4]),
                            .response_bytes = std::stoi(argv[5]),
                            .is_direct = std::string(argv[6]) == "direct",
                            .file = argv[7],
                            .file_bytes = std::stoll(argv[8]) / std::stoi(argv[4])};
  std::vector<std::jthread> connections;
  connections.reserve(static_cast<size_t>(job.connections));
  for (int number = 0; number < job.connections; ++number) connections.emplace_back(slipstream::Copy, job, number);
}
