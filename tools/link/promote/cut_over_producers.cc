// What a CutOver does about producers: those that still write at the source, and the ids of new ones at the target.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <memory>
#include <ranges>

#include "log/base/status.h"
#include "log/base/wording.h"
#include "tools/link/promote/cut_over.h"
#include "tools/link/promote/producer_reset.h"
#include "tools/link/records/linked_log.h"

namespace slipstream {
namespace {

// A topic counts as stopped after this time without a record.
constexpr std::chrono::seconds kSilenceOfStoppedTopic{3};
// The last records and markers of a producer that has just been stopped may take this long.
constexpr std::chrono::seconds kLastRecordsWait{4};
constexpr size_t kProducersNamed = 20;
constexpr int kResetsOfAppend = 100;  // 30 kB

std::string NameSomeProducers(const std::set<std::string>& producers) {
  return ListSomeNames(std::vector<std::string>(producers.begin(), producers.end()), kProducersNamed);
}

std::string DescribeOpen(const std::vector<OpenInCopy>& open, const TransactionsByProducer& transactions) {
  std::set<std::string> producers;
  for (const OpenInCopy& transaction : open) {
    const auto known = transactions.find(transaction.producer_id);
    const bool has_name = known != transactions.end() && !known->second.transactional_id.empty();
    producers.insert(absl::StrCat("producer ", transaction.producer_id,
                                  has_name ? absl::StrCat(" (", known->second.transactional_id, ")") : "", " in ",
                                  transaction.partition.topic));
  }
  return absl::StrCat("a transaction is still open at the source: ", NameSomeProducers(producers));
}

// Producers with later records are the target's own. `target` and `ids` outlive the call.
asio::awaitable<absl::Status> FenceProducersBefore(Admin& target, BrokerId leader, TopicPartition partition,
                                                   Timestamp time, const TargetProducerIds& ids) {
  const auto refusal = [&partition](KafkaError error) {
    return absl::UnavailableError(absl::StrCat(partition.ToString(), ": the target responds ", KafkaErrorName(error)));
  };
  if (leader < BrokerId{0}) co_return refusal(KafkaError::kLeaderNotAvailable);
  const std::vector<TopicPartition> asked = {partition};
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target.DescribeProducers(leader, asked));
  if (topics.empty() || topics.front().partitions.empty()) co_return refusal(KafkaError::kUnknownTopicOrPartition);
  const DescribeProducersPartition& described = topics.front().partitions.front();
  if (described.error_code != KafkaError::kNone) co_return refusal(described.error_code);

  for (const DescribedProducer& producer : described.active_producers) {
    const bool has_batches = producer.last_sequence >= 0 && producer.last_sequence != kSequenceOfReset;
    const bool is_of_source = producer.last_timestamp <= time && producer.current_txn_start_offset < Offset{0};
    if (!has_batches || !is_of_source || !ids.MayBeGivenOut(producer.producer_id) ||
        producer.producer_epoch >= INT16_MAX)
      continue;
    const ProducerStamp fenced{producer.producer_id, static_cast<int16_t>(producer.producer_epoch + 1)};
    SLIP_CO_ASSIGN_OR_RETURN(
        const KafkaError error,
        co_await target.AbortTransaction(leader, partition, fenced, std::max(producer.coordinator_epoch, 0)));
    if (error != KafkaError::kNone) co_return refusal(error);
  }
  co_return absl::OkStatus();
}

}  // namespace

int64_t CutOver::HighestProducerId() const {
  int64_t highest = -1;
  copied_.ForEachLed([this, &highest](const HostedPartition& partition) {
    for (const auto& [id, producer] : partition.log.producers().producers())
      if (producer_ids_.IsWithinReach(id)) highest = std::max(highest, id);
  });
  return highest;
}

std::optional<int64_t> CutOver::PlanProducerIds() const {
  int64_t promised = -1;
  for (const auto& [name, topic] : parts_.linked.promoted()) promised = std::max(promised, topic.producer_ids_above);
  return PlanSkippedIds(
      {.highest = HighestProducerId(), .promised = promised, .skipped = skipped_to_, .link_goes_on = !chosen_.all});
}

