#include "tools/backup/read/range_reader.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "log/record/crc32c.h"

namespace slipstream {
namespace {

bool IsStoredLater(const RangeList::Cursor* one, const RangeList::Cursor* other) {
  return std::tie(one->range().object, one->range().position) >
         std::tie(other->range().object, other->range().position);
}

}  // namespace

RangeReader::RangeReader(std::shared_ptr<ObjectDownloads> downloads, std::vector<RangeList::Cursor> ranges)
    : downloads_(std::move(downloads)), cursors_(std::move(ranges)) {
  for (RangeList::Cursor& cursor : cursors_)
    if (!cursor.at_end()) unread_.push_back(&cursor);
  std::ranges::make_heap(unread_, IsStoredLater);
  FillNext();
  if (!next_.empty()) downloads_->AddReader();
}

RangeReader::RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<RangeList::Cursor> ranges,
                         uint64_t ahead_bytes)
    : RangeReader(std::make_shared<ObjectDownloads>(store, plan, ahead_bytes), std::move(ranges)) {}

RangeReader::~RangeReader() {
  if (!next_.empty()) downloads_->RemoveReader();
}

void RangeReader::FillNext() {
  while (!unread_.empty()) {
    const PlannedRange& range = unread_.front()->range();
    const bool is_wanted = !left_out_.contains(range.partition);
    if (is_wanted && !next_.empty() && !SharesDownload(next_.front(), next_.back(), range)) return;
    if (is_wanted) next_.push_back(range);
    std::ranges::pop_heap(unread_, IsStoredLater);
    unread_.back()->Advance();
    if (!is_wanted || unread_.back()->at_end())
      unread_.pop_back();
    else
      std::ranges::push_heap(unread_, IsStoredLater);
  }
}

void RangeReader::TakeDownloads() {
  while (!next_.empty()) {
    ObjectDownloads::Taken taken = downloads_->Take(next_, {parts_.size(), started_bytes_});
    if (taken.download == nullptr) return;
    const auto end = next_.begin() + static_cast<std::ptrdiff_t>(taken.ranges);
    parts_.push_back({{next_.begin(), end}, std::move(taken.download), taken.started_bytes});
    started_bytes_ += taken.started_bytes;
    next_.erase(next_.begin(), end);
    FillNext();
    if (next_.empty()) downloads_->RemoveReader();
  }
}

absl::StatusOr<std::optional<RangeReader::Read>> RangeReader::Next() {
  if (!parts_.empty() && parts_.front().returned_ranges == parts_.front().ranges.size()) {
    started_bytes_ -= parts_.front().started_bytes;
    parts_.pop_front();
  }
  for (bool has_ended = !parts_.empty() && parts_.front().returned_ranges > 0; !has_ended;) {
    TakeDownloads();
    if (parts_.empty()) return std::nullopt;
    has_ended = downloads_->Await(*parts_.front().download);
  }
  Part& part = parts_.front();
  const PlannedRange& range = part.ranges[part.returned_ranges++];
  part.download->CountRead(range.size);
  const uint64_t end = range.position + range.size - part.download->position();
  Read read{.range = range,
            .bytes = part.download->bytes().subspan(end - range.size, range.size),
            .memory = part.download,
            .memory_bytes = end - std::exchange(part.returned_bytes, end),
            .damage = {}};
  read.damage = Check(read, *part.download);
  if (read.damage.ok()) return read;
  if (!absl::IsDataLoss(read.damage)) return read.damage;
  read.bytes = {};
  if (downloads_->plan().on_damage) downloads_->plan().on_damage(range, read.damage);
  return read;
}

absl::Status RangeReader::Check(Read& read, const ObjectDownloads::Download& download) const {
  const PlannedRange& range = read.range;
  absl::Status result = download.result();
  if (result.ok() && Crc32c(read.bytes) == range.crc) return result;
  ObjectStore& store = downloads_->store();
  const std::string& name = downloads_->plan().objects[range.object].name;
  // A byte may have changed on its way. And an object that is cut off still has its first ranges.
  if (result.ok() || absl::IsDataLoss(result)) {
    const auto own = std::make_shared<std::vector<std::byte>>(range.size);  // other readers may use the download
    read.memory = own;
    read.bytes = *own;
    result = store.ReadRange(name, range.position, {reinterpret_cast<char*>(own->data()), own->size()});
  }
  if (absl::IsNotFound(result)) return absl::DataLossError(absl::StrCat(store.location(), "/", name, " is missing"));
  if (!result.ok() || Crc32c(read.bytes) == range.crc) return result;
  return absl::DataLossError(absl::StrCat(store.location(), "/", name, " is damaged: the ", range.size,
                                          " bytes at position ", range.position, " (partition ",
                                          range.partition->ToString(), ") do not match their stored CRC"));
}

}  // namespace slipstream
