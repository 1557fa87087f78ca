// The disk as the log sees it. One of the four interfaces that the simulator replaces to run the product's own code;
// the log opens, reads, writes, renames and lists files through nothing else.
//   FileIo   opens, renames, lists and removes files; any thread, blocking, short calls
//   File     one open file; blocking reads and small writes
//   IoQueue  bulk writes, fsyncs and removals of one thread, asynchronous: io_uring, or threads where that is refused
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "log/base/asio.h"
#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/turn.h"
#include "log/io/running_calls.h"

namespace slipstream {

// Errors of every call below: kNotFound, kAlreadyExists, kInvalidArgument (the name is too long), kPermissionDenied,
// kResourceExhausted (no space, memory or descriptor, or the system was too busy), kUnavailable (the disk fails). Which
// errno means what: errno_meaning.h. The message names the path, the call and the system's own words.
absl::Status ErrnoToStatus(int error_number, absl::string_view call, const std::filesystem::path& path);
// Returns the error of a failed fsync: always kUnavailable, for a full disk too. The data may be gone, so the caller
// must not take it for a shortage that passes.
absl::Status SyncErrnoToStatus(int error_number, const std::filesystem::path& path);

// Reads and writes past the page cache need positions in the file and addresses in memory that are multiples of these.
// Powers of two, at most kDirectAlignmentMax.
struct DirectAlignment {
  uint32_t file = 0, memory = 0;
};
inline constexpr uint32_t kDirectAlignmentMax = 4096;

// Pieces of memory to write one after the other; empty ones are skipped.
using DirectParts = std::array<ByteSpan, 3>;

class File {
 public:
  virtual ~File() = default;  // closes

  // Reads until `into` is full or the file ends; returns the bytes read.
  virtual absl::StatusOr<size_t> ReadAt(std::span<std::byte> into, FilePosition at) = 0;
  // Writes all of `bytes` through the page cache. On error any prefix may have been written.
  virtual absl::Status WriteAt(ByteSpan bytes, FilePosition at) = 0;
  virtual absl::StatusOr<uint64_t> Size() = 0;
  // Truncates the file, or extends it with zeros, to exactly `size` bytes.
  virtual absl::Status Truncate(uint64_t size) = 0;
  // Extends the file with zeros to at least `size` bytes and reserves the disk space for them, so that writing there
  // cannot meet a full disk. kResourceExhausted: there is no room; the file may then be longer than before.
  virtual absl::Status Allocate(uint64_t size) = 0;
  // Opens a second descriptor for direct reads and writes and returns their alignment. nullopt: the file system has
  // none.
  virtual std::optional<DirectAlignment> PrepareDirect() = 0;
  // Reads as ReadAt does, but past the page cache, for data that is read only once. REQUIRES: `at`, and the address and
  // size of `into`, keep the alignment that PrepareDirect() has returned.
  virtual absl::StatusOr<size_t> ReadDirectAt(std::span<std::byte> into, FilePosition at) = 0;
  // Writes `parts` one after the other, past the page cache. REQUIRES: `at`, and the address and size of every part,
  // keep the alignment that PrepareDirect() has returned.
  virtual absl::Status WriteDirectAt(DirectParts parts, FilePosition at) = 0;
  // Does the same, and returns once these bytes are durable. After an error, do as after a failed Sync.
  virtual absl::Status WriteDurablyAt(ByteSpan bytes, FilePosition at);
  // fsync. An error, always kUnavailable, means the data may be gone for good: never retry it (INV-20).
  virtual absl::Status Sync() = 0;
  // syncfs: makes everything durable that any process has written or renamed on this file's file system. For many small
  // changes it costs a fraction of their fsyncs. Errors: as Sync, for any file on that file system. Writes that failed
  // before this file was opened may go unreported.
  virtual absl::Status SyncFileSystem() = 0;
  // Last modification, milliseconds since 1970.
  virtual absl::StatusOr<Timestamp> ModifiedAt() = 0;
  // For a file that replaces others: retention uses this time for records without a timestamp (LOG-108).
  virtual absl::Status SetModifiedAt(Timestamp time) = 0;
  // Reads as ReadAt does if that needs no disk. nullopt: it would wait, or fail; ReadAt then does it, or says why not.
  virtual std::optional<size_t> ReadCachedAt(std::span<std::byte> /*into*/, FilePosition) { return std::nullopt; }
  // Returns false if reading these bytes would wait for the disk. May be wrong in both directions for a moment.
  virtual bool IsCached(FilePosition, uint64_t /*bytes*/) { return true; }
  // Reads these bytes into the page cache; blocks until they are there.
  virtual absl::Status Cache(FilePosition, uint64_t /*bytes*/) { return absl::OkStatus(); }
  // Writes the dirty pages among these bytes to the disk, and waits for that. They are not durable yet. Errors: as
  // Sync, which then does not report them again. kUnimplemented: the system has no such call for this file.
  virtual absl::Status WriteBack(FilePosition, uint64_t /*bytes*/) { return absl::UnimplementedError("write-back"); }
  // Frees the blocks that are reserved after the file's end, if it has any. Keeps its time. REQUIRES: nobody appends.
  virtual absl::Status FreeReservedBlocks() { return absl::OkStatus(); }
  // From now on a read that fails takes no log dir offline. For readers that look for damage.
  virtual void TolerateReadErrors() {}
  // For sendfile and io_uring; -1 on a simulated disk.
  virtual int descriptor() const = 0;
  virtual int direct_descriptor() const = 0;  // after PrepareDirect
  virtual const std::filesystem::path& path() const = 0;
  // A queue that bypasses the calls above marks its own calls there. nullptr: the file is in no log dir.
  virtual RunningCalls* running_calls() const { return nullptr; }
};

enum class OpenMode {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreate,     // created when absent, kept as it is when present
  kCreateNew,  // must not exist (kAlreadyExists)
  kDirectory,  // an existing directory, only to sync it
};

class FileIo {
 public:
  virtual ~FileIo() = default;

