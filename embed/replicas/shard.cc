// ReplicaShard: its thread from start to end, and the calls of other threads.
#include "embed/replicas/shard.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include <algorithm>
#include <exception>
#include <set>
#include <stdexcept>
#include <tuple>
#include <variant>

#include "broker/replicas/fetcher_threads.h"
#include "embed/replicas/leader_ports.h"
#include "log/base/machine_limits.h"
#include "log/base/status.h"
#include "log/io/io_ring.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kStopsWithin{10};  // after an exception

// In each log dir of a broker that has or had several: the directory.id of all, one a line. Kafka ignores the file.
constexpr char kLogDirIdsFile[] = "slipstream-log-dirs";

// Returns true if the last process had a log dir that this one lacks. The clean-shutdown markers cannot tell.
bool IsALogDirLeftOut(LogManager& logs) {
  std::set<std::string> present;
  for (const Uuid& id : logs.directory_ids()) present.insert(id.ToString());
  for (const std::filesystem::path& log_dir : logs.online_directories()) {
    if (!logs.io(log_dir).Exists(log_dir / kLogDirIdsFile)) continue;
    const absl::StatusOr<std::string> ids = ReadWholeFile(logs.io(log_dir), log_dir / kLogDirIdsFile);
    if (!ids.ok()) return true;
    for (const absl::string_view id : absl::StrSplit(*ids, '\n', absl::SkipEmpty()))
      if (!present.contains(std::string(id))) return true;
  }
  return false;
}

void WriteLogDirIds(LogManager& logs) {
  if (!logs.offline_directories().empty()) return;  // their ids may be unknown
  const std::vector<Uuid> ids = logs.directory_ids();
  std::string lines;
  for (const Uuid& id : ids) absl::StrAppend(&lines, id.ToString(), "\n");
  for (const std::filesystem::path& log_dir : logs.online_directories())
    if (ids.size() > 1 || logs.io(log_dir).Exists(log_dir / kLogDirIdsFile))
      ReplaceFile(logs.io(log_dir), log_dir / kLogDirIdsFile, lines).IgnoreError();  // a full disk must not stop Open
}

}  // namespace

ReplicaShard::ReplicaShard(size_t index, ReplicasSettings settings, ShardGroup& group, EmbedderCalls& calls)
    : index_(index),
      settings_(std::move(settings)),
      group_(group),
      calls_(calls),
      controller_(control_, calls, group.ask_for_isr),
      inbox_(
          control_,
          [this](AppendCalls& appends) {
            if (!closing_ && !group_.failed) appends_->Start(appends);
          },
          [this](AppendCalls& appends) { RefuseAppends(appends); }) {
  if (settings_.listen.port != 0) settings_.listen.port = static_cast<uint16_t>(settings_.listen.port + index);
  settings_.replicas.config_of = [this](const std::string& topic) { return group_.topics->ConfigOf(topic); };
  settings_.replicas.fetcher.replica_epoch = &group_.broker_epoch;
  settings_.replicas.registration_epoch = [this](BrokerId broker) { return EpochOf(broker); };
  settings_.replicas.on_unwritable = [this] { group_.on_unwritable(index_, replicas_->unwritable()); };
  settings_.replicas.on_blocked = [this](const auto& partitions) { group_.on_blocked(index_, partitions); };
  settings_.replicas.make_fetchers = [this](FetchEvents& events) {
    std::unique_ptr<PartitionFetchers> fetchers = MakeFetchersByPort([this, &events] {
      return MakeFetcherThreads(control_.io(), FetcherConfigOf(settings_.replicas), settings_.replicas.client,
                                broker_->logs(), events);
    });
    fetchers_ = fetchers.get();
    return fetchers;
  };
}

absl::Status ReplicaShard::Open(const ReplicaShard* first) {
  absl::Status opened = control_.Start(
      {.open = [this, first] { return OpenAll(first); }, .close = [this](const absl::Status& why) { CloseAll(why); }});
  has_thread_ = true;
  return opened;
}

