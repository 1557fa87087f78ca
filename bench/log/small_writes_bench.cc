// A fetch response brings 1 KB for each of 100 partitions. Are these appends cheaper in one submission to io_uring,
// with registered files and memory, than with a pwrite for each? CPU time includes the kernel's workers.
#include <benchmark/benchmark.h>
#include <fcntl.h>
#include <liburing.h>
#include <unistd.h>

#include <array>
#include <string>

#include "log/base/check.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

class SmallWrites {
 public:
  static constexpr int kFiles = 100, kBytes = 1024;

  SmallWrites() {
    for (size_t i = 0; i < files_.size(); ++i) {
      files_[i] = ::open((dir_.path() / std::to_string(i)).c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
      SLIP_CHECK(files_[i] >= 0);
    }
  }
  ~SmallWrites() {
    for (const int file : files_) ::close(file);
  }

  void WriteEach() {
    for (const int file : files_) SLIP_CHECK(::pwrite(file, bytes_.data(), kBytes, end_) == kBytes);
    end_ += kBytes;
  }

  void Register(io_uring& ring) {
    const iovec memory{bytes_.data(), bytes_.size()};
    SLIP_CHECK(::io_uring_register_files(&ring, files_.data(), kFiles) == 0);
    SLIP_CHECK(::io_uring_register_buffers(&ring, &memory, 1) == 0);
  }

  void Submit(io_uring& ring) {
    for (int file = 0; file < kFiles; ++file) {
      io_uring_sqe* const write = ::io_uring_get_sqe(&ring);
      ::io_uring_prep_write_fixed(write, file, bytes_.data(), kBytes, static_cast<uint64_t>(end_), 0);
      write->flags |= IOSQE_FIXED_FILE;
    }
    SLIP_CHECK(::io_uring_submit_and_wait(&ring, kFiles) == kFiles);

    for (int file = 0; file < kFiles; ++file) {
      io_uring_cqe* written = nullptr;
      SLIP_CHECK(::io_uring_wait_cqe(&ring, &written) == 0 && written->res == kBytes);
      ::io_uring_cqe_seen(&ring, written);
    }
    end_ += kBytes;
  }

 private:
  TempDir dir_;
  std::array<int, kFiles> files_{};
  std::array<char, kBytes> bytes_{};
  off_t end_ = 0;
};

void BM_SmallWritesByPwrite(benchmark::State& state) {
  SmallWrites writes;
  for ([[maybe_unused]] auto round : state) writes.WriteEach();
}

void BM_SmallWritesByRing(benchmark::State& state) {
  io_uring ring{};
  if (::io_uring_queue_init(SmallWrites::kFiles, &ring, 0) != 0) return state.SkipWithError("there is no io_uring");

  SmallWrites writes;
  writes.Register(ring);
  for ([[maybe_unused]] auto round : state) writes.Submit(ring);
  ::io_uring_queue_exit(&ring);
}

BENCHMARK(BM_SmallWritesByPwrite)->MeasureProcessCPUTime()->UseRealTime()->Unit(benchmark::kMicrosecond);
BENCHMARK(BM_SmallWritesByRing)->MeasureProcessCPUTime()->UseRealTime()->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace slipstream
