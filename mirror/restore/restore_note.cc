#include "mirror/restore/restore_note.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "log/crc32c.h"

namespace slipstream {
namespace {

// Releases that know no ranges must not resume a note with one, so it has another format.
constexpr int kRestoreNoteFormat = 1, kRangeNoteFormat = 2;

Offset NotedOffset(const nlohmann::json& number) { return Offset{number.get<int64_t>()}; }

// A piece is [from, to], or [from, to, has_all, [exceptions]].
nlohmann::json PrintNotedRecords(const RecordSet& records) {
  nlohmann::json pieces = nlohmann::json::array();
  for (const auto& [offsets, has_all, exceptions] : records.pieces()) {
    pieces.push_back(nlohmann::json::array({offsets.from.value, offsets.to.value}));
    if (exceptions.empty()) continue;
    pieces.back().push_back(has_all);
    pieces.back().push_back(exceptions);
  }
  return pieces;
}

// Throws as nlohmann::json does.
RecordSet ParseNotedRecords(const nlohmann::json& json) {
  RecordSet records;
  for (const nlohmann::json& piece : json) {
    const OffsetRange offsets{NotedOffset(piece.at(0)), NotedOffset(piece.at(1))};
    if (piece.size() == 2)
      records.Add({offsets});
    else
      records.Add({offsets, piece.at(2).get<bool>(), piece.at(3).get<std::set<int64_t>>()});
  }
  return records;
}

nlohmann::json PrintAppendNote(const AppendNote& note) {
  nlohmann::json earlier = nlohmann::json::array();
  for (const NotedWrite& write : note.earlier)
    earlier.push_back(nlohmann::json::array({write.life, PrintNotedRecords(write.records), write.at_target.from.value,
                                             write.at_target.to.value, write.count, write.has_unknown_hole}));
  const AppendedRecords& records = note.records;
  return {{"life", note.life},
          {"since", note.since},
          {"records", {records.count, records.bytes, records.age_ms, records.lead_ms}},
          {"batches", {note.first_batch.value, note.checkpoint.value}},
          {"chosen", PrintNotedRecords(note.chosen)},
          {"start", note.log_start.value},
          {"earlier", std::move(earlier)}};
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
  note.chosen = ParseNotedRecords(json.at("chosen"));
  note.log_start = NotedOffset(json.at("start"));
  for (const nlohmann::json& each : json.at("earlier"))
    note.earlier.push_back({each.at(0).get<std::string>(),
                            ParseNotedRecords(each.at(1)),
                            {NotedOffset(each.at(2)), NotedOffset(each.at(3))},
                            each.at(4).get<int64_t>(),
                            each.at(5).get<bool>()});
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
