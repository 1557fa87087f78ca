// Hands copies over for good: the target's own brokers lead them from then on, and clients may write to them. The link
// ends with its last copy. NextCutOverStep decides the order; this gathers the facts and takes the steps.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "session/admin/admin.h"
#include "tools/link/link.h"
#include "tools/link/promote/cut_over_steps.h"
#include "tools/link/promote/link_copies.h"
#include "tools/link/promote/producer_ids.h"
#include "tools/link/proof/link_audit.h"

namespace slipstream {

struct CutOverOrder {
  TopicPatterns topics;                   // of `promote --topic`; none: all
  bool without_source = false;            // the source is lost, so all copies are handed over as they are
  std::vector<std::string> excused = {};  // the values of --excuse
};

// Used on the thread of the catalog, one at a time, for one call of Plan or Run.
class CutOver {
 public:
  using Tell = std::function<void(const std::string& line)>;

  // `parts` and `link` outlive this. `tell` gets a line for each step.
  CutOver(const LinkParts& parts, Link& link, CutOverOrder order, Tell tell);

  // Checks what can be checked, tells what Run would do, and changes nothing but the target's next producer id.
  asio::awaitable<absl::Status> Plan();
  // The producers at the source must have stopped. After an error the link continues, or the message says that another
  // call does the rest, also after a restart. A cut-over that is complete already is no error.
  asio::awaitable<absl::Status> Run();
  bool ends_link() const { return chosen_.all; }  // once Run has succeeded

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kPatience{60};  // for each step
  static constexpr std::chrono::milliseconds kLookAgain{10};

  // --- the steps (cut_over.cc)
  CutOverKind kind() const;
  CutOverState state() const;
  CutOverFacts GatherFacts() const;
  asio::awaitable<absl::Status> Take(CutOverStep step);
  absl::Status GiveUp(const absl::Status& why);  // takes back what it can, and says how things stand
  asio::awaitable<absl::Status> Prove();
  asio::awaitable<absl::Status> Pause();
  asio::awaitable<absl::Status> SyncLogs(bool must_succeed);  // otherwise a failure is only reported
  void EndPause();
  asio::awaitable<absl::Status> RefreshSource();
  asio::awaitable<absl::Status> CheckAgain();
  // Lists the open transactions as the source's coordinators know them. Only they know whether one is committed
  // already: its end reaches the partitions later.
  asio::awaitable<absl::StatusOr<TransactionsByProducer>> ListTransactions();
  // WaitForAll, for what depends on the fetches of live followers. Names one that keeps it waiting.
  asio::awaitable<absl::Status> WaitForFollowers(std::function<std::optional<TopicPartition>()> first_without,
                                                 std::string what);
  asio::awaitable<absl::Status> WaitForFollowersToCatchUp();
  asio::awaitable<absl::Status> ProveAgain();
  absl::Status Begin();
  asio::awaitable<absl::Status> AbortTransactions();
  asio::awaitable<absl::Status> GiveAway();
  asio::awaitable<absl::Status> RestoreSettings();
  asio::awaitable<absl::Status> WaitForReplicas();
  std::optional<TopicPartition> FirstNotLeft() const;  // see CutOverFacts::has_left
  asio::awaitable<absl::Status> Depart();              // see Departure
  asio::awaitable<void> DepartAgain();
  asio::awaitable<absl::Status> End();
  PromotedTopics DescribeFinished() const;  // without `ends` if this run has not copied
  asio::awaitable<absl::Status> ForgetTopics();
  // Waits until `is_done`. kDeadlineExceeded, with `what`: not in time.
  asio::awaitable<absl::Status> WaitUntil(std::function<bool()> is_done, std::string what);
  // Waits until `first_without` returns no partition any more. An error names the partition.
  asio::awaitable<absl::Status> WaitForAll(std::function<std::optional<TopicPartition>()> first_without,
                                           std::string what);
  // Waits until this broker leads all of `fresh_`, but those that it has given away.
  asio::awaitable<absl::Status> WaitForLead();

  // --- checks (cut_over_checks.cc)
  // Returns how long to wait for a state that passes by itself, such as a partition that looks for its position after
  // the source has deleted records. 0: there is none.
  std::chrono::seconds TimeToSettle() const;
  asio::awaitable<absl::Status> WaitUntilSettled();  // fails only if the link is stopped
  // Returns true if an earlier link has ended with a cut-over, and this one has nothing else to copy.
  asio::awaitable<absl::StatusOr<bool>> WasCompleted();
  // A failback is meant to continue topics that an earlier link has ended with. Returns an error if the source has got
  // records in a chosen one since, and this link has not taken it over.
  asio::awaitable<absl::Status> CheckFinishedTopics();
  asio::awaitable<absl::Status> Check();
  absl::Status CheckPartitions() const;
  // Names a partition that has too few live replicas for clients to write to it; nullopt: there is none.
  std::optional<std::string> DescribeUnwritable() const;
  absl::Status CheckBrokers() const;
  // Returns the brokers that the controller takes for alive, and that do not respond to a new connection.
  asio::awaitable<std::set<BrokerId>> FindSilentBrokers();
  // Waits until each of them responds or is fenced, which takes broker.session.timeout.ms after a kill.
  asio::awaitable<absl::Status> WaitForSilentBrokers();
  asio::awaitable<absl::Status> CheckMayReassign();
  // Both name each broker only once.
  void TellOfAbsentBrokers();
  void TellOfSilentBrokers(const std::set<BrokerId>& silent);

