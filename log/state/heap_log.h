// The log of a heap backend: one file with every change, so that a kill loses none. Big-endian:
//   file:    "slipstream state 1\n", entries, zeros if room is reserved for more
//   entry:   mark (u32), CRC-32C of everything after it (u32), length of the records (i32), records
//   record:  type (i8), then
//     0 put     key, expiry in ms (i64, 0: never), value: replaces the value
//     1 append  likewise: the value is added to the one that is there
//     2 delete  key
//     3 state   name, kind (i8): the next records are changes of this state
// Names, keys and values begin with their length (i32). An entry is a batch: it counts as a whole or not at all.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "log/base/asio.h"
#include "log/io/file_io.h"
#include "log/state/state_backend.h"
#include "log/state/state_batch.h"

namespace slipstream {

// Builds one entry, change by change.
class HeapLogEntry {
 public:
  HeapLogEntry();
  void Add(const StateSpec& state, absl::string_view key, StateBatch::Operation operation, const StateValue& value);
  bool empty() const;
  size_t size() const { return bytes_.size(); }
  std::string Finish() &&;

 private:
  std::string bytes_;  // begins with room for mark, CRC and length
  std::string state_;  // of the last change
};

class HeapLog {
 public:
  using Visitor = absl::FunctionRef<absl::Status(const StateSpec& state, std::string key, StateBatch::Change change)>;

  // The log of `path`, to which nothing can be appended yet. `io` outlives it.
  HeapLog(FileIo& io, std::filesystem::path path) : io_(io), path_(std::move(path)) {}

  // Returns false if the file has another format, as those of earlier releases.
  static bool HasFormat(absl::string_view content);

  // Calls `visit` with every change in the file, the oldest first, then lets new ones follow. Truncates an entry at the
  // end that was not written whole. kDataLoss names the byte where the file is damaged, and the remedy; then the file
  // is as it was. REQUIRES: `content` is that of the file, and HasFormat.
  absl::Status Read(absl::string_view content, Visitor visit);

  // Returns false if the file has to be replaced first: it is missing, has another format, or an fsync has failed.
  bool can_append() const { return file_ != nullptr; }
  // Appends an entry, and with `sync` makes it durable. After an error the entry is not in the file. REQUIRES:
  // can_append().
  absl::Status Append(const std::string& entry, bool sync);
  // Reserves disk space, so that room() is at least `bytes`. REQUIRES: can_append().
  absl::Status Reserve(uint64_t bytes);
  // Replaces the file by one with these entries and as much room, atomically. Durable on return. After an error the old
  // or the new one is there.
  absl::Status Replace(const std::string& entries);
  // The same without blocking the thread. Until the next SyncBeside, a power cut may bring the old file back. Entries
  // that are appended meanwhile stay. Does nothing if another such call is under way.
  asio::awaitable<absl::Status> ReplaceBeside(std::string entries, IoQueue& queue);
  // Makes all entries durable, without blocking the thread. Callers that wait share an fsync.
  asio::awaitable<absl::Status> SyncBeside(IoQueue& queue);

  uint64_t size() const { return size_; }  // without the room
  // Returns how many bytes can be appended even on a full disk.
  uint64_t room() const { return can_append() && reserved_end_ > size_ ? reserved_end_ - size_ : 0; }

 private:
  FileIo& io_;
  const std::filesystem::path path_;
  std::unique_ptr<File> file_;  // nullptr: cannot append
  uint64_t size_ = 0;
  uint64_t reserved_end_ = 0;
  Turn file_turn_;  // of ReplaceBeside and SyncBeside, so that synced entries never move to an unsynced file
  bool has_unsynced_entries_ = true, has_unsynced_name_ = true;  // an earlier process may have left both
  bool is_being_replaced_ = false;
  std::string since_;  // the entries that were appended while the file is being replaced
};

}  // namespace slipstream
