// What a seed draws. Half of the seeds are without a given kind of fault, so that none hides behind another.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/link/transit.h"

namespace slipstream::link_sim {

// A time that is called `every` is a mean; 0: never.
struct LinkOptions {
  static LinkOptions Draw(uint64_t seed);
  std::string ToString() const;

  struct Target {
    int32_t brokers = 3;              // at the start, without the link
    int32_t racks = 0;                // at most `brokers`
    int16_t replication_factor = -1;  // of the link; at most `brokers`
    Ms session_timeout{0};
    Ms follower_pause_max{0};
    Ms foreign_topic_every{0};
    bool awaits_all_replicas = true;  // see ModelController
  } target;

  struct Source {
    int32_t topics = 1;  // at the start
    Ms produce_every{0};
    Ms change_every{0};  // a topic appears or grows
    Ratio transactional;
    int64_t first_producer_id = 0;
    bool has_group = false;
  } source;

  NetworkFaults network;
  Ms broker_fault_every{0}, link_fault_every{0}, source_fault_every{0};
  Ms away_max{0};  // of each of these
  bool adds_broker = false;
  Ratio power_cut;  // of the link's kills

  Ms copies_for{0};                 // until the first promote
  bool settles_first = false;       // the faults pause before that
  bool promotes_one_topic = false;  // before all others
  bool without_source = false;
  bool is_careless = false;         // the source's clients still write at the first try
  int32_t disturbed_tries = 0;      // of each promote, before the faults end
  bool loses_broker_first = false;  // it stays down until the promote has ended or refused
  bool times_out_settings = false;  // the target changes none during a disturbed try
};

}  // namespace slipstream::link_sim
