#include "backup/read/range_reader.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "log/crc32c.h"

namespace slipstream {
namespace {

constexpr size_t kDownloadsMax = 8;

bool IsStoredLater(const RangeList::Cursor* one, const RangeList::Cursor* other) {
  return std::tie(one->range().object, one->range().position) >
         std::tie(other->range().object, other->range().position);
}

}  // namespace

RangeReader::RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<RangeList::Cursor> ranges,
                         uint64_t ahead_bytes)
    : store_(store), plan_(plan), cursors_(std::move(ranges)), ahead_bytes_(ahead_bytes), buffers_(kDownloadsMax) {
  for (RangeList::Cursor& cursor : cursors_)
    if (!cursor.at_end()) unread_.push_back(&cursor);
  std::ranges::make_heap(unread_, IsStoredLater);
  next_ = TakeRequest();
}

RangeReader::Request RangeReader::TakeRequest() {
  Request request;
  while (!unread_.empty() &&
         (request.ranges.empty() || SharesRequest(request.ranges.back(), unread_.front()->range()))) {
    std::ranges::pop_heap(unread_, IsStoredLater);
    RangeList::Cursor& cursor = *unread_.back();
    request.ranges.push_back(cursor.range());
    request.position = request.ranges.front().position;
    request.size = cursor.range().position + cursor.range().size - request.position;
    cursor.Advance();
    if (cursor.at_end())
      unread_.pop_back();
    else
      std::ranges::push_heap(unread_, IsStoredLater);
  }
  return request;
}

void RangeReader::StartDownloads() {
  while (!next_.ranges.empty() && downloads_.size() < kDownloadsMax) {
    if (!downloads_.empty() && download_bytes_ + next_.size > ahead_bytes_) return;
    download_bytes_ += next_.size;
    BufferPool::Buffer buffer = buffers_.Take(next_.size);
    const std::span<char> into(reinterpret_cast<char*>(buffer->data()), next_.size);
    const auto read = [&store = store_, &name = plan_.objects[next_.ranges.front().object].name,
                       position = next_.position, into] { return store.ReadRange(name, position, into); };
    downloads_.push_back(
        {std::exchange(next_, TakeRequest()), std::move(buffer), std::async(std::launch::async, read)});
  }
}

absl::StatusOr<std::optional<RangeReader::Read>> RangeReader::Next() {
  if (!downloads_.empty() && downloads_.front().returned_ranges == downloads_.front().request.ranges.size()) {
    download_bytes_ -= downloads_.front().request.size;
    downloads_.pop_front();
  }
  StartDownloads();
  if (downloads_.empty()) return std::nullopt;
  Download& download = downloads_.front();
  if (download.ended.valid()) download.result = download.ended.get();
  const PlannedRange& range = download.request.ranges[download.returned_ranges++];
  const uint64_t begin = range.position - download.request.position, end = begin + range.size;
  Read read{.range = range,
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
