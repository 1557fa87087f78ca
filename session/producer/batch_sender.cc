#include "session/producer/batch_sender.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/debug_log.h"
#include "log/base/kernel_random.h"
#include "session/client/backoff.h"
#include "session/producer/batch_sender_state.h"
#include "session/producer/producer_expiry.h"
#include "session/producer/record_fate.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

ClientConfig PatientFor(ClientConfig client, std::chrono::milliseconds request_timeout) {
  // The leader gives up first, and its response says why.
  client.request_timeout = std::max(client.request_timeout, request_timeout + std::chrono::seconds(5));
  return client;
}

BrokerId LeaderIn(const TopicMetadata* topic, int32_t partition) {
  if (topic == nullptr) return BrokerId{-1};
  const auto found = topic->partitions.find(partition);
  return found == topic->partitions.end() ? BrokerId{-1} : found->second.leader;
}

}  // namespace

BatchSender::BatchSender(asio::io_context& io, ClientConfig client, BatchSenderConfig config, Events& events)
    : io_(io),
      client_(PatientFor(std::move(client), config.request_timeout)),
      config_(std::move(config)),
      events_(events),
      request_size_(static_cast<uint64_t>(config_.max_request_size)),
      response_wait_(io.get_executor()),
      closed_(std::make_shared<bool>(false)) {}

BatchSender::~BatchSender() {
  Close();
  for (const std::weak_ptr<Broker>& each : opened_)
    if (const auto broker = each.lock()) broker->ready.clear();  // a ready partition and its leader own each other
}

BatchSender::Partition& BatchSender::Add(const TopicPartition& name, const ProducerStamp& producer, void* owner) {
  auto partition = std::make_shared<Partition>();
  partition->name = name;
  partition->owner = owner;
  partition->producer = producer;
  std::shared_ptr<Topic>& topic = topics_[name.topic];
  if (topic == nullptr) topic = std::make_shared<Topic>(Topic{.name = name.topic});
  partition->topic = topic;
  SLIP_CHECK(partitions_.emplace(name, partition).second);
  NeedMetadata();
  return *partition;
}

void BatchSender::Remove(Partition& partition) {
  const auto found = partitions_.find(partition.name);
  SLIP_CHECK(found != partitions_.end() && found->second.get() == &partition);
  const std::shared_ptr<Partition> kept = found->second;
  kept->removed = true;
  SetBusy(*kept, false);
  kept->ready_at = nullptr;
  partitions_.erase(found);
  constexpr int64_t kOwners = 2;  // this partition and topics_
  if (kept->topic.use_count() == kOwners) topics_.erase(kept->name.topic);
}

void BatchSender::Send(Partition& partition, OutgoingBatch batch) {
  ProducerStamp& producer = partition.producer;
  if (partition.batches.empty() && MayBeForgotten(partition.last_record)) partition.producer_known = false;
  StampBaseOffset(batch.bytes, Offset{0});  // the leader gives the offsets; from others it rewrites compressed batches
  StampLeaderEpoch(batch.bytes, LeaderEpoch{-1});
  StampProducer(batch.bytes, producer);
  producer.base_sequence =
      AdvanceSequence(producer.base_sequence, RecordBatchView(batch.bytes).last_offset_delta() + 1);
  if (partition.batches.empty()) SetBusy(partition, true);
  partition.batches.push_back({.batch = std::move(batch)});
  if (partition.ready_at == nullptr) MarkReady(partition.shared_from_this());
}

std::vector<OutgoingBatch> BatchSender::TakeBack(Partition& partition, size_t* in_flight) {
  std::vector<OutgoingBatch> batches;
  std::vector<Partition::Batch> appended;  // behind one that failed
  size_t uncertain = 0;
  for (Partition::Batch& each : partition.batches) {
    if (each.state == Partition::State::kAppended) {
      if (!each.reported) appended.push_back(std::move(each));
      continue;
    }
    if (each.state == Partition::State::kInFlight) each.batch.may_be_appended = true;
    batches.push_back(std::move(each.batch));
    if (batches.back().may_be_appended) uncertain = batches.size();
  }
  if (in_flight != nullptr) *in_flight = uncertain;
  partition.first_number += partition.batches.size();  // responses to batches in flight find none
  partition.batches.clear();
  SetBusy(partition, false);
  partition.in_flight_taken_back += std::exchange(partition.in_flight, 0);
  partition.next = 0;
  for (Partition::Batch& each : appended) events_.OnSent(partition, std::move(each.batch), each.base_offset);
  return batches;
}

