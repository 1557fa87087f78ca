package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"cmp"
	"math"
	"runtime"
	"slices"
	"time"
)

// TableOptions say which partition a Table keeps, and where.
type TableOptions struct {
	Partition  Partition
	Directory  string // of this table alone, outside the log dir; "": it is built from the log at each OpenTable
	OnRocksDB  bool   // for tables that exceed memory; it needs a Directory
	CacheBytes uint64 // that all tables of a broker on RocksDB share, as the first one sets it; 0: 64 MiB
}

// Table has the last value of each key of a partition. Write with Append; a record with a nil Value deletes its key.
// Several goroutines may use it at the same time. A timeout of 0 means 30 seconds. <slipstream/table.h> has more.
type Table struct {
	calls
	handle   *C.slipstream_table
	replicas *Replicas // whose events end the waits
}

// OpenTable begins to apply the committed records of this broker's replica. Call it on each broker; the partition need not exist yet.
func (r *Replicas) OpenTable(options TableOptions) (*Table, error) {
	if err := checkTexts(options.Directory); err != nil {
		return nil, err
	}
	var pinner runtime.Pinner
	defer pinner.Unpin()
	c := C.slipstream_table_options{
		size: C.sizeof_slipstream_table_options, flags: flagIf(options.OnRocksDB, C.SLIPSTREAM_ON_ROCKSDB), partition: options.Partition.toC(),
		directory: pinnedString(options.Directory, &pinner), cache_bytes: C.size_t(options.CacheBytes),
	}

	var handle *C.slipstream_table
	err := r.callFor(options.Partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_table_open(r.handle, &c, &handle, e)
	})
	if err != nil {
		return nil, err
	}
	return &Table{calls: calls{hasHandle: true}, handle: handle, replicas: r}, nil
}

// Close stops applying records, and frees the directory. Calls that wait, and later ones, fail with Closed.
func (t *Table) Close() {
	t.inUse.Lock()
	defer t.inUse.Unlock()
	C.slipstream_table_free(t.handle)
	t.handle, t.hasHandle = nil, false
}

// Get returns the value of a key on the leader; nil: there is none. It sees every write that was acknowledged before the call, or fails.
func (t *Table) Get(key []byte, timeout time.Duration) ([]byte, error) {
	if _, err := t.Barrier(timeout); err != nil {
		return nil, err
	}
	return t.Peek(key)
}

// Scan returns entries in the byte order of their keys, with the promise of Get.
func (t *Table) Scan(keys KeyRange, timeout time.Duration) ([]Entry, error) {
	if _, err := t.Barrier(timeout); err != nil {
		return nil, err
	}
	return t.PeekScan(keys)
}

// Peek is Get for any replica. The value may be old, unless Barrier has come first.
func (t *Table) Peek(key []byte) ([]byte, error) {
	return resultOf(&t.calls, func(value **C.slipstream_bytes, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_table_peek(t.handle, charsOf(key), C.size_t(len(key)), value, e)
	}, valueFromC)
}

func valueFromC(value *C.slipstream_bytes) []byte {
	if value == nil {
		return nil
	}
	return bytesFromC(*value)
}

// KeyRange selects the entries of a scan. Its zero value selects all.
type KeyRange struct {
	Prefix []byte
	Start  []byte // no key is below it. The next page begins at the last key plus a zero byte
	Limit  int    // the most entries; 0: all
}

func (keys KeyRange) toC(pinner *runtime.Pinner) C.slipstream_key_range {
	return C.slipstream_key_range{
		size: C.sizeof_slipstream_key_range, limit: C.uint32_t(min(max(0, keys.Limit), math.MaxInt32)),
		// Copies, because cgo checks the whole allocation that a field points to.
		prefix: bytesToC(slices.Clone(keys.Prefix), pinner), start: bytesToC(slices.Clone(keys.Start), pinner),
	}
}

// Entry is a key with its value.
type Entry struct{ Key, Value []byte }

// PeekScan is Scan for any replica. The entries are all of one state, which may be old.
func (t *Table) PeekScan(keys KeyRange) ([]Entry, error) {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	c := keys.toC(&pinner)
	return resultOf(&t.calls, func(list **C.slipstream_entry_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_table_peek_scan(t.handle, &c, list, e)
	}, func(list *C.slipstream_entry_list) []Entry {
		return listFromC(list.items, list.count, func(entry *C.slipstream_entry) Entry {
			return Entry{bytesFromC(entry.key), bytesFromC(entry.value)}
		})
	})
}

// WaitFor returns once the table has applied the record at offset, on any replica.
func (t *Table) WaitFor(offset int64, timeout time.Duration) error {
	_, err := t.wait(func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_table_begin_wait_for(t.handle, tag, C.int64_t(offset), waitToC(timeout), e)
	})
	return err
}

// Barrier proves that this broker leads, and returns once the table has all of its log. Each Peek after it has the promise of Get.
// Pass leaderEpoch in an AppendRequest that depends on such a Peek.
func (t *Table) Barrier(timeout time.Duration) (leaderEpoch int32, err error) {
	return t.wait(func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_table_begin_barrier(t.handle, tag, waitToC(timeout), e)
	})
}

// waitToC keeps 0, which asks for the default. A negative timeout has passed already.
func waitToC(timeout time.Duration) C.int32_t {
	return timeoutToC(int32(durationToC(timeout)))
}

// wait blocks only its goroutine, and does not keep Close waiting.
func (t *Table) wait(begin func(C.uint64_t, *C.slipstream_error) C.slipstream_code) (leaderEpoch int32, err error) {
	leaderEpoch = NoEpoch
	var result error
	tag := t.replicas.newTag()
	start := func() error {
		return t.call(func(e *C.slipstream_error) C.slipstream_code { return begin(tag, e) })
	}
	err = t.replicas.awaitEvents(tag, 1, start, func(_ int, event *C.slipstream_event) {
		if result = errorOfEvent(event); event.listed != nil {
			leaderEpoch = int32(event.listed.leader_epoch)
		}
	})
	return leaderEpoch, cmp.Or(err, result)
}

// TableProgress says how far a Table is.
type TableProgress struct {
	Serves     bool   // otherwise Peek says why not
	NextOffset int64  // the records below are applied
	Records    uint64 // applied since OpenTable
	Rebuilds   uint64 // how often the table was discarded since then
}

// Progress waits for nothing.
func (t *Table) Progress() (TableProgress, error) {
	c := C.slipstream_table_progress{size: C.sizeof_slipstream_table_progress, code: C.SLIPSTREAM_CLOSED}
	err := t.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_table_describe(t.handle, &c, e) })
	return TableProgress{c.code == C.SLIPSTREAM_OK, int64(c.next_offset), uint64(c.records), uint64(c.rebuilds)}, err
}
