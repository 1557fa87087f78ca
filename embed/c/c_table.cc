// The functions of slipstream/c/table.h.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "embed/c/replicas_handle.h"

struct slipstream_table {
  std::shared_ptr<slipstream::c::SharedTable> shared;
  const pid_t process = ::getpid();
};

namespace slipstream::c {
namespace {

using OptionalValue = std::optional<std::string>;

slipstream_code CallTable(slipstream_table* table, slipstream_error* error, const auto& work) {
  return Call(error, [&] { NeedOwn(table, "table").shared->Use(work); });
}

// `read(table, key, value)` is a Get or a Peek.
slipstream_code ReadValue(slipstream_table* table, const char* key, size_t key_length, slipstream_bytes** value,
                          slipstream_error* error, const auto& read) {
  if (value != nullptr) *value = nullptr;
  return CallTable(table, error, [&](const Table& open, EventQueue&) {
    Need(value, "value");
    OptionalValue found;
    Check(read(open, ReadKey(key, key_length, "key"), found));
    *value = ShowValue(std::move(found));
  });
}

// `scan(table, prefix, start, visitor)` is a ScanFrom or a PeekScanFrom.
slipstream_code ReadEntries(slipstream_table* table, const slipstream_key_range* range, slipstream_entry_list** entries,
                            slipstream_error* error, const auto& scan) {
  struct Entry {
    slipstream_entry shown;
    std::string key, value;
  };
  if (entries != nullptr) *entries = nullptr;
  return CallTable(table, error, [&](const Table& open, EventQueue&) {
    Need(entries, "entries");
    const slipstream_key_range given = ReadStruct(range, "range");
    auto owner = std::make_unique<AllocatedList<slipstream_entry_list, Entry>>();
    const Table::Visitor add = [&](std::string_view key, std::string_view value) {
      Entry& entry = owner->Add();
      entry.key = key;
      entry.value = value;
      entry.shown = {{entry.key.data(), key.size()}, {entry.value.data(), value.size()}};
      return owner->shown()->count != given.limit;
    };
    Check(scan(open, ReadKey(given.prefix.data, given.prefix.length, "prefix.data"),
               ReadKey(given.start.data, given.start.length, "start.data"), add));
    *entries = owner.release()->shown();
  });
}

// `begin(table, done)` starts a wait. `done` has only two pointers, so a std::function allocates nothing for it.
slipstream_code BeginWait(slipstream_table* table, uint64_t tag, slipstream_error* error, const auto& begin) {
  return CallTable(table, error, [&](const Table& open, EventQueue& events) {
    auto event = std::make_unique<DoneEvent>(tag);
    begin(open, [queue = &events, waiting = event.get()](const Table::Status& status, int32_t leader_epoch = -1) {
      waiting->SetResult(status);
      waiting->listed.leader_epoch = leader_epoch;
      if (leader_epoch >= 0) waiting->shown()->listed = &waiting->listed;
      queue->PushAndWake(std::unique_ptr<Event>(waiting));
    });
    event.release();  // NOLINT(bugprone-unused-return-value): `done` owns it
  });
}

}  // namespace

extern "C" {

slipstream_code slipstream_table_open(slipstream_replicas* replicas, const slipstream_table_options* options,
                                      slipstream_table** table, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(table, "table");
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    const slipstream_table_options given = ReadStruct(options, "options");
    CheckFlags(given.flags, SLIPSTREAM_ON_ROCKSDB, "options");
    Table::Options wanted{.partition = ReadPartition(&given.partition)};
    if (given.directory != nullptr) wanted.directory = given.directory;
    if ((given.flags & SLIPSTREAM_ON_ROCKSDB) != 0) wanted.backend = handle.tables.RocksDb(given.cache_bytes);

    const std::shared_lock guard(handle.beginning);
    if (handle.is_closed) RefuseClosed();
    auto made = std::make_unique<slipstream_table>();
    std::unique_ptr<Table> opened;
    Check(Table::Open(*handle.replicas, wanted, opened));
    made->shared = handle.tables.Add(std::move(opened), handle.events);
    *table = made.release();
  });
}

