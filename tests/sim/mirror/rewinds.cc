// A group is rewound at the source, its consumers move to the target and back, and administrators reset it there.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "log/base/clock.h"
#include "tests/sim/mirror/world.h"
#include "tools/copies/notes/note_groups.h"

namespace slipstream::mirror_sim {
namespace {

constexpr char kMovers[] = "movers";
constexpr std::chrono::seconds kUntilSettled{30};  // the last pause has ended, and the last slow request has arrived
constexpr std::chrono::seconds kUntilLooked{13};   // at the target's groups, which a mirror does every 10 seconds
// OffsetCommit has no compare-and-set. So a mirror may replace what others commit this long before it.
constexpr std::chrono::seconds kCommitRace{1}, kLossyCommitRace{15};

class RewindSimulation {
 public:
  RewindSimulation(uint64_t seed, const RewindOptions& options, bool echo)
      : options_(options), world_(seed, options.common, echo), people_(world_.io()) {
    for (int32_t log = 0; log < options.common.partitions; ++log) offsets_[log].log = log;
    if (!has_opposite()) return;
    world_.source().AddSecondTopic();
    const int32_t log = world_.target().AddSecondTopic();
    offsets_[log] = {.log = log, .goes_back = true};
  }

  Outcome Run() {
    return world_.Run(RunAll(), {.on_committed = [this](const std::string& group, int32_t log, Offset offset) {
                        if (group == kMovers) OnCommitted(offsets_.at(log), offset);
                      }});
  }

 private:
  using Opposite = RewindOptions::Opposite;

  // A mirror's own offset that others have replaced.
  struct Replaced {
    const SimNetwork::Host* writer = nullptr;
    Offset offset;
    std::chrono::milliseconds at{0};
  };

  // The group's offset in one partition, and its copy.
  struct CopiedOffset {
    int32_t log = 0;
    bool goes_back = false;  // from the target to the source
    Offset read_max{0};
    Offset copy;
    const SimNetwork::Host* writer = nullptr;  // the mirror whose own `copy` is
    Replaced replaced;
    std::optional<std::chrono::milliseconds> others_wrote_at;
    int64_t rewinds = 0, lowerings = 0;
  };

  bool has_opposite() const { return options_.opposite != Opposite::kNone; }
  bool follows_rewinds() const { return !has_opposite() && options_.common.source_age == Age::kNew; }
  bool has_moved() { return world_.target().groups_with_members().contains(kMovers); }
  ModelCluster& HomeOf(const CopiedOffset& offset) { return offset.goes_back ? world_.target() : world_.source(); }
  Offset ReadOf(const CopiedOffset& offset) {
    const GroupOffsets& committed = HomeOf(offset).offsets(kMovers);
    const auto found = committed.find(HomeOf(offset).NameOf(offset.log));
    return found == committed.end() ? Offset{0} : found->second.offset;
  }
  static ModelLog& LogIn(ModelCluster& cluster, int32_t log) { return cluster.logs()[static_cast<size_t>(log)]; }
  void Report(const char* rule, const CopiedOffset& offset, const std::string& what) {
    if (!world_.trace().violation())
      world_.trace().Report(rule, absl::StrCat(world_.source().NameOf(offset.log).ToString(), ": ", what));
  }

  Process& Start(bool goes_back) {
    MirrorConfig config = world_.BasicConfig();
    config.copy_settings = false;
    config.groups = *TopicPatterns::Parse({kMovers});
    if (options_.opposite == Opposite::kOfSameFile) config.opposite_groups = CommittedGroups{config.groups, {}};
    if (goes_back) {
      std::swap(config.source, config.target);
      config.topics = *TopicPatterns::Parse({world_.source().NameOf(offsets_.rbegin()->first).topic});
    }
    return world_.Start(std::move(config), nullptr);
  }

  // --- what people and their applications do

  void CommitAtHome(CopiedOffset& offset, Offset read) {
    world_.trace().Tell("the group reads ", world_.source().NameOf(offset.log).ToString(), " up to ", read.value);
    if (read < ReadOf(offset)) ++offset.rewinds;
    offset.read_max = std::max(offset.read_max, read);
    HomeOf(offset).OffsetOf(kMovers, offset.log).offset = read;
  }

