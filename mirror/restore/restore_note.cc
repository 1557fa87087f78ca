#include "mirror/restore/restore_note.h"

#include <nlohmann/json.hpp>

#include "log/crc32c.h"

namespace slipstream {
namespace {

constexpr int kRestoreNoteFormat = 1;

}  // namespace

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
      {"restore", kRestoreNoteFormat},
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
    const auto offset = [](const nlohmann::json& number) { return Offset{number.get<int64_t>()}; };
    const absl::StatusOr<Uuid> id = Uuid::Parse(json.at("id").get<std::string>());
    const int step = json.at("step").get<int>();
    if (json.at("restore") != kRestoreNoteFormat || !id.ok() || step < 0 ||
        step > static_cast<int>(RestoreStep::kConfigured))
      return std::nullopt;
    const nlohmann::json& producer = json.at("producer");
    RestoreNote note{.point = json.at("point").get<std::string>(),
                     .words = json.at("words").get<uint32_t>(),
                     .source_topic = json.at("from").get<std::string>(),
                     .target_topic_id = *id,
                     .step = static_cast<RestoreStep>(step),
                     .first = offset(json.at("first")),
                     .producer = {producer.at(0).get<int64_t>(), producer.at(1).get<int16_t>(), 0},
                     .epoch_start = offset(producer.at(2)),
                     .next = {offset(json.at("next").at(0)), offset(json.at("next").at(1))},
                     .places = std::nullopt,
                     .unset_groups = std::nullopt,
                     .has_hole = json.contains("hole"),
                     .has_retention = json.contains("retention"),
                     .is_short = json.contains("short")};
    if (json.contains("unset")) note.unset_groups = json.at("unset").get<std::set<uint32_t>>();
    if (json.contains("limits")) note.limits = json.at("limits").get<std::map<std::string, std::string>>();
    if (!json.contains("places")) return note;
    note.places.emplace();
    for (const nlohmann::json& place : json.at("places"))
      note.places->emplace(offset(place.at(0)), offset(place.at(1)));
    return note;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace slipstream