slipstream_code slipstream_table_close(slipstream_table* table, slipstream_error* error) {
  return Call(error, [&] {
    if (!NeedOwn(table, "table").shared->Close()) RefuseClosed();
  });
}

void slipstream_table_free(slipstream_table* table) {
  if (table == nullptr || table->process != ::getpid()) return;
  table->shared->Close();
  delete table;
}

slipstream_code slipstream_table_get(slipstream_table* table, const char* key, size_t key_length, int32_t timeout_ms,
                                     slipstream_bytes** value, slipstream_error* error) {
  return ReadValue(table, key, key_length, value, error,
                   [&](const Table& open, std::string_view name, OptionalValue& found) {
                     return open.Get(name, ReadTimeout(timeout_ms), found);
                   });
}

slipstream_code slipstream_table_peek(slipstream_table* table, const char* key, size_t key_length,
                                      slipstream_bytes** value, slipstream_error* error) {
  return ReadValue(table, key, key_length, value, error, std::mem_fn(&Table::Peek));
}

slipstream_code slipstream_table_scan(slipstream_table* table, const slipstream_key_range* range, int32_t timeout_ms,
                                      slipstream_entry_list** entries, slipstream_error* error) {
  return ReadEntries(table, range, entries, error,
                     [&](const Table& open, std::string_view prefix, std::string_view start, const auto& visit) {
                       return open.ScanFrom(prefix, start, ReadTimeout(timeout_ms), visit);
                     });
}

slipstream_code slipstream_table_peek_scan(slipstream_table* table, const slipstream_key_range* range,
                                           slipstream_entry_list** entries, slipstream_error* error) {
  return ReadEntries(table, range, entries, error, std::mem_fn(&Table::PeekScanFrom));
}

slipstream_code slipstream_table_wait_for(slipstream_table* table, int64_t offset, int32_t timeout_ms,
                                          slipstream_error* error) {
  return CallTable(table, error,
                   [&](const Table& open, EventQueue&) { Check(open.WaitFor(offset, ReadTimeout(timeout_ms))); });
}

slipstream_code slipstream_table_barrier(slipstream_table* table, int32_t timeout_ms, int32_t* leader_epoch,
                                         slipstream_error* error) {
  if (leader_epoch != nullptr) *leader_epoch = -1;
  return CallTable(table, error, [&](const Table& open, EventQueue&) {
    Check(open.Barrier(ReadTimeout(timeout_ms), Need(leader_epoch, "leader_epoch")));
  });
}

slipstream_code slipstream_table_begin_wait_for(slipstream_table* table, uint64_t tag, int64_t offset,
                                                int32_t timeout_ms, slipstream_error* error) {
  return BeginWait(table, tag, error,
                   [&](const Table& open, auto done) { open.AsyncWaitFor(offset, ReadTimeout(timeout_ms), done); });
}

slipstream_code slipstream_table_begin_barrier(slipstream_table* table, uint64_t tag, int32_t timeout_ms,
                                               slipstream_error* error) {
  return BeginWait(table, tag, error,
                   [&](const Table& open, auto done) { open.AsyncBarrier(ReadTimeout(timeout_ms), done); });
}

slipstream_code slipstream_table_describe(slipstream_table* table, slipstream_table_progress* progress,
                                          slipstream_error* error) {
  return CallTable(table, error, [&](const Table& open, EventQueue&) {
    const Table::Progress now = open.progress();
    WriteStruct({.code = CodeOf(now.status.code),
                 .next_offset = now.next_offset,
                 .records = now.records,
                 .rebuilds = now.rebuilds},
                progress, "progress");
  });
}

}  // extern "C"
}  // namespace slipstream::c
