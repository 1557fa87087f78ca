#include "embed/replicas/engine.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include <algorithm>
#include <exception>
#include <future>
#include <optional>
#include <tuple>
#include <utility>

#include "broker/requests/delete_records_handler.h"
#include "embed/replicas/this_process.h"
#include "log/io/io_ring.h"
#include "log/record_batch.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kStopsWithin{10};  // after an exception

}  // namespace

Replicas::Engine::Engine(ReplicasSettings settings, const Options& options)
    : settings_(std::move(settings)),
      on_notice_(options.on_notice),
      on_event_(options.on_event),
      on_readable_(options.on_readable),
      controller_(control_, callbacks_, options.on_isr_changes) {
  settings_.replicas.config_of = [this](const std::string& topic) {
    const auto found = topics_.find(topic);
    return found == topics_.end() ? settings_.topics : found->second;
  };
  settings_.replicas.fetcher.replica_epoch = &broker_epoch_;
  settings_.replicas.registration_epoch = [this](BrokerId broker) { return EpochOf(broker); };
  if (on_readable_)
    settings_.replicas.on_high_watermark = [this](const TopicPartition& partition) { OnHighWatermark(partition); };
}

absl::Status Replicas::Engine::Open() {
  return control_.Start(
      {.open = [this] { return OpenAll(); }, .close = [this](const absl::Status& why) { CloseAll(why); }});
}

absl::Status Replicas::Engine::Closed() const {
  if (failed_) return absl::InternalError("ended by an error, see on_notice; close these Replicas and open them again");
  return absl::CancelledError("closed");
}

absl::Status Replicas::Engine::OpenAll() {
  asio::io_context& io = control_.io();
  queue_ = MakeIoQueue(io);
  for (const std::string& notice : settings_.notices) Notice(notice);
  const BrokerConfig config{.id = settings_.replicas.broker,
                            .is_member = true,
                            .logs = settings_.logs,
                            .compaction = settings_.compaction,
                            .ends_if_a_log_dir_fails = false};
  SLIP_ASSIGN_OR_RETURN(
      broker_, Broker::Open(io, SystemFileIo(), *queue_, config, [this](const std::string& line) { Notice(line); }));
  clean_stop_epoch_ = broker_->logs().previous_broker_epoch();
  broker_->logs().SetBrokerEpoch(clean_stop_epoch_);  // a process that never registers loses nothing
  broker_->catalog().ReleaseAll();                    // the embedder says what this broker leads
  replicas_ = std::make_unique<ReplicaManager>(io, settings_.replicas, broker_->logs(), broker_->catalog(), controller_,
                                               [this](const FollowNotice& notice) { Notice(notice); });
  waiting_reads_ = std::make_unique<WaitingReads>(io, broker_->catalog(), *replicas_, broker_->service().delayed());
  broker_->Join(*this);
  ServerConfig server;
  server.tls = settings_.tls;
  server.tls_role = TlsRole::kServerWithClientId;
  SLIP_RETURN_IF_ERROR(broker_->Listen(settings_.listen, std::move(server)));
  address_ = broker_->endpoint().ToString();
  SLIP_RETURN_IF_ERROR(broker_->Start());
  asio::co_spawn(io, replicas_->ShrinkIsrs(), RethrowException{});
  asio::co_spawn(io, broker_->Run(), [](const std::exception_ptr& thrown, const absl::Status&) {
    if (thrown) std::rethrow_exception(thrown);
  });
  is_open_ = true;
  return absl::OkStatus();
}

void Replicas::Engine::ChangeRequests(RequestTable& requests) {
  requests.KeepOnly({ApiKey::kApiVersions, ApiKey::kFetch, ApiKey::kListOffsets, ApiKey::kOffsetForLeaderEpoch});
}

void Replicas::Engine::OnMaintained() {
  if (closing_) return;
  ReportOfflineLogDirs();
  ReportLeadersWithoutAddress();
}

void Replicas::Engine::ReportOfflineLogDirs() {
  for (const LogManager::OfflineDirectory& offline : broker_->logs().offline_directories())
    if (offline_.insert(offline.path).second)
      Notice({.kind = NoticeKind::kLogDir,
              .severity = NoticeSeverity::kError,
              .text = absl::StrCat("log dir ", offline.path.native(), " is offline: ", offline.cause.message())});
}

