#include "tools/copies/notes/topic_note.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/deletion_settings.h"
#include "tools/copies/notes/chosen_settings.h"

namespace slipstream {
namespace {

// Earlier releases skip a field that they do not know, if it has no space.
constexpr char kEnded[] = "ended", kStopped[] = "stopped", kCopyOf[] = "topic", kExpiredBefore[] = "expired",
               kTrimmedTo[] = "trimmed", kNotedLogin[] = "login", kCreatedWith[] = "created", kLacked[] = "lacked";

void ParseNoteField(absl::string_view key, absl::string_view value, TopicNote& note) {
  const bool has_pair = value.find('@') != absl::string_view::npos;
  const std::pair<absl::string_view, absl::string_view> pair = absl::StrSplit(value, absl::MaxSplits('@', 1));
  FormerRetention former;

  if (DecidesAboutDeletion(key) || key == kChosenEntry || key == kReplacedTimestampEntry) {
    note.given[std::string(key)] = absl::StrReplaceAll(value, {{"+", ","}});
  } else if (key == kEnded) {
    note.ended.emplace(value);
  } else if (key == kCopyOf && has_pair) {
    note.copy_of.emplace(pair.second, pair.first);
  } else if (key == kNotedLogin && has_pair) {
    note.logins.emplace(pair.second, pair.first);
  } else if (key == kCreatedWith) {
    if (Redundancy created;
        absl::SimpleAtoi(pair.first, &created.replicas) && absl::SimpleAtoi(pair.second, &created.min_isr))
      note.created = created;
  } else if (key == kLacked) {
    if (int64_t offsets = 0; absl::SimpleAtoi(value, &offsets)) note.lacked = offsets;
  } else if (key == kStopped) {
    if (int64_t seconds = 0; absl::SimpleAtoi(value, &seconds))
      note.stopped = std::chrono::sys_seconds(std::chrono::seconds(seconds));
  } else if (key == kExpiredBefore) {
    if (absl::SimpleAtoi(value, &former.expired_before)) note.former = Combine(note.former, former);
  } else if (key == kTrimmedTo) {
    if (absl::SimpleAtoi(pair.first, &former.bytes) && absl::SimpleAtoi(pair.second, &former.bytes_until))
      note.former = Combine(note.former, former);
  }
}

void MergeTopicNote(TopicNote from, TopicNote& into) {
  MergeOrigins(from.origins, into.origins);
  into.given.merge(from.given);
  into.former = Combine(into.former, from.former);
  into.ended.merge(from.ended);
  into.copy_of.merge(from.copy_of);
  into.logins.merge(from.logins);
  if (from.created.replicas > 0 || from.created.min_isr > 0) into.created = from.created;
  into.lacked = std::max(into.lacked, from.lacked);
  into.stopped = std::max(into.stopped, from.stopped);
}

}  // namespace

void MergeOrigins(const Origins& from, Origins& into) {
  for (const auto& [cluster, time] : from) into[cluster] = std::max(into[cluster], time);
}

std::string PrintOrigins(const Origins& origins) {
  return absl::StrJoin(origins, ",", [](std::string* out, const auto& origin) {
    absl::StrAppend(out, origin.first, " ", origin.second.time_since_epoch().count());
  });
}

Origins ParseOrigins(absl::string_view text) {
  Origins origins;
  for (const absl::string_view part : absl::StrSplit(text, ',', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> origin = absl::StrSplit(part, ' ');
    int64_t seconds = 0;
    if (origin.first.empty() || !absl::SimpleAtoi(origin.second, &seconds)) continue;
    origins[std::string(origin.first)] = std::chrono::sys_seconds(std::chrono::seconds(seconds));
  }
  return origins;
}

std::string PrintNote(const TopicNote& note) {
  std::string text = PrintOrigins(note.origins);
  for (const auto& [name, value] : note.given)
    if (value) absl::StrAppend(&text, text.empty() ? "" : ",", name, "=", absl::StrReplaceAll(*value, {{",", "+"}}));
  for (const std::string& cluster : note.ended) absl::StrAppend(&text, ",", kEnded, "=", cluster);
  if (const auto seconds = note.stopped.time_since_epoch().count(); seconds != 0)
    absl::StrAppend(&text, ",", kStopped, "=", seconds);
  for (const auto& [cluster, topic] : note.copy_of) absl::StrAppend(&text, ",", kCopyOf, "=", topic, "@", cluster);
  const FormerRetention& former = note.former;
  if (former.expired_before > 0) absl::StrAppend(&text, ",", kExpiredBefore, "=", former.expired_before);
  if (former.bytes_until > 0) absl::StrAppend(&text, ",", kTrimmedTo, "=", former.bytes, "@", former.bytes_until);
  for (const auto& [cluster, mark] : note.logins) absl::StrAppend(&text, ",", kNotedLogin, "=", mark, "@", cluster);
  if (note.created.replicas > 0 || note.created.min_isr > 0)
    absl::StrAppend(&text, ",", kCreatedWith, "=", note.created.replicas, "@", note.created.min_isr);
  if (note.lacked > 0) absl::StrAppend(&text, ",", kLacked, "=", note.lacked);
  return text;
}

TopicNote ParseNote(absl::string_view text) {
  TopicNote note{.origins = ParseOrigins(text), .given = {}, .ended = {}, .stopped = {}};
  for (const absl::string_view part : absl::StrSplit(text, ',', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> field = absl::StrSplit(part, absl::MaxSplits('=', 1));
    ParseNoteField(field.first, field.second, note);
  }
  return note;
}

asio::awaitable<absl::StatusOr<NotesByTopic>> ReadTopicNotes(Admin& cluster, bool only_listed) {
  NoteStore store(cluster);
  const NoteLookup lookup = only_listed ? NoteLookup::kIfListed : NoteLookup::kByName;
  const NotesOfGroup read = co_await store.Read(kOriginsGroup, lookup);

  NotesByTopic all;
  if (only_listed && read.state() == NotesState::kRefused) co_return all;
  SLIP_CO_RETURN_IF_ERROR(read.notes.status());

  for (const auto& [partition, note] : *read.notes) MergeTopicNote(ParseNote(note.text), all[partition.topic]);
  co_return all;
}

bool MirrorMayStillRun(const TopicNote& note, const std::string& cluster, std::chrono::system_clock::time_point now) {
  const auto sign = note.origins.find(cluster);
  if (sign == note.origins.end() || note.ended.contains(cluster)) return false;
  return sign->second >= std::chrono::floor<std::chrono::seconds>(now) - kMirrorMayStillRun;
}

TopicOwners OwnersIn(const NotesByTopic& notes, const ClusterMetadata& source, const ClusterMetadata& target) {
  TopicOwners owners;
  for (const auto& [copy, note] : notes)
    if (const auto owner = note.copy_of.find(source.cluster_id);
        owner != note.copy_of.end() && target.topics.contains(copy))
      owners.emplace(copy, owner->second);
  return owners;
}

}  // namespace slipstream
