#include "link/cut_over.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "broker/requests/txn_markers_handler.h"
#include "kraft/disks/replica_directories.h"
#include "link/source_settings.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kPatience{60};  // for each step
constexpr std::chrono::milliseconds kLookAgain{10};
constexpr std::chrono::seconds kRecently{10};  // two rounds of Link::AskLeaders

std::string DescribeAge(std::chrono::seconds age) {
  if (age < std::chrono::minutes(2)) return absl::StrCat(age.count(), " s");
  if (age < std::chrono::hours(2)) return absl::StrCat(age / std::chrono::minutes(1), " minutes");
  return absl::StrCat(age / std::chrono::hours(1), " hours");
}

}  // namespace

absl::Status CutOver::CheckPartitions() const {
  if (parts_.linked.topics().empty())
    return absl::FailedPreconditionError(absl::StrCat(
        "the link has no topics",
        without_source_ ? "; if its log dir was lost, stop the link, then run promote --without-source again" : ""));
  SLIP_RETURN_IF_ERROR(CheckLogDirs());
  if (without_source_) return absl::OkStatus();
  if (!link_.has_source())
    return absl::UnavailableError(
        "the source does not respond; if it is lost, use --without-source to hand the copies over as they are");
  SLIP_RETURN_IF_ERROR(link_.CheckTopics());
  for (const auto& [name, partition] : link_.partitions())
    if (link_.IsLinked(*partition) && partition->copy.state() != MirrorState::kRunning)
      return absl::FailedPreconditionError(
          absl::StrCat(name.ToString(), " is not being copied (", NameOf(partition->copy.state()), ")",
                       partition->copy.reason().ok() ? "" : absl::StrCat(": ", partition->copy.reason().message()),
                       "; solve that, or start the link with --exclude to hand this topic over as it is"));
  return absl::OkStatus();
}

absl::Status CutOver::CheckLogDirs() const {
  std::vector<Uuid> online = parts_.logs.directory_ids();
  for (const Uuid& offline : parts_.logs.offline_directory_ids()) std::erase(online, offline);
  const ReplicaDirectories directories(parts_.self, std::move(online));
  const std::optional<TopicPartition> lost = FirstWithout([&](const ClusterTopic&, const AssignedPartition& partition) {
    return partition.leader >= BrokerId{0} || !partition.HasReplica(parts_.self) || !directories.IsLost(partition);
  });
  if (!lost) return absl::OkStatus();
  const std::map<BrokerId, Endpoint> others = parts_.member.OtherBrokers();
  return absl::FailedPreconditionError(absl::StrCat(
      "nobody can lead ", lost->ToString(), ", because the link's log dir with its records is missing or offline. If ",
      "its disk is not mounted, stop the link, mount it and start the link again. If the disk is lost, let another ",
      "replica lead, for this partition and each one that is named next: kafka-leader-election.sh --bootstrap-server ",
      others.empty() ? "TARGET" : others.begin()->second.ToString(), " --election-type UNCLEAN --topic ", lost->topic,
      " --partition ", lost->partition));
}

absl::Status CutOver::CheckBrokers() const {
  if (HighestProducerId() < 0) return absl::OkStatus();
  return CheckNoneIsCutOff(parts_.member.image(), parts_.self);
}

void CutOver::ForEachLed(const std::function<void(const HostedPartition&)>& visit) const {
  for (const auto& [name, link] : parts_.linked.topics())
    if (const HostedTopic* const topic = parts_.catalog.Find(name))
      for (const auto& [number, partition] : topic->partitions)
        if (!partition->leaving) visit(*partition);
}

std::vector<CutOver::OpenTransaction> CutOver::OpenTransactions() const {
  std::vector<OpenTransaction> open;
  ForEachLed([&open](const HostedPartition& partition) {
    for (const auto& [id, producer] : partition.log.producers().producers())
      if (producer.transaction_first_offset)
        open.push_back({partition.log.partition(), id, producer.epoch, std::max(producer.coordinator_epoch, 0)});
  });
  return open;
}

int64_t CutOver::HighestProducerId() const {
  int64_t highest = -1;
  ForEachLed([this, &highest](const HostedPartition& partition) {
    for (const auto& [id, producer] : partition.log.producers().producers())
      if (producer_ids_.IsWithinReach(id)) highest = std::max(highest, id);
  });
  return highest;
}

