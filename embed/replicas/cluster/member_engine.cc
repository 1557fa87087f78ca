#include "embed/replicas/cluster/member_engine.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <exception>
#include <tuple>
#include <utility>

#include "embed/replicas/conversions.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kMemberRetryInterval{1}, kWarnAgainAfter{60};
constexpr std::chrono::milliseconds kMemberWaitMax = std::chrono::hours(24);  // more could overflow the clock

constexpr int kMissedRepliesMax = 4;  // then the controller counts as away

auto ProgressOf(const SeenState& seen) { return std::tuple(!seen.is_blank(), seen.adoption(), seen.version().changes); }

}  // namespace

void MemberEngine::ChangeCore(const auto& change) {
  try {
    const std::lock_guard guard(mutex);
    if (core_ == nullptr || has_ended_) return;
    has_ended_ = true;  // nobody may act on half a change
    change(*core_);
    has_ended_ = false;
    changed_.notify_all();
  } catch (const std::exception& thrown) {
    End(thrown.what());
  }
}

Replicas::Status MemberEngine::Open(const Member::Options& options) {
  if (!send_)
    return ToStatus(absl::InvalidArgumentError("the callback send is empty: no report would reach the controller"));
  if (options.heartbeat_interval.count() < 1)
    return ToStatus(absl::InvalidArgumentError("heartbeat_interval is below 1 ms"));
  if (Status opened = Replicas::Open(WithCallbacks(options.replicas), replicas_); !opened.ok()) return opened;
  if (const absl::Status opened = OpenSeenState(options.replicas); !opened.ok()) return ToStatus(opened);

  std::vector<TopicPartition> logs;
  if (Status listed = engine().first().Await([&] { return engine().first().ListLogs(logs); }); !listed.ok())
    return listed;
  // The file exists before the first log does, so logs without it mean that somebody has deleted it.
  if (logs.empty() && seen_->is_blank())
    if (const absl::Status noted = seen_->Create(); !noted.ok()) return ToStatus(noted);

  topic_defaults = engine().topic_defaults();
  embedded::MemberConfig config{
      .cluster_id = options.replicas.cluster_id,
      .broker = engine().broker(),
      .profile = {Uuid::Random(), replicas_->address(), options.client_address, options.rack, topic_defaults.min_isr},
      .clean_stop_epoch = replicas_->clean_stop_epoch(),
      .seen = seen_->version(),
      .heartbeat_interval = std::min(options.heartbeat_interval, kMemberWaitMax),
      .log_dirs = engine().first().log_dir_ids(),
      .adoption = seen_->adoption(),
      .has_unknown_logs = seen_->is_blank(),
      .has_written_min_isr = engine().has_written_min_isr()};
  if (const absl::Status checked = CheckProfile(config.profile); !checked.ok()) return ToStatus(checked);

  const auto has_successor = [this](const TopicPartition& partition) {
    const std::lock_guard guard(mutex);
    return core_ != nullptr && !has_ended_ && core_->HasSuccessor(partition);
  };
  const auto reaches_controller = [this] {
    const std::lock_guard guard(mutex);
    return core_ != nullptr && SteadyClock::now() < replied_at_ + core_->heartbeat_interval() * kMissedRepliesMax;
  };
  if (Status set = engine().GiveWayWhenCutOff(has_successor, reaches_controller); !set.ok()) return set;

  {
    const std::lock_guard guard(mutex);
    core_ = std::make_unique<embedded::MemberCore>(std::move(config));
    image = &core_->image();
    unfit = &core_->unfit();
  }
  return engine().WatchHealth([this](ReplicaHealth health) {
    ChangeCore([&](embedded::MemberCore& core) { core.SetHealth(std::move(health)); });
  });
}

Replicas::Options MemberEngine::WithCallbacks(Replicas::Options options) {
  options.on_isr_changes = [this](const std::vector<Replicas::IsrChange>& changes) {
    ChangeCore([&](embedded::MemberCore& core) {
      std::vector<IsrProposal> proposals;
      for (const Replicas::IsrChange& change : changes)
        proposals.push_back({ToTopicPartition(change.partition), ToUuid(change.topic_id),
                             LeaderEpoch{change.leader_epoch}, change.partition_epoch, ToIds(change.isr)});
      core.WantIsrs(proposals);
    });
  };

  options.on_unwritable = [this, also = options.on_unwritable](const std::vector<Replicas::Partition>& partitions) {
    ChangeCore([&](embedded::MemberCore& core) {
      std::set<TopicPartition> unwritable;
      for (const Replicas::Partition& partition : partitions) unwritable.insert(ToTopicPartition(partition));
      core.SetUnwritable(std::move(unwritable));
    });
    if (also) also(partitions);
  };
  return options;
}

