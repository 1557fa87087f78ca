// The note in kOriginsGroup: where the records of a mirror's copy came from, and which settings the mirror gave it.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "tools/copies/copied_settings.h"
#include "tools/copies/copy_replicas.h"
#include "tools/copies/notes/note_store.h"
#include "tools/copies/topic_renaming.h"

namespace slipstream {

// By cluster id: when a mirror last said that records come from that cluster.
using Origins = std::map<std::string, std::chrono::sys_seconds>;
std::string PrintOrigins(const Origins& origins);
Origins ParseOrigins(absl::string_view text);           // leaves out what it does not understand
void MergeOrigins(const Origins& from, Origins& into);  // keeps the later times

// What the mirrors to a cluster have noted about one of its topics.
struct TopicNote {
  Origins origins;
  // The rest is written after the origins: "ID TIME,ID TIME,retention.ms=60000,ended=ID,stopped=TIME,topic=NAME@ID".
  CopiedSettings given;              // SettingPlan::given
  std::set<std::string> ended;       // origins whose mirror has ended as it should
  std::chrono::sys_seconds stopped;  // the last sign of a mirror in the other direction, which has stopped; 0: none
  std::map<std::string, std::string> copy_of = {};  // the topic's name in each cluster that a mirror copies it from
  FormerRetention former = {};  // of values that `given` had: "expired=TIME,trimmed=BYTES@TIME", in ms
  std::map<std::string, std::string> logins = {};  // "login=MARK@ID": that mirror's LoginMark there
  Redundancy created = {};  // "created=REPLICAS@MIN-ISR": what a mirror has asked for when it created the topic
  int64_t lacked = 0;       // "lacked=N": the copy lagged by at least N offsets when the source deleted the topic
};

std::string PrintNote(const TopicNote& note);
TopicNote ParseNote(absl::string_view text);  // leaves out what it does not understand

// A running mirror renews its time each minute. The rest allows for clocks that differ.
inline constexpr std::chrono::minutes kMirrorMayStillRun{10};
// Returns true if the mirror from this cluster has not noted its end, and its last sign of life is that recent.
bool MirrorMayStillRun(const TopicNote& note, const std::string& cluster, std::chrono::system_clock::time_point now);

using NotesByTopic = std::map<std::string, TopicNote>;

// Returns the notes of a cluster. `only_listed` is NoteLookup::kIfListed; a refusal then counts as no notes, as a
// hidden group does. Unavailable notes are always an error.
asio::awaitable<absl::StatusOr<NotesByTopic>> ReadTopicNotes(Admin& cluster, bool only_listed);
// Returns the target's topics that are noted as copies of this source's. Earlier releases have noted no names.
TopicOwners OwnersIn(const NotesByTopic& notes, const ClusterMetadata& source, const ClusterMetadata& target);

}  // namespace slipstream