void BatchSender::Restart(Partition& partition, const ProducerStamp& producer) {
  SLIP_CHECK(partition.batches.empty());
  const ProducerStamp& before = partition.producer;
  partition.producer_known = partition.producer_known && before.producer_id == producer.producer_id &&
                             before.producer_epoch == producer.producer_epoch;
  partition.producer = producer;
  partition.refusal.reset();
  partition.retrying = false;
  partition.failures = 0;
  ++partition.backoffs;
}

void BatchSender::Release(Partition& partition) {
  if (partition.ready_at != nullptr) return;
  MarkReady(partition.shared_from_this());
  if (partition.ready_at == nullptr) return;
  std::deque<std::shared_ptr<Partition>>& ready = partition.leader->ready;
  ready.push_front(std::move(ready.back()));
  ready.pop_back();
}

void BatchSender::UpdateMetadata(const ClusterMetadata& metadata) {
  metadata_needed_ = false;
  cluster_id_ = metadata.cluster_id;
  for (const auto& [id, endpoint] : metadata.brokers) {
    std::shared_ptr<Link>& link = links_[id];
    if (link != nullptr && link->connections.front()->endpoint == endpoint) continue;
    if (link != nullptr) {
      for (const std::shared_ptr<Broker>& broker : std::exchange(link->connections, {})) {
        broker->has_moved = true;
        broker->Close();
      }
      link->pause.Interrupt();
    }
    link = std::make_shared<Link>(io_, config_.connections_per_broker);
    while (link->connections.size() < config_.connections_per_broker) AddConnection(*link, id, endpoint);
  }
  for (auto& [name, topic] : topics_) {
    const auto found = metadata.topics.find(name);
    topic->metadata = found == metadata.topics.end() ? nullptr : &found->second;
    if (topic->metadata != nullptr) topic->id = topic->metadata->topic_id;
  }
  bool without_leader = false;
  // Sorted, so that a partition gets the same connection in every run.
  std::map<TopicPartition, std::shared_ptr<Partition>> moving;
  for (const auto& [name, partition] : partitions_)
    if (const Broker* const used = partition->connection().get();
        used == nullptr || used->has_moved || used->id != LeaderIn(partition->topic->metadata, name.partition))
      moving.emplace(name, partition);
  for (const auto& [name, partition] : moving) {
    const std::optional<PartitionLeader> leader = metadata.LeaderOf(name);
    const auto link = leader ? links_.find(leader->leader) : links_.end();
    std::shared_ptr<Broker> broker = link == links_.end() ? nullptr : NextConnection(*link->second);
    SetBusy(*partition, false);
    partition->next_connection = nullptr;
    if (broker == nullptr) {
      without_leader = true;
      partition->leader = nullptr;
      partition->ready_at = nullptr;
      partition->last_failure = absl::UnavailableError(absl::StrCat(name.ToString(), " has no leader"));
      continue;
    }
    partition->leader = std::move(broker);
    SetBusy(*partition, !partition->batches.empty());
    partition->ready_at = nullptr;
    // A leader that has forgotten the producer would take a batch whose predecessor is still at the old leader.
    if (partition->in_flight > 0 && partition->producer.producer_id >= 0) partition->retrying = true;
    MarkReady(partition);
  }
  if (without_leader) NeedMetadata();
}

std::shared_ptr<BatchSender::Broker> BatchSender::NextConnection(Link& link) const {
  return link.connections[link.assigned++ % config_.connections_per_broker];
}

