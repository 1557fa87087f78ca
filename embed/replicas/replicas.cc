// The public functions: each passes its work to the shard of its partition, or to the engine. No exception leaves them.
#include "slipstream/replicas.h"

#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <future>
#include <utility>
#include <variant>

#include "embed/replicas/conversions.h"
#include "embed/replicas/engine.h"
#include "embed/replicas/without_exceptions.h"

namespace slipstream {
namespace {

using Status = Replicas::Status;

constexpr std::chrono::seconds kDeleteRecordsWait{30};

// Run `work` on the shard's thread, and wait for it. The first takes a coroutine.
Status AwaitOn(ReplicaShard& shard, const auto& work) {
  return WithoutExceptions([&] { return shard.Await(work); });
}
Status CallOn(ReplicaShard& shard, const auto& work) {
  return WithoutExceptions([&] { return shard.Call(work); });
}

// Takes `done` unless it returns an error.
Status AddRecord(ReplicaShard& shard, const Replicas::RecordRequest& request, RecordPack::Done& done,
                 bool reports_at_once) {
  return WithoutExceptions([&] {
    if (PayloadBytes(request) > kOwnBatchBytesMax)
      return WrongRequest(ToTopicPartition(request.partition), "the record is larger than 1 GiB",
                          KafkaError::kMessageTooLarge);
    shard.AppendRecord(request, done, reports_at_once);
    return Status();
  });
}

// Returns a report for ReplicaShard::Start that lets the embedder's thread call `done(status, result)`.
auto ReportTo(EmbedderCalls& calls, auto done) {
  return [&calls, done = std::move(done)](Status status, auto& result) mutable {
    if (!done) return;
    calls.PostResult([done = std::move(done), status = std::move(status), result = std::move(result)]() mutable {
      done(status, result);
    });
  };
}

}  // namespace

Status Replicas::Open(const Options& options, std::unique_ptr<Replicas>& replicas) {
  return WithoutExceptions([&] {
    absl::StatusOr<ReplicasSettings> settings = ReadSettings(options);
    if (!settings.ok()) return ToStatus(settings.status(), KafkaError::kInvalidConfig);
    absl::StatusOr<std::unique_ptr<EmbedderCalls>> calls = EmbedderCalls::Make(options.own_event_loop);
    if (!calls.ok()) return ToStatus(calls.status());
    auto engine = std::make_unique<Engine>(*std::move(settings), options, *std::move(calls));
    if (Status opened = engine->Open(); !opened.ok()) return opened;
    replicas.reset(new Replicas(std::move(engine)));
    return Status();
  });
}

Replicas::Replicas(std::unique_ptr<Engine> engine) : engine_(std::move(engine)), process_(::getpid()) {}

Replicas::~Replicas() {
  if (process_ != ::getpid()) engine_.release();  // NOLINT(bugprone-unused-return-value): its threads are not here
}

std::string Replicas::address() const { return engine_->address(); }

Status Replicas::SetBrokers(const std::map<int32_t, std::string>& addresses) {
  return WithoutExceptions([&] { return engine_->SetBrokers(addresses); });
}

int64_t Replicas::clean_stop_epoch() const { return engine_->first().clean_stop_epoch(); }

Status Replicas::SetBrokerEpoch(int64_t epoch) {
  if (epoch < 0) return ToStatus(absl::InvalidArgumentError(absl::StrCat("broker epoch ", epoch, " is below 0")));
  return AwaitOn(engine_->first(), [&] { return engine_->first().SetBrokerEpoch(epoch); });
}

Status Replicas::SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs) {
  return WithoutExceptions([&] { return engine_->SetBrokerEpochs(epochs); });
}

Status Replicas::Become(const State& state) { return BecomeAll({state}).front(); }

std::vector<Status> Replicas::BecomeAll(const std::vector<State>& states) {
  std::vector<Status> results;
  const Status whole = WithoutExceptions([&] {
    results = engine_->BecomeAll(states);
    return Status();
  });
  if (!whole.ok()) results.assign(states.size(), whole);
  return results;
}

Status Replicas::Stop(const Partition& partition) {
  return WithoutExceptions([&] { return engine_->Stop({ToTopicPartition(partition), LeaderEpoch{-1}}); });
}

Status Replicas::Delete(const Partition& partition) {
  return WithoutExceptions([&] {
    return engine_->Stop({ToTopicPartition(partition), LeaderEpoch{-1}, /*delete_records=*/true});
  });
}