// Uses the log dir that has the newest version, or else the first that works: log dirs may be added, reordered or
// offline.
absl::Status MemberEngine::OpenSeenState(const Replicas::Options& options) {
  absl::Status first_error;
  for (const std::filesystem::path& log_dir : options.log_dirs) {
    auto seen = SeenState::Open(SystemFileIo(), std::filesystem::absolute(log_dir), options.cluster_id);
    if (absl::IsDataLoss(seen.status())) return seen.status();
    first_error.Update(seen.status());
    if (seen.ok() && (seen_ == nullptr || ProgressOf(**seen) > ProgressOf(*seen_))) seen_ = *std::move(seen);
  }
  return seen_ == nullptr ? first_error : absl::OkStatus();
}

void MemberEngine::Start() {
  storer_.Post([this] { RunUntilEnd(&MemberEngine::StoreSeenVersions); });
  driver_.Post([this] { RunUntilEnd(&MemberEngine::DriveReplicas); });
  reporter_.Post([this] { RunUntilEnd(&MemberEngine::SendReports); });
}

void MemberEngine::RunUntilEnd(void (MemberEngine::*loop)()) {
  try {
    (this->*loop)();
  } catch (const std::exception& thrown) {
    End(thrown.what());
  }
}

void MemberEngine::End(absl::string_view why) {
  {
    const std::lock_guard guard(mutex);
    has_ended_ = true;
    changed_.notify_all();
  }
  engine().Notice(
      {.severity = NoticeSeverity::kError,
       .text = absl::StrCat(
           "this member has stopped reporting to the controller, so other brokers will lead its partitions: ", why)});
}

bool MemberEngine::IsInCallback() { return reporter_.IsCurrent() || engine().calls().IsCalling(); }

Replicas::Status MemberEngine::Close() {
  if (replicas_ == nullptr) return {};
  if (IsInCallback()) return ToStatus(absl::FailedPreconditionError("a callback may not call Close"));
  {
    const std::lock_guard guard(mutex);
    has_ended_ = true;
    changed_.notify_all();
  }
  for (CallbackThread* const thread : {&reporter_, &driver_, &storer_}) thread->Finish();
  return replicas_->Close();
}

embedded::MemberPhase MemberEngine::phase() const {
  const std::lock_guard guard(mutex);
  return core_->phase();
}

Replicas::Status MemberEngine::Apply(absl::string_view bytes) {
  absl::StatusOr<embedded::Reply> reply = embedded::DecodeReply(bytes);
  absl::Status applied = reply.ok() ? absl::CancelledError("closed") : reply.status();
  if (reply.ok())
    ChangeCore([&](embedded::MemberCore& core) {
      const bool has_states = reply->head.verdict == embedded::Verdict::kStates;
      applied = core.Apply(*std::move(reply));
      if (has_states && applied.ok()) replied_at_ = SteadyClock::now();
    });
  if (!absl::IsAborted(applied) && !absl::IsFailedPrecondition(applied)) return ToStatus(applied);

  const std::string why(applied.message());
  Warn(why);
  return absl::IsAborted(applied) ? MakeStatus(Replicas::Code::kStale, KafkaError::kStaleControllerEpoch, why)
                                  : ToStatus(applied);
}

void MemberEngine::Warn(const std::string& text) {
  const SteadyClock::time_point now = SteadyClock::now();
  const std::lock_guard guard(mutex);
  std::erase_if(warned_, [now](const auto& warning) { return now - warning.second > kWarnAgainAfter; });
  if (!has_ended_ && warned_.try_emplace(text, now).second)
    engine().Notice({.severity = NoticeSeverity::kWarning, .text = text});
}

