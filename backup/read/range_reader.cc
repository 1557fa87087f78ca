#include "backup/read/range_reader.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/crc32c.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kDownloadsMax = 8;
constexpr uint64_t kSkippedBytesMax = 256 << 10;  // between two ranges: reading them takes less than another request

}  // namespace

RangeReader::RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<size_t> ranges, uint64_t ahead_bytes)
    : store_(store), plan_(plan), ranges_(std::move(ranges)), ahead_bytes_(ahead_bytes), buffers_(kDownloadsMax) {
  for (size_t i = 0; i < ranges_.size(); ++i) {
    const PlannedRange& range = plan.ranges[ranges_[i]];
    const uint64_t end = requests_.empty() ? 0 : requests_.back().position + requests_.back().size;
    if (requests_.empty() || requests_.back().object != range.object || range.position < end ||
        range.position > end + kSkippedBytesMax)
      requests_.push_back({.object = range.object, .position = range.position});
    requests_.back().size = range.position + range.size - requests_.back().position;
    requests_.back().ranges_end = i + 1;
  }
}

void RangeReader::StartDownloads() {
  while (request_ + downloads_.size() < requests_.size() && downloads_.size() < kDownloadsMax) {
    const Request& request = requests_[request_ + downloads_.size()];
    if (!downloads_.empty() && download_bytes_ + request.size > ahead_bytes_) return;
    download_bytes_ += request.size;
    BufferPool::Buffer buffer = buffers_.Take(request.size);
    const std::span<char> into(reinterpret_cast<char*>(buffer->data()), request.size);
    const auto read = [&store = store_, &name = plan_.objects[request.object].name, position = request.position, into] {
      return store.ReadRange(name, position, into);
    };
    downloads_.push_back({std::move(buffer), std::async(std::launch::async, read)});
  }
}

absl::StatusOr<std::optional<RangeReader::Read>> RangeReader::Next() {
  if (range_ == ranges_.size()) return std::nullopt;
  if (range_ == requests_[request_].ranges_end) {
    download_bytes_ -= requests_[request_++].size;
    downloads_.pop_front();
  }
  StartDownloads();
  const Request& request = requests_[request_];
  Download& download = downloads_.front();
  if (download.ended.valid()) download.result = download.ended.get();
  const PlannedRange& range = plan_.ranges[ranges_[range_++]];
  const uint64_t begin = range.position - request.position, end = begin + range.size;
  Read read{.range = &range,
            .bytes = download.buffer->span().subspan(begin, range.size),
            .memory = download.buffer,
            .memory_bytes = end - std::exchange(download.returned_bytes, end)};
  read.damage = Check(range, read.bytes, download.result);
  if (read.damage.ok()) return read;
  if (!absl::IsDataLoss(read.damage)) return read.damage;
  read.bytes = {};
  if (plan_.on_damage) plan_.on_damage(range, read.damage);
  return read;
}

absl::Status RangeReader::Check(const PlannedRange& range, std::span<std::byte> bytes, const absl::Status& downloaded) {
  if (downloaded.ok() && Crc32c(bytes) == range.crc) return absl::OkStatus();
  const std::string& name = plan_.objects[range.object].name;
  // A byte may have changed on its way. And an object that is cut off still has its first ranges.
  const absl::Status read =
      downloaded.ok() || absl::IsDataLoss(downloaded)
          ? store_.ReadRange(name, range.position, {reinterpret_cast<char*>(bytes.data()), bytes.size()})
          : downloaded;
  if (absl::IsNotFound(read)) return absl::DataLossError(absl::StrCat(store_.location(), "/", name, " is missing"));
  if (!read.ok() || Crc32c(bytes) == range.crc) return read;
  return absl::DataLossError(absl::StrCat(store_.location(), "/", name, " is damaged: the ", range.size, " bytes from ",
                                          range.position, " on, of ", range.partition->ToString(),
                                          ", have another CRC than when they were stored"));
}

}  // namespace slipstream