Status Replicas::Remove(const State& state) {
  return WithoutExceptions([&] {
    const absl::StatusOr<AssignedPartition> last = ToAssigned(state);
    if (!last.ok()) return ToStatus(last.status());
    return engine_->Stop({.partition = last->partition,
                          .leader_epoch = last->leader_epoch,
                          .delete_records = true,
                          .topic_id = last->topic_id,
                          .partition_epoch = last->partition_epoch,
                          .is_moved = !last->HasReplica(engine_->broker())});
  });
}

void Replicas::AppendRecord(const RecordRequest& request,
                            std::function<void(const Status& status, int64_t offset)> done) {
  Status refused = AddRecord(engine_->ShardOf(request.partition), request, done, /*reports_at_once=*/false);
  if (refused.ok() || !done) return;
  engine_->calls().PostResult([done = std::move(done), refused = std::move(refused)] { done(refused, -1); });
}

Status Replicas::AppendRecord(const RecordRequest& request, int64_t& offset) {
  offset = -1;
  return WithoutExceptions([&] {
    const auto promise = std::make_shared<std::promise<Status>>();
    std::future<Status> ended = promise->get_future();
    RecordPack::Done done = [promise, &offset](const Status& status, int64_t appended_at) {
      offset = appended_at;
      promise->set_value(WithoutExceptions([&] { return status; }));
    };
    Status refused = AddRecord(engine_->ShardOf(request.partition), request, done, /*reports_at_once=*/true);
    return refused.ok() ? ended.get() : refused;
  });
}

void Replicas::Append(AppendRequest request, std::function<void(const Status& status, const Appended& appended)> done) {
  ReplicaShard& shard = engine_->ShardOf(request.partition);
  AppendCalls calls;
  calls.Add(std::move(request), std::move(done));
  shard.Append(calls);
}

Status Replicas::Append(const Partition& partition, std::span<const std::byte> batch, Acks acks,
                        std::chrono::milliseconds timeout, int64_t& offset) {
  offset = -1;
  return WithoutExceptions([&] {
    const auto promise = std::make_shared<std::promise<void>>();
    const std::future<void> ended = promise->get_future();
    const auto done = [promise](const Status&, const Appended&) { promise->set_value(); };
    AppendResult result;
    AppendCalls calls;
    AppendCall& call = calls.Add({partition, batch, acks, timeout}, done);
    call.reports_at_once = true;
    call.result = &result;
    engine_->ShardOf(partition).Append(calls);

    ended.wait();
    offset = result.appended.offset;
    return std::move(result.status);
  });
}

void Replicas::AppendAll(std::vector<AppendRequest> requests,
                         std::function<void(std::vector<AppendResult>& results)> done) {
  std::vector<ShardRequests> parts = engine_->SplitByShard(requests);
  StartAppendAll(std::move(requests), std::move(parts), engine_->calls(), std::move(done));
}

void Replicas::AnswerCheck(uint64_t id, int16_t kafka_error) { engine_->AnswerCheck(id, KafkaError{kafka_error}); }

void Replicas::WriteMarker(Marker marker, std::function<void(const Status& status)> done) {
  ReplicaShard& shard = engine_->ShardOf(marker.partition);
  const std::function without_result = [done = std::move(done)](const Status& status, std::monostate) {
    if (done) done(status);
  };
  shard.Start(
      std::monostate(),
      [&shard, marker = std::move(marker)](std::monostate) { return shard.led().WriteMarker(marker); },
      ReportTo(engine_->calls(), without_result));
}

Status Replicas::ListProducers(const Partition& partition, std::vector<ActiveProducer>& producers) const {
  producers.clear();
  ReplicaShard& shard = engine_->ShardOf(partition);
  return CallOn(shard, [&] { return shard.led().ListProducers(ToTopicPartition(partition), producers); });
}

void Replicas::Read(ReadRequest request, std::function<void(const Status& status, Fetched& fetched)> done) const {
  ReplicaShard& shard = engine_->ShardOf(request.partition);
  Fetched nothing{.records = {.next_offset = request.offset}};
  shard.Start(
      std::move(nothing),
      [&shard, request = std::move(request)](Fetched& fetched) { return shard.reads().Read(request, fetched); },
      ReportTo(engine_->calls(), std::move(done)));
}

