// The catalog of a backup: the entries in log/, and the states in state/, each of which sums up the entries since the
// state before. A data object counts only if an entry names it.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <vector>

#include "backup/catalog_entry.h"
#include "backup/store/object_store.h"

namespace slipstream {

inline constexpr char kBackupFile[] = "backup.json";
inline constexpr char kLogFolder[] = "log/", kStateFolder[] = "state/", kHorizonFolder[] = "horizon/",
                      kDataFolder[] = "data/";

// Returns a name such as "log/00000000000000004711".
std::string NumberedName(absl::string_view folder, int64_t number);
// Returns the numbers of such objects, rising. Only those above `after`.
absl::StatusOr<std::vector<int64_t>> ListNumbers(ObjectStore& store, const std::string& folder, int64_t after = 0);

Timestamp TimeOf(const ObjectStore& store);

// Used by one thread at a time. All calls block. Errors are those of the store, or kDataLoss, which names the object.
class Catalog {
 public:
  // Reads the newest state and the entries after it. kNotFound: the store has no backup. `store` outlives the result.
  static absl::StatusOr<Catalog> Open(ObjectStore& store);
  // Begins a backup if the store has none. kFailedPrecondition: it has one of another cluster, or is a log dir.
  static absl::StatusOr<Catalog> OpenOrCreate(ObjectStore& store, const std::string& cluster_id);

  ObjectStore& store() const { return *store_; }
  const CatalogHead& head() const { return head_; }
  // Not OK: an entry is missing or damaged. head() is then that of the entry before it.
  const absl::Status& damage() const { return damage_; }
  // The moments before that of this state are pruned, or soon will be. 0: none is.
  int64_t horizon() const { return horizon_; }
  const std::vector<int64_t>& states() const { return states_; }

  absl::StatusOr<CatalogHead> HeadAt(int64_t number) const;
  // Calls `visit` with states and entries in their order, so that it sees each object, moment and event once. Skips
  // what is pruned or lost: an entry's `first` is then more than one above the number before.
  absl::Status ForEachAddition(absl::FunctionRef<void(const CatalogEntry&)> visit) const;

  // Stores the next entry, and a state if one is due. After kUnavailable call it again with the same entry.
  // kAborted: another writer has stored this number; the error names its machine.
  absl::Status Append(const CatalogEntry& entry);

 private:
  explicit Catalog(ObjectStore& store) : store_(&store) {}

  absl::Status Load();
  absl::StatusOr<CatalogEntry> Read(const char* folder, int64_t number) const;
  // Reads several at once. Calls `take` in their order, until it returns an error.
  absl::Status ReadEach(const char* folder, const std::vector<int64_t>& numbers,
                        absl::FunctionRef<absl::Status(absl::StatusOr<CatalogEntry>&)> take) const;
  // Returns the newest state up to `number` that can be read; an empty one if there is none.
  absl::StatusOr<CatalogEntry> StateUpTo(int64_t number) const;
  void Apply(const CatalogEntry& entry);
  void BeginSpan();
  bool StateIsDue() const;

  ObjectStore* store_;
  CatalogHead head_;
  CatalogEntry recent_;  // what the entries after the newest state have added
  Timestamp recent_since_;
  std::vector<int64_t> states_;
  int64_t horizon_ = 0;
  absl::Status damage_;
};

}  // namespace slipstream
