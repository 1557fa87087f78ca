// One mirror outlives outages of either cluster, and pauses of its process. During the last of them producers move to
// the target. Then the source returns, with records that the target lacks.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <regex>
#include <string>
#include <utility>
#include <vector>

#include "log/base/clock.h"
#include "tests/sim/mirror/simulation.h"
#include "tests/sim/mirror/world.h"

namespace slipstream::mirror_sim {
namespace {

constexpr std::chrono::seconds kPromisedOutage{5};  // after a shorter one a mirror need not look
constexpr std::chrono::seconds kCalmCopying{12};
constexpr int64_t kMovedProducerId = 500;

struct Outage {
  SimNetwork::Reach source = SimNetwork::Reach::kOpen, target = SimNetwork::Reach::kOpen;
  bool is_frozen = false;
};

class FailoverSimulation {
 public:
  FailoverSimulation(uint64_t seed, const FailoverOptions& options, bool echo)
      : options_(options),
        world_(seed, options.common, echo),
        logs_(static_cast<size_t>(options.common.partitions)),
        producers_(world_.io()) {
    world_.machines().resize(1);
  }

  Outcome Run() {
    Outcome outcome = world_.Run(RunAll(), {.on_appended = [this](int32_t log, OffsetRange at) { OnAppended(log, at); },
                                            .on_end_asked = [this](int32_t log) { OnEndAsked(log); }});
    for (const WatchedLog& log : logs_) {
      outcome.failovers += log.moved_at ? 1 : 0;
      outcome.late_batches += log.late.size();
    }
    return outcome;
  }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  struct WatchedLog {
    std::optional<TimePoint> moved_at;  // the first record of a producer that has moved
    TimePoint asked_at;                 // when the mirror last learned the end before that
    TimePoint appended_at;              // the mirror's last batch
    bool has_looked = false;            // since that batch, after the first search
    uint64_t needless_looks = 0;
    std::vector<OffsetRange> late;  // the mirror's batches after that record
  };

  WatchedLog& Watched(int32_t log) { return logs_.at(static_cast<size_t>(log)); }
  ModelLog& TargetLog(int32_t log) { return world_.target().logs().at(static_cast<size_t>(log)); }
  std::string NameOf(int32_t log) { return world_.target().NameOf(log).ToString(); }
  const MirroredPartition& PartitionOf(int32_t log) {
    return *process_->mirror->partitions().at(world_.source().NameOf(log));
  }
  bool has_failed() { return world_.trace().violation().has_value(); }

  void OnEndAsked(int32_t log) {
    WatchedLog& watched = Watched(log);
    const TimePoint now = std::chrono::steady_clock::now();
    const bool has_looked = std::exchange(watched.has_looked, PartitionOf(log).state() == MirrorState::kRunning);
    if (has_looked || now - watched.appended_at < kPromisedOutage) ++watched.needless_looks;
    if (!watched.moved_at) watched.asked_at = now;
    world_.trace().Tell("the mirror asks for the end of ", NameOf(log));
  }

  void OnAppended(int32_t log, OffsetRange offsets) {
    WatchedLog& watched = Watched(log);
    watched.appended_at = std::chrono::steady_clock::now();
    watched.has_looked = false;
    if (!watched.moved_at) return;
    watched.late.push_back(offsets);
    const TimePoint sent_at = world_.network().arrival().sent_at;
    const bool has_raced = sent_at - watched.asked_at < kPromisedOutage;
    if (sent_at <= *watched.moved_at || has_raced) return;
    const auto after = std::chrono::duration_cast<std::chrono::milliseconds>(sent_at - *watched.moved_at);
    world_.trace().Report("LOOKS", absl::StrCat(NameOf(log), ": the batch at offset ", offsets.from.value, " was sent ",
                                                after.count(), " ms after producers had moved"));
  }

  asio::awaitable<void> RunAll() {
    MirrorConfig config = world_.BasicConfig();
    config.copy_settings = false;
    if (options_.has_common_end) config.start_at = {{.name = "", .place = StartPlace::kCommonEnd}};
    world_.network().SetFaults(false);
    process_ = &world_.Start(std::move(config), &world_.machines().front());
    co_await CheckCalmCopying();

    world_.network().SetFaults(true);
    for (int32_t left = options_.outages_before; left >= 0 && !has_failed(); --left) {
      co_await world_.Sleep(world_.random().WaitUpTo(kCalmCopying));
      co_await RunOutage(/*fails_over=*/left == 0);
    }
    co_await world_.Sleep(world_.random().WaitUpTo(kCalmCopying));
    world_.network().SetFaults(false);
    are_producers_done_ = true;
    co_await producers_.WaitForAll();
    co_await world_.clients().End();
    co_await CheckTheEnd();
  }

  // The partitions may be quiet for longer than an outage meanwhile.
  asio::awaitable<void> CheckCalmCopying() {
    co_await world_.Sleep(kPromisedOutage);
    const auto began_at = std::chrono::system_clock::now();
    const std::vector<WatchedLog> before = logs_;
    co_await world_.Sleep(kCalmCopying);
    for (int32_t log = 0; log < options_.common.partitions; ++log) {
      const MirroredPartition& partition = PartitionOf(log);
      const bool has_searched = partition.state() != MirrorState::kRunning || partition.since() >= began_at;
      // After an election a partition may wait this long for the next refresh of the metadata.
      if (has_searched || options_.common.elect_every.count() > 0) continue;
      if (Watched(log).needless_looks != before[static_cast<size_t>(log)].needless_looks)
        world_.trace().Report("STEADY", absl::StrCat(NameOf(log), ": the mirror asks for an end that it knows"));
    }
  }

