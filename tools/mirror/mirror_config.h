// What to mirror, from where to where.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/topic_patterns.h"
#include "log/base/thread_load.h"
#include "session/client/client_config.h"
#include "session/endpoint.h"
#include "session/http/registry_login.h"
#include "throttle/replication_quota.h"
#include "tools/copies/copied_settings.h"
#include "tools/copies/topic_renaming.h"
#include "tools/mirror/start_at.h"

namespace slipstream {

class FileIo;
class IoQueue;

struct MirroredCluster {
  std::vector<Endpoint> bootstrap;
  ClientConfig client;
  RegistryLogin registry_login = {};
};

// What to do when the source has deleted records before they were copied.
enum class MirrorGapPolicy {
  kStop,      // the partition stops, and says which offsets are lost
  kContinue,  // it says so and copies the records after them
};

// Topics at the target as MirrorMaker 2 writes them.
struct MirrorMakerCompatibility {
  std::string source, target;  // the names of the clusters in these topics
  std::string checkpoint_topic;
  bool checkpoints = false;
  bool heartbeats = false;
};

// What a mirror calls its topics at the target.
struct CopyNames {
  std::string topic_prefix, checkpoint_topic;
};

// The cluster from which a flow writes a topic, by the cluster that has the topic and its name there.
using FlowSources = std::map<std::pair<std::string, std::string>, std::string>;

// The groups whose offsets a flow commits at its target.
struct CommittedGroups {
  TopicPatterns groups, exclude;
};

// The topics that a flow copies, and their names at its target.
struct CopiedTopicNames {
  TopicPatterns topics, exclude;
  TopicRenaming names;

  bool Copies(const std::string& original, const std::string& copy) const {
    return topics.Matches(original).value_or(false) && !exclude.Matches(original).value_or(true) &&
           names.Of(original) == copy;
  }
};

inline constexpr char kHeartbeatsTopic[] = "heartbeats";  // of MirrorMaker 2
inline constexpr char kSchemasTopic[] = "_schemas";       // of a schema registry
inline constexpr int32_t kProduceBytesMax = 8 << 20;

struct MirrorIntervals {
  std::chrono::milliseconds refresh{5'000};    // for new topics, partitions and settings
  std::chrono::milliseconds settings{60'000};  // for changed settings of topics
  std::chrono::milliseconds retry{30'000};     // of a failed partition
  std::chrono::milliseconds groups{1'000};
};

struct MirrorLimits {
  // For records that are fetched but not yet confirmed, with the responses that they keep in memory.
  int64_t memory_bytes = 256 << 20;
  int64_t chosen_memory_bytes = 0;           // copy.memory; 0: none was chosen
  int64_t buffer_bytes = 48 << 20;           // of unconfirmed records, unless a broker is far or slow
  int32_t fetch_bytes = 8 << 20;             // per response
  int32_t produce_bytes = kProduceBytesMax;  // max.request.size; more counts as kProduceBytesMax
  size_t join_threads_max = 64;              // that compress again, up to the cores; 0: the mirror's own thread does
  size_t repair_keys_max = 0;                // that a repair compares at once; 0: KeyTable's default
  int32_t threads = kThreadsAsNeeded;        // that move records

  // Applies `chosen_memory_bytes`, and the memory limit of a process with this many flows. Call it once.
  void FitToProcess(size_t flows);
};

struct MirrorConfig {
  MirroredCluster source, target;
  std::string source_registry, target_registry;  // URLs of schema registries: both or none
  TopicPatterns topics, exclude;
  TopicPatterns groups, groups_exclude;  // consumer groups whose offsets are translated
  bool commit_group_offsets = true;      // at the target; false: only MirrorMaker's checkpoints get them
  bool has_default_exclude = false, has_default_groups_exclude = false;  // of a file that does not set them
  std::optional<CommittedGroups> opposite_groups;  // of the file's flow from the target to the source, if it has one
  CopiedTopicNames opposite_topics;                // likewise; else none
  MirrorMakerCompatibility mirror_maker;
  bool copy_acls = false;
  bool copy_settings = true;  // also those that change later
  SettingRules setting_rules;
  std::string selection;   // `topics` and `exclude` as text, a line each, for other mirrors that share the partitions
  std::string group_id;    // mirrors that have the same one share the partitions
  bool may_share = false;  // without a group_id: with others between the same clusters, if the target allows it
  TopicRenaming names;     // of the target's topics
  std::shared_ptr<FlowSources> flow_sources;  // shared by the flows of a process; nullptr: this is the only one
  // Returns true unless all flows of the process are known to have nothing to copy; nullptr: this is the only one.
  // A flow back from a standby has no topics until a failover.
  std::function<bool()> any_flow_copies = nullptr;
  // Set if source.cluster.alias changes the names. Earlier releases ignored it, so copies with these may exist.
  std::optional<CopyNames> names_without_alias = std::nullopt;
  MirrorGapPolicy gap_policy = MirrorGapPolicy::kStop;
  TopicPatterns with_gaps;      // topics that have kContinue in any case
  TopicPatterns purged;         // topics whose copies follow the source's log start; they have kContinue too
  TopicPatterns accepted_keys;  // topics whose copies may keep keys that the source has deleted
  TopicPatterns repaired_keys;  // topics whose copies lose these keys
  std::vector<StartAt> start_at;
  // Topics of which the user says that the target has the copy, so that `purged` and `repaired_keys` may delete there.
  TopicPatterns confirmed_copies;
  std::string uncopied_dir = "uncopied";  // where records are kept that only the target has, after a failover
  FileIo* uncopied_io = nullptr;          // nullptr: the system's files
  IoQueue* uncopied_queue = nullptr;      // nullptr: the disk threads
  int16_t replication_factor = -1;        // of new topics; -1: the target's default
  MirrorIntervals intervals;
  bool waits_for_clusters = false;  // at the start, without end; else a cluster that does not respond ends the run
  int64_t bytes_per_second = kUnlimitedRate;  // fetched from the source
  MirrorLimits limits;

  bool has_registries() const { return !source_registry.empty(); }
  bool AcceptsKeys(const std::string& topic) const { return accepted_keys.Matches(topic).value_or(false); }
  bool PassesGaps(const std::string& topic) const {
    return gap_policy == MirrorGapPolicy::kContinue || with_gaps.Matches(topic).value_or(false) ||
           purged.Matches(topic).value_or(false);
  }
};

}  // namespace slipstream