const std::shared_ptr<BatchSender::Broker>& BatchSender::AddConnection(Link& link, BrokerId id,
                                                                       const Endpoint& endpoint) {
  std::erase_if(opened_, [](const std::weak_ptr<Broker>& broker) { return broker.expired(); });
  opened_.push_back(link.connections.emplace_back(std::make_shared<Broker>(io_, id, endpoint)));
  return link.connections.back();
}

asio::awaitable<void> BatchSender::AwaitResponses(std::chrono::milliseconds at_most) {
  const auto has_more = [](const auto& partition) { return !partition.second->batches.empty(); };
  const auto end = std::chrono::steady_clock::now() + at_most;
  while (!*closed_ && (in_flight_ > 0 || std::ranges::any_of(partitions_, has_more))) {
    const auto left = end - std::chrono::steady_clock::now();
    if (left.count() <= 0) break;
    co_await response_wait_.For(left);
  }
}

void* BatchSender::Owner(const Partition& partition) { return partition.owner; }
BrokerId BatchSender::Leader(const Partition& partition) {
  return partition.leader == nullptr ? BrokerId{-1} : partition.leader->id;
}
size_t BatchSender::Unfinished(const Partition& partition) { return partition.batches.size(); }
size_t BatchSender::InFlight(const Partition& partition) {
  return partition.in_flight + partition.in_flight_taken_back;
}
const ProducerStamp& BatchSender::Producer(const Partition& partition) { return partition.producer; }
const absl::Status& BatchSender::LastFailure(const Partition& partition) { return partition.last_failure; }
void BatchSender::NoteFailure(Partition& partition, absl::Status why) { partition.last_failure = std::move(why); }

void BatchSender::Close() {
  *closed_ = true;
  response_wait_.Interrupt();
  for (const auto& [id, link] : links_) link->pause.Interrupt();
  for (const std::weak_ptr<Broker>& each : opened_)
    if (const auto broker = each.lock()) broker->Close();
  for (const auto& [name, partition] : partitions_)
    if (partition->backoff != nullptr) partition->backoff->cancel();
}

void BatchSender::NeedMetadata() {
  if (!std::exchange(metadata_needed_, true)) events_.OnMetadataNeeded();
}

void BatchSender::MarkReady(const std::shared_ptr<Partition>& partition) {
  if (partition->next_connection != nullptr) {
    if (InFlight(*partition) > 0) return;  // a batch on the other connection could overtake them
    partition->leader = std::exchange(partition->next_connection, nullptr);
  }
  // After a failure the first batch goes alone too: the leader recognises only the last five batches of a producer.
  const bool alone = partition->producer.producer_id >= 0 && (!partition->producer_known || partition->failures > 0);
  if (partition->ready_at != nullptr || partition->leader == nullptr || partition->retrying || partition->refusal ||
      partition->next >= partition->batches.size() ||
      partition->in_flight >= static_cast<size_t>(alone ? 1 : config_.max_in_flight_requests))
    return;
  partition->ready_at = partition->leader.get();
  partition->leader->ready.push_back(partition);
  SchedulePump(partition->leader);
}

void BatchSender::SettleBatch(const std::shared_ptr<Partition>& partition, uint64_t number, const Outcome& outcome) {
  if (number < partition->first_number) --partition->in_flight_taken_back;
  if (partition->removed) return;
  if (number < partition->first_number) return MarkReady(partition);
  const std::shared_ptr<bool> closed = closed_;
  --partition->in_flight;
  if (outcome.error == KafkaError::kNone || outcome.error == KafkaError::kDuplicateSequenceNumber)
    Accept(partition, number, outcome);
  else
    Reject(partition, number, outcome);
  if (*closed || partition->removed) return;
  if (partition->in_flight > 0) return MarkReady(partition);
  if (partition->refusal) {
    const Outcome refusal = *partition->refusal;  // the owner may call Restart
    events_.OnRefused(*partition, refusal.error, refusal.why);
  } else if (partition->retrying) {
    RetryLater(partition);
  }
  if (!*closed && !partition->removed) MarkReady(partition);
}