  void CommitAtCopy(CopiedOffset& offset, Offset at, LeaderEpoch epoch) {
    world_.trace().Tell("others commit ", at.value, " of ", world_.source().NameOf(offset.log).ToString());
    world_.target().OffsetOf(kMovers, offset.log) = {at, "", epoch};
    const Offset before = std::exchange(offset.copy, at);
    const bool has_epoch = epoch >= LeaderEpoch{0};
    if (before == at && !has_epoch) return;  // nobody can tell
    if (offset.writer != nullptr) offset.replaced = {offset.writer, before, world_.now()};
    // Nor can a mirror tell if its offset is back before it has looked.
    const bool is_back = offset.replaced.offset == at && !has_epoch && world_.now() - offset.replaced.at < kUntilLooked;
    offset.writer = is_back ? offset.replaced.writer : nullptr;
    offset.others_wrote_at = world_.now();
  }

  Offset Between(Offset least, Offset most) {
    return Offset{world_.random().Between(least.value, std::max(least, most).value)};
  }

  void Consume(CopiedOffset& offset) {
    ModelLog& at_target = LogIn(world_.target(), offset.log);
    if (offset.goes_back) {
      const std::string row = absl::StrCat("row ", at_target.end().value);
      at_target.Append({{at_target.end(), SystemClock().WallTime(), "key", row}}, {}, Compression::kNone);
    }
    if (offset.goes_back || !has_moved())
      return CommitAtHome(offset, Between(ReadOf(offset), LogIn(HomeOf(offset), offset.log).last_stable()));
    if (!is_idle_at_target_)
      CommitAtCopy(offset, Between(std::max(offset.copy, Offset{0}), at_target.end()),
                   options_.commits_epoch ? at_target.leader_epoch() : LeaderEpoch{-1});
  }

  asio::awaitable<void> Every(std::chrono::milliseconds interval, std::function<void(CopiedOffset&)> act) {
    while (interval.count() > 0) {
      co_await world_.Sleep(world_.random().WaitUpTo(2 * interval));
      if (!world_.has_faults()) break;
      act(std::next(offsets_.begin(), static_cast<ptrdiff_t>(world_.random().Below(offsets_.size())))->second);
    }
  }

  asio::awaitable<void> MoveSometimes() {
    while (options_.move_every.count() > 0) {
      co_await world_.Sleep(world_.random().WaitUpTo(2 * options_.move_every));
      if (!world_.has_faults()) break;
      world_.trace().Tell("the consumers move to the target");
      world_.target().groups_with_members().insert(kMovers);
      is_idle_at_target_ = world_.random().Chance({1, 2});
      const std::chrono::milliseconds stay = world_.random().WaitUpTo(options_.moved_max);
      co_await world_.Sleep(stay);

      world_.trace().Tell("the consumers leave the target");
      world_.target().groups_with_members().erase(kMovers);
      if (stay < kUntilLooked || options_.has_lossy_network()) continue;
      for (auto& [log, offset] : offsets_)  // every mirror has seen them
        if (!offset.goes_back) offset.writer = nullptr;
    }
  }

  void StartPeople() {
    people_.Spawn(Every(options_.common.group_commit_every / 2, [this](CopiedOffset& offset) { Consume(offset); }));
    people_.Spawn(Every(options_.rewind_every,
                        [this](CopiedOffset& offset) { CommitAtHome(offset, Between(Offset{0}, ReadOf(offset))); }));
    people_.Spawn(Every(options_.reset_target_every, [this](CopiedOffset& offset) {
      if (!offset.goes_back && !has_moved())
        CommitAtCopy(offset, Between(Offset{0}, LogIn(world_.target(), offset.log).end()), LeaderEpoch{-1});
    }));
    people_.Spawn(MoveSometimes());
  }

  // --- the rules

  void OnCommitted(CopiedOffset& offset, Offset at) {
    const Offset before = std::exchange(offset.copy, at);
    const bool is_late = world_.network().arrival().is_late;
    const SimNetwork::Host* const mirror = world_.network().arrival().client;
    const SimNetwork::Host* const writer = std::exchange(offset.writer, mirror);
    const auto race = options_.has_lossy_network() ? kLossyCommitRace : kCommitRace;
    const bool may_have_raced = offset.others_wrote_at && world_.now() - *offset.others_wrote_at < race;
    if (is_late) offset.others_wrote_at = world_.now();
    if (is_late && at == before) offset.writer = writer;
    if (at != before) ++changes_;

    const std::string what = absl::StrCat("a mirror has moved the group from ", before.value, " to ", at.value);
    if (!offset.goes_back) CheckSkipsNothing(offset, offset.read_max);
    if (offset.goes_back && at > offset.read_max) Report("GROUP", offset, what);
    if (at >= before || is_late || may_have_raced) return;

    if (writer != mirror) Report("OWN", offset, what + ", but the offset was not its own");
    if (++offset.lowerings > offset.rewinds) Report("SWING", offset, what + " without a rewind");
    // The mirror in the other direction may have seen that this one has ended.
    const bool may_lower = offset.goes_back ? options_.opposite == Opposite::kOfOtherProcess : follows_rewinds();
    if (!may_lower) Report("SWING", offset, what + ", with an opposite mirror or without topic ids");
  }