// Returns once no coroutine uses a partition. False: that is under way already.
asio::awaitable<bool> Replicas::Engine::StopAll() {
  if (std::exchange(closing_, true)) co_return false;
  co_await replicas_->StopAll();
  replicas_->Close();
  broker_->service().Stop();
  co_await waiting_reads_->Stop();
  co_await broker_->Stop();
  co_return true;
}

// Coroutines that still use the partitions must end first: so the thread's loop goes on for them. Returns false if they
// do not, because the one that threw keeps something from them.
bool Replicas::Engine::StopAfterFailure(const absl::Status& failure) {
  failed_ = true;
  Notice(
      {.severity = NoticeSeverity::kError,
       .text = absl::StrCat("an error inside has ended this broker's replicas, it leads and follows nothing any more: ",
                            failure.message(), "; close them and open them again")});
  asio::io_context& io = control_.io();
  const auto until_stopped = asio::make_work_guard(io);
  bool has_stopped = false;
  asio::co_spawn(io, StopAll(), [&](const std::exception_ptr& thrown, bool) {
    has_stopped = !thrown;
    io.stop();
  });
  const auto give_up_at = std::chrono::steady_clock::now() + kStopsWithin;
  while (!has_stopped && std::chrono::steady_clock::now() < give_up_at) {
    io.restart();
    try {
      io.run_until(give_up_at);
    } catch (const std::exception& thrown) {
      Notice(thrown.what());
    }
  }
  return has_stopped;
}

// Leaves alone what coroutines that never end still use. The log dirs stay locked as long as the process runs.
void Replicas::Engine::Abandon() {
  Notice("the log dirs are free again only after a restart of the process");
  replicas_->Close();
  (void)new auto(
      std::make_tuple(std::move(queue_), std::move(broker_), std::move(replicas_), std::move(waiting_reads_)));
}

void Replicas::Engine::CloseAll(const absl::Status& why) {
  if (is_open_ && !why.ok() && !StopAfterFailure(why)) Abandon();
  waiting_reads_.reset();
  replicas_.reset();  // and its threads: they use the logs
  if (is_open_) closed_ = why;
  if (broker_ != nullptr) closed_.Update(broker_->Close());
  broker_.reset();
  queue_.reset();
}

absl::Status Replicas::Engine::Close() {
  if (callbacks_.IsCurrent() || record_callbacks_.IsCurrent())
    return absl::FailedPreconditionError("a callback may not call Close");
  const std::lock_guard guard(close_mutex_);
  if (std::exchange(has_stopped_, true)) return closed_;
  control_.Await<bool>([this] { return StopAll(); });
  control_.Post([this] { control_.Stop(); });
  control_.Join();
  callbacks_.Drop();
  callbacks_.Finish();
  record_callbacks_.Finish();
  return closed_;
}

void Replicas::Engine::Notice(const FollowNotice& notice) {
  if (on_notice_) callbacks_.Post([this, text = notice.text] { on_notice_(text); });
  if (on_event_) callbacks_.Post([this, event = ToEvent(notice)] { on_event_(event); });
}

// A follower that waits for an address looks like one whose leader is idle.
void Replicas::Engine::ReportLeadersWithoutAddress() {
  std::set<BrokerId> leaders = replicas_->followed().LeadersWithoutAddress();
  for (const BrokerId leader : leaders)
    if (!without_address_.contains(leader))
      Notice({.severity = NoticeSeverity::kError,
              .text = absl::StrCat("nothing is fetched from leader ", leader.value,
                                   ", as it has no address: pass it to SetBrokers")});
  without_address_ = std::move(leaders);
}

// Changes that come while the embedder handles the last ones are reported together.
void Replicas::Engine::OnHighWatermark(const TopicPartition& partition) {
  const std::lock_guard guard(readable_mutex_);
  const bool is_posted = !readable_.empty();
  readable_.insert({partition.topic, partition.partition});
  if (is_posted) return;
  record_callbacks_.Post([this] {
    std::set<Partition> readable;
    {
      const std::lock_guard taking(readable_mutex_);
      readable.swap(readable_);
    }
    on_readable_({readable.begin(), readable.end()});
  });
}

int64_t Replicas::Engine::EpochOf(BrokerId broker) const {
  if (broker == settings_.replicas.broker) return broker_epoch_;
  const auto known = broker_epochs_.find(broker);
  return known == broker_epochs_.end() ? -1 : known->second;
}

