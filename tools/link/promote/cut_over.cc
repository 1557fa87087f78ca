#include "tools/link/promote/cut_over.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "audit/audited_cluster.h"
#include "broker/requests/txn_markers_handler.h"
#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "log/dir/file_system_sync.h"
#include "tools/link/promote/departure.h"
#include "tools/link/topics/noted_origins.h"
#include "tools/link/topics/source_settings.h"

namespace slipstream {
namespace {

constexpr int kRepeatsMax = 10;          // of one step in one call
constexpr size_t kLinkSyncThreads = 32;  // they wait for fsyncs, and a disk runs many at once
constexpr std::chrono::seconds kNameFollowerAfter{5}, kNewLeadersWait{60};

absl::Status SyncLinkLogDirs(LogManager& logs) {
  for (const std::filesystem::path& log_dir : logs.online_directories())
    SLIP_RETURN_IF_ERROR(SyncAllLogs(logs.io(log_dir), log_dir, kLinkSyncThreads));
  return absl::OkStatus();
}

// The controller has named the new leaders, but a broker needs seconds to take over hundreds of partitions. Returns
// once each leader responds, or after kNewLeadersWait. `tasks` and `client` outlive the call.
asio::awaitable<void> WaitForNewLeaders(TaskGroup& tasks, const ClientConfig& client,
                                        std::map<BrokerId, Endpoint> brokers, std::vector<std::string> topics) {
  const ClusterMetadata known{.brokers = std::move(brokers)};
  AuditedCluster target(tasks, client, known, "target", kNewLeadersWait);
  std::set<std::string> names(topics.begin(), topics.end());
  co_await target.AskTopics(std::move(names));
}

}  // namespace

CutOver::CutOver(const LinkParts& parts, Link& link, CutOverOrder order, Tell tell)
    : parts_(parts),
      link_(link),
      tasks_(link.tasks()),
      order_(std::move(order)),
      tell_(std::move(tell)),
      handed_(parts, link, [this](const std::string& copy) { return chosen_.Has(copy); }),
      fresh_(parts, link,
             [this](const std::string& copy) { return chosen_.Has(copy) && !parts_.linked.IsPromoted(copy); }),
      copied_(parts, link, [this](const std::string& copy) { return !parts_.linked.IsPromoted(copy); }),
      source_(link.ConnectToSource(tasks_)),
      producer_ids_(parts.io, parts.member.config(), link.used_up_ids(), [this] { return link_.stopping(); }) {}

CutOverKind CutOver::kind() const {
  if (order_.without_source) return CutOverKind::kWithoutSource;
  return is_by_topic() ? CutOverKind::kByTopic : CutOverKind::kAll;
}

CutOverState CutOver::state() const {
  if (is_complete_) return CutOverState::kComplete;
  const bool has_begun = parts_.linked.has_cut_over_begun() || (!chosen_.all && fresh_.Names().empty());
  return has_begun ? CutOverState::kBegun : CutOverState::kLinked;
}

CutOverFacts CutOver::GatherFacts() const {
  return {.is_settled = TimeToSettle().count() == 0,
          .leads_all = !fresh_.FirstNotLed(),
          .has_safe_producer_ids = producer_ids_.knows_next() && !PlanProducerIds(),
          .followers_have_all = !handed_.FirstWithFollowersBehind(),
          .has_open_transactions = !fresh_.OpenTransactions().empty(),
          .is_giving_away = link_.gives_all_copies_away(),
          .has_left = !FirstNotLeft(),
          .has_shared_ids = !FindSharedIds().empty()};
}

asio::awaitable<absl::Status> CutOver::Run() {
  SLIP_CO_RETURN_IF_ERROR(co_await Choose());
  if (is_complete_ && chosen_.all) co_await DepartAgain();
  StepsTaken taken;
  std::map<CutOverStep, int> repeats;
  for (;;) {
    const std::optional<CutOverStep> step = NextCutOverStep(kind(), state(), taken, GatherFacts());
    if (!step) co_return absl::OkStatus();
    absl::Status result = absl::UnavailableError("leaders, replicas or partitions keep changing: try again");
    if (++repeats[*step] <= kRepeatsMax) result = co_await Take(*step);
    SLIP_DEBUG("decision", "promote: ", NameOf(*step), ": ", result.ok() ? "done" : result.message());
    if (!result.ok()) co_return GiveUp(result);
    taken.Add(*step == CutOverStep::kProveAgain && !is_paused_ ? CutOverStep::kResume : *step);
  }
}

asio::awaitable<absl::Status> CutOver::Take(CutOverStep step) {
  switch (step) {
    case CutOverStep::kCheck: co_return co_await Check();
    case CutOverStep::kProve: co_return co_await Prove();
    case CutOverStep::kTellLoss: co_return co_await TellWhatMayBeLost();
    case CutOverStep::kAwaitLead: co_return co_await WaitForLead();
    case CutOverStep::kSkipProducerIds: co_return co_await SkipProducerIds();
    case CutOverStep::kPause: co_return co_await Pause();
    case CutOverStep::kRefreshSource: co_return co_await RefreshSource();
    case CutOverStep::kResume: EndPause(); break;
    case CutOverStep::kCheckAgain: co_return co_await CheckAgain();
    case CutOverStep::kAwaitFollowers: co_return co_await WaitForFollowersToCatchUp();
    case CutOverStep::kProveAgain: co_return co_await ProveAgain();
    case CutOverStep::kBegin: co_return Begin();
    case CutOverStep::kStoreNotes: co_return co_await SyncNotes();
    case CutOverStep::kAbortTransactions: co_return co_await AbortTransactions();
    case CutOverStep::kResetSharedIds: co_return co_await ResetSharedIds();
    case CutOverStep::kGiveAway: co_return co_await GiveAway();
    case CutOverStep::kRestoreSettings: co_return co_await RestoreSettings();
    case CutOverStep::kAwaitReplicas: co_return co_await WaitForReplicas();
    case CutOverStep::kEnd: co_return co_await End();
  }
  co_return absl::OkStatus();
}

absl::Status CutOver::GiveUp(const absl::Status& why) {
  if (state() == CutOverState::kBegun) return Annotate(why, "the cut-over is not complete, run promote again");
  if (!is_paused_) return why;
  EndPause();
  return Annotate(why, "the link keeps copying");
}

asio::awaitable<absl::Status> CutOver::Prove() {
  SLIP_CO_RETURN_IF_ERROR(co_await WaitForSilence());
  co_await link_.schemas().CopyLast();  // it may take longer than the proof waits
  const absl::StatusOr<AuditReport> proof = co_await WaitForProof(/*is_paused=*/false);
  SLIP_CO_RETURN_IF_ERROR(proof.status());
  if (is_by_topic()) SLIP_CO_RETURN_IF_ERROR(co_await CheckNoTransactionIsOpen());
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::Pause() {
  co_await TellOfHiddenLosses();
  if (!order_.without_source) co_await TellOfGroups();
  SLIP_CO_RETURN_IF_ERROR(CheckChoice());  // a pause of all topics would also let followers into the ISR of a new one
  is_paused_ = true;
  link_.PauseCopying(chosen_);
  const std::function<bool()> has_stopped = [this] {
    return link_.HasStoppedCopying(/*awaits_source=*/!order_.without_source);
  };
  SLIP_CO_RETURN_IF_ERROR(co_await WaitUntil(has_stopped, "the link still copies"));
  // Once the cut-over has begun, nothing is copied again that a power cut takes from these logs.
  co_return co_await SyncLogs(/*must_succeed=*/!order_.without_source);
}

asio::awaitable<absl::Status> CutOver::SyncLogs(bool must_succeed) {
  const std::function<absl::Status()> sync = [this] { return SyncLinkLogDirs(parts_.logs); };
  const absl::Status synced = co_await parts_.queue.DoBlocking(sync);
  if (synced.ok() || must_succeed) co_return synced;
  tell_(absl::StrCat("the link's logs may not survive a power cut before promote ends: ", synced.message()));
  co_return absl::OkStatus();
}

void CutOver::EndPause() {
  is_paused_ = false;
  link_.ResumeCopying();
}

// There may be new topics and partitions.
asio::awaitable<absl::Status> CutOver::RefreshSource() {
  const absl::Status refreshed = co_await link_.RefreshSource();
  co_return Annotate(refreshed, "source");
}

asio::awaitable<absl::Status> CutOver::CheckAgain() {
  SLIP_CO_RETURN_IF_ERROR(CheckPartitions());
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
  TellOfUnknown(transactions);
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<TransactionsByProducer>> CutOver::ListTransactions() {
  if (order_.without_source) co_return TransactionsByProducer();
  std::vector<int64_t> producers;
  for (const OpenInCopy& open : fresh_.OpenTransactions()) producers.push_back(open.producer_id);
  co_return co_await source_.ListTransactions(std::move(producers));
}

asio::awaitable<absl::Status> CutOver::ProveAgain() {
  SLIP_CO_RETURN_IF_ERROR(co_await CheckNothingIsLost());
  SLIP_CO_ASSIGN_OR_RETURN(const AuditReport proof, co_await WaitForProof(/*is_paused=*/true));
  if (proof.holds())
    TellOfProof(proof);
  else
    EndPause();  // the source has a new topic or partition, which the first audit has not seen
  co_return absl::OkStatus();
}

absl::Status CutOver::Begin() {
  SLIP_RETURN_IF_ERROR(CheckBrokers());  // one may have died since
  SLIP_RETURN_IF_ERROR(parts_.linked.BeginCutOver(chosen_.all, DescribePromoted()));
  EndPause();
  return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::GiveAway() {
  // While a partition's followers are down, only these logs have the markers of the aborted transactions.
  SLIP_CO_RETURN_IF_ERROR(co_await SyncLogs(/*must_succeed=*/false));
  const std::function<asio::awaitable<absl::Status>()> fence = [this] { return FenceSharedIds(); };
  SLIP_CO_RETURN_IF_ERROR(co_await Persist(fence));
  tell_("the link's records are replicated: the target's own brokers have them too");
  link_.GiveCopiesAway(chosen_);
  SLIP_CO_RETURN_IF_ERROR(
      co_await WaitForAll([this] { return handed_.FirstNotGivenAway(); }, "the target's own brokers do not lead it"));
  const std::set<BrokerId> silent = co_await FindSilentBrokers();  // one may have died since the check
  TellOfSilentBrokers(silent);
  TellOfAbsentBrokers();
  tell_("the target's own brokers lead: clients may write there now");
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::WaitForReplicas() {
  const std::function<std::optional<TopicPartition>()> first_not_left = [this] { return FirstNotLeft(); };
  co_return co_await WaitForAll(first_not_left, "the target has not finished reassigning it to its final replicas");
}

std::optional<TopicPartition> CutOver::FirstNotLeft() const {
  for (const auto& [partition, replicas] : parts_.linked.wanted_replicas())
    if (chosen_.Has(partition.topic) && parts_.linked.Find(partition.topic) != nullptr) return partition;
  return handed_.FirstNotLeft();
}

asio::awaitable<absl::Status> CutOver::Depart() {
  link_.GiveCopiesAway(chosen_);
  Departure departure(parts_, tasks_, tell_);
  co_return co_await departure.Run();
}

// A link that was started again after its cut-over may have got partitions of other topics. It exits in any case.
asio::awaitable<void> CutOver::DepartAgain() {
  const absl::Status left = co_await Depart();
  const std::string kept = WarnOfKeptReplicas(parts_.member.image(), parts_.self);
  if (!left.ok() && !kept.empty()) tell_(kept);
}

asio::awaitable<absl::Status> CutOver::End() {
  if (chosen_.all) SLIP_CO_RETURN_IF_ERROR(co_await Depart());
  if (link_.has_target() && told_absent_.empty())  // else the audit names the partitions of the broker that is down
    co_await WaitForNewLeaders(tasks_, link_.config().target.client, parts_.member.OtherBrokers(), handed_.Names());
  if (link_.stopping()) co_return absl::CancelledError("the link was stopped");

  std::optional<LinkAudit> audit;  // first, as it needs the topics
  if (link_.has_target()) audit.emplace(parts_, link_, AuditOrder(LinkAuditOrder::Stage::kAfterCutOver));
  SLIP_CO_RETURN_IF_ERROR(co_await ForgetTopics());
  is_complete_ = true;
  if (!audit) co_return absl::OkStatus();
  const AuditReport report = co_await audit->Run();
  if (link_.stopping()) co_return absl::OkStatus();
  TellOfFindings(report, "after the cut-over: ");
  TellOfSteps(report);
  co_return absl::OkStatus();
}

PromotedTopics CutOver::DescribeFinished() const {
  PromotedTopics finished = parts_.linked.HandedOver();  // an earlier run may have noted the ends already
  for (const auto& [name, link] : parts_.linked.topics()) {
    const ClusterTopic* const there = parts_.member.image().FindTopic(name);
    PromotedTopic topic{
        .link = link, .topic_id = there == nullptr ? Uuid() : there->id, .broker = parts_.self, .ends = {}};
    for (TopicPartition source{link.source_topic, 0}; link_.partitions().contains(source); ++source.partition)
      topic.ends.push_back(std::max(Offset{0}, link_.partitions().at(source)->copy.copied_to));
    finished.try_emplace(name, std::move(topic));
  }
  return finished;
}

asio::awaitable<absl::Status> CutOver::ForgetTopics() {
  const std::vector<std::string> names = handed_.Names();
  if (chosen_.all) SLIP_CO_RETURN_IF_ERROR(parts_.linked.NoteFinished(DescribeFinished()));
  if (chosen_.all && !order_.without_source && !parts_.linked.promoted().empty()) {
    const std::function<asio::awaitable<absl::Status>()> remove = [this] { return link_.notes().RemoveAll(); };
    const std::function<bool()> has_target = [this] { return link_.has_target(); };  // it may have just started
    absl::Status removed = co_await WaitUntil(has_target, "the target does not respond");
    if (removed.ok()) removed = co_await Persist(remove);
    if (absl::IsCancelled(removed)) co_return removed;
    if (!removed.ok())
      tell_(absl::StrCat("group ", kPromotedGroup,
                         " still lists the promoted topics, so no link will resume copying them: ", removed.message()));
  } else if (!parts_.linked.promoted().empty()) {
    SLIP_CO_RETURN_IF_ERROR(parts_.linked.BecomeReleased(names));
    if (const absl::Status stored = co_await SyncNotes(); !stored.ok())
      tell_(absl::StrCat("the target's list of promoted topics is not up to date: ", stored.message()));
  }
  if (chosen_.all) co_return parts_.linked.EndCutOver();
  tell_(absl::StrCat("promoted ", NameSomeTopics(names), "; the link continues with ", NameSomeTopics(copied_.Names()),
                     copied_.Names().empty() ? "topics that promote must still complete" : ""));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::WaitUntil(std::function<bool()> is_done, std::string what) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  InterruptibleSleep pause(tasks_);
  while (!is_done()) {
    if (link_.stopping()) co_return absl::CancelledError("the link was stopped");
    if (std::chrono::steady_clock::now() >= end)
      co_return absl::DeadlineExceededError(absl::StrCat(what, " after ", kPatience.count(), " s"));
    co_await pause.For(kLookAgain);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::WaitForAll(std::function<std::optional<TopicPartition>()> first_without,
                                                  std::string what) {
  std::optional<TopicPartition> lacking;
  const std::function<bool()> is_done = [&] { return !(lacking = first_without()); };
  const absl::Status waited = co_await WaitUntil(is_done, std::move(what));
  co_return lacking ? Annotate(waited, lacking->ToString()) : waited;
}

asio::awaitable<absl::Status> CutOver::WaitForLead() {
  SLIP_CO_RETURN_IF_ERROR(handed_.CheckLogDirs());
  co_return co_await WaitForAll([this] { return fresh_.FirstNotLed(); },
                                "this broker does not lead it (it must be the first replica of each copy)");
}

asio::awaitable<absl::Status> CutOver::WaitForFollowers(std::function<std::optional<TopicPartition>()> first_without,
                                                        std::string what) {
  TimePoint tell_at = std::chrono::steady_clock::now() + kNameFollowerAfter;
  std::optional<std::string> behind;
  const std::function<std::optional<TopicPartition>()> look = [&] {
    std::optional<TopicPartition> lacking = first_without();
    behind = lacking ? handed_.DescribeFollowerBehind(*lacking) : std::nullopt;
    if (behind && std::chrono::steady_clock::now() >= tell_at) {
      tell_(absl::StrCat("still waiting: ", *behind));
      tell_at = TimePoint::max();
    }
    return lacking;
  };
  const absl::Status waited = co_await WaitForAll(look, std::move(what));
  if (!absl::IsDeadlineExceeded(waited) || !behind) co_return waited;
  co_return absl::DeadlineExceededError(absl::StrCat(waited.message(), ": ", *behind));
}

asio::awaitable<absl::Status> CutOver::WaitForFollowersToCatchUp() {
  co_return co_await WaitForFollowers([this] { return handed_.FirstWithFollowersBehind(); },
                                      "the target's brokers lack records");
}

// Topics of `promote --topic` had no open transaction. One that they have now is of a producer that has moved.
asio::awaitable<absl::Status> CutOver::AbortTransactions() {
  const std::vector<OpenInCopy> open = fresh_.OpenTransactions();
  for (const OpenInCopy& transaction : open) {
    HostedPartition* const hosted = link_.Led(transaction.partition);
    if (hosted == nullptr) continue;  // another broker leads it already
    const PartitionUse use(hosted->users);
    co_await hosted->append_turn.Take();
    const TurnRelease release(hosted->append_turn);
    if (hosted->leaving) continue;
    const WritableTxnMarker marker{.producer_id = transaction.producer_id,
                                   .producer_epoch = transaction.producer_epoch,
                                   .transaction_result = false,
                                   .topics = {},
                                   .coordinator_epoch = transaction.coordinator_epoch};
    const absl::StatusOr<Offset> appended = co_await AppendTxnMarker(*hosted, marker, parts_.queue);
    if (!appended.ok()) co_return appended.status();
  }
  if (!open.empty())
    tell_(absl::StrCat("aborted ", open.size(), " open transactions; the source may still commit them, ",
                       "and a failback with a mirror then saves their records"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::RestoreSettings() {
  absl::Status read;
  if (link_.has_source() && !order_.without_source) {
    read = co_await link_.settings().ReadSource();
    // A stop cancels the read, which must not count as a refusal by the source.
    if (link_.stopping()) co_return absl::CancelledError("the link was stopped");
    if (!read.ok()) tell_(absl::StrCat("using the settings that the link has read before: ", read.message()));
  } else if (!order_.without_source) {
    read = absl::UnavailableError("the source does not respond");
  }
  std::vector<std::string> copies = handed_.Names();
  std::erase_if(copies, [this](const std::string& name) { return parts_.member.image().FindTopic(name) == nullptr; });
  const ClusterMetadata others{.brokers = parts_.member.OtherBrokers()};
  Admin target(parts_.io, parts_.member.config().replicas.client, others, "target");
  SettingsByTopic known = link_.has_source() ? link_.settings().known() : SettingsByTopic();
  const absl::Status given = co_await GiveSourceSettings(target, std::move(copies), std::move(known), read, tell_);
  target.Close();
  co_return given;
}

}  // namespace slipstream
