#include "tests/sim/mirror/simulation.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <list>
#include <map>
#include <utility>

#include "log/check.h"
#include "log/clock.h"
#include "mirror/mirror.h"
#include "tests/sim/mirror/copy_check.h"
#include "tests/sim/mirror/model_cluster.h"
#include "tests/sim/mirror/network.h"
#include "tests/sim/mirror/source_clients.h"
#include "tests/sim/mirror/virtual_time.h"

namespace slipstream::mirror_sim {
namespace {

constexpr std::chrono::milliseconds kLookForEnd{100};
constexpr std::chrono::minutes kCopyMax{3};    // until the target has all, once there are no faults
constexpr std::chrono::seconds kIdle{8};       // of a mirror that has nothing to do
constexpr std::chrono::seconds kGroupMax{10};  // until a group has moved

// A mirror, from its start to its end or death. Its clients end later, since what has left them may still arrive.
struct Process {
  explicit Process(SimNetwork& network) : client(network) {}

  SimNetwork::Client client;
  std::unique_ptr<Mirror> mirror;
  int64_t requests_left = 0;  // until it is killed; 0: it is not
  int32_t repaired = 0;       // partitions
  bool has_ended = false;
};

class Simulation {
 public:
  Simulation(uint64_t seed, const MirrorOptions& options, bool echo)
      : options_(options),
        time_(seed),
        random_(seed),
        trace_(SystemClock(), echo),
        source_("source", options.partitions, options.source_age, options.has_tombstones(), {}),
        target_("target", options.partitions, Age::kNew, options.has_tombstones(), TargetEvents()),
        network_(io_, random_, options_, {&source_, &target_}),
        tasks_(io_) {
    for (int32_t partition = 0; partition < options.partitions; ++partition)
      checks_.emplace_back(trace_, absl::StrCat(kTopic, "-", partition), options.repeated_rows > 0);
    clients_.emplace(io_, random_, options_, source_, target_, checks_);
  }

