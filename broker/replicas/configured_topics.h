// The settings that an embedder gives to topics. They are not stored, and may come after a topic's states. So this
// remembers which topics had settings, and lets a topic keep all its records while its own are unknown.
//
//   config.config_of = [&](const std::string& topic) { return topics.ConfigOf(topic); };
//   for a delta:   BeforeApply, Save, ReplicaManager::Apply, AfterApply, Save
//   for settings:  Configure, Save, ReplicaManager::Configure
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/metadata_delta.h"
#include "broker/replicas/replica_fences.h"
#include "broker/topic_settings.h"
#include "fetcher/follow_notice.h"
#include "log/log_manager.h"

namespace slipstream {

// Any thread may use it. REQUIRES: the ReplicaManagers have the same fences, and `takes_all_states`.
class ConfiguredTopics {
 public:
  using Notice = std::function<void(const FollowNotice&)>;  // must not call this class

  // In each log dir: the ids of the configured topics that have a log on this broker, and a CRC. Kafka ignores the
  // file.
  static constexpr char kFile[] = "slipstream-configured-topics";

  // Log dirs without the file do not say which topics had settings. Where the defaults would delete records, their
  // topics keep all for this long, or until Configure. A file that a Configure needs meanwhile lists them all.
  static constexpr std::chrono::minutes kWaitWithoutFile{10};

  // Reads the files, and drops the ids without a log. If a file is damaged, all logs count as configured. Blocking.
  // REQUIRES: no other thread uses `logs` or `fences` meanwhile; both outlive the last call.
  ConfiguredTopics(BrokerId self, const TopicConfig& defaults, LogManager& logs, const ReplicaFences& fences,
                   Notice notice);

  // Replaces the settings of the topic with that id. Zero: of the topic that has a role here; without one, of the first
  // id that a delta names from now on, except ids that are known as deleted. Settings by id go first then.
  void Configure(const std::string& topic, const TopicConfig& config, const Uuid& topic_id = {});
  // Returns the settings for the replicas that have a role. Reports once for each topic that its own are missing.
  TopicConfig ConfigOf(const std::string& topic);

  // Returns the topics that have waited for kWaitWithoutFile, so that their settings must be applied again.
  std::vector<std::string> TopicsThatHaveWaited() const;

  void BeforeApply(const MetadataDelta& delta);  // REQUIRES: the caller has the LogsTurn
  void AfterApply(const MetadataDelta& delta, const DeltaResult& result);

  // Writes and syncs the files if they have changed. Reports an error once; the next call tries again. Blocking.
  void Save();
  bool NeedsSave() const;

 private:
  struct Topic {
    std::optional<TopicConfig> config;  // given by id
    // Those that have a log here, or are about to get one. True: this process has accepted a state of it.
    std::map<int32_t, bool> partitions;
    bool is_configured = false;  // also by an earlier process: the defaults must delete nothing
    bool is_reported = false;    // that its settings are missing
  };
  struct NamedSettings {
    TopicConfig config;
    Uuid owner = {};    // zero: no id was named yet
    Uuid removed = {};  // the first topic that has had a replica removed since; later ones get the defaults
  };
  struct Name {  // all topics with one name
    std::map<Uuid, Topic> topics;
    std::optional<NamedSettings> settings;
    Uuid replaced, successor;  // followers of both may have roles for a while
  };

  void Load();
  bool IsWaiting() const { return !waiting_.empty() && logs_.clock().Now() < wait_until_; }
  // REQUIRES: mutex_ is held.
  bool IsSaveDue() const;
  Uuid CurrentId(const std::string& topic, const Name& name) const;
  void NoteId(const std::string& topic, const Uuid& topic_id);
  void NoteSuccession(const AssignedPartition& state);
  Topic& AddReplica(const AssignedPartition& state);
  void DropReplica(const StoppedReplica& stop);
  void UpdateStored(const Uuid& topic_id, const Topic& topic);
  void ReportOnce(Topic& topic, NoticeSeverity severity, const std::string& name, const char* what);

  const BrokerId self_;
  const TopicConfig defaults_;
  LogManager& logs_;
  const ReplicaFences& fences_;
  const Notice notice_;
  std::map<Uuid, std::string> waiting_;  // see kWaitWithoutFile; only Load changes these two
  Clock::TimePoint wait_until_;

  mutable std::mutex mutex_;  // of the next five; never held while a disk works
  bool has_saved_waiting_ = false;
  std::map<std::string, Name> names_;
  std::set<Uuid> stored_;             // what the files should have
  uint64_t changes_ = 0, saved_ = 0;  // how many stored_ has had, and how far the files have them

  std::mutex save_mutex_;
  bool has_failed_ = false;  // under save_mutex_: the last Save
};

}  // namespace slipstream
