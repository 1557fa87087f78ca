#include "tools/backup/read/object_downloads.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <system_error>
#include <utility>

#include "fetcher/wait_clock.h"
#include "log/base/rounding.h"

namespace slipstream {
namespace {

constexpr size_t kFirstDownloadWidth = 8, kDownloadWidthMax = 32;
constexpr uint64_t kAheadBytesPerRequest = 3 << 20;
// A disk, or a store in the same rack, delivers a request in less time.
constexpr std::chrono::milliseconds kLongDownloadWait{20};
constexpr size_t kKeptDownloadsMax = 256;
constexpr uint64_t kLargeDownloadStep = 2 << 20;

// There are few sizes, so that one download can reuse the memory of another.
uint64_t MemoryForDownload(uint64_t size) {
  if (size > kLargeDownloadStep) return RoundUp(size, kLargeDownloadStep);
  return std::bit_ceil(std::max<uint64_t>(size, kPageBytes));
}

}  // namespace

ObjectDownloads::ObjectDownloads(ObjectStore& store, const RestorePlan& plan, uint64_t bytes_max)
    : store_(store), plan_(plan), bytes_max_(bytes_max), width_(kFirstDownloadWidth) {}

ObjectDownloads::~ObjectDownloads() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  queued_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ObjectDownloads::AddReader() {
  const std::lock_guard lock(mutex_);
  ++readers_;
  ++readers_ever_;
}

void ObjectDownloads::RemoveReader() {
  const std::lock_guard lock(mutex_);
  --readers_;
}

size_t ObjectDownloads::readers() const {
  const std::lock_guard lock(mutex_);
  return readers_;
}

ObjectDownloads::Taken ObjectDownloads::Take(std::span<const PlannedRange> ranges, ReadAhead ahead) {
  const std::lock_guard lock(mutex_);
  if (ahead.downloads >= width_) return {};
  const PlannedRange& first = ranges.front();
  const auto count_within = [ranges](uint64_t end) {
    const auto is_within = [end](const PlannedRange& range) { return range.position + range.size <= end; };
    return static_cast<size_t>(std::ranges::partition_point(ranges, is_within) - ranges.begin());
  };
  size_t count = ranges.size();
  for (Download& download : downloads_) {
    if (download.object_ != first.object || !download.result_.ok()) continue;
    if (download.position_ > first.position)
      count = std::clamp<size_t>(count_within(download.position_), 1, count);
    else if (const size_t within = count_within(download.position_ + download.size_); within > 0)
      return {Hold(download), within};
  }
  const uint64_t size = ranges[count - 1].position + ranges[count - 1].size - first.position;
  const uint64_t bytes = MemoryForDownload(size), requests = RequestsForDownload(size);
  if (ahead.downloads > 0 && !HasRoom(bytes, ahead)) return {};
  std::unique_ptr<AlignedBuffer> buffer = FindMemory(bytes);
  Download& download = downloads_.emplace_back();
  download.object_ = first.object;
  download.position_ = first.position;
  download.size_ = size;
  download.buffer_ = std::move(buffer);
  download.requests_left_ = requests;
  for (uint64_t i = 0; i < requests; ++i) {
    const uint64_t begin = size * i / requests;
    queue_.push_back({&download, begin, size * (i + 1) / requests - begin});
    queued_.notify_one();
  }
  AddThreads();
  return {Hold(download), count, bytes};
}

std::shared_ptr<const ObjectDownloads::Download> ObjectDownloads::Hold(Download& download) {
  ++download.holders_;
  return {&download, [this](Download* held) {
            const std::lock_guard lock(mutex_);
            --held->holders_;
          }};
}

bool ObjectDownloads::HasRoom(uint64_t bytes, ReadAhead ahead) const {
  const uint64_t share = std::min(bytes_max_, width_ * kAheadBytesPerRequest) / std::max<size_t>(readers_, 1);
  uint64_t in_use = 0;
  for (const Download& download : downloads_) in_use += download.is_idle() ? 0 : download.memory_bytes();
  return ahead.started_bytes + bytes <= share && in_use + bytes <= bytes_max_;
}

std::unique_ptr<AlignedBuffer> ObjectDownloads::FindMemory(uint64_t bytes) {
  const auto is_full = [&] { return bytes_ + bytes > bytes_max_ || downloads_.size() >= kKeptDownloadsMax; };
  const auto fits = [&](const Download& each) { return each.is_idle() && each.memory_bytes() == bytes; };
  // A single reader never returns to a download.
  const auto reused = std::ranges::find_if(
      downloads_, [&](const Download& each) { return fits(each) && (readers_ever_ <= 1 || each.is_read()); });
  std::unique_ptr<AlignedBuffer> found;
  const auto drop = [&](std::list<Download>::iterator download) {
    bytes_ -= download->memory_bytes();
    if (found == nullptr && fits(*download)) found = std::move(download->buffer_);
    return downloads_.erase(download);
  };
  if (reused != downloads_.end()) drop(reused);
  for (const bool only_read : {true, false})
    for (auto each = downloads_.begin(); each != downloads_.end() && is_full();)
      each = each->is_idle() && (each->is_read() || !only_read) ? drop(each) : std::next(each);
  bytes_ += bytes;
  return found != nullptr ? std::move(found) : std::make_unique<AlignedBuffer>(bytes);
}

void ObjectDownloads::AddThreads() {
  try {
    while (threads_.size() < std::min(width_, running_ + queue_.size())) threads_.emplace_back([this] { Work(); });
  } catch (const std::system_error&) {
    if (threads_.empty()) throw;
  }
}

bool ObjectDownloads::Await(const Download& download) {
  const WaitTimer waiting(WaitClockOf(WaitCause::kStore));
  std::unique_lock lock(mutex_);
  const auto has_ended = [&download] { return download.requests_left_ == 0; };
  if (width_ == kDownloadWidthMax) ended_.wait(lock, has_ended);
  if (ended_.wait_for(lock, kLongDownloadWait, has_ended)) return true;
  width_ = std::min(2 * width_, kDownloadWidthMax);
  AddThreads();
  return false;
}

void ObjectDownloads::Work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    queued_.wait(lock, [this] { return is_ending_ || !queue_.empty(); });
    if (is_ending_) return;
    const Request request = queue_.front();
    queue_.pop_front();
    Download& download = *request.download;
    if (download.result_.ok()) {
      const std::span<char> into(reinterpret_cast<char*>(download.buffer_->data()) + request.begin, request.size);
      ++running_;
      lock.unlock();
      const absl::Status read =
          store_.ReadRange(plan_.objects[download.object_].name, download.position_ + request.begin, into);
      lock.lock();
      --running_;
      download.result_.Update(read);
    }
    if (--download.requests_left_ == 0) ended_.notify_all();
  }
}

}  // namespace slipstream
