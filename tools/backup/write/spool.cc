#include "tools/backup/write/spool.h"

#include <chrono>

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLongWaitForRoom{50};

}  // namespace

asio::awaitable<void> Spool::BeginResponse(size_t bytes) {
  if (open_.memory_bytes() >= uploader_.parcel_size().bytes()) Seal();
  while (uploader_.failure().ok() && uploader_.memory_bytes() > 0 && memory_bytes() + awaited_ + bytes > bytes_max_) {
    const auto since = std::chrono::steady_clock::now();
    co_await uploader_.WaitForProgress();
    if (std::chrono::steady_clock::now() - since >= kLongWaitForRoom) uploader_.parcel_size().OnSlowStore();
  }
  awaited_ += bytes;
}

}  // namespace slipstream
