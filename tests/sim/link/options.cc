#include "tests/sim/link/options.h"

#include <absl/strings/str_cat.h>

namespace slipstream::link_sim {

LinkOptions LinkOptions::Draw(uint64_t seed) {
  Random random(seed);
  const auto maybe = [&random](int64_t least, int64_t most) {
    return random.Chance({1, 2}) ? random.Between(least, most) : 0;
  };
  const auto rarely = [&maybe](int64_t least, int64_t most) {
    const auto of = static_cast<uint32_t>(maybe(least, most));
    return of == 0 ? Ratio() : Ratio{1, of};
  };
  LinkOptions o;
  o.target.brokers = static_cast<int32_t>(random.Chance({1, 2}) ? 3 : random.Between(2, 4));
  o.target.racks = static_cast<int32_t>(maybe(2, o.target.brokers));
  if (const int64_t asked = maybe(1, o.target.brokers); asked > 0)
    o.target.replication_factor = static_cast<int16_t>(asked);
  o.target.session_timeout = Ms(random.Between(2500, 5000));
  o.target.follower_pause_max = Ms(maybe(10, 600));
  o.target.foreign_topic_every = Ms(maybe(2000, 6000));
  o.source.topics = static_cast<int32_t>(random.Between(1, 3));
  o.source.produce_every = Ms(random.Between(150, 1000));
  o.source.change_every = Ms(maybe(1000, 5000));
  o.source.transactional = rarely(1, 3);
  o.source.first_producer_id = maybe(500'000, 1'000'000);
  o.source.has_group = random.Chance({1, 4});
  o.network.delay_max = Ms(random.Between(1, 40));
  o.network.slow = rarely(50, 300);
  o.network.slow_max = Ms(random.Between(500, 5000));
  o.network.lost = rarely(50, 300);
  o.broker_fault_every = Ms(maybe(2000, 8000));
  o.link_fault_every = Ms(maybe(4000, 15'000));
  o.source_fault_every = Ms(random.Chance({1, 2}) ? maybe(4000, 15'000) : 0);
  o.away_max = Ms(random.Chance({1, 2}) ? 300 : random.Between(1000, 8000));
  o.adds_broker = random.Chance({1, 3});
  o.power_cut = rarely(2, 4);
  o.copies_for = Ms(random.Between(1500, 10'000));
  o.settles_first = random.Chance({1, 3});
  o.promotes_one_topic = random.Chance({1, 3});
  o.without_source = random.Chance({1, 2});
  o.is_careless = random.Chance({1, 6});
  o.disturbed_tries = static_cast<int32_t>(random.Between(0, 3));
  o.loses_broker_first = random.Chance({1, 3});
  o.target.awaits_all_replicas = random.Chance({1, 2});
  o.times_out_settings = random.Chance({1, 6});
  return o;
}

std::string LinkOptions::ToString() const {
  const auto text = [](const Ratio& ratio) { return absl::StrCat(ratio.part, "/", ratio.of); };
  return absl::StrCat(
      target.brokers, target.awaits_all_replicas ? " brokers of 4.1" : " brokers",
      adds_broker ? " and a later one" : "", ", ", target.racks, " racks, replication factor ",
      target.replication_factor, ", sessions ", target.session_timeout.count(), " ms, followers pause ",
      target.follower_pause_max.count(), " ms; ", source.topics, " topics, transactional ", text(source.transactional),
      source.has_group ? ", a group" : "", "; every (ms): records ", source.produce_every.count(), ", topic changes ",
      source.change_every.count(), ", foreign topics ", target.foreign_topic_every.count(), ", faults of brokers ",
      broker_fault_every.count(), ", of the link ", link_fault_every.count(), ", of the source ",
      source_fault_every.count(), "; away ", away_max.count(), " ms, power cuts ", text(power_cut), ", slow ",
      text(network.slow), ", lost ", text(network.lost), "; after ", copies_for.count(), " ms ",
      settles_first ? "it settles, then " : "", is_careless ? "careless " : "",
      promotes_one_topic ? "promote --topic, then " : "", without_source ? "promote --without-source" : "promote", ", ",
      disturbed_tries, " tries disturbed", loses_broker_first ? ", a broker down" : "",
      times_out_settings ? ", settings time out" : "");
}

}  // namespace slipstream::link_sim