  // --- audits (cut_over_audit.cc)
  LinkAuditOrder AuditOrder(LinkAuditOrder::Stage stage) const;
  asio::awaitable<absl::StatusOr<AuditReport>> Audit();  // before the cut-over
  // Returns true for a chosen partition that has to be complete: it is neither excused nor deleted at the source.
  bool IsAwaited(const LinkedPartition& partition) const;
  asio::awaitable<absl::Status> AskForEnds(bool producers_have_stopped);  // of the awaited partitions
  // An audit sees only the ends of a log. A follower may have skipped records that the link's log has lost between
  // them.
  asio::awaitable<absl::Status> CheckNothingIsLost();
  bool CatchesUp() const;  // a chosen partition, also an excused one, is still getting records
  // Audits, and checks what offsets do not show. kUnavailable: the source has records or ends of transactions that
  // nobody can copy yet.
  asio::awaitable<absl::StatusOr<AuditReport>> AuditStoppedSource();
  // Audits until the report holds, while waiting can help. `is_paused`: records are not copied any more, so
  // it also returns a report that lacks a new topic or partition.
  asio::awaitable<absl::StatusOr<AuditReport>> WaitForProof(bool is_paused);
  // Returns the first cause that fails as an error, and tells the others. OK: none does.
  absl::Status Refusal(const AuditReport& report, bool counts_lag) const;
  void TellOfExcuses(const AuditReport& report) const;  // and of what was not checked
  void TellOfSteps(const AuditReport& report) const;
  void TellOfProof(const AuditReport& report) const;
  void TellOfFindings(const AuditReport& report, absl::string_view prefix) const;  // that do not stop the cut-over

  // --- producers (cut_over_producers.cc)
  // Returns the highest producer id of all copies that the target could give to a new producer; -1: there is none.
  int64_t HighestProducerId() const;
  std::optional<int64_t> PlanProducerIds() const;  // see PlanSkippedIds
  // Lets the target's brokers give out no producer id that the copied logs know: a new producer's first records would
  // be taken for duplicates, and dropped.
  asio::awaitable<absl::Status> SkipProducerIds();
  // Returns OK also once the controller has noticed that the broker is down.
  asio::awaitable<absl::Status> SkipIdsOfBroker(BrokerId broker, int64_t highest);
  // Returns the source's producers, in the chosen copies, whose ids a producer of the target may have too.
  std::map<TopicPartition, std::vector<int64_t>> FindSharedIds() const;
  asio::awaitable<absl::Status> ResetSharedIds();  // see producer_reset.h
  // After a restart, another broker may lead a topic of `promote --topic` that lacks the resets. Raises the epochs
  // there, as LostLink does.
  asio::awaitable<absl::Status> FenceSharedIds();
  TimePoint LastArrival() const;  // when the source last got a record in a topic that has to be silent
  // Waits until no record has come for some seconds, and fails if they keep coming.
  asio::awaitable<absl::Status> WaitForSilence();
  // Returns an error that names the producers whose records have come since this began.
  absl::Status StillWritten() const;
  asio::awaitable<absl::Status> CheckNoTransactionIsOpen();
  void TellOfRefusals(const TransactionsByProducer& transactions) const;  // what would stop `promote --topic` now

  // --- `promote --topic` (cut_over_topics.cc)
  bool is_by_topic() const { return order_.topics.size() > 0; }
  asio::awaitable<absl::Status> Choose();
  absl::Status CheckChoice() const;      // that the patterns still choose the same
  asio::awaitable<void> TellOfGroups();  // that will miss offsets
  PromotedTopics DescribePromoted() const;
  // Calls `attempt` until its result is no error that may pass.
  asio::awaitable<absl::Status> Persist(std::function<asio::awaitable<absl::Status>()> attempt);
  asio::awaitable<absl::Status> SyncNotes();

  // --- lines for the user (cut_over_plan.cc)
  // For a cut-over without the source: tells how far the copies were behind when the source last responded, and what an
  // audit finds.
  asio::awaitable<absl::Status> TellWhatMayBeLost();
  void TellOfEarlierTroubles() const;  // that an earlier run of the link has noted, and this one cannot see
  void TellOfGroupsAhead() const;
  std::vector<std::string> ListOvercompacted() const;  // among the chosen copies
  void TellOfUnknown(const TransactionsByProducer& transactions) const;
  asio::awaitable<void> TellOfHiddenLosses();  // in topics that were promoted before, or compacted too much

  const LinkParts& parts_;
  Link& link_;
  TaskGroup tasks_;  // cancelled with the link's
  const CutOverOrder order_;
  const Tell tell_;
  ChosenCopies chosen_;
  const LinkCopies handed_;  // the chosen copies
  const LinkCopies fresh_;   // those of them that no `promote --topic` has begun to hand over
  const LinkCopies copied_;  // all such copies, chosen or not
  Admin source_;
  TargetProducerIds producer_ids_;
  int64_t skipped_to_ = -1;                       // the last producer id that the target will not give out
  std::map<TopicPartition, Offset> ends_before_;  // of the chosen partitions at the source, by the target's names
  TimePoint silent_since_;
  std::set<BrokerId> told_absent_;
  bool has_told_groups_ = false;
  bool is_dry_run_ = false;
  bool is_paused_ = false;
  bool is_complete_ = false;  // by this call or an earlier one
};

}  // namespace slipstream