  // kInvalidArgument for a pipe or a device, which would block or have no size.
  virtual absl::StatusOr<std::unique_ptr<File>> Open(const std::filesystem::path& path, OpenMode mode) = 0;
  // Returns false only if nothing is there. If the disk does not tell, returns true: whatever uses the path next then
  // reports the disk's error, and nobody takes a file for missing that is there.
  virtual bool Exists(const std::filesystem::path& path) = 0;
  // Names (not paths) in the directory, sorted; with `directories` true only directories, else only plain files. Fails
  // if one entry cannot be looked at: a list without it would say that the file is gone.
  virtual absl::StatusOr<std::vector<std::string>> List(const std::filesystem::path& directory, bool directories) = 0;
  virtual absl::Status CreateDirectories(const std::filesystem::path& path) = 0;
  virtual absl::Status Rename(const std::filesystem::path& from, const std::filesystem::path& to) = 0;
  virtual absl::Status Remove(const std::filesystem::path& path) = 0;  // OK when it is not there
  virtual absl::Status RemoveTree(const std::filesystem::path& path) = 0;
  // Makes creations, renames and removals in the directory durable. kResourceExhausted: there was no free descriptor;
  // nothing was tried, and a later call may succeed. If the sync must follow the changes at once, open the directory
  // with kDirectory before the first change, and call Sync() after the last: a lack of descriptors then shows before
  // anything has changed.
  absl::Status SyncDirectory(const std::filesystem::path& path);
  virtual RunningCalls* running_calls() const { return nullptr; }  // as that of File

  // Returns the room that this process may still use on the directory's file system.
  virtual absl::StatusOr<uint64_t> FreeBytes(const std::filesystem::path& directory);
  // Creates an empty file without a name, and reserves the blocks for its first bytes. It vanishes when it is closed.
  // Fails if descriptors are scarce, and on other file systems than ext4 and XFS.
  virtual absl::StatusOr<std::unique_ptr<File>> CreateNameless(const std::filesystem::path& directory,
                                                               uint64_t reserved_bytes);
  // Gives such a file a name that is free. The name is durable after an fsync of the file, and then of its directory.
  virtual absl::Status Link(File& nameless, const std::filesystem::path& path);
};

// The largest snapshot or transaction index that Kafka can read: these files grow with producers and transactions.
inline constexpr uint64_t kLargeFileBytesMax = std::numeric_limits<int32_t>::max();
// Returns the whole content of a small file. kResourceExhausted: it is above `bytes_max`.
absl::StatusOr<std::string> ReadWholeFile(FileIo& io, const std::filesystem::path& path, uint64_t bytes_max = 64 << 20);
// The same for a file that the user names, outside of log dirs: it may be a symbolic link or a pipe.
absl::StatusOr<std::string> ReadUserFile(const std::filesystem::path& path, uint64_t bytes_max);
// Replaces a file so that readers, and a start after a crash, see the old content or the new one (LOG-53): writes
// <path>.tmp, fsyncs it, renames it over the target and fsyncs the directory. On a full disk, or without a free
// descriptor, the old content stays.
absl::Status ReplaceFile(FileIo& io, const std::filesystem::path& path, absl::string_view content);
// Does only the first step, for callers that replace many files at once: writes <path>.tmp, not durable yet.
absl::StatusOr<std::unique_ptr<File>> WriteTemporary(FileIo& io, const std::filesystem::path& path,
                                                     absl::string_view content);
std::filesystem::path TemporaryOf(std::filesystem::path path);

// The machine's own file system. Thread-safe; lives for the whole process.
FileIo& SystemFileIo();

enum class WriteHint {
  kCached,    // consumers read it soon, so keep it in the page cache
  kUncached,  // a large amount: drop the pages once written, where the file system can (RWF_DONTCACHE)
  kBulk,      // the same while catching up: the append may wait for an fsync when a segment is full
  // For PartitionLog only: a leader waits for the append. It goes to the page cache, even after direct ones, unless
  // log.write.mode says otherwise.
  kAwaited,
};
// Appends of at least this size are rarely read soon, so they need not stay in the page cache.
inline constexpr size_t kUncachedBytesMin = 256 << 10;

class DirectoryHealth;
// Tells the log dirs of a process apart. Valid as long as their LogManager is.
using LogDirKey = const DirectoryHealth*;

// One write of IoQueue::WriteAll.
struct FileWrite {
  File* file = nullptr;
  ByteSpan bytes;
  FilePosition at;
  absl::Status result = {};
};

// Queues I/O of one thread and resumes the awaiting coroutine on that thread. Operations finish in any order.
class IoQueue {
 public:
  // `write_now_bytes_max`: up to this size WriteNow is faster than the queue. 0: queue all writes.
  explicit IoQueue(size_t write_now_bytes_max) : write_now_bytes_max_(write_now_bytes_max) {}
  virtual ~IoQueue() = default;