asio::awaitable<absl::Status> CutOver::SkipProducerIds() {
  SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.FindNext(parts_.member.epoch()));
  const std::optional<int64_t> skip_to = PlanProducerIds();
  if (!skip_to) co_return absl::OkStatus();
  const int64_t highest = *skip_to;
  SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.SkipAtController(parts_.member.epoch(), highest));
  // Each broker still has a block of lower ids. A link has none.
  std::set<BrokerId> skipped;
  for (;;) {  // a broker may return meanwhile
    std::vector<BrokerId> others = LiveBrokerIds(parts_.member.image(), parts_.self);
    std::erase_if(others, [&skipped](BrokerId each) { return skipped.contains(each); });
    if (others.empty()) break;
    const BrokerId broker = others.front();
    const std::function<asio::awaitable<absl::Status>()> skip = [&] { return SkipIdsOfBroker(broker, highest); };
    SLIP_CO_RETURN_IF_ERROR(co_await Persist(skip));
    if (parts_.member.image().IsAlive(broker)) skipped.insert(broker);
  }
  TellOfAbsentBrokers();
  tell_(absl::StrCat("new producers at the target get ids above ", highest));
  skipped_to_ = highest;
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::SkipIdsOfBroker(BrokerId broker, int64_t highest) {
  const std::map<BrokerId, Endpoint> others = parts_.member.OtherBrokers();
  if (!others.contains(broker)) co_return absl::OkStatus();
  const std::function<bool()> is_gone = [this, broker] { return !parts_.member.image().IsAlive(broker); };
  const absl::Status skipped = co_await producer_ids_.SkipAtBroker(broker, others.at(broker), highest, is_gone);
  co_return is_gone() ? absl::OkStatus() : skipped;
}

std::map<TopicPartition, std::vector<int64_t>> CutOver::FindSharedIds() const {
  std::map<TopicPartition, std::vector<int64_t>> shared;
  handed_.ForEachLed([&](const HostedPartition& partition) {
    for (const auto& [id, producer] : partition.log.producers().producers())
      if (producer_ids_.MayBeGivenOut(id) && !producer.transaction_first_offset && !IsResetProducer(producer))
        shared[partition.log.partition()].push_back(id);
  });
  return shared;
}

