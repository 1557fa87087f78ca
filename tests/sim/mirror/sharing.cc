// Two or three mirrors share the partitions of topics that appear, grow and change their settings.
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "tests/sim/mirror/model_coordinator.h"
#include "tests/sim/mirror/owner_check.h"
#include "tests/sim/mirror/simulation.h"
#include "tests/sim/mirror/topic_changes.h"
#include "tests/sim/mirror/world.h"
#include "tools/copies/notes/note_groups.h"

namespace slipstream::mirror_sim {
namespace {

constexpr char kAllTopics[] = "orders.*";
// A mirror that has lost its session notices that within 10 seconds, and then ends copying within 5.
constexpr std::chrono::seconds kOverlapMax{15};
constexpr std::chrono::seconds kFirstTimeMax{10};  // a new copy waits this long until its time is stored
constexpr std::chrono::seconds kLastRequestsMax{1};

// Sessions expire only for mirrors that are dead, frozen or cut off.
std::chrono::milliseconds OverlapMaxOf(const SharingOptions& options) {
  return options.common.slow.part > 0 || options.freeze_every.count() > 0 ? kOverlapMax : std::chrono::seconds(0);
}

// These findings may be true if the source has just changed, or if a cluster has deleted its oldest records.
bool MayBeTrue(Cause cause) {
  return cause == Cause::kKeepsLess || cause == Cause::kTopicMissing || cause == Cause::kPartitionMissing ||
         cause == Cause::kStartLost;
}

class SharingSimulation {
 public:
  SharingSimulation(uint64_t seed, const SharingOptions& options, bool echo)
      : options_(options),
        world_(seed, options.common, echo),
        coordinator_(world_.trace(), options.first_rebalance_delay),
        topics_(world_, are_compacted()),
        owners_(world_, OverlapMaxOf(options)),
        faults_(world_.io()) {
    world_.target().set_coordinator(coordinator_);
    world_.machines().resize(static_cast<size_t>(options.mirrors));
  }

  Outcome Run() {
    return world_.Run(
        RunAll(),
        {.on_request = [this] { OnRequest(); },
         .on_notice = [this](const Process& process, const FollowNotice& notice) { OnNotice(process, notice); },
         .is_from_former_owner = [this](int32_t log) { return owners_.IsFromFormerOwner(log); }});
  }

 private:
  using Finder = std::string (SharingSimulation::*)();  // describes what is wrong; "": nothing is

  bool are_compacted() const { return options_.common.compact_every.count() > 0; }

  Process& Start(Machine& machine) {
    MirrorConfig config = world_.BasicConfig();
    config.source.client.request_timeout = config.target.client.request_timeout = options_.request_timeout;
    config.topics = *TopicPatterns::Parse({kAllTopics});
    config.selection = absl::StrCat(kAllTopics, "\n");
    config.may_share = true;
    config.intervals.refresh = options_.refresh_every;
    config.intervals.settings = options_.compare_settings_every;
    return world_.Start(std::move(config), &machine);
  }

  void OnRequest() {
    if (std::exchange(looked_at_, world_.now()) == world_.now()) return;
    owners_.Look();
    if (are_compacted()) CheckFirstTimes();
  }

  // A mirror that takes over records without a time reports missed tombstones at the first hole.
  void CheckFirstTimes() {
    ModelCluster& target = world_.target();
    for (const auto& [name, topic] : target.topics()) {
      for (int32_t partition = 0; partition < target.PartitionsOf(name); ++partition) {
        const int32_t log = target.LogOf({name, partition}).value();
        const auto age = world_.now() - created_at_.try_emplace(log, world_.now()).first->second;
        if (age < kFirstTimeMax && target.logs()[static_cast<size_t>(log)].end() > Offset{0} &&
            !target.offsets(kKeyMarksGroup).contains({name, partition}) && !world_.trace().violation())
          world_.trace().Report("TIMED", absl::StrCat(target.NameOf(log).ToString(), " has records, but no time"));
      }
    }
  }

  // Only mirrors write to the target, both clusters allow everything, and tombstones are kept for a day.
  void OnNotice(const Process& process, const FollowNotice& notice) {
    bool is_false = notice.severity == NoticeSeverity::kError || notice.trouble == TroubleKind::kMissedTombstones;
    if (is_false && absl::StartsWith(notice.text, "audit: "))
      is_false = std::ranges::any_of(process.mirror->audit().findings().troubles(), [](const AuditItem& item) {
        return item.verdict() == Verdict::kShort && !MayBeTrue(item.cause);
      });
    if (is_false) world_.trace().Report("TROUBLE", notice.text);
  }

  // Leaves a mirror running when the faults end.
  asio::awaitable<void> RunMirrorsOn(Machine& machine) {
    Random& random = world_.random();
    co_await world_.Sleep(random.WaitUpTo(options_.start_within));
    for (;;) {
      Process& process = Start(machine);
      if (!world_.has_faults()) co_return;
      const std::chrono::milliseconds stop_at = world_.PlanFaults(process);
      while (world_.has_faults() && world_.now() < stop_at && process.is_alive()) co_await WaitOrFreeze(machine);
      if (!world_.has_faults() && process.is_alive()) {
        process.requests_left = 0;
        co_return;
      }
      co_await world_.StopCleanly(process);
      co_await world_.Sleep(random.WaitUpTo(options_.common.away_max));
    }
  }