  // Writes all of `bytes`; on error any part may have been written. REQUIRES: `bytes` and `file` do not change until
  // this returns (INV-21).
  virtual asio::awaitable<absl::Status> Write(File& file, ByteSpan bytes, FilePosition at, WriteHint hint) = 0;
  // Does all `writes` through the page cache, and sets their results. REQUIRES: as for Write.
  virtual asio::awaitable<void> WriteAll(std::span<FileWrite> writes);
  // Writes at once, through the page cache. REQUIRES: bytes.size() <= write_now_bytes_max().
  virtual absl::Status WriteNow(File& file, ByteSpan bytes, FilePosition at) { return file.WriteAt(bytes, at); }
  size_t write_now_bytes_max() const { return write_now_bytes_max_; }
  // As File::WriteDirectAt, without blocking the thread. REQUIRES: as for Write.
  virtual asio::awaitable<absl::Status> WriteDirect(File& file, DirectParts parts, FilePosition at) = 0;
  // As File::Sync, without blocking the thread.
  virtual asio::awaitable<absl::Status> Sync(File& file) = 0;
  // Syncs all files, at once if possible: a disk then needs little more time than for one. Returns the first error,
  // after all have ended.
  virtual asio::awaitable<absl::Status> SyncAll(std::span<const std::shared_ptr<File>> files);
  // Does `work`, which may wait for the disk, without blocking the thread if possible.
  virtual asio::awaitable<absl::Status> DoBlocking(std::function<absl::Status()> work);
  // As File::Allocate: a busy disk takes up to 0.1 s.
  virtual asio::awaitable<absl::Status> Allocate(File& file, uint64_t size);
  // As FileIo::Remove: a disk takes 0.2 s and more to free a GB. `io` is the one that opened the queue's files.
  virtual asio::awaitable<absl::Status> Remove(FileIo& io, const std::filesystem::path& path);
  // As FileIo::RemoveTree, file by file. Stops between two files, with kCancelled, once `go_on` returns false.
  asio::awaitable<absl::Status> RemoveTree(FileIo& io, std::filesystem::path directory, std::function<bool()> go_on);

  // Returns how long writes have been waiting without one of them ending; 0: none waits, or the queue cannot tell.
  virtual std::chrono::nanoseconds TimeWithoutProgress() const { return {}; }

  // Does `work` on this thread. If the thread serves clients, `work` pauses whenever it would wait for the disk of a
  // log dir, and other coroutines run meanwhile: see disk_call.h. REQUIRES: `work` holds no mutex during such a call.
  asio::awaitable<absl::Status> DoPausable(absl::FunctionRef<absl::Status()> work);
  // Notes that this thread serves clients, so that it must not wait for a disk. REQUIRES: no operation is under way.
  void ServeClients() { serves_clients_ = true; }
  bool serves_clients() const { return serves_clients_; }

  // Returns the queue for the files of one log dir: this one, unless Route has chosen another.
  IoQueue& For(LogDirKey log_dir) { return route_ ? route_(log_dir) : *this; }
  void Route(std::function<IoQueue&(LogDirKey)> route) { route_ = std::move(route); }

 protected:
  void set_write_now_bytes_max(size_t bytes) { write_now_bytes_max_ = bytes; }

 private:
  static constexpr int kFibersMax = 128;  // each has a stack

  asio::awaitable<absl::Status> DoOnFiber(absl::FunctionRef<absl::Status()> work);

  size_t write_now_bytes_max_;  // a member, not a virtual call: every small append reads it
  bool serves_clients_ = false;
  Turn fibers_{kFibersMax};
  std::function<IoQueue&(LogDirKey)> route_;  // may be empty
};

}  // namespace slipstream
