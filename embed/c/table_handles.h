// The tables of one slipstream_replicas. A Table must end before its Replicas, but a caller may free their handles in
// any order, as a garbage collector does. So the replicas close their tables first.
#pragma once

#include <memory>
#include <mutex>
#include <shared_mutex>
#include <vector>

#include "embed/c/event_queue.h"
#include "slipstream/table.h"

namespace slipstream::c {

// Any thread may call its functions.
class SharedTable {
 public:
  SharedTable(std::unique_ptr<Table> table, EventQueue& events) : table_(std::move(table)), events_(events) {}

  // Calls `work(table, events of its replicas)`. Throws a Failure if the table is closed.
  void Use(const auto& work) {
    const std::shared_lock guard(in_use_);
    if (table_ == nullptr) RefuseClosed();
    work(*table_, events_);
  }
  // Ends the calls that wait, and then the table. Returns false if it was closed already.
  bool Close();

 private:
  std::shared_mutex in_use_;
  std::unique_ptr<Table> table_;
  EventQueue& events_;  // valid as long as `table_` is set
};

// Any thread may call its functions.
class TableHandles {
 public:
  std::shared_ptr<SharedTable> Add(std::unique_ptr<Table> table, EventQueue& events);
  void CloseAll();                             // REQUIRES: no Add follows
  Table::Backend RocksDb(size_t cache_bytes);  // the same for all calls; throws a Failure in a build without it

 private:
  std::mutex mutex_;
  std::vector<std::shared_ptr<SharedTable>> tables_;
  Table::Backend rocksdb_;
};

}  // namespace slipstream::c