Replicas::Status Replicas::Engine::SetBrokerEpoch(int64_t epoch) {
  if (epoch < 0) return {Code::kInvalidArgument, absl::StrCat("broker epoch ", epoch, " is below 0")};
  const auto set = [&]() -> asio::awaitable<Status> {
    if (closing_) co_return ToStatus(Closed());
    if (epoch < broker_epoch_)
      co_return Status{Code::kStale, absl::StrCat("this broker has epoch ", broker_epoch_.load(), " already")};
    broker_epoch_ = epoch;
    broker_->logs().SetBrokerEpoch(epoch);
    co_return Status();
  };
  return control_.Await<Status>(set).value_or(ToStatus(Closed()));
}

absl::Status Replicas::Engine::SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs) {
  const auto set = [&]() -> asio::awaitable<absl::Status> {
    if (closing_) co_return Closed();
    bool has_changed = false;
    for (const auto& [id, epoch] : epochs) {
      if (BrokerId{id} == settings_.replicas.broker || epoch <= EpochOf(BrokerId{id})) continue;
      broker_epochs_[BrokerId{id}] = epoch;
      has_changed = true;
    }
    if (has_changed) replicas_->OnBrokersChanged();
    co_return absl::OkStatus();
  };
  return control_.Await<absl::Status>(set).value_or(Closed());
}

absl::StatusOr<DeltaResult> Replicas::Engine::Apply(MetadataDelta delta) {
  using Result = absl::StatusOr<DeltaResult>;
  const auto apply = [this, delta = std::move(delta)]() -> asio::awaitable<Result> {
    if (closing_) co_return Closed();
    DeltaResult result = co_await replicas_->Apply(delta);
    if (result.error != KafkaError::kNone) co_return Closed();  // meanwhile
    co_return result;
  };
  return control_.Await<Result>(apply).value_or(Closed());
}

void Replicas::Engine::Append(const TopicPartition& partition, std::span<std::byte> batch, Acks acks,
                              std::chrono::milliseconds timeout, Done done) {
  StartAppend(partition, batch, acks, timeout, [this, done = std::move(done)](const Status& status, int64_t offset) {
    if (done) record_callbacks_.Post([done, status, offset] { done(status, offset); });
  });
}

Replicas::Status Replicas::Engine::Append(const TopicPartition& partition, std::span<std::byte> batch, Acks acks,
                                          std::chrono::milliseconds timeout, int64_t& offset) {
  std::promise<Status> result;
  StartAppend(partition, batch, acks, timeout, [&](const Status& status, int64_t first) {
    offset = first;
    result.set_value(status);
  });
  return result.get_future().get();
}

void Replicas::Engine::StartAppend(const TopicPartition& partition, std::span<std::byte> batch, Acks acks,
                                   std::chrono::milliseconds timeout, Done report) {
  // Reports once the last copy has gone, so also if the thread ends first.
  struct Answer {
    ~Answer() { report(status ? *status : ToStatus(engine.Closed()), offset); }
    Engine& engine;
    Done report;
    std::optional<Status> status = {};
    int64_t offset = -1;
  };
  std::shared_ptr<Answer> answer(new Answer{*this, std::move(report)});
  control_.Post([this, partition, batch, acks, timeout, answer = std::move(answer)]() mutable {
    Answer& result = *answer;
    asio::co_spawn(control_.io(), AppendNow(partition, batch, acks, timeout, result.offset),
                   [answer = std::move(answer)](const std::exception_ptr& thrown, Status status) {
                     if (thrown) answer->status = {Code::kFailed, "an error inside, see on_notice"};
                     if (thrown) std::rethrow_exception(thrown);
                     answer->status = std::move(status);
                   });
  });
}