absl::Status ReplicaShard::OpenBroker(const ReplicaShard* first) {
  settings_.logs.holds_replicas = true;
  const BrokerConfig config{.id = settings_.replicas.broker,
                            .is_member = true,
                            .logs = settings_.logs,
                            .compaction = settings_.compaction,
                            .ends_if_a_log_dir_fails = false,
                            .keeps_logs_without_id = true,
                            .recent_bytes_max = static_cast<size_t>(FitToMemory(RecentBatches::kDefaultBudgetBytes)) /
                                                static_cast<size_t>(settings_.threads),
                            .has_writers = true};
  const Broker::Notice notice = [this](const std::string& line) {
    if (broker_ == nullptr) start_lines_.push_back(line);
    if (broker_ != nullptr) Notice(NoticeSeverity::kWarning, line);
  };
  asio::io_context& io = control_.io();
  SLIP_ASSIGN_OR_RETURN(
      broker_, first == nullptr ? Broker::Open(io, SystemFileIo(), *queue_, config, notice)
                                : Broker::OpenBeside(*first->broker_, io, SystemFileIo(), *queue_, config, notice));
  ++group_.users_of_logs;
  ReportStart();
  broker_->maintenance().ReportTo(group_.notice);
  if (first == nullptr) {
    LogManager& logs = broker_->logs();
    clean_stop_epoch_ = IsALogDirLeftOut(logs) ? -1 : logs.previous_broker_epoch();
    logs.SetBrokerEpoch(clean_stop_epoch_);  // a process that never registers loses nothing
    WriteLogDirIds(logs);
    log_dir_ids_ = logs.directory_ids();
    SLIP_ASSIGN_OR_RETURN(settings_.replicas.fences, ReplicaFences::Open(logs));
    for (const std::string& line : settings_.replicas.fences->damage())
      group_.notice({.kind = NoticeKind::kLogDir,
                     .severity = NoticeSeverity::kWarning,
                     .text = line,
                     .trouble = TroubleKind::kStoreDamaged});
    group_.topics.emplace(config.id, settings_.topics, logs, *settings_.replicas.fences, group_.notice);
  } else {
    settings_.replicas.fences = first->settings_.replicas.fences;
  }
  settings_.replicas.takes_all_states = true;
  if (settings_.threads == 1) return absl::OkStatus();
  settings_.replicas.logs_turn = LogsTurn(group_.logs_turn, broker_->logs(), *queue_);
  broker_->maintenance().ShareLogs(settings_.replicas.logs_turn, /*removes_deleted_logs=*/first == nullptr);
  return absl::OkStatus();
}

absl::Status ReplicaShard::OpenAll(const ReplicaShard* first) {
  asio::io_context& io = control_.io();
  queue_ = MakeIoQueue(io);
  SLIP_RETURN_IF_ERROR(OpenBroker(first));
  settings_.replicas.fetcher.follower_throttle = &throttles().follower();
  replicas_ = std::make_unique<ReplicaManager>(io, settings_.replicas, broker_->logs(), broker_->catalog(), controller_,
                                               group_.notice);
  checks_ = std::make_unique<TransactionChecks>(index_, broker_->service().delayed(), group_.ask_for_transaction);
  led_ = std::make_unique<LedRequests>(*broker_, *replicas_, *queue_);
  appends_ = std::make_unique<LedAppends>(io, *broker_, *led_, *checks_, calls_, counters_,
                                          [this](Status status) { return ExplainClosing(std::move(status)); });
  reads_ = std::make_unique<ReplicaReads>(io, *broker_, *replicas_, settings_.replicas.logs_turn, counters_);
  calls_ended_ = std::make_unique<AsyncEvent>(io.get_executor());
  broker_->Join(*this);
  ServerConfig server;
  server.tls = settings_.tls;
  server.tls_role = TlsRole::kServerWithClientId;
  server.on_error = [this](const absl::Status& error) {
    if (absl::IsResourceExhausted(error)) Notice(NoticeSeverity::kWarning, std::string(error.message()));
  };
  SLIP_RETURN_IF_ERROR(broker_->Listen({settings_.listen_ip, settings_.listen.port}, std::move(server)));
  address_ = Endpoint{settings_.advertised_host, broker_->endpoint().port}.ToString();
  is_open_ = true;
  return absl::OkStatus();
}

Replicas::Status ReplicaShard::Serve() {
  if (const absl::Status started = broker_->Start(); !started.ok()) return ToStatus(started);
  asio::co_spawn(control_.io(), replicas_->ShrinkIsrs(), RethrowException{});
  asio::co_spawn(control_.io(), broker_->Run(), [](const std::exception_ptr& thrown, const absl::Status&) {
    if (thrown) std::rethrow_exception(thrown);
  });
  return {};
}

void ReplicaShard::ChangeRequests(RequestTable& requests) {
  requests.KeepOnly({ApiKey::kApiVersions, ApiKey::kFetch, ApiKey::kListOffsets, ApiKey::kOffsetForLeaderEpoch});
  requests_ = &requests;
}

// With this error code clients look for another leader.
Replicas::Status ReplicaShard::Closed() const {
  if (!group_.failed) return MakeStatus(Replicas::Code::kClosed, KafkaError::kNotLeaderOrFollower, "closed");
  return MakeStatus(Replicas::Code::kFailed, KafkaError::kNotLeaderOrFollower,
                    "ended by an error that a notice names; close these Replicas and open them again");
}

void ReplicaShard::RefuseAppends(AppendCalls& calls) const {
  for (AppendCall& call : calls) call.status = Closed();
  calls.Report(calls_);
}

void ReplicaShard::Post(std::function<void()> work) {
  control_.Post(std::move(work));
  inbox_.EndHandOver();
}

Replicas::Status ReplicaShard::EndCall(const std::exception_ptr& thrown, Status status) {
  if (--running_calls_ == 0 && closing_) calls_ended_->NotifyAll();
  if (thrown)
    return MakeStatus(Replicas::Code::kFailed, KafkaError::kUnknownServerError,
                      "an internal error that a notice names");
  return ExplainClosing(std::move(status));
}

