#include "embed/replicas/led_appends.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <exception>
#include <vector>

#include "embed/replicas/conversions.h"
#include "log/record/record_batch.h"

namespace slipstream {
namespace {

using Stage = BatchAppend::Stage;

bool HaveSameTarget(const Replicas::AppendRequest& a, const Replicas::AppendRequest& b) {
  return a.partition.index == b.partition.index && a.leader_epoch == b.leader_epoch && a.topic_id == b.topic_id &&
         a.partition.topic == b.partition.topic;
}

void RefuseWith(AppendCall& call, Replicas::Status status) {
  call.status = std::move(status);
  call.Refuse(KafkaError{call.status.kafka_error});
}

// After an exception.
void FailUnlessQueued(AppendCall& call) {
  if (call.stage() == Stage::kNew) call.Refuse(KafkaError::kUnknownServerError);
}

void FailAll(AppendCalls& unqueued) {
  while (!unqueued.empty()) FailUnlessQueued(unqueued.front());
}

}  // namespace

LedAppends::LedAppends(asio::io_context& io, Broker& broker, const LedRequests& led, TransactionChecks& checks,
                       EmbedderCalls& embedder, Replicas::Counters& counters, Explain explain)
    : executor_(io.get_executor()),
      broker_(broker),
      handler_(broker.service().producer()),
      delayed_(broker.service().delayed()),
      led_(led),
      checks_(checks),
      embedder_(embedder),
      counters_(counters),
      explain_(std::move(explain)),
      one_ended_(executor_) {
  asio::co_spawn(executor_, ReportForever(), RethrowException{});
}

LedAppends::Producer LedAppends::ProducerOf(const AppendCall& call) {
  const bool has_header = call.batch().size() >= kBatchHeaderBytes;
  return {ToTopicPartition(call.request.partition), has_header ? RecordBatchView(call.batch()).producer_id() : -1};
}

void LedAppends::Start(AppendCalls& calls) {
  for (AppendCall& call : calls) {
    if (call.pack != nullptr) call.FinishPack();
    call.shard = this;
    ++counters_.waiting_appends;
  }
  Queue(calls);
}

void LedAppends::Queue(AppendCalls& calls, const Producer* until_held) {
  Target target;
  AppendCall* call = nullptr;
  try {
    while (!calls.empty() && (until_held == nullptr || !held_.contains(*until_held))) {
      call = &calls.front();
      running_.Take(*call);
      QueueOne(*call, target, calls);
    }
  } catch (...) {
    if (call != nullptr) FailUnlessQueued(*call);
    FailAll(calls);
    handler_.WriteQueued(executor_);
    throw;
  }
  handler_.WriteQueued(executor_);
}

void LedAppends::QueueOne(AppendCall& call, Target& target, AppendCalls& later) {
  if (Status wrong = CheckArguments(call.request); !wrong.ok()) return RefuseWith(call, std::move(wrong));
  if (!FindTarget(call, target)) return;
  if (!held_.empty()) {
    if (const auto held = held_.find(ProducerOf(call)); held != held_.end()) return held->second.Take(call);
  }

  const bool is_from_a_log =
      call.batch().size() >= kBatchHeaderBytes && RecordBatchView(call.batch()).base_offset() != Offset{0};
  if (is_from_a_log) StampBaseOffset(call.Writable(), Offset{0});  // as the checks expect of a producer

  std::optional<ProduceVerdict> unfinished;
  if (call.terms.has_transactional_id && ProduceHandler::BeginsTransaction(*target.partition, call.batch())) {
    call.beginning = handler_.EnterTransaction(*target.partition, call.batch(), call.terms.version);
  } else {
    std::optional<ProduceVerdict> of_pack;
    if (call.callers() > 1) of_pack = CheckForAnyTopic(call.batch(), call.terms.version);
    if (of_pack && !Accepts(target, *of_pack, call.batch())) return Halve(call, later);
    unfinished =
        handler_.CheckAndQueue(call, *target.topic, *target.partition, executor_, of_pack ? &*of_pack : nullptr);
    if (!unfinished) return;
  }

  // On its own thread a task begins at once.
  asio::co_spawn(executor_, QueueAfterWaiting(call, ProducerOf(call), std::move(unfinished)), RethrowException{});
}

bool LedAppends::Accepts(const Target& target, const ProduceVerdict& for_any_topic, ByteSpan batch) const {
  const TopicConfig& topic = target.topic->config;
  const PartitionLog& log = target.partition->log;
  return HoldsForTopic(for_any_topic, batch, std::min(topic.message_bytes_max, log.config().segment_bytes),
                       log.compacted(), RecordLimitsOf(topic.log, broker_.catalog().clock()));
}

// Records are packed before the topic's settings are known. Halving ends with packs that fit, and with each record that
// the topic refuses in a batch of its own.
void LedAppends::Halve(AppendCall& call, AppendCalls& later) {
  AppendCalls made;
  AppendCall& second = made.Add(Replicas::AppendRequest(call.request), nullptr);
  RecordPack::Halves halves = call.pack->Halve(call.batch());

  second.reports_at_once = call.reports_at_once;
  second.shard = this;
  ++counters_.waiting_appends;
  call.pack = std::move(halves[0]);
  second.pack = std::move(halves[1]);
  for (AppendCall* half : {&second, &call}) {
    half->FinishPack();
    later.TakeFirst(*half);
  }
}

Replicas::Status LedAppends::CheckArguments(const Replicas::AppendRequest& request) const {
  if (request.version < ProduceRequest::kVersionMin)
    return WrongRequest(ToTopicPartition(request.partition),
                        absl::StrCat("Produce version ", request.version, " is below ", ProduceRequest::kVersionMin),
                        KafkaError::kUnsupportedVersion);
  if (!request.transactional_id.empty() && !checks_.are_possible())
    return WrongRequest(
        ToTopicPartition(request.partition),
        "transactions are refused, as on_transaction_check is empty (in C: set SLIPSTREAM_WITH_TRANSACTIONS)");
  return {};
}

bool LedAppends::FindTarget(AppendCall& call, Target& target) {
  const Replicas::AppendRequest& request = call.request;
  if (target.request != nullptr && HaveSameTarget(*target.request, request)) return true;

  const TopicPartition name = ToTopicPartition(request.partition);
  const KafkaError error = led_.CheckThatItLeads(name, call.terms.leader_epoch, request.topic_id);
  if (error != KafkaError::kNone) {
    RefuseWith(call, ToStatus(error, name));
    return false;
  }

  const HostedTopic* const topic = broker_.catalog().Find(name.topic);
  HostedPartition* const partition = topic == nullptr ? nullptr : topic->Find(name.partition);
  if (partition == nullptr || partition->leaving) {
    call.Refuse(broker_.catalog().ErrorOfAbsent(name.topic, {}, name.partition));
    return false;
  }
  target = {&request, topic, partition};
  return true;
}

// `verdict`: of the checks so far; nullopt: the batch begins a transaction, and is not checked yet.
asio::awaitable<void> LedAppends::QueueAfterWaiting(AppendCall& call, Producer producer,
                                                    std::optional<ProduceVerdict> verdict) {
  try {
    held_.try_emplace(producer);
    if (!verdict) {
      call.beginning.error =
          co_await checks_.Check(call.request, call.beginning.is_added_by_leader, call.terms.timeout);
      if (Target target; FindTarget(call, target))
        verdict = handler_.CheckAndQueue(call, *target.topic, *target.partition, executor_);
    }
    if (verdict) {
      TopicProduceData topic;
      topic.name = producer.first.topic;
      co_await handler_.UnpackAndQueue(call, topic, producer.first.partition, *std::move(verdict));
    }
    handler_.WriteQueued(executor_);  // first, so that the next batch finds the transaction open
  } catch (...) {
    FailUnlessQueued(call);
    if (auto held = held_.extract(producer)) FailAll(held.mapped());
    throw;
  }
  Release(producer);
}

void LedAppends::Release(const Producer& producer) {
  auto held = held_.extract(producer);
  if (held.mapped().empty()) return;

  Queue(held.mapped(), &producer);
  if (!held.mapped().empty()) held_.at(producer).TakeAll(held.mapped());
}

void LedAppends::OnStage(AppendCall& call) {
  if (call.stage() == Stage::kReplicating) {
    const Clock::TimePoint now = delayed_.clock().Now();
    if (!delayed_.Add(call, now, now + call.terms.timeout, executor_)) call.GiveUp();
  } else if (call.stage() == Stage::kEnded) {
    call.TimingWheel::Timer::unlink();
    --counters_.waiting_appends;
    if (ended_.empty() || counters_.waiting_appends == 0) one_ended_.NotifyAll();
    ended_.Take(call);
  }
}

// An event wakes it, because that needs no memory: an append may end while an exception unwinds.
asio::awaitable<void> LedAppends::ReportForever() {
  for (;;) {
    Report();
    co_await one_ended_.Wait();
  }
}

void LedAppends::Report() {
  for (AppendCall& call : ended_) {
    const PartitionProduceResponse& response = call.response;
    if (response.error_code == KafkaError::kNone) {
      counters_.appends += call.callers();
      counters_.appended_bytes += call.request.batch.size();
      continue;
    }
    counters_.failed_appends += call.callers();
    if (call.status.ok())
      call.status =
          OfHandler(response.error_code, ToTopicPartition(call.request.partition), response.error_message.value_or(""));
    call.status = explain_(std::move(call.status));
  }
  ended_.Report(embedder_);
}

asio::awaitable<void> LedAppends::Stop() {
  while (counters_.waiting_appends > 0) co_await one_ended_.Wait();
}

void LedAppends::Close(const Status& why) {
  Report();
  for (auto& [producer, calls] : held_) running_.TakeAll(calls);
  for (AppendCall& call : running_) {
    call.Abandon();
    call.TimingWheel::Timer::unlink();
    call.status = why;
  }
  running_.Report(embedder_);
}

}  // namespace slipstream