  Outage DrawOutage() {
    using Reach = SimNetwork::Reach;
    constexpr Reach kCuts[] = {Reach::kRefused, Reach::kSilent};
    Random& random = world_.random();
    const int64_t parts = random.Between(1, 7);  // one bit for each
    return {.source = (parts & 1) != 0 ? random.Pick(kCuts) : Reach::kOpen,
            .target = (parts & 2) != 0 ? random.Pick(kCuts) : Reach::kOpen,
            .is_frozen = (parts & 4) != 0};
  }

  void Apply(const Outage& outage) {
    world_.trace().Tell("reach of the source ", static_cast<int>(outage.source), ", of the target ",
                        static_cast<int>(outage.target), outage.is_frozen ? ", the mirror is frozen" : "");
    world_.source().host().SetReach(outage.source);
    world_.target().host().SetReach(outage.target);
    world_.machines().front().is_frozen = outage.is_frozen;
  }

  asio::awaitable<void> RunOutage(bool fails_over) {
    Outage outage = DrawOutage();
    Apply(outage);
    if (fails_over) {
      co_await world_.Sleep(kPromisedOutage + world_.random().WaitUpTo(options_.outage_max / 4));
      for (int32_t log = 0; log < options_.common.partitions; ++log) {
        const bool is_copy = TargetLog(log).end() != Offset{0};
        if (is_copy) producers_.Spawn(ProduceAtTarget(log));
      }
    }
    co_await world_.Sleep(world_.random().WaitUpTo(options_.outage_max) + kLookForEnd);

    // Mostly the source returns last. The mirror then has only the target to ask.
    if (outage.source != SimNetwork::Reach::kOpen && world_.random().Chance({2, 3})) {
      Apply({.source = outage.source});
      co_await world_.Sleep(world_.random().WaitUpTo(options_.outage_max));
    }
    Apply({});
  }

  asio::awaitable<void> ProduceAtTarget(int32_t log) {
    Watched(log).moved_at = std::chrono::steady_clock::now();
    const bool is_idempotent = world_.random().Chance({1, 2});
    for (int32_t sequence = 0; sequence == 0 || !are_producers_done_;) {
      std::vector<ModelRecord> records;
      for (int64_t left = world_.random().Between(1, options_.common.batch_records_max); left > 0; --left)
        records.push_back({.timestamp = SystemClock().WallTime(),
                           .key = absl::StrCat("key ", left),
                           .value = absl::StrCat("moved ", sequence + left)});
      world_.trace().Tell("a moved producer writes ", records.size(), " to ", NameOf(log), " at ",
                          TargetLog(log).end().value);
      const ProducerStamp producer = is_idempotent ? ProducerStamp{kMovedProducerId, 0, sequence} : ProducerStamp{};
      TargetLog(log).Append(records, {.producer = producer}, Compression::kNone);
      world_.CheckOf(log).OnWrittenByOthers(records.size());
      sequence += static_cast<int32_t>(records.size());
      co_await world_.Sleep(world_.random().WaitUpTo(2 * options_.moved_produce_every));
    }
  }

  // Returns true if the text lists offsets that cover these.
  static bool Names(const std::string& text, OffsetRange offsets) {
    static const std::regex kRange(R"((\d+) to (\d+))");
    return std::any_of(
        std::sregex_iterator(text.begin(), text.end(), kRange), std::sregex_iterator(), [&](const std::smatch& range) {
          return std::stoll(range[1]) <= offsets.from.value && offsets.to.value - 1 <= std::stoll(range[2]);
        });
  }

  // Returns the rule that the partition does not meet yet; nullptr: none.
  const char* FindBrokenRule(int32_t log) {
    const WatchedLog& watched = Watched(log);
    const MirroredPartition& partition = PartitionOf(log);
    const bool has_all = world_.CheckOf(log).has_all();
    if (!watched.moved_at) return has_all ? nullptr : "ALL";
    if (partition.state() != MirrorState::kDiverged) return has_all && watched.late.empty() ? nullptr : "STOPS";
    const std::string reason(partition.reason().message());
    const auto is_named = [&](OffsetRange late) { return Names(reason, late); };
    return std::ranges::all_of(watched.late, is_named) ? nullptr : "NAMED";
  }

  asio::awaitable<void> CheckTheEnd() {
    co_await world_.Sleep(options_.common.slow_max);  // requests are still on their way
    const auto give_up_at = world_.now() + kCopyMax;
    for (int32_t log = 0; log < options_.common.partitions && !has_failed(); ++log) {
      while (FindBrokenRule(log) != nullptr && world_.now() < give_up_at) co_await world_.Sleep(kLookForEnd);
      if (const char* const rule = FindBrokenRule(log))
        world_.trace().Report(rule, absl::StrCat(NameOf(log), " in the end: ", process_->DescribePartitions()));
    }
  }

  const FailoverOptions options_;
  World world_;
  std::vector<WatchedLog> logs_;
  TaskGroup producers_;
  Process* process_ = nullptr;
  bool are_producers_done_ = false;
};

}  // namespace

Outcome SimulateFailover(uint64_t seed, const FailoverOptions& options, bool echo) {
  return FailoverSimulation(seed, options, echo).Run();
}

}  // namespace slipstream::mirror_sim