Replicas::Status ReplicaShard::ExplainClosing(Status status) const {
  const bool was_cut_off =
      status.code == Replicas::Code::kClosed || (closing_ && status.code == Replicas::Code::kNotLeader);
  return was_cut_off ? Closed() : std::move(status);
}

Replicas::Status ReplicaShard::Await(std::function<asio::awaitable<Status>()> work) {
  std::promise<Status> promise;
  std::future<Status> status = promise.get_future();
  Start(
      std::monostate(), [work = std::move(work)](std::monostate) { return work(); },
      [promise = std::move(promise)](Status ended, std::monostate) mutable { promise.set_value(std::move(ended)); });
  return status.get();
}

Replicas::Status ReplicaShard::Call(const std::function<Status()>& work) {
  return Await([&work]() -> asio::awaitable<Status> { co_return work(); });
}

void ReplicaShard::AnswerCheck(uint64_t id, KafkaError error) {
  control_.Post([this, id, error] { checks_->Answer(id, error); });
}

void ReplicaShard::Fail(const absl::Status& why) {
  control_.Post([this, text = std::string(why.message())] {
    if (!closing_) throw std::runtime_error(text);
  });
}

// Returns once no coroutine uses a partition. False: that is under way already.
asio::awaitable<bool> ReplicaShard::StopAll() {
  if (std::exchange(closing_, true)) co_return false;
  co_await replicas_->StopAll();
  replicas_->Close();
  broker_->service().Stop();
  while (running_calls_ > 0) co_await calls_ended_->Wait();
  co_await appends_->Stop();
  co_await broker_->Stop();
  co_return true;
}

// Coroutines that still use the partitions must end first: so the thread's loop goes on for them. Returns false if they
// do not, because the one that threw keeps something from them.
bool ReplicaShard::StopAfterFailure(const absl::Status& failure) {
  asio::io_context& io = control_.io();
  const auto until_stopped = asio::make_work_guard(io);
  bool has_stopped = false;
  asio::co_spawn(io, StopAll(), [&](const std::exception_ptr& thrown, bool) {
    has_stopped = !thrown;
    io.stop();
  });
  if (!group_.failed.exchange(true)) {
    group_.fail_all(failure);
    group_.notice({.severity = NoticeSeverity::kError,
                   .text = absl::StrCat("an internal error has stopped this broker's replicas, so the broker no longer "
                                        "leads or follows any partition: ",
                                        failure.message(), "; close them and open them again")});
  }
  const auto give_up_at = std::chrono::steady_clock::now() + kStopsWithin;
  while (!has_stopped && std::chrono::steady_clock::now() < give_up_at) {
    io.restart();
    try {
      io.run_until(give_up_at);
    } catch (const std::exception& thrown) {
      Notice(NoticeSeverity::kError, thrown.what());
    }
  }
  return has_stopped;
}

// Leaks the objects that stuck coroutines still use. The log dirs stay locked as long as the process runs.
void ReplicaShard::Abandon() {
  Notice(NoticeSeverity::kError, "the log dirs are free again only after a restart of the process");
  replicas_->Close();
  reads_->StopReaders();
  (void)new auto(std::make_tuple(std::move(queue_), std::move(broker_), std::move(replicas_), std::move(checks_),
                                 std::move(led_), std::move(appends_), std::move(reads_)));
}

void ReplicaShard::CloseAll(const absl::Status& why) {
  const bool is_stuck = is_open_ && !why.ok() && !StopAfterFailure(why);
  if (appends_ != nullptr) appends_->Close(Closed());
  if (is_stuck) Abandon();
  calls_ended_.reset();
  reads_.reset();
  appends_.reset();
  led_.reset();
  checks_.reset();
  replicas_.reset();  // and its threads: they use the logs
  if (is_open_) closed_ = why;
  if (broker_ != nullptr && --group_.users_of_logs == 0) closed_.Update(CloseLogs());
  broker_.reset();
  queue_.reset();
}

// A clean-shutdown marker must not hide an unclean stop that the fences have yet to store.
absl::Status ReplicaShard::CloseLogs() {
  LogManager& logs = broker_->logs();
  ReplicaFences* const fences = settings_.replicas.fences.get();
  const auto was_clean = [&logs](const TopicPartition& partition) { return logs.WasClosedCleanly(partition); };
  if (fences == nullptr && !std::ranges::all_of(logs.partitions(), was_clean))
    return absl::OkStatus();  // Open has failed
  if (fences != nullptr && fences->HasUnsavedBans()) SLIP_RETURN_IF_ERROR(fences->Save());
  return broker_->Close();
}

absl::Status ReplicaShard::Close() {
  if (!std::exchange(has_thread_, false)) return closed_;
  control_.Await<bool>([this] { return StopAll(); });
  control_.Post([this] { control_.Stop(); });
  control_.Join();
  return closed_;
}

}  // namespace slipstream
