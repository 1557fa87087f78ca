#include "tests/sim/cluster/options.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace slipstream::cluster {
namespace {

std::chrono::milliseconds MaybeEvery(Random& random, int64_t least, int64_t most) {
  const int64_t mean = random.Between(least, most);
  return std::chrono::milliseconds(random.Chance({1, 2}) ? mean : 0);
}

}  // namespace

ClusterOptions ClusterOptions::Draw(uint64_t seed) {
  Random random(seed);
  ClusterOptions o;
  o.nodes = static_cast<int32_t>(random.Between(2, 4));
  o.partitions = static_cast<int32_t>(random.Between(1, 2));
  o.replication_factor = static_cast<int16_t>(random.Chance({1, 4}) ? random.Between(2, o.nodes) : o.nodes);
  o.min_isr = static_cast<int32_t>(random.Between(1, 2));
  o.session_timeout = Ms(random.Between(300, 1500));
  o.heartbeat_every = o.session_timeout / 5;
  o.replica_lag_max = Ms(random.Between(200, 2000));
  o.delay_max = std::max(Ms(random.Between(0, 30)), Ms(1));  // without any, fetches could go on while time stands still
  o.controller_delay_max = Ms(random.Chance({1, 2}) ? random.Between(0, 20) : random.Between(50, 400));
  o.request_timeout = Ms(random.Between(1000, 2500));
  if (random.Chance({1, 2})) o.lost = {1, static_cast<uint32_t>(random.Between(20, 200))};
  o.producers = static_cast<int32_t>(random.Between(1, 4));
  o.produce_every = Ms(random.Between(10, 200));
  o.value_bytes_max = static_cast<int32_t>(random.Between(10, 500));
  o.crash_every = MaybeEvery(random, 500, 4000);
  o.stop_every = MaybeEvery(random, 1000, 5000);
  o.pause_every = MaybeEvery(random, 500, 4000);
  o.cut_every = MaybeEvery(random, 500, 4000);
  o.slow_disk_every = MaybeEvery(random, 500, 4000);
  o.away_max = Ms(random.Chance({1, 2}) ? 100 : 2 * o.session_timeout.count());
  o.pause_max = Ms(random.Between(200, 3000));
  o.cut_max = Ms(random.Between(200, 3000));
  if (random.Chance({1, 2})) o.power_cut = {1, 2};
  o.faults_last = Ms(random.Between(3000, 10'000));
  o.fetch_wait_max = Ms(random.Between(0, 500));
  o.fetch_backoff = Ms(random.Between(20, 500));
  o.checkpoint_every = Ms(random.Between(200, 5000));
  o.disk.io_delay_max = Ms(random.Between(0, 10));
  o.disk.segment_bytes = static_cast<int32_t>(random.Between(5000, 40'000));
  o.disk.response_max_bytes = static_cast<int32_t>(random.Between(2000, 20'000));
  if (random.Chance({1, 2})) o.disk.write_now_bytes_max = static_cast<size_t>(random.Between(200, 3000));
  o.move_every = MaybeEvery(random, 100, 2000);
  if (random.Chance({1, 2})) o.takes_over = {1, static_cast<uint32_t>(random.Between(1, 4))};
  if (random.Chance({1, 4})) o.request_timeout = Ms(random.Between(200, 1000));
  if (random.Chance({1, 2})) o.repeated = {1, static_cast<uint32_t>(random.Between(1, 6))};
  if (random.Chance({1, 4})) o.replica_lag_max = Ms(random.Between(20, 200));
  o.kill_all_every = MaybeEvery(random, 500, 4000);
  if (random.Chance({1, 2})) o.cut_at_proposal = {1, static_cast<uint32_t>(random.Between(1, 3))};
  o.rack_fails_every = MaybeEvery(random, 1000, 5000);
  if (random.Chance({1, 4})) o.fails_when_elected = {1, static_cast<uint32_t>(random.Between(2, 4))};
  if (random.Chance({1, 4}) && o.controller_delay_max <= Ms(20)) {
    o.rack_at_proposal = {1, static_cast<uint32_t>(random.Between(2, 4))};
    o.cut_at_proposal = {1, 1};
    o.cut_max = Ms(1000);
    o.session_timeout = Ms(random.Between(120, 180));  // so that they are back before the leader asks again
    o.heartbeat_every = o.session_timeout / 4;
    o.away_max = Ms(20);
  }
  if (random.Chance({1, 4})) o.all_lose_power = {1, 2};
  if (random.Chance({1, 2})) {
    o.empty_disk_every = MaybeEvery(random, 1000, 5000);
    o.replace_every = MaybeEvery(random, 1000, 5000);
    if (random.Chance({1, 2})) o.last_loses_disk = {1, static_cast<uint32_t>(random.Between(1, 3))};
  }
  if (random.Chance({1, 5})) {
    o.flushes_each = true;
    o.kill_all_every = Ms(random.Between(1000, 4000));
    o.all_lose_power = {1, 1};
    // Only the leader must have synced a record, so its disk has to stay.
    o.empty_disk_every = o.replace_every = Ms(0);
    o.last_loses_disk = {0, 1};
  }
  // A reassignment may delete the one copy that these faults rely on.
  const bool needs_each_disk =
      o.flushes_each || o.empty_disk_every > Ms(0) || o.replace_every > Ms(0) || o.last_loses_disk.part > 0;
  if (!needs_each_disk && o.nodes > 2 && random.Chance({3, 4})) {
    o.reassign_every = Ms(random.Between(200, 2000));
    o.late_state_every = Ms(random.Between(50, 500));
    o.repeated = {1, static_cast<uint32_t>(random.Between(1, 6))};
  }
  o.request_timeout = std::max(o.request_timeout, o.fetch_wait_max + 4 * o.delay_max);  // or no fetch would succeed
  return o;
}

std::string ClusterOptions::ToString() const {
  return absl::StrCat(
      "nodes ", nodes, ", partitions ", partitions, ", replication factor ", replication_factor, ", min ISR ", min_isr,
      flushes_each ? ", flush.messages=1" : "", ", session timeout ", session_timeout.count(), " ms, replica lag ",
      replica_lag_max.count(), " ms, network within ", delay_max.count(), " ms, controller within ",
      controller_delay_max.count(), " ms, timeout ", request_timeout.count(), " ms, repeated ", repeated.part, "/",
      repeated.of, ", lost ", lost.part, "/", lost.of, ", producers ", producers, ", ms between: produce ",
      produce_every.count(), " crash ", crash_every.count(), " kill all ", kill_all_every.count(), " stop ",
      stop_every.count(), " pause ", pause_every.count(), " cut ", cut_every.count(), " slow disk ",
      slow_disk_every.count(), " move ", move_every.count(), " take over ", takes_over.part, "/", takes_over.of,
      " cut at a proposal ", cut_at_proposal.part, "/", cut_at_proposal.of, " rack at a proposal ",
      rack_at_proposal.part, "/", rack_at_proposal.of, " rack ", rack_fails_every.count(), " fail when elected ",
      fails_when_elected.part, "/", fails_when_elected.of, " all lose power ", all_lose_power.part, "/",
      all_lose_power.of, " empty disk ", empty_disk_every.count(), " last loses disk ", last_loses_disk.part, "/",
      last_loses_disk.of, " replace ", replace_every.count(), " reassign ", reassign_every.count(), " late state ",
      late_state_every.count(), " checkpoint ", checkpoint_every.count(), ", away within ", away_max.count(),
      " ms, paused within ", pause_max.count(), " ms, cut within ", cut_max.count(), " ms, power cuts ", power_cut.part,
      "/", power_cut.of, ", faults last ", faults_last.count(), " ms, long poll ", fetch_wait_max.count(),
      " ms, i/o within ", disk.io_delay_max.count(), " ms, segment bytes ", disk.segment_bytes);
}

}  // namespace slipstream::cluster
