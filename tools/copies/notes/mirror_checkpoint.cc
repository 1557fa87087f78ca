#include "tools/copies/notes/mirror_checkpoint.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

namespace slipstream {
namespace {

constexpr char kFormat[] = "1";
// The last words of a checkpoint. Earlier releases read each as a pair at no distance, and ignore the rest.
constexpr char kChosenStart[] = "0:0:start", kChosenResume[] = "0:0:resume";
constexpr absl::string_view kReturningProducer = "0:0:returning:";  // its id follows
constexpr absl::string_view kLateRecords = "0:0:late:";             // their three offsets follow
constexpr absl::string_view kOwnFrom = "0:0:own:";                  // own_from follows
constexpr absl::string_view kFailbackNote = "0:0:back:";            // its five numbers follow
constexpr size_t kOlderMax = 30;
constexpr int kNearestDistance = 8;  // pairs nearer than 2^8 offsets count as equally far away

int DistanceOf(const OffsetPair& pair, const OffsetPair& from) {
  const auto distance = static_cast<uint64_t>(std::max<int64_t>(0, from.source - pair.source));
  return std::max(kNearestDistance, static_cast<int>(std::bit_width(distance)));
}

bool ParseLateRecords(absl::string_view text, LateRecords& late) {
  const std::vector<absl::string_view> offsets = absl::StrSplit(text, ':');
  return offsets.size() == 3 && absl::SimpleAtoi(offsets[0], &late.source_from.value) &&
         absl::SimpleAtoi(offsets[1], &late.source_to.value) && absl::SimpleAtoi(offsets[2], &late.copy.value);
}

bool ParseFailbackNote(absl::string_view text, FailbackNote& note) {
  const std::vector<absl::string_view> numbers = absl::StrSplit(text, ':');
  return numbers.size() >= 5 && absl::SimpleAtoi(numbers[0], &note.replaced_producer_id) &&
         absl::SimpleAtoi(numbers[1], &note.replaced_at.value) &&
         absl::SimpleAtoi(numbers[2], &note.expired_from.value) &&
         absl::SimpleAtoi(numbers[3], &note.expired_to.value) && absl::SimpleAtoi(numbers[4], &note.saved_from.value);
}

}  // namespace

int32_t SequenceAfter(int32_t first, int64_t count) {
  constexpr int64_t kSequences = int64_t{std::numeric_limits<int32_t>::max()} + 1;
  return static_cast<int32_t>(((first + count) % kSequences + kSequences) % kSequences);
}

void MirrorCheckpoint::Advance(OffsetPair to, LeaderEpoch epoch) {
  last_epoch = epoch;
  read_epoch = std::max(read_epoch, epoch);
  if (to == next) return;
  producer.base_sequence = SequenceAfter(producer.base_sequence, to.target - next.target);
  older.insert(older.begin(), std::exchange(next, to));
  // Of pairs that are about equally far away the oldest stays: with time their distances double.
  std::vector<OffsetPair> kept;
  for (size_t i = 0; i < older.size(); ++i)
    if (i + 1 == older.size() || DistanceOf(older[i], next) != DistanceOf(older[i + 1], next)) kept.push_back(older[i]);
  if (kept.size() > kOlderMax) kept.resize(kOlderMax);
  older = std::move(kept);
}

ProducerStamp ProducerForJump(const ProducerStamp& producer, const ProducerStamp& unused) {
  constexpr int16_t kLastEpoch = std::numeric_limits<int16_t>::max();
  if (producer.producer_id < 0 || producer.producer_epoch >= kLastEpoch) return unused;
  return {producer.producer_id, static_cast<int16_t>(producer.producer_epoch + 1), 0};
}

void MirrorCheckpoint::Jump(OffsetPair to, LeaderEpoch epoch, const ProducerStamp& with, bool breaks_pairs) {
  if (breaks_pairs)
    older.clear();
  else if (to != next)
    older.insert(older.begin(), next);
  if (older.size() > kOlderMax) older.resize(kOlderMax);
  next = to;
  last_epoch = read_epoch = epoch;
  producer = with;
  DropUnusable();
}

// From one pair to the next the target has at most as many records as the source. Elsewhere counting would lead too
// far.
void MirrorCheckpoint::DropUnusable() {
  std::erase_if(older, [this](const OffsetPair& pair) {
    const int64_t of_source = next.source - pair.source, of_target = next.target - pair.target;
    return of_source < 0 || of_target < 0 || of_target > of_source;
  });
}

TranslatedPlace TranslateByCheckpoint(const MirrorCheckpoint& checkpoint, Offset source) {
  OffsetPair later = checkpoint.next;
  if (source == later.source) return {later.target, later.target, later, later};
  for (const OffsetPair& pair : checkpoint.older) {
    if (pair.source <= source)
      return {std::max(pair.target, later.target + -(later.source - source)),
              std::min(later.target, pair.target + (source - pair.source)), pair, later};
    later = pair;
  }
  return {Offset{0}, later.target, std::nullopt, later};
}

std::string PrintMirrorCheckpoint(const MirrorCheckpoint& checkpoint, size_t older_max) {
  std::string text =
      absl::StrCat(kFormat, " ", checkpoint.source_topic_id.ToString(), " ", checkpoint.target_topic_id.ToString(), " ",
                   checkpoint.next.source.value, " ", checkpoint.next.target.value, " ", checkpoint.last_epoch.value);
  absl::StrAppend(&text, " ", checkpoint.producer.producer_id, " ", checkpoint.producer.producer_epoch, " ",
                  checkpoint.producer.base_sequence);
  if (checkpoint.read_epoch > checkpoint.last_epoch) absl::StrAppend(&text, " ", checkpoint.read_epoch.value);
  OffsetPair later = checkpoint.next;
  for (size_t i = 0; i < std::min(older_max, checkpoint.older.size()); ++i) {
    const OffsetPair& pair = checkpoint.older[i];
    absl::StrAppend(&text, " ", later.source - pair.source, ":", later.target - pair.target);
    later = pair;
  }
  if (checkpoint.own_from >= Offset{0}) absl::StrAppend(&text, " ", kOwnFrom, checkpoint.own_from.value);
  if (const std::optional<FailbackNote>& back = checkpoint.failback)
    absl::StrAppend(&text, " ", kFailbackNote, back->replaced_producer_id, ":", back->replaced_at.value, ":",
                    back->expired_from.value, ":", back->expired_to.value, ":", back->saved_from.value);
  if (checkpoint.chosen != ChosenPlace::kNone)
    absl::StrAppend(&text, " ", checkpoint.chosen == ChosenPlace::kStart ? kChosenStart : kChosenResume);
  if (checkpoint.returning_producer_id >= 0)
    absl::StrAppend(&text, " ", kReturningProducer, checkpoint.returning_producer_id);
  if (const LateRecords& late = checkpoint.late; late != LateRecords())
    absl::StrAppend(&text, " ", kLateRecords, late.source_from.value, ":", late.source_to.value, ":", late.copy.value);
  return text;
}

std::optional<MirrorCheckpoint> ParseMirrorCheckpoint(absl::string_view text) {
  constexpr size_t kFields = 9;
  const std::vector<absl::string_view> words = absl::StrSplit(text, ' ');
  if (words.size() < kFields || words[0] != kFormat) return std::nullopt;
  const absl::StatusOr<Uuid> source = Uuid::Parse(words[1]), target = Uuid::Parse(words[2]);
  MirrorCheckpoint checkpoint;
  int32_t epoch = 0;
  if (!source.ok() || !target.ok() || !absl::SimpleAtoi(words[3], &checkpoint.next.source.value) ||
      !absl::SimpleAtoi(words[4], &checkpoint.next.target.value) ||
      !absl::SimpleAtoi(words[5], &checkpoint.last_epoch.value) ||
      !absl::SimpleAtoi(words[6], &checkpoint.producer.producer_id) || !absl::SimpleAtoi(words[7], &epoch) ||
      !absl::SimpleAtoi(words[8], &checkpoint.producer.base_sequence))
    return std::nullopt;
  checkpoint.source_topic_id = *source;
  checkpoint.target_topic_id = *target;
  checkpoint.producer.producer_epoch = static_cast<int16_t>(epoch);
  checkpoint.read_epoch = checkpoint.last_epoch;
  size_t pairs = kFields;
  if (words.size() > pairs && !absl::StrContains(words[pairs], ':')) {
    if (!absl::SimpleAtoi(words[pairs], &checkpoint.read_epoch.value)) return std::nullopt;
    ++pairs;
  }
  OffsetPair later = checkpoint.next;
  for (size_t i = pairs; i < words.size(); ++i) {
    if (words[i] == kChosenStart || words[i] == kChosenResume) {
      checkpoint.chosen = words[i] == kChosenStart ? ChosenPlace::kStart : ChosenPlace::kResume;
      continue;
    }
    if (absl::StartsWith(words[i], kReturningProducer)) {
      if (!absl::SimpleAtoi(words[i].substr(kReturningProducer.size()), &checkpoint.returning_producer_id))
        return std::nullopt;
      continue;
    }
    if (absl::StartsWith(words[i], kOwnFrom)) {
      if (!absl::SimpleAtoi(words[i].substr(kOwnFrom.size()), &checkpoint.own_from.value)) return std::nullopt;
      continue;
    }
    if (absl::StartsWith(words[i], kFailbackNote)) {
      if (!ParseFailbackNote(words[i].substr(kFailbackNote.size()), checkpoint.failback.emplace())) return std::nullopt;
      continue;
    }
    if (absl::StartsWith(words[i], kLateRecords)) {
      if (!ParseLateRecords(words[i].substr(kLateRecords.size()), checkpoint.late)) return std::nullopt;
      continue;
    }
    const std::pair<absl::string_view, absl::string_view> distance = absl::StrSplit(words[i], ':');
    int64_t of_source = 0, of_target = 0;
    if (!absl::SimpleAtoi(distance.first, &of_source) || !absl::SimpleAtoi(distance.second, &of_target))
      return std::nullopt;
    later = {later.source + -of_source, later.target + -of_target};
    checkpoint.older.push_back(later);
  }
  return checkpoint;
}

}  // namespace slipstream