Status Replicas::Read(const Partition& partition, int64_t offset, size_t bytes_max, Fetched& fetched) const {
  const ReadRequest request{.partition = partition, .offset = offset, .bytes_max = bytes_max};
  fetched.records.batches.clear();
  fetched = {.records = {std::move(fetched.records.batches), offset}};  // keeps its memory from call to call
  ReplicaShard& shard = engine_->ShardOf(partition);
  return AwaitOn(shard, [&] { return shard.reads().Read(request, fetched); });
}

void Replicas::ReadAll(std::vector<ReadRequest> requests, const ReadLimits& limits,
                       std::function<void(std::vector<ReadResult>& results)> done) const {
  std::vector<ShardRequests> parts = engine_->SplitByShard(requests);
  StartReadAll(std::move(requests), limits, std::move(parts), engine_->calls(), std::move(done));
}

Status Replicas::ChooseReadable(const std::vector<Partition>& added, const std::vector<Partition>& removed) {
  return WithoutExceptions([&] { return engine_->ChooseReadable(added, removed); });
}

Status Replicas::FindOffset(const Partition& partition, int64_t timestamp, int64_t& offset) const {
  const TopicPartition name = ToTopicPartition(partition);
  ReplicaShard& shard = engine_->ShardOf(partition);
  return AwaitOn(shard, [&] { return shard.reads().FindOffset(name, Timestamp{timestamp}, offset); });
}

Status Replicas::ListOffset(const OffsetRequest& request, ListedOffset& listed) const {
  listed = {};
  ReplicaShard& shard = engine_->ShardOf(request.partition);
  return AwaitOn(shard, [&] { return shard.led().ListOffset(request, listed); });
}

Status Replicas::FindEpochEnd(const Partition& partition, int32_t epoch, int32_t leader_epoch, EpochEnd& end) const {
  end = {};
  ReplicaShard& shard = engine_->ShardOf(partition);
  return CallOn(shard, [&] {
    return shard.led().FindEpochEnd(ToTopicPartition(partition), LeaderEpoch{epoch}, LeaderEpoch{leader_epoch}, end);
  });
}

Status Replicas::Configure(const std::string& topic, const std::map<std::string, std::string>& properties) {
  return WithoutExceptions(
      [&] { return engine_->Configure(topic, Uuid{}, TopicSettings(properties.begin(), properties.end())); });
}

Status Replicas::ConfigureTopic(const std::string& topic, const TopicId& topic_id,
                                const std::map<std::string, std::string>& properties) {
  return WithoutExceptions([&] {
    const Uuid id = ToUuid(topic_id);
    if (id.IsZero()) return ToStatus(absl::InvalidArgumentError(absl::StrCat("topic ", topic, ": topic_id is all 0")));
    return engine_->Configure(topic, id, TopicSettings(properties.begin(), properties.end()));
  });
}

Status Replicas::DeleteRecords(const Partition& partition, int64_t offset) {
  int64_t low_watermark = -1;
  return DeleteRecordsConfirmed(partition, offset, kDeleteRecordsWait, low_watermark);
}

Status Replicas::DeleteRecordsConfirmed(const Partition& partition, int64_t offset, std::chrono::milliseconds timeout,
                                        int64_t& low_watermark) {
  low_watermark = -1;
  const TopicPartition name = ToTopicPartition(partition);
  ReplicaShard& shard = engine_->ShardOf(partition);
  return AwaitOn(shard, [&] { return shard.led().DeleteRecords(name, Offset{offset}, timeout, low_watermark); });
}

Status Replicas::SetQuotas(const Quotas& quotas) {
  return WithoutExceptions([&] { return engine_->SetQuotas(quotas); });
}

std::vector<Replicas::Stored> Replicas::stored() const {
  return WithoutExceptions([&] { return engine_->StoredPartitions(); });
}

std::vector<Replicas::Replica> Replicas::replicas() const {
  return WithoutExceptions([&] { return engine_->Describe(); });
}

std::vector<Replicas::Partition> Replicas::unwritable() const {
  return WithoutExceptions([&] { return engine_->Unwritable(); });
}

Replicas::Counters Replicas::counters() const {
  return WithoutExceptions([&] { return engine_->Count(); });
}

int Replicas::event_descriptor() const { return engine_->calls().descriptor(); }
size_t Replicas::RunCallbacks() { return engine_->calls().Run(); }

Status Replicas::Close() {
  return WithoutExceptions([&] {
    if (process_ != ::getpid()) return ToStatus(absl::FailedPreconditionError("a child of fork may not call Close"));
    return engine_->Close();
  });
}

}  // namespace slipstream