void BatchSender::Accept(const std::shared_ptr<Partition>& partition, uint64_t number, const Outcome& outcome) {
  Partition::Batch& batch = partition->batches[number - partition->first_number];
  batch.state = Partition::State::kAppended;
  batch.base_offset = outcome.error == KafkaError::kNone ? outcome.base_offset : Offset{-1};
  partition->failures = 0;
  partition->last_failure = absl::OkStatus();
  partition->producer_known = true;
  partition->last_record = RecordBatchView(batch.batch.bytes).max_timestamp();
  if (partition->producer.producer_id >= 0 || number == partition->first_number) {
    ReportSent(partition);
  } else {  // the batches before it may be taken back or refused, so it cannot wait for them
    batch.reported = true;
    events_.OnSent(*partition, std::move(batch.batch), batch.base_offset);
  }
}

void BatchSender::Reject(const std::shared_ptr<Partition>& partition, uint64_t number, const Outcome& outcome) {
  Partition::Batch& batch = partition->batches[number - partition->first_number];
  batch.state = Partition::State::kWaiting;
  batch.batch.may_be_appended = batch.batch.may_be_appended || !ProvesNothingAppended(outcome.error);
  partition->retrying = true;
  partition->ready_at = nullptr;  // no other batch leaves before the retry
  const std::string text = absl::StrCat(KafkaErrorName(outcome.error), outcome.why.empty() ? "" : ": ", outcome.why);
  const absl::Status failure = absl::UnavailableError(absl::StrCat(partition->name.ToString(), ": ", text));
  partition->last_failure = WithTrouble(WithKafkaError(failure, outcome.error), outcome.trouble);
  // Behind a batch that failed, the leader refuses the next ones for their sequence: they have their turn again.
  const bool is_first = number == partition->first_number;
  const bool may_be_doubled = config_.owner_finds_position && batch.batch.may_be_appended &&
                              MayBeForgotten(RecordBatchView(batch.batch.bytes).max_timestamp());
  // Hosted clusters throttle with POLICY_VIOLATION. The copies of a link refuse all writes with it, and say so.
  const bool is_throttled =
      config_.owner_finds_position && outcome.error == KafkaError::kPolicyViolation && outcome.why != kRefusedByLink;
  const bool may_pass = IsRetriable(outcome.error) || is_throttled;
  if (is_first && (!may_pass || batch.failures++ >= config_.retries || may_be_doubled)) partition->refusal = outcome;
  SLIP_DEBUG("retry", partition->name.ToString(), ": a batch was not written: ", KafkaErrorName(outcome.error),
             partition->refusal ? "; it is not sent again" : "; it is sent again");
  if (NeedsMetadataRefresh(outcome.error)) NeedMetadata();
}

void BatchSender::ReportSent(const std::shared_ptr<Partition>& partition) {
  const std::shared_ptr<bool> closed = closed_;
  while (!partition->batches.empty() && partition->batches.front().state == Partition::State::kAppended) {
    Partition::Batch done = std::move(partition->batches.front());
    partition->batches.pop_front();
    if (partition->batches.empty()) SetBusy(*partition, false);
    ++partition->first_number;
    if (partition->next > 0) --partition->next;
    if (!done.reported) events_.OnSent(*partition, std::move(done.batch), done.base_offset);
    if (*closed || partition->removed) return;
  }
}

void BatchSender::RetryLater(const std::shared_ptr<Partition>& partition) {
  const auto wait =
      BackoffAfter(++partition->failures, config_.retry_backoff, config_.retry_backoff_max, KernelRandom()());
  if (partition->backoff == nullptr) partition->backoff = std::make_unique<asio::steady_timer>(io_);
  partition->backoff->expires_after(wait);
  partition->backoff->async_wait(
      [this, closed = closed_, partition, backoff = ++partition->backoffs](const boost::system::error_code& error) {
        if (error || *closed || partition->removed || backoff != partition->backoffs) return;
        partition->retrying = false;
        partition->next = 0;
        MarkReady(partition);
      });
}

}  // namespace slipstream
