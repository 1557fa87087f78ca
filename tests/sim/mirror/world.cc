#include "tests/sim/mirror/world.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/clock.h"

namespace slipstream::mirror_sim {
namespace {

constexpr std::chrono::milliseconds kLookAtLoss{300};
constexpr std::chrono::seconds kGroupMax{10};  // until a group has moved

}  // namespace

std::string Process::DescribePartitions() const {
  std::string text;
  for (const auto& [name, partition] : mirror->partitions())
    absl::StrAppend(&text, name.ToString(), " is ", NameOf(partition->state()), ", ",
                    std::string(partition->reason().message()), "; ");
  return text;
}

World::World(uint64_t seed, const MirrorOptions& options, bool echo)
    : options_(options),
      time_(seed),
      random_(seed),
      trace_(SystemClock(), echo),
      transit_(io_, random_, options_),
      network_(io_, transit_),
      source_({io_, random_, network_, options_}, "source", options.source_age, SourceEvents()),
      target_({io_, random_, network_, options_}, "target", Age::kNew, TargetEvents()),
      tasks_(io_) {
  network_.SetFaults(true);
  if (options.topics > 0)
    for (ModelCluster* const cluster : {&source_, &target_}) cluster->LetTopicsChange(options.topics);
  for (int32_t log = 0; log < options.partitions; ++log)
    checks_.emplace_back(trace_, source_.NameOf(log).ToString(), options.repeated_rows > 0);
  clients_.emplace(io_, random_, options_, source_, target_, checks_);
}

Outcome World::Run(asio::awaitable<void> story, Observers observers) {
  observers_ = std::move(observers);
  if (!observers_.has_own_records) clients_->Start();
  tasks_.Spawn(RunAndEnd(std::move(story)));
  while (!is_over_ && machines_.empty()) io_.run_one();
  for (std::vector<asio::io_context*> awake; !is_over_; awake.clear()) {
    awake.push_back(&io_);
    for (Machine& machine : machines_)
      if (!machine.is_frozen) awake.push_back(&machine.io);
    time_.Step(awake);
  }
  io_.poll();  // what has just ended
  for (Machine& machine : machines_) machine.io.poll();
  Outcome outcome{.violation = is_undecidable_ ? std::nullopt : trace_.violation(),
                  .last_events = {trace_.last_events().begin(), trace_.last_events().end()},
                  .hash = trace_.hash(),
                  .events = trace_.events(),
                  .mirrors = processes_.size(),
                  .kills = kills_,
                  .undecidable = is_undecidable_ ? 1u : 0u,
                  .virtual_time = time_.passed()};
  for (const CopyCheck& check : checks_) {
    outcome.records += check.records();
    outcome.doubles += check.doubles();
    outcome.repaired += check.repaired();
  }
  return outcome;
}

asio::awaitable<void> World::RunAndEnd(asio::awaitable<void> story) {
  co_await std::move(story);
  for (Process& process : processes_)
    if (process.is_alive()) Kill(process);
  for (const Process& process : processes_)
    while (!process.has_ended) co_await Sleep(kLookForEnd);
  co_await network_.AwaitEnd();
  is_over_ = true;
}

// Only a mirror in the other direction writes there.
ModelCluster::Events World::SourceEvents() {
  return {.on_produced = [](int32_t, ByteSpan, const ModelLog::Appended&) {},
          .on_committed =
              [this](const std::string& group, int32_t log, const GroupOffset& offset) {
                if (observers_.has_own_records)
                  trace_.Tell("group ", group, " of the source's ", source_.NameOf(log).ToString(), " ",
                              offset.metadata);
                if (observers_.on_committed) observers_.on_committed(group, log, offset.offset);
              }};
}

ModelCluster::Events World::TargetEvents() {
  return {.on_produced =
              [this](int32_t log, ByteSpan batch, const ModelLog::Appended& appended) {
                const RecordBatchView view(batch);
                trace_.Tell("batch of ", view.record_count(), " for ", target_.NameOf(log).ToString(),
                            " from producer ", view.producer_id(), " epoch ", view.producer_epoch(), " sequence ",
                            view.base_sequence(),
                            appended.error != KafkaError::kNone ? absl::StrCat(": ", KafkaErrorName(appended.error))
                                                                : absl::StrCat(" at ", appended.base_offset.value),
                            appended.is_there_already ? ", already there" : "",
                            appended.is_unchecked ? ", producer unknown" : "", IsRequestLate(log) ? ", late" : "");
                if (appended.error == KafkaError::kNone && !appended.is_there_already) OnAppended(log, batch, appended);
              },
          .on_committed =
              [this](const std::string& group, int32_t log, const GroupOffset& offset) {
                trace_.Tell("group ", group, " at ", offset.offset.value, " of ", target_.NameOf(log).ToString(), " ",
                            offset.metadata, IsRequestLate(log) ? ", late" : "");
                if (const std::optional<MirrorCheckpoint> checkpoint = ParseMirrorCheckpoint(offset.metadata))
                  OnCheckpointStored(log, *checkpoint);
                if (observers_.on_committed) observers_.on_committed(group, log, offset.offset);
                if (group != kReaders) return;
                CheckOf(log).OnGroupMoved(source_.OffsetOf(kReaders, log).offset, offset.offset,
                                          target_.logs()[static_cast<size_t>(log)].OffsetsBelow(offset.offset));
              },
          .on_end_asked =
              [this](int32_t log) {
                if (observers_.on_end_asked) observers_.on_end_asked(log);
              }};
}

bool World::IsRequestLate(int32_t log) const {
  return network_.arrival().is_late || (observers_.is_from_former_owner && observers_.is_from_former_owner(log));
}

// A request may reach the leader after its connection has closed, or another mirror has got the partition. If the
// leader has forgotten the producer by then, or by the next request, it takes both. So it does if the next mirror has
// jumped meanwhile, and warned of doubles. No mirror can prevent that, so the simulation ends there and is counted.
void World::OnAppended(int32_t log, ByteSpan batch, const ModelLog::Appended& appended) {
  ++writes_;
  const bool is_late = IsRequestLate(log), was_late = std::exchange(ends_late_[log], is_late);
  if (trace_.violation() || observers_.has_own_records) return;
  CheckOf(log).OnProduced(batch, appended);
  const bool follows_late_with_a_jump = was_late && RecordBatchView(batch).base_sequence() == 0 && trace_.violation() &&
                                        trace_.violation()->rule != "ALL";
  is_undecidable_ =
      trace_.violation() && ((appended.is_unchecked && (is_late || was_late)) || follows_late_with_a_jump);
  if (observers_.on_appended && !trace_.violation())
    observers_.on_appended(log, {appended.base_offset, appended.base_offset + RecordBatchView(batch).record_count()});
}

// Late requests may also arrive between the next mirror's search and its checkpoint.
void World::OnCheckpointStored(int32_t log, const MirrorCheckpoint& checkpoint) {
  if (trace_.violation() || observers_.has_own_records) return;
  CheckOf(log).OnCheckpointStored(checkpoint, IsRequestLate(log));
  is_undecidable_ = trace_.violation() && ends_late_[log];
}

void World::OnNotice(Process& process, const FollowNotice& notice) {
  trace_.Tell("mirror ", process.number, ": ", notice.text);
  if (absl::StrContains(notice.text, "repaired: removed")) ++process.repaired;
  for (const TopicPartition& name : notice.partitions)
    if (!observers_.has_own_records && SaysNoPlace(notice, name)) OnNoPlace(name);
  if (observers_.on_notice && process.is_alive()) observers_.on_notice(process, notice);
}

// By an outdated checkpoint with another producer id, the copied records look like somebody else's.
bool World::SaysNoPlace(const FollowNotice& notice, const TopicPartition& name) {
  return absl::StrContains(notice.text, "are not in the source's") ||
         (absl::StrContains(notice.text, "something else has written") &&
          CheckOf(source_.LogOf(name).value()).HasOutdatedCheckpoint());
}

// The mirror asks its user for --start-at. That is right only if nothing else can tell.
void World::OnNoPlace(const TopicPartition& name) {
  if (trace_.violation()) return;
  const int32_t log = source_.LogOf(name).value();
  is_undecidable_ = !CheckOf(log).CanBePlaced(ends_late_[log]);
  trace_.Report("RUNS", absl::StrCat(name.ToString(), ": the mirror does not find where the copy ends"));
}

MirrorConfig World::BasicConfig() const {
  MirrorConfig config;
  config.source.bootstrap = {source_.endpoint()};
  config.target.bootstrap = {target_.endpoint()};
  config.source.client.request_timeout = config.target.client.request_timeout = std::chrono::seconds(3);
  config.topics = *TopicPatterns::Parse({kTopic});
  config.groups = *TopicPatterns::Parse({kReaders});
  config.gap_policy = MirrorGapPolicy::kContinue;
  config.waits_for_clusters = true;
  config.limits.join_threads_max = 0;
  return config;
}

Process& World::Start(MirrorConfig config, Machine* machine, bool until_caught_up) {
  Process& process = processes_.emplace_back(network_);
  process.number = processes_.size();
  process.client.on_request = [this, &process] {
    if (process.client.is_dead()) return;
    if (observers_.on_request) observers_.on_request();
    if (process.requests_left > 0 && --process.requests_left == 0) Kill(process);
  };
  for (MirroredCluster* const cluster : {&config.source, &config.target}) {
    cluster->client.network = &process.client;
    cluster->client.client_id = absl::StrCat("mirror ", process.number);
  }
  trace_.Tell("mirror ", process.number, config.repaired_keys.size() > 0 ? " starts, and repairs" : " starts");
  TaskGroup& tasks = machine == nullptr ? tasks_ : machine->tasks;
  if (machine != nullptr) machine->process = &process;
  process.mirror = std::make_unique<Mirror>(
      tasks.io(), std::move(config), [this, &process](const FollowNotice& notice) { OnNotice(process, notice); });
  if (options_.watches_loss) {
    process.mirror->WatchLoss();
    tasks_.Spawn(CheckLossOften(process));
  }
  tasks.Spawn(RunOne(process, until_caught_up));
  return process;
}

asio::awaitable<void> World::RunOne(Process& process, bool until_caught_up) {
  const absl::Status& result = process.result = co_await process.mirror->Run(until_caught_up);
  trace_.Tell("mirror ", process.number, " ends: ", result.ToString());
  process.has_ended = true;
  if (!result.ok() && !process.client.is_dead() && !observers_.has_own_records)
    trace_.Report("RUNS", std::string(result.message()));
}

std::chrono::milliseconds World::PlanFaults(Process& process) {
  if (options_.requests_until_kill_max > 0)
    process.requests_left = random_.Between(1, options_.requests_until_kill_max);
  if (options_.pause_every.count() > 0) tasks_.Spawn(PauseSometimes(process));
  return options_.stop_every.count() > 0 ? now() + random_.WaitUpTo(2 * options_.stop_every) : options_.faults_last;
}

void World::Kill(Process& process) {
  trace_.Tell("mirror ", process.number, " is killed");
  ++kills_;
  process.client.Kill();
  process.mirror->Stop();  // frees its memory; nobody hears of it
}

asio::awaitable<void> World::Sleep(std::chrono::milliseconds duration) { return kafka_sim::Sleep(io_, duration); }

// A mirror of several speaks only for its share. A log has its first records before the source shows it.
asio::awaitable<void> World::CheckLossOften(Process& process) {
  std::map<int32_t, Timestamp> shown_by;
  while (process.is_alive() && !trace_.violation()) {
    const std::optional<Timestamp> until = process.mirror->LookAtLoss().complete_until;
    const MirroredPartitions& partitions = process.mirror->partitions();
    for (int32_t log = 0; log < options_.partitions; ++log) {
      if (!source_.Has(log)) shown_by[log] = Timestamp{SystemClock().WallTime().value + kLookAtLoss.count()};
      if (!until || *until <= shown_by[log]) continue;
      const auto found = partitions.find(source_.NameOf(log));
      if (found == partitions.end() || found->second->state() != MirrorState::kElsewhere)
        CheckOf(log).CheckCompleteUntil(*until);
    }
    co_await Sleep(kLookAtLoss);
  }
}

asio::awaitable<void> World::AwaitNoLoss(Process& process) {
  const Timestamp began = SystemClock().WallTime();
  const auto give_up_at = now() + kCopyMax;
  while (options_.watches_loss && !trace_.violation()) {
    const KnownLoss loss = process.mirror->LookAtLoss();
    if (loss.complete_until >= began && loss.last_lag == 0) co_return;
    if (now() >= give_up_at) trace_.Report("LOSS", "a mirror that has copied all does not say so");
    co_await Sleep(kLookAtLoss);
  }
}

// The user pauses and resumes all topics.
asio::awaitable<void> World::PauseSometimes(Process& process) {
  const TopicPatterns all = *TopicPatterns::Parse({".*"});
  for (bool paused = true; (process.is_alive() && now() < options_.faults_last) || !paused; paused = !paused) {
    const std::chrono::milliseconds wait_max = paused ? 2 * options_.pause_every : options_.pause_max;
    co_await Sleep(random_.WaitUpTo(wait_max));
    SLIP_CHECK(process.mirror->SetPaused(all, paused).ok());
  }
}

asio::awaitable<void> World::StopCleanly(Process& process) {
  if (process.is_alive()) trace_.Tell("mirror ", process.number, " stops");
  process.mirror->Stop();
  while (process.is_alive()) co_await Sleep(kLookForEnd);
}

bool World::IsCopied() const {
  return std::ranges::all_of(checks_, [](const CopyCheck& check) { return check.has_all(); });
}

asio::awaitable<void> World::CheckGroup(int32_t log, Offset read) {
  const CopyCheck& check = CheckOf(log);
  const Offset end = source_.logs()[static_cast<size_t>(log)].end();
  const int64_t repeated_max = check.is_whole() ? 0 : std::max<int64_t>(0, check.CountUncopied(read, end));
  const Offset wanted = check.TargetOf(read) + -repeated_max;
  source_.OffsetOf(kReaders, log).offset = read;
  const auto is_before_a_jump = [&] {  // the mirror may store one meanwhile
    const std::optional<MirrorCheckpoint> checkpoint =
        ParseMirrorCheckpoint(target_.OffsetOf(kCheckpoints, log).metadata);
    return !checkpoint || !TranslateByCheckpoint(*checkpoint, std::min(read, checkpoint->next.source)).before;
  };
  if (is_before_a_jump()) co_return;
  const auto give_up_at = now() + kGroupMax;
  while (target_.OffsetOf(kReaders, log).offset < wanted && now() < give_up_at) co_await Sleep(kLookForEnd);
  if (const Offset moved = target_.OffsetOf(kReaders, log).offset; moved < wanted && !is_before_a_jump())
    trace_.Report("GROUP",
                  absl::StrCat(source_.NameOf(log).ToString(), ": a group that has read the source up to ", read.value,
                               " is at ", moved.value, " of the target, not at ", wanted.value, " or later"));
}

void World::CheckNoted() {
  if (std::cmp_less(target_.offsets(kCheckpoints).size(), options_.partitions))
    trace_.Report("NOTED", "a mirror has ended without a checkpoint of each partition");
}

}  // namespace slipstream::mirror_sim