asio::awaitable<absl::Status> CutOver::ResetSharedIds() {
  LinkedLogWriter writer(parts_.queue, parts_.logs);
  const std::map<TopicPartition, std::vector<int64_t>> shared = FindSharedIds();
  for (const auto& [partition, ids] : shared) {
    for (const auto some : std::views::chunk(ids, kResetsOfAppend)) {
      HostedPartition* const hosted = link_.Led(partition);
      if (hosted == nullptr) break;  // another broker leads it for a moment
      const PartitionUse use(hosted->users);
      const auto batches = std::make_shared<std::vector<std::byte>>();
      Offset next = hosted->log.log_end_offset();
      for (const int64_t id : some)
        if (const ProducerState* const producer = hosted->log.producers().Find(id))
          next = AppendProducerReset(id, *producer, next, *batches);
      if (batches->empty()) continue;  // they have expired
      const absl::Status appended = co_await writer.Append(*hosted, hosted->log.log_start_offset(), *batches, batches);
      if (!absl::IsAborted(appended)) SLIP_CO_RETURN_IF_ERROR(appended);
    }
  }
  tell_(absl::StrCat("ended ", Counted(shared.size(), "partition", "partitions"),
                     " with empty batches, since producers at the target may have the ids of the source's producers"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::FenceSharedIds() {
  std::vector<std::pair<TopicPartition, Timestamp>> led_elsewhere;  // with the time of the cut-over
  for (const auto& [name, topic] : parts_.linked.promoted()) {
    const Timestamp at{std::chrono::milliseconds(topic.at.time_since_epoch()).count()};
    for (TopicPartition partition{name, 0}; partition.partition < std::ssize(topic.ends); ++partition.partition)
      if (handed_.Has(name) && link_.Led(partition) == nullptr) led_elsewhere.emplace_back(partition, at);
  }

  const ClusterMetadata others{.brokers = parts_.member.OtherBrokers()};
  Admin target(tasks_, parts_.member.config().replicas.client, others, "target");
  for (const auto& [partition, at] : led_elsewhere)
    if (const AssignedPartition* const assigned = parts_.member.image().Find(partition))
      SLIP_CO_RETURN_IF_ERROR(co_await FenceProducersBefore(target, assigned->leader, partition, at, producer_ids_));
  co_return absl::OkStatus();
}

CutOver::TimePoint CutOver::LastArrival() const {
  TimePoint last;
  for (const auto& [name, partition] : link_.partitions())
    if (is_by_topic() ? fresh_.Has(partition->copy.target.topic) : IsAwaited(*partition))
      last = std::max(last, partition->grew_at);
  return last;
}

asio::awaitable<absl::Status> CutOver::WaitForSilence() {
  for (const auto& [name, partition] : link_.partitions())
    if (fresh_.Has(partition->copy.target.topic))
      ends_before_[partition->copy.target] = partition->heard_end.value_or(partition->copy.copied_to);
  const TimePoint last_allowed = std::chrono::steady_clock::now() + kLastRecordsWait;
  InterruptibleSleep pause(tasks_);
  while (!link_.stopping()) {
    // Fetches do not tell the ends of partitions that wait for a throttle.
    const absl::Status asked = co_await AskForEnds(/*producers_have_stopped=*/false);
    if (!asked.ok() && !IsRetriable(asked)) co_return asked;
    silent_since_ = LastArrival();
    if (silent_since_ > last_allowed) co_return StillWritten();
    const auto left = silent_since_ + kSilenceOfStoppedTopic - std::chrono::steady_clock::now();
    if (left.count() <= 0) co_return absl::OkStatus();
    co_await pause.For(std::min<std::chrono::nanoseconds>(left, std::chrono::milliseconds(500)));
  }
  co_return absl::CancelledError("the link was stopped");
}

absl::Status CutOver::StillWritten() const {
  std::set<std::string> topics, producers;
  for (const auto& [name, partition] : link_.partitions()) {
    const auto before = ends_before_.find(partition->copy.target);
    if (before == ends_before_.end() || partition->heard_end <= before->second) continue;
    topics.insert(name.topic);
    const HostedPartition* const hosted = link_.Led(partition->copy.target);
    if (hosted == nullptr) continue;
    for (const auto& [id, producer] : hosted->log.producers().producers())
      if (const auto last = producer.last_batch(); last && last->last_offset >= before->second)
        producers.insert(absl::StrCat("producer ", id));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "records still arrive at the source in ",
      topics.empty() ? "these topics" : NameSomeTopics(std::vector<std::string>(topics.begin(), topics.end())),
      ", from ", producers.empty() ? "producers whose ids the link does not know" : NameSomeProducers(producers),
      "; stop the producers, then try again"));
}

asio::awaitable<absl::Status> CutOver::CheckNoTransactionIsOpen() {
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
  const std::vector<OpenInCopy> open = fresh_.OpenTransactions();
  if (open.empty()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat(DescribeOpen(open, transactions),
                   "; it may still be committed, so let the producer end it, or wait for its transaction.timeout.ms"));
}

void CutOver::TellOfRefusals(const TransactionsByProducer& transactions) const {
  if (std::chrono::steady_clock::now() - LastArrival() < kSilenceOfStoppedTopic)
    tell_("records may still arrive at the source: promote would refuse until they stop");
  if (const std::vector<OpenInCopy> open = fresh_.OpenTransactions(); !open.empty())
    tell_(absl::StrCat(DescribeOpen(open, transactions), "; promote would refuse until it ends"));
}

}  // namespace slipstream
