#include "mirror/restore/restore_note.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "log/compression.h"
#include "log/crc32c.h"

namespace slipstream {
namespace {

// Releases that know no ranges must not resume a note with one, so it has another format.
constexpr int kRestoreNoteFormat = 1, kRangeNoteFormat = 2;
constexpr size_t kUnpackedNoteBytesMax = 16 << 20;

Offset NotedOffset(const nlohmann::json& number) { return Offset{number.get<int64_t>()}; }

// A piece is [its distance from `last`, its length], and then [has_all, changes] if it has exceptions. The changes are
// the producers in which it differs from the previous piece with exceptions, each as the distance from the one before.
// So an open transaction takes the same few bytes, however many others are open. Moves `last` to the end of the set.
nlohmann::json PrintNotedRecords(const RecordSet& records, Offset& last) {
  nlohmann::json pieces = nlohmann::json::array();
  std::set<int64_t> before;
  int64_t last_producer = 0;
  for (const auto& [offsets, has_all, exceptions] : records.pieces()) {
    pieces.push_back(nlohmann::json::array({offsets.from - last, offsets.to - offsets.from}));
    last = offsets.to;
    if (exceptions.empty()) continue;
    std::vector<int64_t> changes;
    std::ranges::set_symmetric_difference(before, exceptions, std::back_inserter(changes));
    for (int64_t& change : changes) {
      const int64_t producer = change;
      change -= std::exchange(last_producer, producer);
    }
    before = exceptions;
    pieces.back().push_back(has_all);
    pieces.back().push_back(changes);
  }
  return pieces;
}

// Throws as nlohmann::json does.
RecordSet ParseNotedRecords(const nlohmann::json& json, Offset& last) {
  RecordSet records;
  std::set<int64_t> exceptions;
  int64_t producer = 0;
  for (const nlohmann::json& piece : json) {
    const Offset from = last + piece.at(0).get<int64_t>();
    last = from + piece.at(1).get<int64_t>();
    const OffsetRange offsets{from, last};
    if (piece.size() == 2) {
      records.Add({offsets});
      continue;
    }
    for (const nlohmann::json& change : piece.at(3)) {
      producer += change.get<int64_t>();
      if (exceptions.erase(producer) == 0) exceptions.insert(producer);
    }
    records.Add({offsets, piece.at(2).get<bool>(), exceptions});
  }
  return records;
}

// Returns the earlier writes and the chosen records as JSON, in gzip and base64: a broker takes 4,096 bytes of a note.
// Distances compress better than offsets.
std::string PackNotedWrites(const AppendNote& note) {
  nlohmann::json earlier = nlohmann::json::array();
  Offset source{0}, target{0};
  for (const NotedWrite& write : note.earlier) {
    const int64_t length = write.at_target.to - write.at_target.from;
    earlier.push_back(
        nlohmann::json::array({write.life, PrintNotedRecords(write.records, source), write.at_target.from - target,
                               length, length - write.count, write.has_unknown_hole}));
    target = write.at_target.to;
  }
  const std::string text = nlohmann::json::array({std::move(earlier), PrintNotedRecords(note.chosen, source)}).dump();
  const std::vector<std::byte> packed = Compress(Compression::kGzip, AsBytes(text));
  return absl::Base64Escape(AsText(packed));
}

// Throws as nlohmann::json does.
void UnpackNotedWrites(const std::string& base64, AppendNote& note) {
  std::string packed, text;  // an empty text is no JSON
  if (absl::Base64Unescape(base64, &packed)) {
    const auto plain = Decompress(Compression::kGzip, AsBytes(packed), kUnpackedNoteBytesMax);
    if (plain.ok()) text = std::string(AsText(*plain));
  }
  const nlohmann::json json = nlohmann::json::parse(text);
  Offset source{0}, target{0};
  for (const nlohmann::json& each : json.at(0)) {
    const Offset from = target + each.at(2).get<int64_t>();
    const int64_t length = each.at(3).get<int64_t>();
    target = from + length;
    note.earlier.push_back({each.at(0).get<std::string>(), ParseNotedRecords(each.at(1), source),
                            OffsetRange{from, target}, length - each.at(4).get<int64_t>(), each.at(5).get<bool>()});
  }
  note.chosen = ParseNotedRecords(json.at(1), source);
}

nlohmann::json PrintAppendNote(const AppendNote& note) {
  const AppendedRecords& records = note.records;
  return {{"life", note.life},
          {"since", note.since},
          {"records", {records.count, records.bytes, records.age_ms, records.lead_ms}},
          {"batches", {note.first_batch.value, note.checkpoint.value}},
          {"start", note.log_start.value},
          {"writes", PackNotedWrites(note)}};
}

// Throws as nlohmann::json does.
AppendNote ParseAppendNote(const nlohmann::json& json) {
  const auto number = [&](size_t index) { return json.at("records").at(index).get<int64_t>(); };
  AppendNote note;
  note.life = json.at("life").get<std::string>();
  note.since = json.at("since").get<std::string>();
  note.records = {number(0), number(1), number(2), number(3)};
  note.first_batch = NotedOffset(json.at("batches").at(0));
  note.checkpoint = NotedOffset(json.at("batches").at(1));
  note.log_start = NotedOffset(json.at("start"));
  UnpackNotedWrites(json.at("writes").get<std::string>(), note);
  return note;
}

}  // namespace

std::vector<NotedWrite> RestoreNote::AllAppends() const {
  std::vector<NotedWrite> all = append->earlier;
  if (append->chosen.empty()) return all;
  const Offset begin = append->first_batch < Offset{0} ? append->checkpoint : append->first_batch;
  const int64_t count = next.target.value;
  all.push_back({append->life,
                 append->chosen,
                 {begin, append->checkpoint},
                 count,
                 step != RestoreStep::kWriting && count < append->records.count});
  return all;
}

bool RestoreNote::ExplainsEnd(Offset end, const std::optional<ProducerStamp>& after_last) const {
  if (end <= epoch_start) return end == epoch_start;
  return after_last && after_last->producer_id == producer.producer_id &&
         after_last->producer_epoch == producer.producer_epoch &&
         after_last->base_sequence == SequenceAfter(0, end - epoch_start);
}

bool RestoreNote::LacksGroup(const std::string& group) const {
  return !unset_groups || unset_groups->contains(HashOfWords(group));
}

uint32_t HashOfWords(absl::string_view text) { return Crc32c(std::as_bytes(std::span(text.data(), text.size()))); }

std::string PrintRestoreNote(const RestoreNote& note, size_t bytes_max) {
  nlohmann::json json = {
      {"restore", note.range ? kRangeNoteFormat : kRestoreNoteFormat},
      {"point", note.point},
      {"words", note.words},
      {"from", note.source_topic},
      {"id", note.target_topic_id.ToString()},
      {"step", static_cast<int>(note.step)},
      {"first", note.first.value},
      {"producer", {note.producer.producer_id, note.producer.producer_epoch, note.epoch_start.value}},
      {"next", {note.next.source.value, note.next.target.value}}};
  if (note.unset_groups) json["unset"] = *note.unset_groups;
  if (note.has_hole) json["hole"] = true;
  if (note.has_retention) json["retention"] = true;
  if (note.is_short) json["short"] = true;
  if (!note.limits.empty()) json["limits"] = note.limits;
  if (note.range)
    json["range"] = nlohmann::json::array({note.range->from.value, note.range->to.value, note.range_flags});
  if (note.append) json["append"] = PrintAppendNote(*note.append);
  if (note.places) {
    nlohmann::json& places = json["places"] = nlohmann::json::array();
    for (const auto& [source, target] : *note.places) places.push_back({source.value, target.value});
  }
  if (json.dump().size() > bytes_max) json.erase("places");
  if (json.dump().size() > bytes_max && note.unset_groups && !note.unset_groups->empty()) json.erase("unset");
  return json.dump();
}

std::optional<RestoreNote> ParseRestoreNote(absl::string_view text) {
  try {
    const nlohmann::json json = nlohmann::json::parse(text.begin(), text.end());
    const absl::StatusOr<Uuid> id = Uuid::Parse(json.at("id").get<std::string>());
    const int step = json.at("step").get<int>();
    const bool has_range = json.contains("range");
    if (json.at("restore") != (has_range ? kRangeNoteFormat : kRestoreNoteFormat) || !id.ok() || step < 0 ||
        step > static_cast<int>(RestoreStep::kConfigured))
      return std::nullopt;
    const nlohmann::json& producer = json.at("producer");
    RestoreNote note{.point = json.at("point").get<std::string>(),
                     .words = json.at("words").get<uint32_t>(),
                     .source_topic = json.at("from").get<std::string>(),
                     .target_topic_id = *id,
                     .step = static_cast<RestoreStep>(step),
                     .first = NotedOffset(json.at("first")),
                     .producer = {producer.at(0).get<int64_t>(), producer.at(1).get<int16_t>(), 0},
                     .epoch_start = NotedOffset(producer.at(2)),
                     .next = {NotedOffset(json.at("next").at(0)), NotedOffset(json.at("next").at(1))},
                     .places = std::nullopt,
                     .unset_groups = std::nullopt,
                     .has_hole = json.contains("hole"),
                     .has_retention = json.contains("retention"),
                     .is_short = json.contains("short")};
    if (json.contains("unset")) note.unset_groups = json.at("unset").get<std::set<uint32_t>>();
    if (json.contains("limits")) note.limits = json.at("limits").get<std::map<std::string, std::string>>();
    if (has_range) {
      note.range = OffsetRange{NotedOffset(json.at("range").at(0)), NotedOffset(json.at("range").at(1))};
      note.range_flags = json.at("range").at(2).get<std::string>();
      if (json.contains("append")) note.append = ParseAppendNote(json.at("append"));
    }
    if (!json.contains("places")) return note;
    note.places.emplace();
    for (const nlohmann::json& place : json.at("places"))
      note.places->emplace(NotedOffset(place.at(0)), NotedOffset(place.at(1)));
    return note;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace slipstream
