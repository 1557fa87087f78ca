// All of controller::Cluster, in the engine's types: Controller with sessions, a store and replies. Pure.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/broker_sessions.h"
#include "controller/controller.h"
#include "controller/embedded/journal.h"
#include "controller/embedded/messages.h"
#include "controller/embedded/pieces.h"
#include "controller/topic_rules.h"

namespace slipstream::embedded {

struct ClusterConfig {
  std::string cluster_id;
  std::chrono::milliseconds session_timeout{6'000};
  TopicConfig topic_defaults = {};
  size_t piece_bytes_max = kPieceBytesMax;
  std::function<Uuid()> new_id = Uuid::Random;  // for this run, and for topics; never zero, and never the same
  bool has_written_min_isr = false;             // a user has set that of `topic_defaults`
};

using SettingChanges = std::map<std::string, std::optional<std::string>>;  // nullopt: removes the setting

struct AddressedReply {
  uint64_t peer = 0;
  BrokerId broker;
  std::string bytes;
};

// <slipstream/cluster.h> has the contracts. One thread at a time.
class ClusterCore {
 public:
  using TimePoint = BrokerSessions::TimePoint;

  static absl::StatusOr<std::unique_ptr<ClusterCore>> Load(ClusterConfig config,
                                                           const std::vector<absl::string_view>& pieces);

  absl::Status OnReport(uint64_t peer, absl::string_view bytes);  // in cluster_reports.cc
  void OnPortRefuses(BrokerId broker, bool was_open);
  PartitionPlan CreateTopic(const WantedTopic& topic, bool validate_only = false);
  ApiError AlterTopic(const std::string& topic, const SettingChanges& changes);
  ApiError WidenTopic(const std::string& topic, int32_t partitions);
  ApiError DeleteTopic(const std::string& topic);
  ApiError Reassign(const TopicPartition& partition, const std::vector<BrokerId>& replicas,
                    int64_t throttle = kNoThrottle);
  ApiError Elect(const TopicPartition& partition, Election election);  // kPreferred or kUnclean
  AdoptionPlan Adopt(WantedAdoption wanted);  // in cluster_adoption.cc; kRequestTimedOut: call it again

  std::vector<Piece> TakeChange(TimePoint now);         // REQUIRES: !is_storing()
  std::vector<AddressedReply> OnStored(TimePoint now);  // REQUIRES: is_storing()
  bool is_storing() const { return storing_.has_value(); }

  std::vector<std::string> TakeNotices();
  bool IsApplied(int64_t version) const;
  const Image& image() const { return stored_.image; }                        // what is stored
  const std::set<Replica>& unfit() const { return unfit_; }                   // as of image()
  const ControllerContext& context() const { return controller_.context(); }  // what is decided
  const ClusterConfig& config() const { return config_; }

 private:
  // Of the process that has registered last in this run. It stays when that process is declared dead.
  struct Session {
    BrokerProfile profile;
    int64_t ticket = 0;
    uint64_t peer = 0;
    int64_t sequence = 0;
    int64_t has_version = 0;  // as it has reported, or was sent since
    int64_t applied = 0;
    bool reads_cap = false, has_written_min_isr = false;  // see ReportAdditions
    bool fails_without_leader = false;  // its last report had a failed replica of a leaderless partition
  };
  struct DueReply {
    uint64_t peer = 0;
    BrokerId broker;
    ReplyHead head;
  };
  // Between TakeChange and OnStored.
  struct Storing {
    TimePoint since;
    std::optional<StoredChange> change;
    std::vector<DueReply> replies;
    std::set<Replica> unfit;
  };

  // Gathers the logs for an adoption.
  struct Survey {
    WantedAdoption wanted;
    bool is_automatic = false;  // no user waits for it
    int64_t ticket = 0;         // names it; members that stop for it take this ticket
    std::map<BrokerId, LogsOfBroker> brokers = {};
    std::optional<TimePoint> asked_at = {};  // nullopt: since the last TakeChange
  };

  ClusterCore(ClusterConfig config, StoredCluster stored, PieceLog pieces);
  void Notice(std::string line);
  ReplyHead HeadFor(const Uuid& incarnation, int64_t sequence, Verdict verdict, int64_t ticket) const;
  NewTopicDefaults TopicDefaults() const;
  ApiError ExplainWaiting() const;  // REQUIRES: a broker is awaited
  void ExpireSessions(TimePoint now);
  Delta TakeDelta();
  void AddChangedBrokers(Delta& delta) const;
  std::set<BrokerId> ConcernedBy(const Delta& delta) const;

  // In cluster_adoption.cc.
  std::optional<ReplyHead> ReplyForAdoption(const Report& report);  // nullopt: the member may go on to register
  std::optional<ReplyHead> NoteSurveyedLogs(const Report& report);
  std::optional<AdoptionOrder> OrderFor(const Report& report) const;  // nullopt: it has none to carry out
  bool HasLostItsSeenState(const Report& report) const;
  void RefuseWithoutSeenState(BrokerId broker);
  void BeginSurvey(WantedAdoption wanted, bool is_automatic);
  void RaiseTicketsAbove(int64_t ticket);
  int64_t SurveyFor(BrokerId broker, Verdict verdict) const;  // 0: a reply with that verdict asks for no logs
  void TendSurvey(TimePoint now);
  AdoptionPlan EndSurvey();
  void AddStrays(const Report& report);

  // In cluster_reports.cc.
  Verdict Admit(const Report& report);
  void Register(const Report& report, Comeback comeback);
  void TakeFacts(const Report& report);
  void TakeFailures(const Report& report);
  void DecideIsr(const Replica& leader, const WantedIsr& wanted);
  const Leadership* LeadershipFor(const TopicPartition& partition, const Basis& basis) const;  // nullptr: other topic

  const ClusterConfig config_;
  const Uuid run_;
  StoredCluster stored_;
  PieceLog pieces_;
  Journal journal_;
  std::deque<std::string> notices_;
  Controller controller_;
  std::set<Replica> unfit_ = context().UnfitReplicas();
  BrokerSessions timeouts_;
  std::map<BrokerId, Session> sessions_;
  std::map<BrokerId, Uuid> refusing_;   // the last process that was declared dead because of its port
  std::map<BrokerId, int64_t> offers_;  // tickets that nobody has used yet
  int64_t last_ticket_;
  std::set<BrokerId> ahead_;  // have seen a newer state than the stored one; reported already
  std::optional<Storing> storing_;

  // For adoptions.
  std::map<BrokerId, std::optional<TimePoint>> running_;  // when they reported last; nullopt: since the last TakeChange
  std::set<BrokerId> held_;                               // refused, because they have lost their seen state
  std::optional<Survey> survey_;
  bool adopts_by_itself_ = true;  // false after that has failed

  // Since the last TakeChange.
  std::set<BrokerId> heard_;
  std::map<Uuid, DueReply> verdicts_;  // for processes without a session, by incarnation
  std::map<TopicPartition, int64_t> throttles_;
  bool have_brokers_changed_ = true;
};

}  // namespace slipstream::embedded