asio::awaitable<Replicas::Status> Replicas::Engine::AppendNow(TopicPartition partition, std::span<std::byte> batch,
                                                              Acks acks, std::chrono::milliseconds timeout,
                                                              int64_t& offset) {
  if (closing_) co_return ToStatus(Closed());
  if (const KafkaError error = CheckThatItLeads(partition); error != KafkaError::kNone)
    co_return ToStatus(error, partition);
  ProduceRequest request;
  request.acks = acks == Acks::kAll ? -1 : 1;
  request.timeout_ms = static_cast<int32_t>(std::clamp<int64_t>(timeout.count(), 0, INT32_MAX));
  TopicProduceData& topic = request.topic_data.emplace_back();
  topic.name = partition.topic;
  PartitionProduceData& data = topic.partition_data.emplace_back();
  data.index = partition.partition;
  if (batch.size() >= kBatchHeaderBytes) StampBaseOffset(batch, Offset{0});  // an earlier try has set another one
  data.records.bytes = batch;
  ProduceResponse response;
  ThisProcess client;
  co_await broker_->service().producer().Handle(request, ProduceRequest::kVersionMax, batch, client, response);
  const PartitionProduceResponse& answer = response.responses.front().partition_responses.front();
  offset = answer.base_offset.value;
  const bool has_moved = answer.error_code == KafkaError::kUnknownTopicOrPartition;  // while it waited for its turn
  if (closing_ && (has_moved || answer.error_code == KafkaError::kNotLeaderOrFollower)) co_return ToStatus(Closed());
  co_return ToStatus(has_moved ? KafkaError::kNotLeaderOrFollower : answer.error_code, partition,
                     answer.error_message.value_or(""));
}

KafkaError Replicas::Engine::CheckThatItLeads(const TopicPartition& partition) const {
  const auto replica = replicas_->replicas().find(partition);
  if (replica == replicas_->replicas().end()) return KafkaError::kUnknownTopicOrPartition;
  return replica->second.role == ReplicaManager::Role::kLeader ? KafkaError::kNone : KafkaError::kNotLeaderOrFollower;
}

absl::Status Replicas::Engine::Configure(const std::string& topic, const TopicSettings& wanted) {
  std::vector<std::string> notices;
  SLIP_ASSIGN_OR_RETURN(const TopicConfig config, ReadTopicSettings(topic, wanted, settings_.topics, notices));
  const auto configure = [&]() -> asio::awaitable<absl::Status> {
    if (closing_) co_return Closed();
    for (const std::string& notice : notices) Notice(notice);
    topics_[topic] = config;
    co_await replicas_->Configure(topic);
    co_return absl::OkStatus();
  };
  return control_.Await<absl::Status>(configure).value_or(Closed());
}

Replicas::Status Replicas::Engine::DeleteRecords(const TopicPartition& partition, Offset offset) {
  const auto delete_now = [&] { return DeleteNow(partition, offset); };
  return control_.Await<Status>(delete_now).value_or(ToStatus(Closed()));
}

asio::awaitable<Replicas::Status> Replicas::Engine::DeleteNow(TopicPartition partition, Offset offset) {
  if (closing_) co_return ToStatus(Closed());
  if (const KafkaError error = CheckThatItLeads(partition); error != KafkaError::kNone)
    co_return ToStatus(error, partition);
  if (offset < Offset{0}) co_return ToStatus(KafkaError::kOffsetOutOfRange, partition);
  DeleteRecordsRequest request;  // with a timeout of 0: does not wait for the followers
  request.topics = {
      {.name = partition.topic, .partitions = {{.partition_index = partition.partition, .offset = offset}}}};
  DeleteRecordsResponse response;
  ThisProcess client;
  co_await HandleDeleteRecords(request, broker_->catalog(), broker_->service().delayed(), client, response);
  const KafkaError error = response.topics.front().partitions.front().error_code;
  co_return ToStatus(error == KafkaError::kRequestTimedOut ? KafkaError::kNone : error, partition);
}

void Replicas::Engine::PassToOwner(const TopicPartition& partition, const LogOwner::Look& look) {
  LogOwner::Look for_fetcher = look;
  // If no fetcher has the log, it is this thread's.
  if (!replicas_->followed().LookAt(partition, for_fetcher)) look(broker_->logs().Find(partition));
}

absl::Status Replicas::Engine::Read(const TopicPartition& partition, Offset offset, size_t bytes_max,
                                    Records& records) {
  return ReadLog(partition, offset, bytes_max, FlushMode::kCached, records.batches, records.next_offset);
}