  Outcome Run() {
    clients_->Start();
    tasks_.Spawn(RunAll());
    while (!is_over_) io_.run_one();
    io_.poll();  // what has just ended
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

 private:
  ModelCluster::Events TargetEvents() {
    return {.on_produced =
                [this](int32_t partition, ByteSpan batch, const ModelLog::Appended& appended) {
                  const RecordBatchView view(batch);
                  trace_.Tell("batch of ", view.record_count(), " for ", partition, " from producer ",
                              view.producer_id(), " epoch ", view.producer_epoch(), " sequence ", view.base_sequence(),
                              appended.error != KafkaError::kNone ? absl::StrCat(": ", KafkaErrorName(appended.error))
                                                                  : absl::StrCat(" at ", appended.base_offset.value),
                              appended.is_there_already ? ", already there" : "",
                              appended.is_unchecked ? ", producer unknown" : "");
                  if (appended.error == KafkaError::kNone && !appended.is_there_already)
                    OnAppended(partition, batch, appended);
                },
            .on_committed =
                [this](const std::string& group, int32_t partition, const GroupOffset& offset) {
                  trace_.Tell("group ", group, " at ", offset.offset.value, " of ", partition, " ", offset.metadata);
                  CopyCheck& check = checks_[static_cast<size_t>(partition)];
                  if (const std::optional<PositionNote> note = ParsePositionNote(offset.metadata))
                    OnNoted(partition, *note);
                  if (group != kReaders) return;
                  check.OnGroupMoved(source_.offsets(kReaders)[partition].offset, offset.offset,
                                     target_.logs()[static_cast<size_t>(partition)].OffsetsBelow(offset.offset));
                }};
  }

  // A request may reach the leader after its connection has closed. If the leader has forgotten the producer by then,
  // or by the next request, it takes both. So it does if the next mirror has jumped meanwhile, and warned of doubles.
  // No mirror can prevent that, so the simulation ends there and is counted.
  void OnAppended(int32_t partition, ByteSpan batch, const ModelLog::Appended& appended) {
    ++writes_;
    const bool is_late = network_.is_request_late(), was_late = std::exchange(ends_late_[partition], is_late);
    if (trace_.violation()) return;
    checks_[static_cast<size_t>(partition)].OnProduced(batch, appended);
    const bool follows_late_with_a_jump = was_late && RecordBatchView(batch).base_sequence() == 0 &&
                                          trace_.violation() && trace_.violation()->rule != "ALL";
    is_undecidable_ =
        trace_.violation() && ((appended.is_unchecked && (is_late || was_late)) || follows_late_with_a_jump);
  }

  // Late requests may also arrive between the next mirror's search and its note.
  void OnNoted(int32_t partition, const PositionNote& note) {
    if (trace_.violation()) return;
    checks_[static_cast<size_t>(partition)].OnNoted(note, network_.is_request_late());
    is_undecidable_ = trace_.violation() && ends_late_[partition];
  }

  // By an outdated note with another producer id, the copied records look like somebody else's.
  bool SaysNoPlace(const FollowNotice& notice) const {
    return absl::StrContains(notice.text, "are not in the source's") ||
           (absl::StrContains(notice.text, "something else has written") &&
            checks_[static_cast<size_t>(notice.partitions.at(0).partition)].HasOutdatedNote());
  }

  // The mirror asks its user for --start-at. That is right only if nothing else can tell.
  void OnNoPlace(const std::vector<TopicPartition>& partitions) {
    for (const TopicPartition& name : partitions) {
      if (trace_.violation()) return;
      is_undecidable_ = !checks_[static_cast<size_t>(name.partition)].CanBePlaced(ends_late_[name.partition]);
      trace_.Report("RUNS", absl::StrCat(name.ToString(), ": the mirror does not find where the copy ends"));
    }
  }

  MirrorConfig ConfigFor(Network& network, bool repairs) {
    MirrorConfig config;
    for (MirroredCluster* cluster : {&config.source, &config.target}) {
      cluster->client.network = &network;
      cluster->client.request_timeout = std::chrono::seconds(3);
    }
    config.source.bootstrap = {source_.endpoint()};
    config.target.bootstrap = {target_.endpoint()};
    config.topics = *TopicPatterns::Parse({kTopic});
    config.groups = *TopicPatterns::Parse({kReaders});
    config.copy_settings = false;
    config.gap_policy = MirrorGapPolicy::kContinue;
    config.waits_for_clusters = true;
    config.limits.join_threads_max = 0;
    // Kills may leave a copy without a note of its direction.
    if (repairs) config.repaired_keys = config.confirmed_copies = config.topics;
    config.limits.repair_keys_max = static_cast<size_t>(options_.repair_keys_max);
    return config;
  }

  Process& Start(bool repairs) {
    Process& process = processes_.emplace_back(network_);
    process.client.on_request = [this, &process] { OnRequest(process); };
    const size_t number = processes_.size();
    trace_.Tell("mirror ", number, repairs ? " starts, and repairs" : " starts");
    process.mirror = std::make_unique<Mirror>(io_, ConfigFor(process.client, repairs),
                                              [this, number, &process](const FollowNotice& notice) {
                                                trace_.Tell("mirror ", number, ": ", notice.text);
                                                if (absl::StrContains(notice.text, "repaired: removed"))
                                                  ++process.repaired;
                                                if (SaysNoPlace(notice)) OnNoPlace(notice.partitions);
                                              });
    tasks_.Spawn(RunOne(process, number));
    return process;
  }

  asio::awaitable<void> RunOne(Process& process, size_t number) {
    const absl::Status result = co_await process.mirror->Run(false);
    trace_.Tell("mirror ", number, " ends: ", result.ToString());
    process.has_ended = true;
    if (!result.ok() && !process.client.is_killed()) trace_.Report("RUNS", std::string(result.message()));
  }

  void OnRequest(Process& process) {
    if (process.requests_left > 0 && --process.requests_left == 0) Kill(process);
  }

  void Kill(Process& process) {
    trace_.Tell("mirror ", processes_.size(), " is killed");
    ++kills_;
    process.client.Kill();
    process.mirror->Stop();  // frees its memory; nobody hears of it
  }

  asio::awaitable<void> Sleep(std::chrono::milliseconds duration) {
    asio::steady_timer timer(io_, duration);
    (void)co_await timer.async_wait(kAwait);
  }

  // The user pauses and resumes all topics.
  asio::awaitable<void> PauseSometimes(Process& process) {
    const TopicPatterns all = *TopicPatterns::Parse({kTopic});
    const auto goes_on = [&] {
      return !process.has_ended && !process.client.is_killed() && time_.passed() < options_.faults_last;
    };
    for (bool paused = true; goes_on() || !paused; paused = !paused) {
      co_await Sleep(random_.WaitUpTo(paused ? 2 * options_.pause_every : options_.pause_max));
      SLIP_CHECK(process.mirror->SetPaused(all, paused).ok());
    }
  }

  asio::awaitable<void> StopCleanly(Process& process) {
    process.mirror->Stop();
    while (!process.has_ended && !process.client.is_killed()) co_await Sleep(kLookForEnd);
  }

  asio::awaitable<void> RunAll() {
    while (time_.passed() < options_.faults_last && !trace_.violation()) {
      Process& process = Start(options_.has_tombstones() && random_.Chance(options_.repairs));
      if (options_.requests_until_kill_max > 0)
        process.requests_left = random_.Between(1, options_.requests_until_kill_max);
      if (options_.pause_every.count() > 0) tasks_.Spawn(PauseSometimes(process));
      const auto stop_at = options_.stop_every.count() > 0 ? time_.passed() + random_.WaitUpTo(2 * options_.stop_every)
                                                           : options_.faults_last;
      while (time_.passed() < std::min(stop_at, options_.faults_last) && !process.client.is_killed() &&
             !process.has_ended)
        co_await Sleep(kLookForEnd);
      if (!process.client.is_killed()) co_await StopCleanly(process);
      co_await Sleep(random_.WaitUpTo(options_.away_max));
    }
    network_.EndFaults();
    co_await clients_->End();
    if (!trace_.violation()) co_await CheckTheEnd();
    for (Process& process : processes_) {
      if (!process.has_ended && !process.client.is_killed()) Kill(process);
      while (!process.has_ended) co_await Sleep(kLookForEnd);
    }
    co_await network_.AwaitEnd();
    is_over_ = true;
  }

  asio::awaitable<void> CheckTheEnd() {
    Process& last = Start(options_.has_tombstones());
    const auto give_up_at = time_.passed() + kCopyMax;
    while (!IsCopied() && time_.passed() < give_up_at && !last.has_ended) co_await Sleep(kLookForEnd);
    if (!IsCopied()) co_return trace_.Report("ALL", absl::StrCat("not copied in the end: ", StateOf(last)));
    if (options_.has_tombstones()) co_await CheckKeys(last);
    const int32_t checked = std::min(options_.partitions, options_.busy_partitions() + 2);  // each takes seconds
    for (int32_t partition = 0; partition < checked; ++partition) {
      const Offset end = source_.logs()[static_cast<size_t>(partition)].end();
      const Offset read = std::max(Offset{0}, source_.offsets(kReaders)[partition].offset);
      co_await CheckGroup(partition, Offset{random_.Between(read.value, end.value)});
      co_await CheckGroup(partition, end);
    }
    co_await Sleep(kIdle);  // the target may have had all, while the mirror has yet to copy some records again
    if (options_.delete_positions_every.count() > 0) target_.DeleteGroup(kNotes);
    co_await StopCleanly(last);
    if (std::cmp_less(target_.offsets(kNotes).size(), options_.partitions))
      trace_.Report("NOTED", "a mirror has ended without a position of each partition");
    const uint64_t writes = writes_;
    Process& idle = Start(options_.has_tombstones());
    co_await Sleep(kIdle);
    if (options_.has_tombstones()) co_await CheckKeys(idle);
    for (const auto& [name, partition] : idle.mirror->partitions())
      if (partition->state() != MirrorState::kRunning)
        trace_.Report("IDLE", absl::StrCat("a mirror that has nothing to do: ", StateOf(idle)));
    CheckAudit(idle);
    co_await StopCleanly(idle);
    if (writes_ != writes) trace_.Report("IDLE", "a mirror that had nothing to do has written to the target");
  }

  // Only mirrors write to the target, and it loses nothing but its oldest records.
  void CheckAudit(const Process& process) {
    const AuditReport& report = process.mirror->audit().findings().last();
    if (report.items.empty()) trace_.Report("AUDIT", "a mirror that has nothing to do has made no audit");
    for (const AuditLine& line : SummarizeItems(report.items))
      if (line.example.verdict() == Verdict::kShort && line.example.cause != Cause::kStartLost)
        trace_.Report("AUDIT", line.Describe());
  }

  // Waits until the mirror has repaired all partitions.
  asio::awaitable<void> CheckKeys(const Process& process) {
    const auto give_up_at = time_.passed() + kCopyMax;
    while (process.repaired < options_.partitions && time_.passed() < give_up_at) co_await Sleep(kLookForEnd);
    if (process.repaired != options_.partitions)
      co_return trace_.Report("KEYS", absl::StrCat("not repaired in the end: ", StateOf(process)));
    for (const auto& [name, partition] : process.mirror->partitions()) {
      const auto index = static_cast<size_t>(name.partition);
      checks_[index].CheckKeys(target_.logs()[index].LiveValues());
      if (process.mirror->tombstones().IsInDoubt(name))
        trace_.Report("KEYS", absl::StrCat(name.ToString(), " is still in doubt after its repair"));
    }
  }

  // Lets the group read the source up to here, and looks where it would go on at the target.
  asio::awaitable<void> CheckGroup(int32_t partition, Offset read) {
    const CopyCheck& check = checks_[static_cast<size_t>(partition)];
    const Offset end = source_.logs()[static_cast<size_t>(partition)].end();
    const int64_t repeated_max = check.is_whole() ? 0 : std::max<int64_t>(0, check.CountUncopied(read, end));
    const Offset wanted = check.TargetOf(read) + -repeated_max;
    source_.offsets(kReaders)[partition].offset = read;
    const auto is_before_a_jump = [&] {  // the mirror may note one meanwhile
      const std::optional<PositionNote> note = ParsePositionNote(target_.offsets(kNotes)[partition].metadata);
      return !note || !TranslateByNote(*note, std::min(read, note->next.source)).before;
    };
    if (is_before_a_jump()) co_return;
    const auto give_up_at = time_.passed() + kGroupMax;
    while (target_.offsets(kReaders)[partition].offset < wanted && time_.passed() < give_up_at)
      co_await Sleep(kLookForEnd);
    if (const Offset moved = target_.offsets(kReaders)[partition].offset; moved < wanted && !is_before_a_jump())
      trace_.Report("GROUP",
                    absl::StrCat(kTopic, "-", partition, ": a group that has read the source up to ", read.value,
                                 " is at ", moved.value, " of the target, not at ", wanted.value, " or later"));
  }

  bool IsCopied() {
    return std::ranges::all_of(checks_, [](const CopyCheck& check) { return check.has_all(); });
  }

  static std::string StateOf(const Process& process) {
    std::string text;
    for (const auto& [name, partition] : process.mirror->partitions())
      absl::StrAppend(&text, name.ToString(), " is ", NameOf(partition->state()), ", ",
                      std::string(partition->reason().message()), "; ");
    return text;
  }

  const MirrorOptions options_;
  VirtualTime time_;
  Random random_;
  asio::io_context io_{1};
  sim::Trace trace_;
  std::vector<CopyCheck> checks_;
  ModelCluster source_, target_;
  SimNetwork network_;
  std::optional<SourceClients> clients_;
  std::list<Process> processes_;
  TaskGroup tasks_;
  uint64_t writes_ = 0, kills_ = 0;
  std::map<int32_t, bool> ends_late_;  // by partition: its last batch came over a closed connection
  bool is_undecidable_ = false;
  bool is_over_ = false;
};

}  // namespace

Outcome SimulateMirrors(uint64_t seed, const MirrorOptions& options, bool echo) {
  return Simulation(seed, options, echo).Run();
}

void Outcome::Add(const Outcome& other) {
  records += other.records;
  doubles += other.doubles;
  repaired += other.repaired;
  mirrors += other.mirrors;
  kills += other.kills;
  undecidable += other.undecidable;
  events += other.events;
  hash = hash * 31 + other.hash;
}

std::string Outcome::ToString() const {
  return absl::StrCat(records, " records, ", doubles, " doubled, ", repaired, " keys repaired, ", mirrors, " mirrors, ",
                      kills, " killed, ", undecidable, " undecidable, ", events, " events, hash ", absl::Hex(hash));
}

}  // namespace slipstream::mirror_sim
