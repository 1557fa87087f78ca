// The way out when the log dir of a link is lost, perhaps with its machine. The target's own brokers have the records,
// but only the link was in sync, so the controller lets nobody lead: the topics can be neither read nor written. An
// unclean election makes the replica with the most records the leader.
#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "session/admin/admin.h"
#include "tools/copies/notes/promoted_topic.h"
#include "tools/kraft/cluster_image.h"
#include "tools/kraft/controller_connection.h"
#include "tools/kraft/member_config.h"
#include "tools/kraft/metadata_log.h"
#include "tools/link/linked_topics.h"
#include "tools/link/promote/producer_ids.h"

namespace slipstream {

// Used on one thread, for one call of Run.
class LostLink {
 public:
  using Tell = std::function<void(const std::string& line)>;
  using Note = std::function<void(const LostPartitions& lost)>;

  // `config`: of the link's broker, which does not run; outlives this. `tell` gets a line for each step.
  LostLink(asio::io_context& io, const KraftMemberConfig& config, Tell tell);

  // Tells what it is about to do, and does it unless `dry_run`. `note` has to store its argument before partitions
  // change. After an interruption, a call that gets that as `begun` does the rest. kNotFound: there is nothing to do.
  asio::awaitable<absl::Status> Run(bool dry_run, LostPartitions begun, Note note);
  // The topics that Run has found. It knows their sources only by the names of the copies.
  const PromotedTopics& handed_over() const { return handed_over_; }
  // Instead of Run. Returns true if a link with this broker id has copies in the target, whether it runs or not.
  asio::awaitable<absl::StatusOr<bool>> HasCopies();
  // For a link that is about to start with an empty log dir, instead of Run. Returns kFailedPrecondition if its broker
  // is the only in-sync replica of a partition that others have too: it could be elected, and they would delete what it
  // lacks.
  asio::awaitable<absl::Status> CheckNothingIsLost();
  void StopReading() { reading_.Cancel(); }  // makes that call return
  // For the dry run of a link, instead of Run. Returns the target's metadata, which lives as long as this.
  asio::awaitable<absl::StatusOr<const ClusterImage*>> ReadImage();
  // Applies the rule of CheckNothingIsLost to the metadata that ReadImage has read.
  absl::Status CheckImageNeedsNoLog() const;

 private:
  // A partition that has lost its leader.
  struct Orphan {
    TopicPartition partition;
    std::vector<BrokerId> replicas;  // at the other brokers; the first one shall lead
    Offset end;                      // of the first one's log; -1: not known
    bool is_elected = false;         // by an earlier call, whose note has the two above, or by the controller
  };
  // What a replica knows of a producer.
  struct KnownProducer {
    const Orphan* in;
    int64_t id;
    int16_t epoch;
    int32_t coordinator_epoch;
    bool is_in_transaction;
    bool may_be_shared = true;  // a producer of the target may have its id

    // Without the offset from which clients write, the transaction may be one of the target's own.
    bool is_to_abort() const { return is_in_transaction && in->end >= Offset{0}; }
    // Only a leader can write a reset (producer_reset.h). A marker with a higher epoch drops the remembered batches
    // too, so that the target's producer gets an error instead of losing records. After an election it may be that
    // producer.
    bool is_to_fence() const { return may_be_shared && !in->is_elected && epoch < INT16_MAX; }
  };

  static constexpr std::chrono::seconds kStepMax{60};
  static constexpr std::chrono::milliseconds kTryAgain{200};

  // --- the run, and its changes of the target (lost_link.cc)
  static absl::Status Refusal(absl::string_view what, const TopicPartition& partition, KafkaError error,
                              const std::optional<std::string>& why);
  static absl::Status FirstRefusal(absl::string_view what, const std::vector<RefusedPartition>& refused);
  // Applies the next committed metadata; the first call reads all. `patience`: 0 waits for a controller without end.
  asio::awaitable<absl::Status> ReadMetadata(std::chrono::seconds patience);
  // Waits until the controller knows that the link's broker is gone.
  asio::awaitable<absl::Status> WaitUntilFenced();
  // Calls `step` until its result is no error that may pass: the controller notices a dead broker only after seconds.
  asio::awaitable<absl::Status> Persist(asio::awaitable<absl::Status> (LostLink::*step)());
  asio::awaitable<absl::Status> SkipProducerIds();
  asio::awaitable<absl::Status> Elect();
  asio::awaitable<absl::Status> Reassign(std::map<TopicPartition, std::vector<BrokerId>> replicas);
  // Takes the link's broker off these partitions, and gives them these replicas. See LeavingReplica.
  asio::awaitable<absl::Status> Leave(std::map<TopicPartition, std::vector<BrokerId>> wanted);
  asio::awaitable<absl::Status> AbortTransactions();
  asio::awaitable<absl::Status> Abort(const KnownProducer& producer);
  asio::awaitable<absl::Status> RestoreSettings();
  asio::awaitable<absl::Status> Finish(bool dry_run);  // returns `unfinished_`, or unregisters the link's broker

  // --- what there is to do (lost_link_plan.cc)
  // Returns true if only the link's broker was in sync, and others are replicas too.
  bool DependsOnLink(const AssignedPartition& partition) const;
  // Returns true if the link's broker is the first of several replicas, and the topic has the settings of a copy.
  bool IsCopyOfLink(const AssignedPartition& partition) const;
  std::vector<BrokerId> OtherReplicas(const AssignedPartition& partition) const;  // those that are registered
  void FindOrphans();
  void AddElected();  // to the orphans
  // Adds the copies that need no election, because a cut-over had let their followers into the ISR.
  void AddLedCopies();
  BrokerId LeaderOf(const Orphan& orphan) const;
  void NoteHandedOver(const std::string& topic);
  asio::awaitable<absl::Status> ChooseLeaders();
  asio::awaitable<absl::Status> FindProducers();
  void TellPlan() const;
  void TellOfElection(size_t count) const;  // of the first orphans

  // --- cut-overs that the link had begun (lost_link_begun.cc)
  // Completes those of `promote --topic`. Returns whether there were any.
  asio::awaitable<absl::StatusOr<bool>> CompletePromoted(bool dry_run);
  // Returns an error if no coordinator of the target knows an open transaction of an orphan without `end`.
  asio::awaitable<absl::Status> CheckNoTransactionHangs();

  asio::io_context& io_;
  const KraftMemberConfig& config_;
  const Tell tell_;
  TaskGroup reading_;  // of the metadata
  ControllerConnection metadata_connection_;
  MetadataLog metadata_;
  ClusterImage image_;
  ClusterMetadata live_;  // the other brokers
  ControllerConnection controller_;
  Admin target_;
  Admin brokers_;  // for groups and settings: a controller knows no groups
  Note note_;
  LostPartitions noted_;
  std::vector<Orphan> orphans_;  // the elected ones are last
  std::vector<KnownProducer> producers_;
  PromotedTopics handed_over_;
  absl::Status unfinished_;  // the first failure that the election must not wait for
};

}  // namespace slipstream
