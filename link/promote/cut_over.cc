#include "link/promote/cut_over.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "audit/judge.h"
#include "broker/requests/txn_markers_handler.h"
#include "link/topics/noted_origins.h"
#include "link/topics/source_settings.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kFindSourceWait{5};  // for a link that has just started
constexpr std::chrono::seconds kPassingWait{15};    // for a trouble that may pass, such as an election at the source
constexpr int kPausesMax = 5;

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
      producer_ids_(parts.io, parts.member.config(), [this] { return link_.stopping(); }) {}

bool CutOver::has_begun() const {
  return parts_.linked.has_cut_over_begun() || (!chosen_.all && fresh_.Names().empty());
}

absl::Status CutOver::CheckPartitions() const {
  if (parts_.linked.topics().empty())
    return absl::FailedPreconditionError(absl::StrCat(
        "the link has no topics",
        order_.without_source ? "; if its log dir was lost, stop the link, then run promote --without-source again"
                              : ""));
  SLIP_RETURN_IF_ERROR(handed_.CheckLogDirs());
  if (order_.without_source) return absl::OkStatus();
  if (!link_.has_source())
    return absl::UnavailableError(absl::StrCat("the source does not respond; if it is lost, use --without-source ",
                                               is_by_topic() ? "instead of --topic " : "",
                                               "to hand the copies over as they are"));
  SLIP_RETURN_IF_ERROR(CheckChoice());
  const auto counts = [this](const std::string& topic) {
    AuditItem item;
    item.name = topic;
    return (chosen_.all || order_.topics.Matches(topic).value_or(true)) &&
           std::ranges::none_of(order_.excused, [&item](const std::string& excuse) { return IsExcused(item, excuse); });
  };
  SLIP_RETURN_IF_ERROR(link_.topics().CheckTopics(counts));
  // An audit reads no records, so it does not see that those of the source differ.
  for (const auto& [name, partition] : link_.partitions())
    if (IsAwaited(*partition) && partition->copy.state() != MirrorState::kRunning)
      return absl::FailedPreconditionError(
          absl::StrCat(name.ToString(), " is not being copied (", NameOf(partition->copy.state()), ")",
                       partition->copy.reason().ok() ? "" : absl::StrCat(": ", partition->copy.reason().message()),
                       "; solve that, or hand it over as it is with --excuse partition:", name.ToString()));
  return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::Run() {
  SLIP_CO_RETURN_IF_ERROR(co_await Choose());
  if (chosen_.empty()) co_return absl::OkStatus();
  for (int pauses = 1; !has_begun(); ++pauses) {
    const absl::Status begun = co_await Begin();
    if (!absl::IsAborted(begun) || pauses == kPausesMax) SLIP_CO_RETURN_IF_ERROR(begun);
  }
  if (const absl::Status handed_over = co_await HandOver(); !handed_over.ok())
    co_return Annotate(handed_over, "the cut-over is not complete, run promote again");
  tell_("the target's own brokers lead: clients may write there now");
  co_await RestoreSettings();
  std::optional<LinkAudit> audit;  // End forgets the topics
  if (link_.has_target()) audit.emplace(parts_, link_, AuditOrder(LinkAuditOrder::Moment::kAfterCutOver));
  SLIP_CO_RETURN_IF_ERROR(co_await End());
  if (!audit) co_return absl::OkStatus();
  const AuditReport report = co_await audit->Run();
  if (!link_.stopping()) TellOfFindings(report, "after the cut-over: ");
  co_return absl::OkStatus();
}

std::chrono::seconds CutOver::TimeToSettle() const {
  std::chrono::seconds longest{0};
  if (order_.without_source) return longest;
  if (!link_.has_partitions()) return link_.has_source() ? kPassingWait : kFindSourceWait;
  const std::map<std::string, TopicMetadata>& at_source = link_.source_metadata().topics;
  for (const auto& [name, partition] : link_.partitions()) {
    const bool is_searching = partition->copy.state() == MirrorState::kFindingPosition;
    if (is_searching && parts_.linked.topics().empty()) longest = kPassingWait;  // it may become the first copy
    if (!IsAwaited(*partition)) continue;
    if (is_searching && partition->copy.reason().ok()) return kPatience;
    const auto topic = name.partition == 0 ? at_source.find(name.topic) : at_source.end();
    const bool has_grown = topic != at_source.end() && !topic->second.partitions.empty() &&
                           !link_.partitions().contains({name.topic, topic->second.partitions.rbegin()->first});
    if (is_searching || has_grown) longest = kPassingWait;
  }
  return longest;
}

asio::awaitable<absl::Status> CutOver::WaitUntilSettled() {
  const TimePoint start = std::chrono::steady_clock::now();
  const std::function<bool()> is_over = [&] { return std::chrono::steady_clock::now() - start >= TimeToSettle(); };
  const absl::Status waited = co_await WaitUntil(is_over, "a partition has not begun");
  co_return absl::IsCancelled(waited) ? waited : absl::OkStatus();  // CheckPartitions names a partition that is late
}

asio::awaitable<absl::Status> CutOver::Begin() {
  SLIP_CO_RETURN_IF_ERROR(co_await WaitUntilSettled());
  SLIP_CO_RETURN_IF_ERROR(CheckPartitions());
  if (order_.without_source) {
    SLIP_CO_RETURN_IF_ERROR(co_await TellWhatMayBeLost());
  } else {
    if (is_by_topic()) SLIP_CO_RETURN_IF_ERROR(co_await WaitForSilence());
    const absl::StatusOr<AuditReport> proof = co_await WaitForProof(/*is_paused=*/false);
    SLIP_CO_RETURN_IF_ERROR(proof.status());
    if (is_by_topic()) SLIP_CO_RETURN_IF_ERROR(co_await CheckNoTransactionIsOpen());
  }
  co_await TellOfLateRecords();
  SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
  SLIP_CO_RETURN_IF_ERROR(co_await UseUpProducerIds());
  if (is_by_topic()) co_await TellOfGroups();
  link_.PauseCopying(chosen_);
  absl::Status begun = co_await Prepare();
  if (begun.ok()) begun = parts_.linked.BeginCutOver(chosen_.all, DescribePromoted());
  link_.ResumeCopying();
  co_return Annotate(begun, "the link goes on");
}

asio::awaitable<absl::StatusOr<TransactionsByProducer>> CutOver::ListTransactions() {
  if (order_.without_source) co_return TransactionsByProducer();
  std::vector<int64_t> producers;
  for (const UnendedTransaction& open : fresh_.OpenTransactions()) producers.push_back(open.producer_id);
  co_return co_await source_.ListTransactions(std::move(producers));
}

asio::awaitable<absl::Status> CutOver::Prepare() {
  SLIP_CO_RETURN_IF_ERROR(co_await WaitUntil([this] { return link_.has_stopped_copying(); }, "the link still copies"));
  if (!order_.without_source) {
    const absl::Status refreshed = co_await link_.RefreshSource();  // there may be new topics and partitions
    if (!refreshed.ok()) co_return Annotate(refreshed, "source");
    // A paused partition does not look for its position.
    if (TimeToSettle().count() > 0) co_return absl::AbortedError("the source's partitions keep changing: try again");
    SLIP_CO_RETURN_IF_ERROR(CheckPartitions());
    SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
    TellOfUnknown(transactions);
    SLIP_CO_RETURN_IF_ERROR(co_await UseUpProducerIds());  // the last records may have brought new ones
  }
  SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
  SLIP_CO_RETURN_IF_ERROR(
      co_await WaitForAll([this] { return handed_.FirstWithFollowersBehind(); }, "the target's brokers lack records"));
  if (order_.without_source) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(co_await CheckNothingIsLost());
  // Last, so that it sees the logs of the followers as they will be handed over.
  SLIP_CO_ASSIGN_OR_RETURN(const AuditReport proof, co_await WaitForProof(/*is_paused=*/true));
  TellOfProof(proof);
  co_return absl::OkStatus();
}

// Topics of `promote --topic` had no open transaction. One that they have now is of a producer that has moved.
asio::awaitable<absl::Status> CutOver::HandOver() {
  if (is_by_topic()) SLIP_CO_RETURN_IF_ERROR(co_await SyncNotes());
  if (link_.gives_all_copies_away()) SLIP_CO_RETURN_IF_ERROR(co_await AbortTransactions());
  // Another broker may lead for a moment: only the leader can abort transactions.
  while (!link_.gives_all_copies_away() && (fresh_.FirstNotLed() || !fresh_.OpenTransactions().empty())) {
    SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
    SLIP_CO_RETURN_IF_ERROR(co_await AbortTransactions());
  }
  SLIP_CO_RETURN_IF_ERROR(
      co_await WaitForAll([this] { return handed_.FirstWithFollowersBehind(); }, "the target's brokers lack records"));
  tell_("the target's own brokers have them too");
  link_.GiveCopiesAway(chosen_);
  co_return co_await WaitForAll([this] { return handed_.FirstNotGivenAway(); },
                                "the target's own brokers do not lead it");
}

asio::awaitable<absl::Status> CutOver::End() {
  const std::vector<std::string> names = handed_.Names();
  if (chosen_.all && !order_.without_source && !parts_.linked.promoted().empty()) {
    const std::function<asio::awaitable<absl::Status>()> remove = [this] { return link_.notes().RemoveAll(); };
    if (const absl::Status removed = co_await Persist(remove); !removed.ok())
      tell_(absl::StrCat("group ", kPromotedGroup,
                         " still notes the promoted topics, so no link continues them: ", removed.message()));
  } else if (!parts_.linked.promoted().empty()) {
    SLIP_CO_RETURN_IF_ERROR(parts_.linked.Remove(names));
    if (const absl::Status stored = co_await SyncNotes(); !stored.ok())
      tell_(absl::StrCat("the target's notes of the promoted topics are not up to date: ", stored.message()));
  }
  if (chosen_.all) co_return parts_.linked.EndCutOver();
  tell_(absl::StrCat("promoted ", NameSomeTopics(names), "; the link goes on for ", NameSomeTopics(copied_.Names()),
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

asio::awaitable<absl::Status> CutOver::AbortTransactions() {
  const std::vector<UnendedTransaction> open = fresh_.OpenTransactions();
  for (const UnendedTransaction& transaction : open) {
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
    tell_(absl::StrCat("aborted ", open.size(), " open transactions; the source may still commit them, so run ",
                       "verify --complete before you fail back"));
  co_return absl::OkStatus();
}

asio::awaitable<void> CutOver::RestoreSettings() {
  if (link_.has_source() && !order_.without_source) {
    const absl::Status read = co_await link_.settings().ReadSource();
    if (!read.ok()) tell_(absl::StrCat("using the settings that the link has read before: ", read.message()));
  }
  std::vector<std::string> copies = handed_.Names();
  std::erase_if(copies, [this](const std::string& name) { return parts_.member.image().FindTopic(name) == nullptr; });
  const ClusterMetadata others{.brokers = parts_.member.OtherBrokers()};
  Admin target(parts_.io, parts_.member.config().replicas.client, others, "target");
  SettingsByTopic known = link_.has_source() ? link_.settings().known() : SettingsByTopic();
  co_await GiveSourceSettings(target, std::move(copies), std::move(known), tell_);
  target.Close();
}

}  // namespace slipstream
