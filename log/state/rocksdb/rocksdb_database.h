// One open RocksDB database: its settings and column families, with errors as absl::Status. For the RocksDB backend
// only: other files must not include RocksDB's headers.
#pragma once

#include <absl/status/statusor.h>
#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "log/state/rocksdb/rocksdb_backend.h"
#include "log/state/state_backend.h"

namespace slipstream {

// Converts a status. kDataLoss: corrupt. kResourceExhausted: no space. kUnavailable: I/O errors and all others. The
// message begins with `what`.
absl::Status FromRocksDb(const rocksdb::Status& status, absl::string_view what);

std::shared_ptr<rocksdb::Cache> MakeBlockCache(size_t bytes);

// What rocksdb::DB::Open hands to its caller, who owns it. RocksDB 11 has removed the form with a raw pointer.
using OpenedRocksDb = std::conditional_t<ROCKSDB_MAJOR >= 10, std::unique_ptr<rocksdb::DB>, rocksdb::DB*>;
inline std::unique_ptr<rocksdb::DB> OwnRocksDb(OpenedRocksDb& opened) {
  return std::unique_ptr<rocksdb::DB>(std::exchange(opened, nullptr));
}

class RocksDbDatabase {
 public:
  enum class Mode {
    kCreate,    // must not exist
    kExisting,  // the end of the write-ahead log may be torn; everything before it is used
    kSnapshot,  // every byte is read and must be sound
  };
  struct State {
    StateKind kind = StateKind::kValue;
    rocksdb::ColumnFamilyHandle* column_family = nullptr;
  };

  // kDataLoss: the database does not exist, is incomplete, or was not made by this class.
  static absl::StatusOr<std::unique_ptr<RocksDbDatabase>> Open(const std::filesystem::path& path, Mode mode,
                                                               const RocksDbBackendOptions& options);
  ~RocksDbDatabase();

  // Creates a state's column family; durable on return. REQUIRES: there is no state of that name.
  absl::StatusOr<rocksdb::ColumnFamilyHandle*> AddState(const StateSpec& spec);

  rocksdb::DB& db() { return *db_; }
  const std::map<std::string, State>& states() const { return states_; }

 private:
  RocksDbDatabase(std::filesystem::path path, const RocksDbBackendOptions& options);
  absl::Status OpenColumnFamilies(Mode mode);
  absl::Status ReadKinds();

  const std::filesystem::path path_;
  rocksdb::DBOptions db_options_;
  rocksdb::ColumnFamilyOptions column_options_;
  std::unique_ptr<rocksdb::DB> db_;
  // The default column family holds the kind of each state by its name. The entry is durable before the state's column
  // family is created: after a crash an entry may lack its column family, but never the other way round.
  rocksdb::ColumnFamilyHandle* kinds_ = nullptr;
  std::map<std::string, State> states_;
};

// Copies a database to a new directory, with hard links for immutable files if possible; durable on return. REQUIRES:
// nobody has the database open; `to` does not exist.
absl::Status CopyDatabase(FileIo& io, const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace slipstream
