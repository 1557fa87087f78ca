// What a simulation of mirrors is made of: all of it drawn from the seed, and printed.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "log/record/record_batch.h"
#include "tests/sim/random.h"

namespace slipstream::mirror_sim {

using sim::Random;
using sim::Ratio;

// What a cluster's requests can do.
enum class Age {
  kNew,
  kWithoutTopicIds,   // and without diverging_epoch, as Kafka 2.4
  kWithoutEpochEnds,  // nor OffsetForLeaderEpoch, as Kafka 1.1 for a client
};

struct MirrorOptions {
  using Ms = std::chrono::milliseconds;

  // The source's records. An interval of 0: never, here and below.
  int32_t partitions = 1;        // of all topics, in the end
  int32_t topics = 0;            // that appear and grow; 0: both clusters have one topic, which never changes
  int32_t quiet_partitions = 0;  // the last ones of them; they get records only now and then
  int32_t repeated_rows = 0;     // this many rows come again and again, with the same timestamps; 0: all differ
  int32_t keys = 10;
  enum class Times { kNow, kOld, kNone } times = Times::kNow;
  Compression compression = Compression::kNone;
  Ms produce_every{100}, quiet_every{0}, quiet_max{0};
  int32_t batch_records_max = 5;
  Ratio transactional{0, 1}, aborted{0, 1};
  int32_t records_before = 0;  // the first mirror starts
  Ratio tombstones{0, 1};      // of the records. If there are any, both topics have cleanup.policy=compact

  // What brokers do with them.
  Age source_age = Age::kNew;
  Ms compact_every{0}, retain_every{0}, retain_target_every{0};
  Ratio keeps_nothing{0, 1};  // of the times that records are removed
  Ms elect_every{0}, forget_every{0};
  Ratio withheld{0, 1};  // of the fetches: they get no records and no error, as from tiered storage with a quota

  // Network, per request.
  Ms delay_max{5};
  Ratio lost_request{0, 1}, lost_response{0, 1}, slow{0, 1};
  Ms slow_max{0};
  Ms look_for_records_every{20};  // while a fetch waits

  // Mirrors.
  int32_t requests_until_kill_max = 0;  // 0: none is killed
  Ms stop_every{0}, away_max{1000};
  Ms pause_every{0}, pause_max{1000};
  Ms group_commit_every{300};
  Ratio repairs{0, 1};  // of the mirrors; the last two repair if there are tombstones
  int32_t repair_keys_max = 0;
  Ms delete_checkpoints_every{0};
  Ms faults_last{20'000};
  bool watches_loss = false;

  int32_t busy_partitions() const { return partitions - quiet_partitions; }
  bool has_tombstones() const { return tombstones.part > 0; }

  static MirrorOptions Draw(uint64_t seed);
  std::string ToString() const;
};

// Mirrors that share the partitions, while topics appear, grow and change their settings.
struct SharingOptions {
  using Ms = std::chrono::milliseconds;

  MirrorOptions common;
  int32_t mirrors = 2;
  Ms start_within{0};
  Ms freeze_every{0}, freeze_max{0};  // each mirror, as by SIGSTOP
  Ms change_every{2000};              // one of the source's topics
  Ms request_timeout{3000}, refresh_every{5000}, compare_settings_every{10'000};
  Ms first_rebalance_delay{0};
  bool restart_together = false;  // when the faults have ended

  static SharingOptions Draw(uint64_t seed);
  std::string ToString() const;
};

// A group that is rewound at the source, and whose consumers move to the target and back.
struct RewindOptions {
  using Ms = std::chrono::milliseconds;

  MirrorOptions common;
  // A mirror in the other direction that copies the same group.
  enum class Opposite { kNone, kOfSameFile, kOfOtherProcess } opposite = Opposite::kNone;
  Ms rewind_every{3000};
  Ms move_every{0}, moved_max{20'000};
  Ms reset_target_every{0};  // by an administrator
  bool commits_epoch = true;

  bool has_lossy_network() const { return common.lost_request.part + common.lost_response.part + common.slow.part > 0; }

  static RewindOptions Draw(uint64_t seed);
  std::string ToString() const;
};

// A mirror that outlives outages, during the last of which producers move to the target.
struct FailoverOptions {
  using Ms = std::chrono::milliseconds;

  MirrorOptions common;
  int32_t outages_before = 0;  // in which nobody moves
  Ms outage_max{20'000};       // after the move, or in all
  Ms moved_produce_every{500};
  bool has_common_end = false;  // --start-at common-end, left over from a failback

  static FailoverOptions Draw(uint64_t seed);
  std::string ToString() const;
};

// Failovers, after each of which the mirror is reversed as the guide says.
struct FailbackOptions {
  using Ms = std::chrono::milliseconds;

  MirrorOptions common;
  int32_t cycles = 1;
  Ms copying_max{10'000};  // before each failover
  // Each is drawn for each partition and failover.
  Ratio old_source_crashes{0, 1}, standby_crashes{0, 1};  // and loses the end of its log
  Ratio old_source_expires{0, 1}, standby_expires{0, 1};  // before the failback
  Ratio writes_after_return{0, 1};                        // a producer that nobody has kept away from the old source
  int32_t lost_max = 50, written_max = 20;                // offsets in a crash; batches while no mirror runs
  bool adds_partition = false;                            // just before the first failover

  static FailbackOptions Draw(uint64_t seed);
  std::string ToString() const;
};

}  // namespace slipstream::mirror_sim
