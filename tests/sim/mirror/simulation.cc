#include "tests/sim/mirror/simulation.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "tests/sim/mirror/world.h"

namespace slipstream::mirror_sim {
namespace {

constexpr std::chrono::seconds kIdle{8};  // of a mirror that has nothing to do

// One mirror after the other copies one topic.
class Simulation {
 public:
  Simulation(uint64_t seed, const MirrorOptions& options, bool echo) : options_(options), world_(seed, options, echo) {}

  Outcome Run() { return world_.Run(RunAll(), {}); }

 private:
  Process& Start(bool repairs) {
    MirrorConfig config = world_.BasicConfig();
    config.copy_settings = false;
    // Kills may leave a copy without a note of its direction.
    if (repairs) config.repaired_keys = config.confirmed_copies = config.topics;
    config.limits.repair_keys_max = static_cast<size_t>(options_.repair_keys_max);
    return world_.Start(std::move(config), nullptr);
  }

  asio::awaitable<void> RunAll() {
    while (world_.has_faults()) {
      Process& process = Start(options_.has_tombstones() && world_.random().Chance(options_.repairs));
      const auto stop_at = std::min(world_.PlanFaults(process), options_.faults_last);
      while (world_.now() < stop_at && process.is_alive()) co_await world_.Sleep(kLookForEnd);
      if (!process.client.is_dead()) co_await world_.StopCleanly(process);
      co_await world_.Sleep(world_.random().WaitUpTo(options_.away_max));
    }
    world_.network().SetFaults(false);
    co_await world_.clients().End();
    if (!world_.trace().violation()) co_await CheckTheEnd();
  }

  asio::awaitable<void> CheckTheEnd() {
    sim::Trace& trace = world_.trace();
    Process& last = Start(options_.has_tombstones());
    const auto give_up_at = world_.now() + kCopyMax;
    while (!world_.IsCopied() && world_.now() < give_up_at && !last.has_ended) co_await world_.Sleep(kLookForEnd);
    if (!world_.IsCopied())
      co_return trace.Report("ALL", absl::StrCat("not copied in the end: ", last.DescribePartitions()));
    if (options_.has_tombstones()) co_await CheckKeys(last);
    co_await world_.AwaitNoLoss(last);
    const int32_t checked = std::min(options_.partitions, options_.busy_partitions() + 2);  // each takes seconds
    for (int32_t partition = 0; partition < checked; ++partition) {
      const Offset end = world_.source().logs()[static_cast<size_t>(partition)].end();
      const Offset read = std::max(Offset{0}, world_.source().OffsetOf(kReaders, partition).offset);
      const Offset further{world_.random().Between(read.value, end.value)};
      co_await world_.CheckGroup(partition, further);
      co_await world_.CheckGroup(partition, end);
    }
    co_await world_.Sleep(kIdle);  // the target may have had all, while the mirror has yet to copy some records again
    if (options_.delete_checkpoints_every.count() > 0) world_.target().DeleteGroup(kCheckpoints);
    co_await world_.StopCleanly(last);
    world_.CheckNoted();
    const uint64_t writes = world_.writes();
    Process& idle = Start(options_.has_tombstones());
    co_await world_.Sleep(kIdle);
    if (options_.has_tombstones()) co_await CheckKeys(idle);
    for (const auto& [name, partition] : idle.mirror->partitions())
      if (partition->state() != MirrorState::kRunning)
        trace.Report("IDLE", absl::StrCat("a mirror that has nothing to do: ", idle.DescribePartitions()));
    CheckAudit(idle);
    co_await world_.StopCleanly(idle);
    if (world_.writes() != writes) trace.Report("IDLE", "a mirror that had nothing to do has written to the target");
  }

  // Only mirrors write to the target, and it loses nothing but its oldest records.
  void CheckAudit(const Process& process) {
    const AuditReport& report = process.mirror->audit().findings().last();
    if (report.items().empty()) world_.trace().Report("AUDIT", "a mirror that has nothing to do has made no audit");
    for (const AuditLine& line : SummarizeItems(report.items()))
      if (line.example.verdict() == Verdict::kShort && line.example.cause != Cause::kStartLost)
        world_.trace().Report("AUDIT", line.Describe());
  }

  // Waits until the mirror has repaired all partitions.
  asio::awaitable<void> CheckKeys(const Process& process) {
    const auto give_up_at = world_.now() + kCopyMax;
    while (process.repaired < options_.partitions && world_.now() < give_up_at) co_await world_.Sleep(kLookForEnd);
    if (process.repaired != options_.partitions)
      co_return world_.trace().Report("KEYS", absl::StrCat("not repaired in the end: ", process.DescribePartitions()));
    for (const auto& [name, partition] : process.mirror->partitions()) {
      const ModelLog& copy = world_.target().logs()[static_cast<size_t>(name.partition)];
      world_.CheckOf(name.partition).CheckKeys(copy.LiveValues());
      if (process.mirror->tombstones().IsInDoubt(name))
        world_.trace().Report("KEYS", absl::StrCat(name.ToString(), " is still in doubt after its repair"));
    }
  }

  const MirrorOptions options_;
  World world_;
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
  failovers += other.failovers;
  late_batches += other.late_batches;
  failbacks += other.failbacks;
  saved += other.saved;
  events += other.events;
  hash = hash * 31 + other.hash;
}

std::string Outcome::ToString() const {
  const std::string late =
      failovers == 0 ? "" : absl::StrCat(failovers, " partitions failed over, ", late_batches, " late batches, ");
  const std::string back =
      failbacks == 0 ? "" : absl::StrCat(failbacks, " partitions failed back, ", saved, " records saved, ");
  return absl::StrCat(late, back, records, " records, ", doubles, " doubled, ", repaired, " keys repaired, ", mirrors,
                      " mirrors, ", kills, " killed, ", undecidable, " undecidable, ", events, " events, hash ",
                      absl::Hex(hash));
}

}  // namespace slipstream::mirror_sim
