#include "tests/sim/mirror/owner_check.h"

#include <absl/strings/str_cat.h>

#include <bit>
#include <utility>

namespace slipstream::mirror_sim {

OwnerCheck::OwnerCheck(World& world, std::chrono::milliseconds overlap_max)
    : world_(world), overlap_max_(overlap_max), logs_(world.source().logs().size()) {}

void OwnerCheck::Look() {
  std::vector<uint32_t> holders(logs_.size());
  uint32_t awake = 0, next_bit = 1;
  for (const Machine& machine : world_.machines()) {
    const uint32_t bit = std::exchange(next_bit, next_bit * 2);
    const Process* const process = machine.process;
    if (process == nullptr || !process->is_alive()) continue;
    // A mirror that ends still shows its partitions after it has left the group.
    if (!machine.is_frozen && !process->mirror->is_ending()) awake |= bit;
    for (const auto& [name, partition] : process->mirror->partitions()) {
      if (!partition->is_copied_here()) continue;
      const auto log = static_cast<size_t>(world_.source().LogOf(name).value());
      holders[log] |= bit;
      if ((logs_[log].holders & bit) != 0) continue;
      logs_[log].owner = process;
      logs_[log].since = std::chrono::steady_clock::now();
      world_.trace().Tell("mirror ", process->number, " has ", name.ToString());
    }
  }
  for (size_t log = 0; log < logs_.size(); ++log) {
    Owned& owned = logs_[log];
    owned.holders = holders[log];
    if (std::popcount(owned.holders & awake) < 2) {
      owned.overlaps_since = std::nullopt;
      continue;
    }
    const std::chrono::milliseconds overlap = world_.now() - owned.overlaps_since.value_or(world_.now());
    owned.overlaps_since = world_.now() - overlap;
    if (overlap >= overlap_max_ && !world_.trace().violation())
      world_.trace().Report("OWNER", absl::StrCat(world_.source().NameOf(static_cast<int32_t>(log)).ToString(),
                                                  " has had two mirrors for ", overlap.count(), " ms"));
  }
}

bool OwnerCheck::IsFromFormerOwner(int32_t log) const {
  const Owned& owned = logs_.at(static_cast<size_t>(log));
  return owned.owner != nullptr && (world_.network().arrival().client != &owned.owner->client ||
                                    world_.network().arrival().sent_at < owned.since);
}

std::string OwnerCheck::FindUnsettled() const {
  for (int32_t log = 0; std::cmp_less(log, logs_.size()); ++log) {
    if (!world_.source().Has(log)) continue;
    const TopicPartition name = world_.source().NameOf(log);
    int holders = 0, running = 0;
    for (const Machine& machine : world_.machines()) {
      const Mirror& mirror = *machine.process->mirror;
      if (!mirror.has_share()) return absl::StrCat("mirror ", machine.process->number, " has no share");
      const auto found = mirror.partitions().find(name);
      if (found == mirror.partitions().end() || !found->second->is_copied_here()) continue;
      ++holders;
      if (found->second->state() == MirrorState::kRunning) ++running;
    }
    if (holders != 1 || running != 1)
      return absl::StrCat(name.ToString(), " has ", holders, " mirrors, and runs on ", running);
  }
  return "";
}

}  // namespace slipstream::mirror_sim
