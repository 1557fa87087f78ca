// What a run of the backup knows about damage in its store, and which objects it reads next to find more.
#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "tools/backup/backup_config.h"
#include "tools/backup/scrub/damage_search.h"

namespace slipstream {

// Used on one thread. Does no I/O. Searches may overlap.
class Scrub {
 public:
  struct Search {
    DamageOptions options;
    std::optional<Timestamp> read_to;  // nullopt: it reads no share
  };

  // `config` outlives this. `stored`: the note of earlier runs.
  Scrub(const BackupConfig& config, ScrubNote stored)
      : config_(config), note_(std::move(stored)), reads_all_(config.rechecks) {}

  // `reads`: the search also reads what --recheck and --scrub ask for. This outlives it.
  Search Begin(Timestamp now, bool reads) const;
  // Takes the result of a search. Returns the damage that no earlier one has found.
  DamagedObjects End(const Search& search, const BackupDamage& found);
  void Stop() { stop_ = true; }  // the searches that read a share, also later ones

  const ScrubNote& note() const { return note_; }
  size_t spoiled_restore_points() const { return spoiled_restore_points_; }
  uint64_t read_bytes() const { return read_bytes_; }
  // Returns an error if this run has found new damage.
  absl::Status CheckNothingIsNew(const std::string& location) const {
    return DamageAsError(location, new_damage_, spoiled_restore_points_);
  }

 private:
  const BackupConfig& config_;
  ScrubNote note_;
  bool reads_all_;
  DamagedObjects new_damage_;
  size_t spoiled_restore_points_ = 0;
  uint64_t read_bytes_ = 0;
  std::atomic<bool> stop_ = false;
};

}  // namespace slipstream
