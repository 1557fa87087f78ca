#include "tests/sim/journal/expected_log.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "log/base/status.h"
#include "log/record/record_batch.h"
#include "log/record/record_batch_writer.h"
#include "tests/support/log_checks.h"

namespace slipstream::sim {

ByteSpan ExpectedLog::Draw(Offset offset, int32_t epoch, Random& random) {
  const uint64_t key = random.Below(3);
  const std::string key_text = absl::StrCat(key);
  std::string value = absl::StrCat(random.Next());
  // With equal sizes an entry that should be gone fits in the place of a newer batch.
  value.resize(random.Chance({1, 2}) ? 200 : random.Between(20, 1500), 'v');

  RecordBatchWriter writer({.base_offset = offset, .partition_leader_epoch = LeaderEpoch{epoch}});
  writer.Append({.timestamp = Timestamp{1000 + offset.value}, .key = AsBytes(key_text), .value = AsBytes(value)});
  return (batches_[offset] = {key, std::move(writer).Finish().value()}).bytes;
}

void ExpectedLog::RequireTruncationTo(Offset end) {
  batches_.erase(batches_.lower_bound(end), batches_.end());
  for (Offset* bound : {&start_, &acknowledged_, &compacted_below_}) *bound = std::min(*bound, end);
}

bool ExpectedLog::MayBeCompacted(Batches::const_iterator batch) const {
  return std::any_of(std::next(batch), batches_.end(), [&](const auto& later) {
    return later.first < compacted_below_ && later.second.key == batch->second.key;
  });
}

absl::Status ExpectedLog::Check(PartitionLog* log) const {
  std::vector<std::vector<std::byte>> stored;
  if (log != nullptr) {
    SLIP_ASSIGN_OR_RETURN(stored, ReadBatches(*log));
  }

  std::set<Offset> found;
  for (const std::vector<std::byte>& bytes : stored) {
    const Offset offset = RecordBatchView(bytes).base_offset();
    const auto expected = batches_.find(offset);
    const bool is_emptied = RecordBatchView(bytes).record_count() == 0;
    if (expected != batches_.end() && is_emptied && MayBeCompacted(expected)) continue;
    if (expected == batches_.end() || expected->second.bytes != bytes)
      return absl::InternalError(absl::StrCat("offset ", offset.value, " has a truncated or deleted record"));
    found.insert(offset);
  }

  for (auto batch = batches_.lower_bound(start_); batch != batches_.end() && batch->first < acknowledged_; ++batch)
    if (!found.contains(batch->first) && !MayBeCompacted(batch))
      return absl::DataLossError(absl::StrCat("the acknowledged record at offset ", batch->first.value, " is lost"));
  return absl::OkStatus();
}

}  // namespace slipstream::sim