  void CheckSkipsNothing(const CopiedOffset& offset, Offset read) {
    world_.CheckOf(offset.log)
        .OnGroupMoved(read, offset.copy, LogIn(world_.target(), offset.log).OffsetsBelow(offset.copy));
  }

  // Where the source has removed records, a mirror knows only bounds.
  void CheckSkipsAreShown(const Process& process) {
    const auto group = process.mirror->groups().find(kMovers);
    if (group != process.mirror->groups().end() && group->second.state == GroupState::kAhead) return;
    for (const auto& [log, offset] : offsets_) {
      if (offset.goes_back || !world_.source().offsets(kMovers).contains(world_.source().NameOf(log))) continue;
      if (world_.CheckOf(log).is_whole() && offset.copy > world_.CheckOf(log).TargetOf(ReadOf(offset)))
        Report("SHOWN", offset,
               absl::StrCat("the group would skip records at ", offset.copy.value, ", and is not shown as ahead"));
    }
  }

  // Gives the mirror offsets of its own, and rewinds the group before them.
  asio::awaitable<void> CheckRewind(const Process& process) {
    for (auto& [log, offset] : offsets_) {
      if (offset.goes_back) continue;
      CommitAtHome(offset, LogIn(world_.source(), log).end());
      world_.target().offsets(kMovers).erase(world_.target().NameOf(log));
      offset.copy = {};
    }
    co_await world_.Sleep(kUntilLooked);
    for (auto& [log, offset] : offsets_) CommitAtHome(offset, Between(Offset{0}, ReadOf(offset)));
    co_await world_.Sleep(kUntilLooked);

    CheckSkipsAreShown(process);
    for (const auto& [log, offset] : offsets_)
      if (follows_rewinds()) CheckSkipsNothing(offset, ReadOf(offset));
  }

  // --- the story

  // Returns the mirror that runs when the faults end.
  asio::awaitable<Process*> RunMirrors() {
    for (;;) {
      Process& process = Start(/*goes_back=*/false);
      if (!world_.has_faults()) co_return &process;
      const std::chrono::milliseconds stop_at = world_.PlanFaults(process);
      while (world_.has_faults() && world_.now() < stop_at && process.is_alive()) co_await world_.Sleep(kLookForEnd);
      if (!world_.has_faults() && process.is_alive()) {
        process.requests_left = 0;
        co_return &process;
      }
      co_await world_.StopCleanly(process);
      co_await world_.Sleep(world_.random().WaitUpTo(options_.common.away_max));
    }
  }

  asio::awaitable<void> RunAll() {
    StartPeople();
    if (has_opposite()) Start(/*goes_back=*/true);
    while (options_.opposite == Opposite::kOfOtherProcess && world_.source().offsets(kOriginsGroup).empty())
      co_await world_.Sleep(kLookForEnd);
    const Process* const last = co_await RunMirrors();
    world_.network().SetFaults(false);
    co_await world_.clients().End();
    co_await people_.WaitForAll();
    if (world_.trace().violation()) co_return;

    co_await world_.Sleep(kUntilSettled);
    if (!world_.IsCopied())
      co_return world_.trace().Report("ALL", absl::StrCat("not copied in the end: ", last->DescribePartitions()));
    CheckSkipsAreShown(*last);
    co_await CheckRewind(*last);

    const uint64_t changes = changes_;
    co_await world_.Sleep(kUntilLooked);
    if (changes_ != changes) Report("SWING", offsets_.at(0), "an offset has changed, though nobody commits any more");
  }

  const RewindOptions options_;
  World world_;
  TaskGroup people_;
  std::map<int32_t, CopiedOffset> offsets_;  // by log
  uint64_t changes_ = 0;                     // of offsets, by mirrors
  bool is_idle_at_target_ = false;           // the consumers there commit nothing
};

}  // namespace

Outcome SimulateRewinds(uint64_t seed, const RewindOptions& options, bool echo) {
  return RewindSimulation(seed, options, echo).Run();
}

}  // namespace slipstream::mirror_sim
