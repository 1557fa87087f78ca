// A part of <slipstream/slipstream.h>: the last value of each key of a partition, on any of its replicas. A function
// does what the one of the same name in <slipstream/table.h> does. A `timeout_ms` of 0 means 30 seconds.
#ifndef SLIPSTREAM_C_TABLE_H
#define SLIPSTREAM_C_TABLE_H

#include "slipstream/c/replicas.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_table slipstream_table;

// For tables that exceed memory; it needs a directory. SLIPSTREAM_REFUSED: the library was built without RocksDB.
enum { SLIPSTREAM_ON_ROCKSDB = 1 };
typedef struct slipstream_table_options {
  uint32_t size;
  uint32_t flags;  // ON_ROCKSDB
  slipstream_partition partition;
  const char* directory;  // of this table alone, outside the log dirs; NULL: it is built from the log at each open
  size_t cache_bytes;     // that all tables of a broker on RocksDB share, as the first one sets it; 0: 64 MiB
} slipstream_table_options;
// Open one on each broker. The partition need not exist yet. Closing or freeing the replicas closes their tables too.
SLIPSTREAM_RESULT slipstream_table_open(slipstream_replicas* replicas, const slipstream_table_options* options,
                                        slipstream_table** table, slipstream_error* error);
// Stops applying records, and frees the directory. Calls that wait, and later ones, get SLIPSTREAM_CLOSED.
SLIPSTREAM_RESULT slipstream_table_close(slipstream_table* table, slipstream_error* error);
// Closes it if nobody did. NULL has no effect.
void slipstream_table_free(slipstream_table* table);

typedef struct slipstream_key_range {
  uint32_t size;
  uint32_t limit;           // the most entries; 0: all
  slipstream_bytes prefix;  // of the keys
  slipstream_bytes start;   // no key is below it. The next page begins at the last key plus a zero byte
} slipstream_key_range;
typedef struct slipstream_entry {
  slipstream_bytes key, value;
} slipstream_entry;
typedef struct slipstream_entry_list {
  size_t count;
  const slipstream_entry* const* items;  // in the byte order of their keys, all of one state
} slipstream_entry_list;

// Linearizable reads, on the leader: they see every write that was acknowledged before the call, or fail. They block.
// `*value` is NULL if the key has none. Free the results with slipstream_free.
SLIPSTREAM_RESULT slipstream_table_get(slipstream_table* table, const char* key, size_t key_length, int32_t timeout_ms,
                                       slipstream_bytes** value, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_table_scan(slipstream_table* table, const slipstream_key_range* range, int32_t timeout_ms,
                                        slipstream_entry_list** entries, slipstream_error* error);
// Reads on any replica, which may return old values unless a barrier has come first.
SLIPSTREAM_RESULT slipstream_table_peek(slipstream_table* table, const char* key, size_t key_length,
                                        slipstream_bytes** value, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_table_peek_scan(slipstream_table* table, const slipstream_key_range* range,
                                             slipstream_entry_list** entries, slipstream_error* error);

// Waits until the table has applied the record at `offset`.
SLIPSTREAM_RESULT slipstream_table_wait_for(slipstream_table* table, int64_t offset, int32_t timeout_ms,
                                            slipstream_error* error);
// Proves that this broker leads, and waits until the table has all of its log. Each peek after it is linearizable. Pass
// `leader_epoch` in an append that depends on such a peek.
SLIPSTREAM_RESULT slipstream_table_barrier(slipstream_table* table, int32_t timeout_ms, int32_t* leader_epoch,
                                           slipstream_error* error);
// These two return at once. If they return SLIPSTREAM_OK, exactly one SLIPSTREAM_EVENT_DONE with `tag` follows among
// the events of the table's replicas. That of a barrier has `listed`, with its leader_epoch.
SLIPSTREAM_RESULT slipstream_table_begin_wait_for(slipstream_table* table, uint64_t tag, int64_t offset,
                                                  int32_t timeout_ms, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_table_begin_barrier(slipstream_table* table, uint64_t tag, int32_t timeout_ms,
                                                 slipstream_error* error);

typedef struct slipstream_table_progress {
  uint32_t size;         // the caller sets it
  slipstream_code code;  // that a peek would return
  int64_t next_offset;   // the records below are applied
  uint64_t records;      // applied since the table was opened
  uint64_t rebuilds;     // how often it was discarded since then
} slipstream_table_progress;
SLIPSTREAM_RESULT slipstream_table_describe(slipstream_table* table, slipstream_table_progress* progress,
                                            slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