  asio::awaitable<void> WaitOrFreeze(Machine& machine) {
    Random& random = world_.random();
    co_await world_.Sleep(random.WaitUpTo(2 * kLookForEnd));
    if (options_.freeze_every.count() == 0 || random.WaitUpTo(options_.freeze_every) > kLookForEnd) co_return;
    world_.trace().Tell("mirror ", machine.process->number, " is frozen");
    machine.is_frozen = true;
    co_await world_.Sleep(random.WaitUpTo(options_.freeze_max));
    machine.is_frozen = false;
    world_.trace().Tell("mirror ", machine.process->number, " wakes up");
  }

  asio::awaitable<void> RunAll() {
    for (Machine& machine : world_.machines()) faults_.Spawn(RunMirrorsOn(machine));
    while (world_.has_faults()) {
      co_await world_.Sleep(world_.random().WaitUpTo(2 * options_.change_every));
      topics_.ChangeOne();
    }
    co_await faults_.WaitForAll();
    world_.network().SetFaults(false);
    world_.trace().Tell("the faults end");
    if (options_.restart_together) {
      co_await StopAll();
      for (Machine& machine : world_.machines()) Start(machine);
    }
    co_await CheckTopics();
    co_await world_.clients().End();
    co_await CheckTheEnd();
  }

  asio::awaitable<void> StopAll() {
    for (Machine& machine : world_.machines()) faults_.Spawn(world_.StopCleanly(*machine.process));
    co_await faults_.WaitForAll();
  }

  asio::awaitable<void> CheckTopics() {
    // A slow request may still undo a change.
    auto quiet_at = world_.now() + kLastRequestsMax;
    if (options_.common.slow.part > 0) quiet_at += options_.common.slow_max;
    co_await Expect("ARRIVES", &SharingSimulation::FindMissing);
    co_await Expect("OWNER", &SharingSimulation::FindUnsettled);
    co_await world_.Sleep(quiet_at - world_.now());
    topics_.ChangeAll();
    co_await Expect("ARRIVES", &SharingSimulation::FindMissing);
    // Two mirrors may store the note at once. The one that has read it too early replaces the other's.
    do {
      co_await Expect("ARRIVES", &SharingSimulation::FindUnnotedRetention);
      co_await world_.Sleep(kLastRequestsMax);
    } while (!world_.trace().violation() && !FindUnnotedRetention().empty());
    topics_.ShortenRetention();
    co_await Expect("ARRIVES", &SharingSimulation::FindMissing);
  }

  asio::awaitable<void> CheckTheEnd() {
    co_await Expect("OWNER", &SharingSimulation::FindUnsettled);
    co_await Expect("ALL", &SharingSimulation::FindUncopied);
    if (world_.trace().violation()) co_return;
    const auto log = static_cast<int32_t>(world_.random().Between(0, options_.common.partitions - 1));
    co_await world_.CheckGroup(log, world_.source().logs()[static_cast<size_t>(log)].end());
    for (Machine& machine : world_.machines())
      if (machine.process->mirror->Totals().partitions > 0) co_await world_.AwaitNoLoss(*machine.process);
    co_await Expect("TROUBLE", &SharingSimulation::FindTrouble);
    co_await StopAll();
    world_.CheckNoted();
  }

  // Waits until `find` finds nothing, or reports what it finds.
  asio::awaitable<void> Expect(const char* rule, Finder find) {
    const auto give_up_at = world_.now() + kCopyMax;
    while (!world_.trace().violation()) {
      std::string found = (this->*find)();
      if (found.empty()) co_return;
      if (world_.now() >= give_up_at) {
        for (const Machine& machine : world_.machines())
          world_.trace().Tell("mirror ", machine.process->number, ": ", machine.process->DescribePartitions());
        co_return world_.trace().Report(rule, std::move(found));
      }
      co_await world_.Sleep(kLookForEnd);
    }
  }

  std::string FindMissing() { return topics_.FindMissing(); }
  std::string FindUnnotedRetention() { return topics_.FindUnnotedRetention(); }
  std::string FindUnsettled() { return owners_.FindUnsettled(); }
  std::string FindUncopied() { return world_.IsCopied() ? "" : "not copied in the end"; }

  std::string FindTrouble() {
    for (const Machine& machine : world_.machines())
      for (const AuditLine& line : SummarizeItems(machine.process->mirror->audit().findings().troubles()))
        if (line.example.verdict() == Verdict::kShort && line.example.cause != Cause::kStartLost)
          return line.Describe();
    return "";
  }

  const SharingOptions options_;
  World world_;
  ModelCoordinator coordinator_;
  TopicChanges topics_;
  OwnerCheck owners_;
  TaskGroup faults_;
  std::chrono::milliseconds looked_at_{-1};
  std::map<int32_t, std::chrono::milliseconds> created_at_;  // of the target's partitions, by log
};

}  // namespace

Outcome SimulateSharing(uint64_t seed, const SharingOptions& options, bool echo) {
  return SharingSimulation(seed, options, echo).Run();
}

}  // namespace slipstream::mirror_sim
