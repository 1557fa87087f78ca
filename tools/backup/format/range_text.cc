#include "tools/backup/format/range_text.h"

#include <absl/strings/str_cat.h>

#include <charconv>
#include <utility>

namespace slipstream {
namespace {

// A string has its quotes escaped, so it cannot contain this.
constexpr absl::string_view kRangesKey = R"("ranges":)";

// These remove what they have read from `text`, and return false if it has another form.
bool TakeCharacter(absl::string_view& text, char expected) {
  if (text.empty() || text.front() != expected) return false;
  text.remove_prefix(1);
  return true;
}

bool TakeNextNumber(absl::string_view& text, auto& number) {
  if (!TakeCharacter(text, ',')) return false;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  text.remove_prefix(static_cast<size_t>(end - text.begin()));
  return error == std::errc();
}

bool TakeRange(absl::string_view& text, EntryDetail detail, std::vector<StoredRange>& ranges) {
  if (!TakeCharacter(text, '[') || !TakeCharacter(text, '"')) return false;
  const absl::string_view name = text.substr(0, text.find('"'));
  text.remove_prefix(name.size());
  StoredRange range;
  const auto take = [&text](auto&... numbers) { return (TakeNextNumber(text, numbers) && ...); };
  if (!TakeCharacter(text, '"') ||
      !take(range.branch, range.from.value, range.to.value, range.position, range.size, range.crc) ||
      !TakeCharacter(text, ']'))
    return false;
  if (detail == EntryDetail::kWithoutRanges) return true;
  absl::StatusOr<TopicPartition> partition = ParsePartitionDirectoryName(name);
  if (!partition.ok()) return false;
  range.partition = *std::move(partition);
  ranges.push_back(std::move(range));
  return true;
}

bool TakeRanges(absl::string_view& text, EntryDetail detail, std::vector<StoredRange>& ranges) {
  if (!TakeCharacter(text, '[')) return false;
  do {
    if (!TakeRange(text, detail, ranges)) return false;
  } while (TakeCharacter(text, ','));
  return TakeCharacter(text, ']');
}

}  // namespace

EntryText TakeRangeLists(absl::string_view json, EntryDetail detail) {
  EntryText text;
  for (size_t key = json.find(kRangesKey); key != absl::string_view::npos; key = json.find(kRangesKey)) {
    absl::StrAppend(&text.json, json.substr(0, key + kRangesKey.size()));
    json.remove_prefix(key + kRangesKey.size());
    absl::string_view rest = json;
    std::vector<StoredRange> ranges;
    if (!TakeRanges(rest, detail, ranges)) continue;
    absl::StrAppend(&text.json, text.lists.size());
    text.lists.push_back(std::move(ranges));
    json = rest;
  }
  absl::StrAppend(&text.json, json);
  return text;
}

}  // namespace slipstream
