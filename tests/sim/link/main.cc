// slipstream-link-sim: runs simulations of a link by their seeds, or the scenes for a controller. A program of its own,
// because it replaces the system's clocks.
#include <cstdio>

#include "tests/sim/link/scenes.h"
#include "tests/sim/link/simulation.h"
#include "tests/sim/seeds.h"

namespace {

constexpr const char* kUsage =
    "usage: slipstream-link-sim --seed N [--count M] [--quiet | --events]\n"
    "  runs the simulations of the seeds N .. N+M-1, all of them; ends with 1 if any broke a rule\n"
    "       slipstream-link-sim --scenes [--controller-port PORT]\n"
    "  plays the scenes against the model, or against Kafka's controller on 127.0.0.1; ends with 1 if a state "
    "differs\n";

}  // namespace

int main(int argc, char** argv) {
  using namespace slipstream;
  sim::SeedFlags flags;
  bool plays_scenes = false;
  uint64_t port = 0;
  if (!sim::ParseFlags(argc, argv, flags, {{"--scenes", &plays_scenes}}, {{"--controller-port", &port}})) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  if (plays_scenes) {
    const std::vector<std::string> differences =
        port == 0 ? link_sim::PlayScenesWithModel() : link_sim::PlayScenesWithKafka(static_cast<uint16_t>(port));
    for (const std::string& difference : differences) std::puts(difference.c_str());
    std::printf("%zu scenes differ\n", differences.size());
    return differences.empty() ? 0 : 1;
  }
  sim::TellSeedWhenFatal();
  return sim::RunSeeds(flags, "simulations of a link", link_sim::SimulateLink);
}