// Otherwise everything would look healthy: the roles stay, and so does the ISR.
void MemberEngine::WatchController() {
  using enum embedded::MemberPhase;
  const bool expects_replies = core_->phase() == kJoining || core_->phase() == kActive || core_->phase() == kLeaving;
  const bool is_silent = SteadyClock::now() - std::max(replied_at_, opened_at_) > core_->session_timeout();
  const bool is_without = expects_replies && is_silent;
  if (std::exchange(is_without_controller_, is_without) == is_without) return;

  engine().SetWithoutController(is_without);
  if (is_without) {
    engine().Notice({.severity = NoticeSeverity::kWarning,
                     .text = absl::StrCat("no controller has replied for ", core_->session_timeout().count(),
                                          " ms, so no leader is replaced and no ISR changes. Writes stop if a "
                                          "follower fails: check the controller, its store and the transport")});
  } else if (expects_replies) {
    engine().Notice({.text = "a controller replies again"});
  }
}

void MemberEngine::ReportNow() {
  const std::lock_guard guard(mutex);
  is_report_wanted_ = true;
  changed_.notify_all();
}

Replicas::Status MemberEngine::Leave(std::chrono::milliseconds timeout) {
  if (timeout.count() > 0 && IsInCallback())
    return ToStatus(absl::FailedPreconditionError("a callback may call Leave only with a timeout of 0"));
  ChangeCore([](embedded::MemberCore& core) { core.Leave(); });

  std::unique_lock lock(mutex);
  const auto has_left = [this] { return core_->phase() == embedded::MemberPhase::kLeft; };
  if (timeout.count() > 0)
    changed_.wait_for(lock, std::min(timeout, kMemberWaitMax), [&] { return has_ended_ || has_left(); });
  if (has_left()) return {};
  return ToStatus(
      has_ended_ ? absl::CancelledError("closed")
                 : absl::DeadlineExceededError(
                       "the controller has not moved the leadership of this broker's partitions to other brokers yet"));
}

void MemberEngine::SendReports() {
  for (;;) {
    {
      std::unique_lock lock(mutex);
      changed_.wait(lock, [this] { return has_ended_ || !is_report_posted_; });
      changed_.wait_for(lock, core_->heartbeat_interval(),
                        [this] { return has_ended_ || is_report_wanted_ || core_->has_news(); });
      if (has_ended_) return;
      is_report_posted_ = has_own_event_loop_;
    }

    if (has_own_event_loop_)
      engine().calls().PostNews([this] { SendReport(); });
    else
      SendReport();
  }
}

void MemberEngine::SendReport() {
  Member::Bytes report;
  ChangeCore([&](embedded::MemberCore& core) {
    is_report_wanted_ = is_report_posted_ = false;
    report = CopyBytes(core.NextReport());
  });
  if (!report.empty()) send_(std::move(report));
}

// Stores the last version also after the end. A full disk stops nothing: the next version is tried again.
void MemberEngine::StoreSeenVersions() {
  for (StateVersion stored;;) {
    std::unique_lock lock(mutex);
    changed_.wait(lock, [&] { return has_ended_ || to_store_ != stored; });
    if (to_store_ == stored) return;
    lock.unlock();

    const std::lock_guard storing(seen_mutex_);  // first: an adoption may replace the version meanwhile
    lock.lock();
    stored = to_store_;
    lock.unlock();
    seen_->Note(stored).IgnoreError();
  }
}

void MemberEngine::DriveReplicas() {
  SteadyClock::time_point retry_at = SteadyClock::now() + kMemberRetryInterval;
  for (embedded::MemberPhase announced = embedded::MemberPhase::kJoining;;) {
    std::unique_lock lock(mutex);
    changed_.wait_until(lock, retry_at, [&] { return has_ended_ || core_->has_work() || core_->phase() != announced; });
    if (has_ended_) return;
    if (SteadyClock::now() >= retry_at) {
      core_->RetryFailedWork();
      WatchController();
      retry_at = SteadyClock::now() + kMemberRetryInterval;
    }
    const embedded::MemberWork work = core_->TakeWork();
    to_store_ = work.seen;
    changed_.notify_all();
    lock.unlock();

    const embedded::WorkOutcome outcome = Do(work);
    if (const Status running = engine().first().Call([] { return Status(); }); !running.ok())
      return End(running.message);

    std::vector<Replicas::State> states;
    const embedded::MemberPhase before = announced;
    ChangeCore([&](embedded::MemberCore& core) {
      for (const AssignedPartition& state : core.FinishWork(work, outcome)) states.push_back(ToState(state));
      announced = core.phase();
    });
    if (on_change_ && (!states.empty() || announced != before))
      engine().calls().PostNews([this, states = std::move(states)] { on_change_(states); });
  }
}

}  // namespace slipstream
