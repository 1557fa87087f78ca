#include "audit/last_values.h"

#include <algorithm>
#include <array>
#include <span>

#include "fetcher/client/record_fingerprint.h"

namespace slipstream {

void DifferentKeys::Add(Offset offset) {
  ++count;
  if (named.size() == kNamedMax && offset > named.back()) return;
  named.insert(std::ranges::upper_bound(named, offset), offset);
  named.resize(std::min(named.size(), kNamedMax));
}

// Headers count as a part of the value.
void LastValues::Add(KeyTable::Side side, Record record) {
  const RecordFingerprint print = RecordFingerprint::Of(record);
  const std::array<uint64_t, 2> content = {print.value, print.headers};
  if (record.value) record.value = std::as_bytes(std::span(content));
  table_.Add(side, record);
}

bool LastValues::AddOfSource(const Record& record, bool follows_hole) {
  if (!follows_hole) whole_to_ = std::max(whole_to_, record.offset + 1);
  if (record.offset >= copied_to_ && record.offset < lag_end_) ++lag_;
  Add(KeyTable::Side::kSource, record);
  const KeyEntry* const key = record.key ? table_.Find(*record.key) : nullptr;
  if (key == nullptr || key->copy.offset < Offset{0} || key->differs()) return false;
  // After a hole this may be the same value once more, which has replaced the copied record.
  const bool is_same = key->copy.timestamp == record.timestamp || (!follows_hole && key->copy.is_live());
  if (!is_same || !found_.insert(key->copy.offset.value).second) return true;
  first_in_source_ = std::min(first_in_source_, record.offset);
  first_in_copy_ = std::min(first_in_copy_, key->copy.offset);
  if (record.offset < copied_to_) return true;
  copied_to_ = record.offset + 1;
  lag_ = 0;
  return true;
}

bool LastValues::IsPending(const KeyEntry& key) const {
  const bool was_never_in_source =
      key.copy.is_live() && !found_.contains(key.copy.offset.value) && key.source.offset < whole_to_;
  return key.source.offset >= copied_to_ && !was_never_in_source;
}

void LastValues::Judge(bool source_may_lack, bool copy_may_lack, KeyVerdict& verdict) const {
  table_.ForEachDifference([&](const KeyEntry& key) {
    if (IsPending(key)) {
      ++verdict.pending;
    } else if (source_may_lack && key.source.offset < Offset{0} && key.copy.offset < first_in_copy_) {
      verdict.older_in_copy.Add(key.copy.offset);
    } else if (copy_may_lack && key.copy.offset < Offset{0} && key.source.offset < first_in_source_) {
      verdict.older_in_source.Add(key.source.offset);
      verdict.newest_of_older = std::max(verdict.newest_of_older, key.source.timestamp);
    } else if (key.is_only_in_copy()) {
      verdict.only_in_copy.Add(key.copy.offset);
    } else {
      (key.copy.is_live() ? verdict.other_value : verdict.only_in_source).Add(key.source.offset);
    }
  });
}

bool LastValues::NextSlice() {
  if (!table_.NextSlice()) return false;
  found_.clear();
  lag_ = 0;
  return true;
}

}  // namespace slipstream
