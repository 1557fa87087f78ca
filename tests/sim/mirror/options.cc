#include "tests/sim/mirror/options.h"

#include <absl/strings/str_cat.h>

namespace slipstream::mirror_sim {
namespace {

std::chrono::milliseconds SometimesEvery(Random& random, int64_t least, int64_t most) {
  const int64_t mean = random.Between(least, most);
  return std::chrono::milliseconds(random.Chance({1, 2}) ? mean : 0);
}

Ratio Sometimes(Random& random, int64_t least, int64_t most) {
  const auto of = static_cast<uint32_t>(random.Between(least, most));
  return random.Chance({1, 2}) ? Ratio{1, of} : Ratio{0, 1};
}

std::string Text(const Ratio& ratio) { return absl::StrCat(ratio.part, "/", ratio.of); }

}  // namespace

MirrorOptions MirrorOptions::Draw(uint64_t seed) {
  Random random(seed);
  MirrorOptions o;
  o.partitions = static_cast<int32_t>(random.Between(1, 2));
  const auto rows = static_cast<int32_t>(random.Between(1, 30));
  if (random.Chance({1, 3})) o.repeated_rows = rows;
  o.keys = static_cast<int32_t>(random.Between(1, 20));
  constexpr Times kTimes[] = {Times::kNow, Times::kNow, Times::kOld, Times::kOld, Times::kNone};
  o.times = random.Pick(kTimes);
  constexpr Compression kCompressions[] = {Compression::kNone, Compression::kNone, Compression::kLz4};
  o.compression = random.Pick(kCompressions);
  o.produce_every = Ms(random.Between(20, 500));
  o.quiet_every = SometimesEvery(random, 1000, 10'000);
  o.quiet_max = Ms(random.Between(1000, 15'000));
  o.batch_records_max = static_cast<int32_t>(random.Between(1, 10));
  o.transactional = Sometimes(random, 1, 4);
  o.aborted = Sometimes(random, 2, 4);
  o.records_before = static_cast<int32_t>(random.Chance({1, 2}) ? random.Between(1, 200) : 0);
  o.compact_every = SometimesEvery(random, 500, 5000);
  o.retain_every = SometimesEvery(random, 500, 10'000);
  o.retain_target_every = SometimesEvery(random, 500, 10'000);
  o.keeps_nothing = Sometimes(random, 1, 5);
  o.elect_every = SometimesEvery(random, 1000, 10'000);
  o.forget_every = SometimesEvery(random, 200, 5000);
  o.delay_max = Ms(random.Between(1, 50));
  o.lost_request = Sometimes(random, 20, 200);
  o.lost_response = Sometimes(random, 20, 200);
  o.slow = Sometimes(random, 20, 200);
  o.slow_max = Ms(random.Between(500, 8000));
  o.requests_until_kill_max = static_cast<int32_t>(random.Chance({3, 4}) ? random.Between(20, 400) : 0);
  o.stop_every = SometimesEvery(random, 1000, 15'000);
  o.away_max = Ms(random.Chance({1, 2}) ? 100 : random.Between(500, 8000));
  o.group_commit_every = Ms(random.Between(100, 3000));
  o.faults_last = Ms(random.Between(5000, 30'000));
  o.pause_every = SometimesEvery(random, 200, 5000);
  o.pause_max = Ms(random.Between(1, 3000));
  constexpr Age kAges[] = {Age::kNew, Age::kNew, Age::kWithoutTopicIds, Age::kWithoutEpochEnds};
  o.source_age = random.Pick(kAges);
  if (seed % 4 == 2) {
    o.tombstones = {1, static_cast<uint32_t>(random.Between(2, 6))};
    o.keys = static_cast<int32_t>(random.Between(2, 80));
    o.repeated_rows = 0;
    o.compact_every = Ms(random.Between(100, 2000));
    o.retain_every = o.retain_target_every = Ms(0);
    o.away_max = Ms(random.Between(500, 8000));
    o.repairs = {static_cast<uint32_t>(random.Between(1, 3)), 3};
    o.repair_keys_max = static_cast<int32_t>(random.Chance({1, 2}) ? random.Between(o.keys / 4 + 1, o.keys) : 0);
  }
  if (seed % 8 == 1 || seed % 16 == 2) {
    o.delete_checkpoints_every = Ms(random.Between(2000, 20'000));
    o.repeated_rows = 0;  // without a checkpoint only the user knows which of them were copied
  }
  if (seed % 3 == 1 && o.source_age == Age::kNew) o.withheld = {static_cast<uint32_t>(random.Between(1, 3)), 4};
  o.watches_loss = seed % 7 > 2;
  if (seed % 61 == 60) {  // enough for a fetch session of quiet partitions
    o.quiet_partitions = 72;
    o.partitions += o.quiet_partitions;
  }
  return o;
}

std::string MirrorOptions::ToString() const {
  constexpr const char* kAgeNames[] = {"new", "without topic ids", "without epoch ends"};
  constexpr const char* kTimesNames[] = {"now", "old", "none"};
  return absl::StrCat(
      "source ", kAgeNames[static_cast<int>(source_age)], ", partitions ", partitions, ", quiet ones ",
      quiet_partitions, ", repeated rows ", repeated_rows, ", keys ", keys, ", timestamps ",
      kTimesNames[static_cast<int>(times)], ", compression ", static_cast<int>(compression), ", batches up to ",
      batch_records_max, " records, transactional ", Text(transactional), ", aborted ", Text(aborted),
      ", records before ", records_before, ", ms between: produce ", produce_every.count(), " quiet ",
      quiet_every.count(), " compact ", compact_every.count(), " remove ", retain_every.count(), " at the target ",
      retain_target_every.count(), " elect ", elect_every.count(), " forget ", forget_every.count(), " stop ",
      stop_every.count(), " commit ", group_commit_every.count(), ", quiet within ", quiet_max.count(),
      " ms, all removed ", Text(keeps_nothing), ", network within ", delay_max.count(), " ms, lost requests ",
      Text(lost_request), ", lost responses ", Text(lost_response), ", slow ", Text(slow), " within ", slow_max.count(),
      " ms, killed within ", requests_until_kill_max, " requests, away within ", away_max.count(), " ms, paused every ",
      pause_every.count(), " ms for up to ", pause_max.count(), " ms, faults last ", faults_last.count(),
      " ms, tombstones ", Text(tombstones), ", repairs ", Text(repairs), " of up to ", repair_keys_max,
      " keys at once, checkpoints deleted every ", delete_checkpoints_every.count(), " ms, withheld ", Text(withheld),
      watches_loss ? ", the loss is watched" : "");
}

SharingOptions SharingOptions::Draw(uint64_t seed) {
  Random random(~seed);
  SharingOptions o;
  MirrorOptions& common = o.common = MirrorOptions::Draw(seed);
  common.topics = static_cast<int32_t>(random.Between(2, 3));
  common.partitions = common.topics * (common.topics == 2 ? 4 : 3);
  common.quiet_partitions = 0;
  common.records_before /= 4;
  common.produce_every = Ms(random.Between(200, 2000));
  common.tombstones = common.repairs = common.withheld = {0, 1};
  common.delete_checkpoints_every = Ms(0);
  common.look_for_records_every = Ms(100);
  // A dead member holds up the others for 10 seconds.
  common.requests_until_kill_max *= 8;
  common.stop_every *= 2;
  common.faults_last = Ms(random.Between(10'000, 50'000));
  o.mirrors = static_cast<int32_t>(random.Between(2, 3));
  o.start_within = SometimesEvery(random, 100, 10'000);
  o.freeze_every = SometimesEvery(random, 3000, 30'000);
  o.freeze_max = Ms(random.Between(1000, 25'000));
  o.change_every = Ms(random.Between(500, 8000));
  o.request_timeout = Ms(random.Chance({1, 2}) ? 3000 : 30'000);
  o.refresh_every = Ms(random.Between(1000, 5000));
  o.compare_settings_every = o.refresh_every * random.Between(1, 3);
  o.first_rebalance_delay = SometimesEvery(random, 100, 3000);
  o.restart_together = random.Chance({1, 2});
  return o;
}

std::string SharingOptions::ToString() const {
  return absl::StrCat(common.ToString(), ", topics ", common.topics, ", mirrors ", mirrors, ", they start within ",
                      start_within.count(), " ms, frozen every ", freeze_every.count(), " ms for up to ",
                      freeze_max.count(), " ms, ms between: change of a topic ", change_every.count(), " refresh ",
                      refresh_every.count(), " comparison of settings ", compare_settings_every.count(),
                      ", request timeout ", request_timeout.count(), " ms, first rebalance after ",
                      first_rebalance_delay.count(), " ms", restart_together ? ", they restart together" : "");
}

RewindOptions RewindOptions::Draw(uint64_t seed) {
  Random random(~seed);
  RewindOptions o;
  MirrorOptions& common = o.common = MirrorOptions::Draw(seed);
  common.partitions = common.busy_partitions();
  common.quiet_partitions = 0;
  common.tombstones = common.repairs = common.withheld = {0, 1};
  common.delete_checkpoints_every = common.retain_target_every = Ms(0);
  common.produce_every = Ms(random.Between(200, 1000));
  common.look_for_records_every = Ms(100);
  common.requests_until_kill_max *= 4;
  common.stop_every *= 4;
  common.faults_last = Ms(random.Between(20'000, 60'000));
  if (random.Chance({2, 3})) common.compact_every = common.retain_every = Ms(0);
  if (random.Chance({1, 2})) common.lost_request = common.lost_response = common.slow = {0, 1};
  if (random.Chance({1, 2})) common.source_age = Age::kNew;
  constexpr Opposite kOpposites[] = {Opposite::kNone, Opposite::kNone, Opposite::kOfSameFile,
                                     Opposite::kOfOtherProcess};
  o.opposite = random.Pick(kOpposites);
  if (o.opposite != Opposite::kNone) common.watches_loss = false;  // the check knows one direction only
  o.rewind_every = Ms(random.Between(500, 8000));
  o.move_every = SometimesEvery(random, 3000, 20'000);
  o.moved_max = Ms(random.Between(1000, 25'000));
  o.reset_target_every = SometimesEvery(random, 5000, 30'000);
  o.commits_epoch = random.Chance({1, 2});
  return o;
}

std::string RewindOptions::ToString() const {
  constexpr const char* kOppositeNames[] = {"none", "of the same file", "of another process"};
  return absl::StrCat(common.ToString(), ", opposite mirror ", kOppositeNames[static_cast<int>(opposite)],
                      ", ms between: rewind ", rewind_every.count(), " move ", move_every.count(),
                      " reset at the target ", reset_target_every.count(), ", moved for up to ", moved_max.count(),
                      " ms", commits_epoch ? "" : ", consumers commit no leader epoch");
}

FailoverOptions FailoverOptions::Draw(uint64_t seed) {
  Random random(~seed);
  FailoverOptions o;
  MirrorOptions& common = o.common = MirrorOptions::Draw(seed);
  common.partitions = common.busy_partitions();
  common.quiet_partitions = common.repeated_rows = common.requests_until_kill_max = 0;
  common.tombstones = common.repairs = common.withheld = {0, 1};
  // The target keeps all that shows who wrote when.
  common.delete_checkpoints_every = common.retain_target_every = common.compact_every = Ms(0);
  common.stop_every = common.pause_every = Ms(0);
  common.records_before /= 4;
  common.produce_every = Ms(random.Between(100, 1000));
  common.look_for_records_every = Ms(100);
  common.watches_loss = false;
  if (random.Chance({2, 3})) common.retain_every = Ms(0);
  o.outages_before = static_cast<int32_t>(random.Between(0, 2));
  o.outage_max = Ms(random.Between(100, 20'000));
  o.moved_produce_every = Ms(random.Between(100, 2000));
  o.has_common_end = random.Chance({1, 3});
  return o;
}

std::string FailoverOptions::ToString() const {
  return absl::StrCat(common.ToString(), ", outages before the failover ", outages_before, ", each for up to ",
                      outage_max.count(), " ms, moved producers write every ", moved_produce_every.count(), " ms",
                      has_common_end ? ", --start-at common-end" : "");
}

FailbackOptions FailbackOptions::Draw(uint64_t seed) {
  Random random(~seed);
  FailbackOptions o;
  MirrorOptions& common = o.common = MirrorOptions::Draw(seed);
  common.topics = 1;
  common.partitions = static_cast<int32_t>(random.Between(1, 3));
  common.quiet_partitions = common.repeated_rows = 0;
  common.tombstones = common.repairs = common.withheld = {0, 1};
  common.pause_every = Ms(0);
  common.produce_every = Ms(random.Between(100, 1000));
  common.look_for_records_every = Ms(200);
  common.source_age = Age::kNew;
  common.watches_loss = false;
  o.cycles = static_cast<int32_t>(random.Between(1, 3));
  o.copying_max = Ms(random.Between(1000, 20'000));
  o.old_source_crashes = Sometimes(random, 1, 2);
  o.standby_crashes = Sometimes(random, 1, 2);
  o.old_source_expires = Sometimes(random, 1, 4);
  o.standby_expires = Sometimes(random, 1, 4);
  o.writes_after_return = Sometimes(random, 1, 2);
  o.lost_max = static_cast<int32_t>(random.Between(1, 200));
  o.written_max = static_cast<int32_t>(random.Between(1, 40));
  o.adds_partition = common.partitions > 1 && random.Chance({1, 3});
  return o;
}

std::string FailbackOptions::ToString() const {
  return absl::StrCat(common.ToString(), ", failovers ", cycles, ", each within ", copying_max.count(),
                      " ms, crashes of the old source ", Text(old_source_crashes), " and of the standby ",
                      Text(standby_crashes), " lose up to ", lost_max, " offsets, records expire in the old source ",
                      Text(old_source_expires), " and in the standby ", Text(standby_expires),
                      ", writes after the return ", Text(writes_after_return), ", up to ", written_max, " batches",
                      adds_partition ? ", a partition is added late" : "");
}

}  // namespace slipstream::mirror_sim
