// All decisions of controller::Member: turns replies into work for the replicas, and their news into reports. Pure.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/isr_decider.h"
#include "broker/metadata_delta.h"
#include "controller/embedded/messages.h"

namespace slipstream::embedded {

struct MemberConfig {
  std::string cluster_id;
  BrokerId broker;
  BrokerProfile profile;
  int64_t clean_stop_epoch = -1;
  StateVersion seen = {};  // the last MemberWork::seen of earlier processes
  std::chrono::milliseconds heartbeat_interval{500};
  // As in ReportAdditions.
  LogDirIds log_dirs = {};
  int64_t adoption = 0;
  bool has_unknown_logs = false;
  bool has_written_min_isr = false;  // a user has set profile.min_isr
};

// What the replicas must do, in the order of the fields.
struct MemberWork {
  std::map<BrokerId, BrokerEntry> brokers;   // set their epochs and addresses; this broker may be among them
  std::vector<StoppedReplica> stopped;       // stop or delete them
  std::optional<int64_t> throttle;           // set both replication quotas; may be kNoThrottle
  std::map<std::string, TopicEntry> topics;  // configure them; after an error, fail their states
  std::vector<AssignedPartition> changed;    // lead or follow them
  std::vector<TopicPartition> logs;          // describe them
  StateVersion seen;                         // store it, unless it is zero
  bool lists_logs = false;                   // describe all logs in the log dirs
  // Unless it is 0, or a stop has failed: forget all states, and then call SeenState::NoteAdoption with these two.
  int64_t adoption = 0;
  StateVersion adopted_version;

  int64_t version = 0;  // that is applied afterwards
  bool ends_leaving = false;
  int64_t survey = 0;         // that the list is for; 0: it is for the adoption
  size_t late_deletions = 0;  // the first entries of `stopped`, whose topics the image lacks
};

struct WorkOutcome {
  std::vector<KafkaError> stopped, changed;        // for each of the work's
  std::map<TopicPartition, ReplicaLog> logs = {};  // those that could be read
  std::optional<Inventory> found = {};             // nullopt: a log dir or a log cannot be read
  bool is_adopted = false;
};

// As controller::Member::Phase.
enum class MemberPhase : uint8_t { kJoining, kActive, kLeaving, kLeft, kRefused, kReplaced };

// One thread at a time. No call waits, so heartbeats continue while the caller does the work.
class MemberCore {
 public:
  explicit MemberCore(MemberConfig config) : config_(std::move(config)), seen_(config_.seen) {}

  // Call it after each heartbeat_interval(), and at once if has_news().
  std::string NextReport();
  bool has_news() const { return has_news_; }
  std::chrono::milliseconds heartbeat_interval() const { return config_.heartbeat_interval; }
  std::chrono::milliseconds session_timeout() const { return session_timeout_; }

  // kAborted: the controller is outdated. kFailedPrecondition: it refuses this process. kInvalidArgument: the reply is
  // impossible, and has changed nothing.
  absl::Status Apply(Reply reply);
  void WantIsrs(const std::vector<IsrProposal>& proposals);
  void SetUnwritable(std::set<TopicPartition> partitions);  // all of them
  void SetHealth(ReplicaHealth health);
  bool HasSuccessor(const TopicPartition& partition) const;  // for ReplicaManager::GiveWayWhenCutOff
  void Leave();

  // In member_work.cc. One work at a time: FinishWork follows each TakeWork.
  bool has_work() const { return has_work_; }
  MemberWork TakeWork();
  // Returns the states for Member::Options::on_change.
  std::vector<AssignedPartition> FinishWork(const MemberWork& work, const WorkOutcome& outcome);
  void RetryFailedWork();  // call it about once a second

  MemberPhase phase() const;
  const std::set<Replica>& unfit() const { return unfit_; }  // of all brokers, from the last reply
  const Image& image() const { return image_; }

 private:
  // A fact is repeated until the controller has taken a report that had it.
  template <class Fact>
  struct Unconfirmed {
    Fact fact;
    int64_t first_sequence = 0;
  };

  // An order that is not carried out yet.
  struct Adoption {
    AdoptionOrder order;
    StateVersion version;                             // that has it
    std::optional<std::vector<LogName>> strays = {};  // nullopt: the logs are not listed yet
  };

  absl::Status ApplyVerdict(const ReplyHead& head);
  absl::Status ApplyStates(Reply reply);
  void NoteChanges(const Delta& delta, bool is_first);
  void Dismiss(MemberPhase phase);
  std::optional<Basis> BasisOf(const TopicPartition& partition) const;

  // In member_adoption.cc.
  void TakeSurvey(int64_t survey);
  void StopForAdoption(const ReplyHead& head);
  void PlanAdoptionWork(MemberWork& work);
  void FinishAdoptionWork(const MemberWork& work, const WorkOutcome& outcome);
  ReportAdditions NextAdditions();

  // In member_work.cc.
  void TakeDeletedLogs(const std::vector<LogName>& logs);
  void PlanPartition(const TopicPartition& partition, MemberWork& work);
  void PlanSettings(MemberWork& work);
  TopicEntry WithThrottles(const std::string& topic) const;
  bool IsHandedOver() const;
  void FinishStop(const StoppedReplica& stop, KafkaError error);

  MemberConfig config_;
  std::set<Replica> unfit_;
  Image image_;
  bool caps_min_isr_ = false;                         // as the controller of `image_` does: see ReplyAdditions
  std::chrono::milliseconds session_timeout_{6'000};  // the default, until a controller has named its own
  StateVersion seen_;
  int64_t broker_epoch_ = -1, ticket_ = 0;
  int64_t seen_ticket_ = 0;  // of the reply that brought seen_
  int64_t sequence_ = 0, confirmed_sequence_ = 0;
  int64_t received_ = 0, applied_ = 0;    // as in Report
  std::optional<MemberPhase> dismissed_;  // why this broker must have no roles
  bool wants_to_leave_ = false, has_left_ = false;
  bool has_news_ = true, has_work_ = false;

  // For reports.
  std::map<TopicPartition, WantedIsr> wanted_isrs_;
  std::set<TopicPartition> unwritable_, refused_;  // the latter: their last state could not be taken
  ReplicaHealth health_;
  std::map<TopicPartition, Unconfirmed<ReportedLog>> logs_;
  std::map<TopicPartition, Unconfirmed<Basis>> deleted_;
  std::vector<LogName> deleted_logs_;

  // For adoptions.
  int64_t survey_ = 0;              // that the last reply has asked for
  std::optional<Inventory> found_;  // for it
  int64_t stop_ticket_ = -1;        // no states count with it
  std::optional<Adoption> adoption_;
  std::vector<LogName> strays_;

  // For the next work.
  std::vector<LogName> to_delete_;
  std::set<BrokerId> changed_brokers_;
  std::set<TopicPartition> changed_partitions_, to_retry_;

  // What the replicas were given.
  std::map<TopicPartition, Uuid> roles_;  // with their topic ids
  std::map<std::string, TopicEntry> configured_;
  std::map<TopicPartition, int64_t> throttles_;
  int64_t throttle_ = kNoThrottle;
};

}  // namespace slipstream::embedded