void CutOver::TellOfOthers() const {
  std::set<std::string> topics;
  for (const auto& [name, partition] : link_.partitions())
    if (!link_.IsLinked(*partition)) topics.insert(partition->copy.target.topic);
  for (const std::string& topic : topics)
    tell_(absl::StrCat(topic, " stays as it is: the link has given it back to the target's brokers already"));
}

void CutOver::TellWhatMayBeLost() const {
  size_t copies = 0, heard = 0, responding = 0;
  int64_t lag = 0;
  const auto now = std::chrono::system_clock::now();
  auto last = now;  // for the partition that was silent for the longest time
  ForEachLed([&copies](const HostedPartition&) { ++copies; });
  for (const auto& [name, partition] : link_.partitions()) {
    if (!link_.IsLinked(*partition) || !partition->heard_end) continue;
    ++heard;
    lag += partition->lag_when_heard();
    last = std::min(last, *partition->heard_at);
    const bool responds = partition->source_responds();
    responding += responds && now - *partition->heard_at < kRecently ? 1 : 0;
  }
  if (heard > 0)
    tell_(absl::StrCat("the source last responded ",
                       DescribeAge(std::chrono::duration_cast<std::chrono::seconds>(now - last)), " ago: ", lag,
                       " records were still to be copied then. Whatever it got later is lost too"));
  if (heard < copies)
    tell_(absl::StrCat("the source has not responded for ", copies - heard, " of ", copies,
                       " partitions since the link was started: nobody knows how many records they lack"));
  if (responding > 0) tell_("the source still responds: without --without-source, promote would copy everything first");
}