void Replicas::Engine::Read(const TopicPartition& partition, Offset offset, size_t bytes_min, size_t bytes_max,
                            std::chrono::milliseconds wait, ReadDone done) {
  // Reads once the last copy has gone, so also if the thread ends first. The disk may be slow, so another thread does
  // it.
  struct Reading {
    ~Reading() {
      engine.record_callbacks_.Post(
          [&from = engine, name = partition, at = offset, max = bytes_max, report = std::move(done)] {
            Records records;
            const Status status = ToStatus(from.Read(name, at, max, records));
            if (report) report(status, records);
          });
    }
    Engine& engine;
    TopicPartition partition;
    Offset offset;
    size_t bytes_max;
    ReadDone done;
  };
  std::shared_ptr<Reading> reading(new Reading{*this, partition, offset, bytes_max, std::move(done)});
  control_.Post([this, bytes_min, wait, reading = std::move(reading)]() mutable {
    asio::co_spawn(control_.io(), WaitToRead(reading->partition, reading->offset, bytes_min, wait),
                   [reading](const std::exception_ptr& thrown) {
                     if (thrown) std::rethrow_exception(thrown);
                   });
  });
}

asio::awaitable<void> Replicas::Engine::WaitToRead(TopicPartition partition, Offset offset, size_t bytes_min,
                                                   std::chrono::milliseconds wait) {
  constexpr std::chrono::milliseconds kLongest = std::chrono::hours(24 * 365);
  if (closing_ || !replicas_->replicas().contains(partition)) co_return;  // Read says what is wrong
  const auto deadline = broker_->logs().clock().Now() + std::clamp(wait, std::chrono::milliseconds(0), kLongest);
  co_await waiting_reads_->Wait(partition, offset, bytes_min, deadline);
}

absl::Status Replicas::Engine::FindOffset(const TopicPartition& partition, Timestamp timestamp, int64_t& offset) {
  const auto found = std::make_shared<absl::StatusOr<Offset>>();
  SLIP_RETURN_IF_ERROR(LookAt(partition, [found, timestamp](PartitionLog& log) {
    const auto record = log.OffsetForTimestamp(timestamp);
    if (!record.ok()) {
      *found = record.status();
    } else {
      *found = *record ? std::min((*record)->second, log.high_watermark()) : log.high_watermark();
    }
  }));
  SLIP_RETURN_IF_ERROR(found->status());
  offset = (*found)->value;
  return absl::OkStatus();
}

std::vector<Replicas::Stored> Replicas::Engine::StoredPartitions() {
  using Names = std::vector<TopicPartition>;
  const auto names = [this]() -> asio::awaitable<Names> {
    co_return closing_ ? Names() : broker_->logs().partitions();
  };
  std::vector<Stored> all;
  for (const TopicPartition& partition : control_.Await<Names>(names).value_or(Names())) {
    const auto stored = std::make_shared<Stored>();
    const absl::Status seen = LookAt(partition, [stored](PartitionLog& log) { *stored = ToStored(log); });
    if (seen.ok()) all.push_back(std::move(*stored));
  }
  return all;
}

Replicas::Replica Replicas::Engine::Describe(const ReplicaManager::Replica& replica,
                                             const std::map<TopicPartition, LogOffsets>& followed) {
  const TopicPartition& partition = replica.state.partition;
  Replica described{.state = ToState(replica.state)};
  if (broker_->logs().IsOffline(partition)) return described;
  if (replica.role == ReplicaManager::Role::kLeader) described.role = Replica::Role::kLeader;
  if (replica.role == ReplicaManager::Role::kFollower) described.role = Replica::Role::kFollower;
  LogOffsets offsets;
  if (const auto found = followed.find(partition); found != followed.end()) {
    offsets = found->second;
  } else if (const PartitionLog* const log = broker_->logs().Find(partition)) {
    offsets = OffsetsOf(*log);
  }
  described.log_start = offsets.log_start_offset.value;
  described.log_end = offsets.log_end_offset.value;
  described.high_watermark = offsets.high_watermark.value;
  if (const HostedPartition* const hosted = broker_->catalog().FindPartition(partition))
    for (const auto& [follower, log_end] : hosted->replicas.LogEnds())
      described.followers[follower.value] = log_end.value;
  return described;
}

std::vector<Replicas::Replica> Replicas::Engine::Describe() {
  const auto describe = [this]() -> asio::awaitable<std::vector<Replica>> {
    std::vector<Replica> all;
    if (closing_) co_return all;
    std::map<TopicPartition, LogOffsets> followed;
    for (const LogOffsets& offsets : replicas_->FollowedOffsets()) followed[offsets.partition] = offsets;
    for (const auto& [partition, replica] : replicas_->replicas()) all.push_back(Describe(replica, followed));
    co_return all;
  };
  return control_.Await<std::vector<Replica>>(describe).value_or(std::vector<Replica>());
}

}  // namespace slipstream
