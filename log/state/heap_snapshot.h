// The snapshot file of a heap backend, with all states except offset checkpoints. Big-endian:
//   file:   version (i16), CRC-32C of everything after it (u32), number of states (i32), states
//   state:  name, kind (i8), number of entries (i32), entries in order of their keys
//   entry:  key, expiry in ms (i64, 0: never), value
// Names, keys and values begin with their length (i32).
#pragma once

#include <absl/container/btree_map.h>
#include <absl/status/statusor.h>

#include <filesystem>
#include <string>
#include <vector>

#include "log/base/bytes.h"
#include "log/io/file_io.h"
#include "log/state/state_backend.h"

namespace slipstream {

inline constexpr char kHeapSnapshotFile[] = "heap-states";

using HeapEntries = absl::btree_map<std::string, StateValue>;

struct HeapState {
  StateSpec spec;
  HeapEntries entries;
  bool operator==(const HeapState&) const = default;
};

// Builds the content of the file, state by state.
class HeapSnapshotEncoder {
 public:
  void Add(const StateSpec& spec, const HeapEntries& entries);
  // Returns the content. kResourceExhausted: it is too large for one file; use RocksDB for such state.
  absl::StatusOr<std::string> Finish() &&;

 private:
  std::string body_;  // everything after the number of states
  int32_t states_ = 0;
};

// kDataLoss says what is wrong: truncated, another version, a wrong CRC or a wrong count.
absl::StatusOr<std::vector<HeapState>> DecodeHeapSnapshot(ByteSpan content);

// Reads the directory's snapshot. kNotFound: there is none. kDataLoss names the file.
absl::StatusOr<std::vector<HeapState>> ReadHeapSnapshot(FileIo& io, const std::filesystem::path& directory);
// Replaces the file atomically; creates the directory if it is missing. Durable on return.
absl::Status WriteHeapSnapshot(FileIo& io, const std::filesystem::path& directory, const std::string& content);

}  // namespace slipstream
