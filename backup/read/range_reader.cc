#include "backup/read/range_reader.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/crc32c.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kDownloadsMax = 8;
constexpr uint64_t kDownloadBytesMax = 96 << 20;  // of all together
constexpr uint64_t kSkippedBytesMax = 256 << 10;  // between two ranges: reading them takes less than another request

}  // namespace

RangeReader::RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<size_t> ranges)
    : store_(store), plan_(plan), ranges_(std::move(ranges)), buffers_(kDownloadsMax) {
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
    if (!downloads_.empty() && download_bytes_ + request.size > kDownloadBytesMax) return;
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
  const std::string& name = plan_.objects[request.object].name;
  const absl::Status ended = download.ended.valid() ? download.ended.get() : absl::OkStatus();
  if (absl::IsNotFound(ended)) return absl::DataLossError(absl::StrCat(store_.location(), "/", name, " is missing"));
  SLIP_RETURN_IF_ERROR(ended);
  const PlannedRange& range = plan_.ranges[ranges_[range_++]];
  const std::span<std::byte> bytes = download.buffer->span().subspan(range.position - request.position, range.size);
  if (Crc32c(bytes) != range.crc)
    return absl::DataLossError(absl::StrCat(store_.location(), "/", name, " is damaged: the ", range.size,
                                            " bytes from ", range.position, " on, of ", range.partition->ToString(),
                                            ", have another CRC than when they were stored"));
  return Read{&range, bytes};
}

}  // namespace slipstream