asio::awaitable<absl::Status> CutOver::Plan() {
  SLIP_CO_RETURN_IF_ERROR(CheckPartitions());
  if (!without_source_) {
    const absl::StatusOr<bool> all = co_await link_.HasEverything(/*producers_have_stopped=*/false);
    if (!all.ok()) co_return all.status();
  }
  SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.FindNext(parts_.member.epoch()));
  SLIP_CO_RETURN_IF_ERROR(CheckBrokers());
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
  int64_t lag = 0;
  for (const auto& [name, partition] : link_.partitions())
    if (link_.IsLinked(*partition)) lag += partition->copy.lag();
  size_t partitions = 0;
  ForEachLed([&partitions](const HostedPartition&) { ++partitions; });
  tell_(absl::StrCat(parts_.linked.topics().size(), " topics with ", partitions,
                     " partitions would be led by the target's own brokers"));
  TellOfOthers();
  if (without_source_)
    TellWhatMayBeLost();
  else
    tell_(absl::StrCat(lag, " records are still to be copied; the source's producers must have stopped by then"));
  const auto to_abort = std::ranges::count_if(OpenTransactions(), [&](const OpenTransaction& open) {
    const auto known = transactions.find(open.producer_id);
    return known == transactions.end() || !IsEnding(known->second);
  });
  tell_(absl::StrCat(to_abort, " open transactions would be aborted"));
  TellOfUnknown(transactions);
  if (const int64_t highest = HighestProducerId(); highest >= 0)
    tell_(absl::StrCat("new producers at the target would get ids above ", highest));
  tell_(absl::StrCat("broker ", parts_.self.value, " would leave the cluster"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::Run() {
  if (!parts_.linked.has_cut_over_begun()) {  // else an earlier call has come so far
    SLIP_CO_RETURN_IF_ERROR(CheckPartitions());
    if (without_source_) {
      TellWhatMayBeLost();
    } else {
      SLIP_CO_RETURN_IF_ERROR(co_await WaitForRecords());
      tell_("the target has all records");
      TellOfOthers();
      SLIP_CO_RETURN_IF_ERROR(co_await link_.CopyGroups());
    }
    SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
    SLIP_CO_RETURN_IF_ERROR(co_await UseUpProducerIds());
    link_.PauseCopying();
    absl::Status prepared = co_await Prepare();
    if (prepared.ok()) prepared = parts_.linked.BeginCutOver();
    if (!prepared.ok()) {
      link_.ResumeCopying();
      co_return Annotate(prepared, "the link goes on");
    }
  }
  if (const absl::Status handed_over = co_await HandOver(); !handed_over.ok())
    co_return Annotate(handed_over, "the cut-over is not complete, run promote again");
  tell_("the target's own brokers lead: clients may write there now");
  co_await RestoreSettings();
  std::vector<std::string> topics;
  for (const auto& [name, link] : parts_.linked.topics()) topics.push_back(name);
  co_return parts_.linked.Remove(topics);
}

asio::awaitable<absl::StatusOr<TransactionsByProducer>> CutOver::ListTransactions() {
  if (without_source_) co_return TransactionsByProducer();
  std::vector<int64_t> producers;
  for (const OpenTransaction& open : OpenTransactions()) producers.push_back(open.producer_id);
  co_return co_await ListTransactionsOf(std::move(producers), source_);
}

void CutOver::TellOfUnknown(const TransactionsByProducer& transactions) const {
  const auto unknown =
      std::ranges::count_if(transactions, [](const auto& entry) { return entry.second.state.empty(); });
  if (unknown > 0)
    tell_(absl::StrCat("the source does not tell whether ", unknown,
                       " of the open transactions are committed, so they are aborted too; the link's user may need ",
                       "DESCRIBE for their transactional ids there"));
}

asio::awaitable<absl::StatusOr<bool>> CutOver::HasEverything() {
  // Before the records are compared: these then include the ends of all transactions that have ended here.
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
  const absl::StatusOr<bool> all = co_await link_.HasEverything(/*producers_have_stopped=*/true);
  if (!all.ok() || !*all) co_return all;
  for (const OpenTransaction& open : OpenTransactions()) {
    const auto known = transactions.find(open.producer_id);
    if (known == transactions.end()) co_return false;  // its records have just come
    if (IsEnding(known->second))
      co_return absl::UnavailableError(absl::StrCat("the source has not yet ended transaction ",
                                                    known->second.transactional_id, " in all partitions"));
  }
  co_return true;
}

asio::awaitable<absl::Status> CutOver::WaitForRecords() {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  InterruptibleSleep pause(parts_.io.get_executor());
  bool has_told = false;
  while (!link_.stopping()) {
    const absl::StatusOr<bool> all = co_await HasEverything();
    if (!all.ok() && !IsRetriable(all.status())) co_return all.status();
    if (all.ok() && *all) co_return absl::OkStatus();
    if (!all.ok() && !std::exchange(has_told, true)) tell_(absl::StrCat("waiting: ", all.status().message()));
    if (std::chrono::steady_clock::now() >= end)
      co_return absl::DeadlineExceededError(
          absl::StrCat("after ", kPatience.count(), " s the target still lacks records: ",
                       all.ok() ? "stop the producers at the source first" : std::string(all.status().message())));
    co_await pause.For(kLookAgain);
  }
  co_return absl::CancelledError("the link was stopped");
}

asio::awaitable<absl::Status> CutOver::Prepare() {
  SLIP_CO_RETURN_IF_ERROR(co_await WaitUntil([this] { return link_.has_stopped_copying(); }, "the link still copies"));
  if (!without_source_) {
    const absl::Status refreshed = co_await link_.source().Refresh();  // there may be new topics and partitions
    if (!refreshed.ok()) co_return Annotate(refreshed, "source");
    SLIP_CO_RETURN_IF_ERROR(CheckPartitions());
    SLIP_CO_ASSIGN_OR_RETURN(const bool all, co_await HasEverything());
    if (!all)
      co_return absl::FailedPreconditionError("the source has got more records: stop its producers, then try again");
    SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
    TellOfUnknown(transactions);
    SLIP_CO_RETURN_IF_ERROR(co_await UseUpProducerIds());  // the last records may have brought new ones
  }
  SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
  co_return co_await WaitForAll([this] { return FirstWithFollowersBehind(); }, "the target's brokers lack records");
}

asio::awaitable<absl::Status> CutOver::HandOver() {
  if (link_.gives_copies_away()) SLIP_CO_RETURN_IF_ERROR(co_await AbortTransactions());
  // Another broker may lead for a moment: only the leader can abort transactions.
  while (!link_.gives_copies_away() && (FirstNotLed() || !OpenTransactions().empty())) {
    SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
    SLIP_CO_RETURN_IF_ERROR(co_await AbortTransactions());
  }
  SLIP_CO_RETURN_IF_ERROR(
      co_await WaitForAll([this] { return FirstWithFollowersBehind(); }, "the target's brokers lack records"));
  tell_("the target's own brokers have them too");
  link_.GiveCopiesAway();
  co_return co_await WaitForAll([this] { return FirstNotLedByOthers(); }, "the target's own brokers do not lead it");
}

asio::awaitable<absl::Status> CutOver::WaitUntil(std::function<bool()> is_done, std::string what) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  InterruptibleSleep pause(parts_.io.get_executor());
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
  SLIP_CO_RETURN_IF_ERROR(CheckLogDirs());
  co_return co_await WaitForAll([this] { return FirstNotLed(); },
                                "this broker does not lead it (it must be the first replica of each copy)");
}

std::optional<TopicPartition> CutOver::FirstWithout(
    const std::function<bool(const ClusterTopic&, const AssignedPartition&)>& holds) const {
  for (const auto& [name, link] : parts_.linked.topics()) {
    const ClusterTopic* const topic = parts_.member.image().FindTopic(name);
    if (topic == nullptr) continue;  // deleted at the target
    for (const auto& [number, partition] : topic->partitions)
      if (!holds(*topic, partition)) return partition.partition;
  }
  return std::nullopt;
}

// Skips partitions that this broker is no replica of, and those that are losing a replica: they were given away.
std::optional<TopicPartition> CutOver::FirstNotLed() const {
  return FirstWithout([this](const ClusterTopic& topic, const AssignedPartition& partition) {
    return !partition.HasReplica(parts_.self) || topic.removing.contains(partition.partition.partition) ||
           link_.Led(partition.partition) != nullptr;
  });
}

// The controller believes whatever ISR a leader names. So this asks what the followers themselves have fetched.
std::optional<TopicPartition> CutOver::FirstWithFollowersBehind() const {
  std::optional<TopicPartition> first;
  ForEachLed([&](const HostedPartition& partition) {
    const InSyncReplicas& replicas = partition.replicas;
    const bool all_in_sync = std::ranges::all_of(replicas.set().replicas, [&](BrokerId replica) {
      return replicas.IsInSync(replica) || !parts_.member.image().IsAlive(replica);
    });
    const bool have_everything = all_in_sync && !replicas.is_changing() && replicas.set().isr.size() > 1 &&
                                 replicas.LowestLogEnd() == partition.log.log_end_offset();
    if (!have_everything && !first) first = partition.log.partition();
  });
  return first;
}

std::optional<TopicPartition> CutOver::FirstNotLedByOthers() const {
  return FirstWithout([this](const ClusterTopic&, const AssignedPartition& partition) {
    return partition.leader != parts_.self && partition.leader >= BrokerId{0};
  });
}

asio::awaitable<absl::Status> CutOver::AbortTransactions() {
  const std::vector<OpenTransaction> open = OpenTransactions();
  for (const OpenTransaction& transaction : open) {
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
  if (!open.empty()) tell_(absl::StrCat("aborted ", open.size(), " open transactions"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::UseUpProducerIds() {
  SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.FindNext(parts_.member.epoch()));
  const int64_t highest = HighestProducerId();
  if (highest <= used_up_to_) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(CheckBrokers());
  SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.SkipAtController(parts_.member.epoch(), highest));
  // Each broker still has a block of lower ids, this one too.
  parts_.member.BeginProducerIdsAt(highest + 1);
  const std::map<BrokerId, Endpoint> others = parts_.member.OtherBrokers();
  for (const auto& [id, endpoint] : others)
    SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.SkipAtBroker(id, endpoint, highest));
  tell_(absl::StrCat("new producers at the target get ids above ", highest));
  used_up_to_ = highest;
  co_return absl::OkStatus();
}

asio::awaitable<void> CutOver::RestoreSettings() {
  if (link_.has_source() && !without_source_) {
    const absl::Status read = co_await link_.settings().ReadSource();
    if (!read.ok()) tell_(absl::StrCat("using the settings that the link has read before: ", read.message()));
  }
  std::vector<std::string> copies;
  for (const auto& [name, link] : parts_.linked.topics())
    if (parts_.member.image().FindTopic(name) != nullptr) copies.push_back(name);
  const ClusterMetadata others{.brokers = parts_.member.OtherBrokers()};
  Admin target(parts_.io, parts_.member.config().replicas.client, others, "target");
  SettingsByTopic known = link_.has_source() ? link_.settings().known() : SettingsByTopic();
  co_await GiveSourceSettings(target, std::move(copies), std::move(known), tell_);
  target.Close();
}

}  // namespace slipstream
