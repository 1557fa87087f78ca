// The last value of each key of a partition, kept up to date from this broker's replica. In the library of replicas.h.
//
//   Check(Table::Open(member->replicas(), {.partition = {"accounts", 0}}, table));  // on every broker
//   Check(table->Get("customer-7", 5s, value));                                     // on the leader
//
// This header needs the standard library only. Errors are returned, nothing is thrown.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "slipstream/replicas.h"

namespace slipstream {

class TableBackend;
class TableEngine;

// A thread of the library applies the committed records in the order of their offsets, on the leader and on followers.
// A record without a value deletes its key. Records without a key and aborted records are skipped. An open transaction
// holds back all records from its first one on. Only the log changes a table, so write with Replicas::Append.
//
// With a Member, the replica is unfit to lead until its table has caught up, and while the table fails. Elections
// prefer other replicas, and after 5 seconds a leader gives way to a fit one.
//
// If the log no longer continues the table, as after an unclean election, the table is built again. An event says why.
// That needs all records, so reads are kRefused while the topic deletes records by age or size.
//
// Any thread may call its functions, also a callback of the Replicas. No call waits for another one. Open, Close and
// reads from RocksDB wait for the table's disk.
class Table final {
 public:
  using Status = Replicas::Status;
  using Backend = std::shared_ptr<const TableBackend>;
  using Visitor = std::function<bool(std::string_view key, std::string_view value)>;
  using LeaderDone = std::function<void(const Status& status, int32_t leader_epoch)>;

  struct Options {
    Replicas::Partition partition;
    // Where the table is stored, so that it continues there after a restart. Each table needs its own, outside the log
    // dirs. Created when absent, and never deleted. Empty: the table is built from the log at each Open.
    std::filesystem::path directory = {};
    Backend backend = {};  // empty: all keys and values are on the heap
  };
  // Returns the backend for tables that exceed memory. It needs a directory, and the library slipstream::table_rocksdb.
  // All tables with the same Backend share `cache_bytes` of memory, about 48 MiB for writes, and four threads.
  static Backend OnRocksDb(size_t cache_bytes = size_t{64} << 20);

  struct Progress {
    Status status = {};       // that Peek would return
    int64_t next_offset = 0;  // the records below are applied
    uint64_t records = 0;     // applied since Open
    uint64_t rebuilds = 0;    // how often the table was discarded since Open
  };

  // Opens what the directory has, and begins to apply records. The partition need not exist yet. `replicas` must
  // outlive the table. kRefused: the directory is in use, is in a log dir, or has the table of another partition.
  static Status Open(Replicas& replicas, const Options& options, std::unique_ptr<Table>& table);
  ~Table();  // calls Close, if that was not called
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // Linearizable reads, on the leader: they see every write that was acknowledged before the call, or fail. Each is a
  // Barrier, and then the Peek of the same name.
  Status Get(std::string_view key, std::chrono::milliseconds timeout, std::optional<std::string>& value) const;
  Status Scan(std::string_view prefix, std::chrono::milliseconds timeout, const Visitor& visit) const;
  Status ScanFrom(std::string_view prefix, std::string_view start, std::chrono::milliseconds timeout,
                  const Visitor& visit) const;

  // Gets the value of a key as of next_offset, on any replica. It may be old. nullopt: there is none. After an error
  // the table keeps trying. kUnavailable: it is loading. kNotFound: this broker has no such replica. kOutOfRange: the
  // log has deleted records that the table needs. kFailed: the log or the table's directory cannot be read or written.
  Status Peek(std::string_view key, std::optional<std::string>& value) const;
  // Visits the keys that begin with `prefix`, in byte order, until `visit` returns false. Fails as Peek does, also
  // halfway if the table is closed or loaded again. It sees the state at its start, and keeps the values that change
  // meanwhile. `visit` may take its time, and call the table. The views are valid until `visit` returns.
  Status PeekScan(std::string_view prefix, const Visitor& visit) const;
  // As PeekScan, without the keys below `start`. The next page begins at the last key plus '\0'.
  Status PeekScanFrom(std::string_view prefix, std::string_view start, const Visitor& visit) const;

  // Waits until the table has applied the record at `offset`, and is not loading; else kTimeout. The other errors of
  // Peek end the wait. With a timeout below 200 ms, it may take that long to check once.
  Status WaitFor(int64_t offset, std::chrono::milliseconds timeout) const;
  // As WaitFor, for all records in the leader's log. It also proves that this broker still leads, by one fetch of each
  // in-sync follower; calls that wait share these fetches. So each Peek after it sees every write that was acknowledged
  // before the call, and no append that had ended by then, however it ended, can appear later. Before a write that
  // depends on a read, pass `leader_epoch` in the AppendRequest. kNotLeader: this broker does not lead. kTimeout: it
  // may have been replaced, or the ISR is below min.insync.replicas.
  Status Barrier(std::chrono::milliseconds timeout, int32_t& leader_epoch) const;

  // The same two for an event loop. They return at once, and call `done` exactly once, as Replicas::Append does. That
  // may be after the table's Close or destructor, until the Replicas are closed.
  void AsyncWaitFor(int64_t offset, std::chrono::milliseconds timeout,
                    std::function<void(const Status& status)> done) const;
  void AsyncBarrier(std::chrono::milliseconds timeout, LeaderDone done) const;

  Progress progress() const;

  // Stops applying, and frees the directory. Calls that wait, and later ones, return kClosed.
  Status Close();

 private:
  explicit Table(std::unique_ptr<TableEngine> engine);
  std::unique_ptr<TableEngine> engine_;
  const int process_;  // a child of fork must leave the engine alone
};

}  // namespace slipstream
