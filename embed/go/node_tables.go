package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"runtime"
	"unsafe"
)

// NodeTable is one partition of a table. Each read sees all writes that were acknowledged before the call.
type NodeTable struct {
	node      *Node
	Partition Partition
}

// Table does what Log does, for a topic with cleanup.policy=compact.
func (n *Node) Table(ctx context.Context, name string) (NodeTable, error) {
	return n.TableOf(Partition{Topic: name}), n.changeTopic(ctx, name, func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_create_table(n.handle, cString(name), timeout, e)
	})
}

// TableOf names a partition of a table that exists, and waits for nothing.
func (n *Node) TableOf(partition Partition) NodeTable { return NodeTable{n, partition} }

func charsOfText(text string) *C.char { return (*C.char)(unsafe.Pointer(unsafe.StringData(text))) }

func entriesFromC(page *C.slipstream_page) (entries []Entry, hasMore bool) {
	for _, entry := range unsafe.Slice(page.entries, page.count) {
		entries = append(entries, Entry{bytesFromC(entry.key), bytesFromC(entry.value)})
	}
	return entries, page.has_more != 0
}

func valueOfEvent(event *C.slipstream_event) []byte {
	if event.page.count == 0 {
		return nil
	}
	return bytesFromC(event.page.entries.value)
}

// Get returns the value of a key; nil: there is none.
func (t NodeTable) Get(ctx context.Context, key string) (value []byte, err error) {
	if err := t.Partition.check(); err != nil {
		return nil, err
	}
	name := t.Partition.toC()
	err = t.node.await(ctx, Unavailable, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_begin_get(t.node.handle, tag, &name, charsOfText(key), C.size_t(len(key)), timeoutOf(ctx), e)
	}, func(event *C.slipstream_event) { value = valueOfEvent(event) })
	return value, err
}

// Scan yields entries in the byte order of their keys, and ends after an error. Each MiB of them is of one state.
func (t NodeTable) Scan(ctx context.Context, keys KeyRange) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for rest := keys; ; {
			entries, hasMore, err := t.page(ctx, rest)
			if err != nil {
				yield(Entry{}, err)
				return
			}
			if hasMore {
				rest.Start = []byte(string(entries[len(entries)-1].Key) + "\x00")
			}
			for _, entry := range entries {
				if rest.Limit--; !yield(entry, nil) || rest.Limit == 0 {
					return
				}
			}
			if !hasMore {
				return
			}
		}
	}
}

func (t NodeTable) page(ctx context.Context, keys KeyRange) (entries []Entry, hasMore bool, err error) {
	if err := t.Partition.check(); err != nil {
		return nil, false, err
	}
	var pinner runtime.Pinner
	defer pinner.Unpin()
	name, given := t.Partition.toC(), keys.toC(&pinner)
	err = t.node.await(ctx, Unavailable, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_begin_scan(t.node.handle, tag, &name, &given, timeoutOf(ctx), e)
	}, func(event *C.slipstream_event) { entries, hasMore = entriesFromC(event.page) })
	return entries, hasMore, err
}

// Tx reads and writes the keys of one Update. Only the goroutine of its function may use it, and only during that function.
type Tx struct {
	ctx    context.Context
	node   *Node
	handle *C.slipstream_transaction
	err    error
}

// Update runs function, and stores all its writes at once if each key that it has read still has that value. Otherwise it runs it
// again, so function must have no other effects. If function returns an error, Update writes nothing, and returns that error once
// the values that led to it are confirmed.
func (t NodeTable) Update(ctx context.Context, function func(tx *Tx) error) error {
	var handle *C.slipstream_transaction
	name := t.Partition.toC()
	err := t.node.callFor(t.Partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_transaction_new(t.node.handle, &name, timeoutOf(ctx), &handle, e)
	})
	if err != nil {
		return err
	}
	tx := &Tx{ctx: ctx, node: t.node, handle: handle}
	defer func() {
		C.slipstream_free(unsafe.Pointer(tx.handle))
		tx.handle = nil
	}()

	for {
		refusal := function(tx)
		if refusal != nil {
			tx.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_transaction_drop_writes(handle, e) })
		}
		if tx.err != nil {
			return tx.err
		}
		err := t.node.await(ctx, Timeout, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_transaction_begin_commit(handle, tag, e)
		}, nil)
		if failure, ok := errors.AsType[*Error](err); !ok || failure.Code != Stale {
			return cmp.Or(err, refusal)
		}
	}
}

func (tx *Tx) call(function func(*C.slipstream_error) C.slipstream_code) {
	if tx.err == nil {
		tx.err = call(function)
	}
}

// Get returns the value of a key; nil: there is none. It sees this run's own writes. Other values may be old, and need not fit
// together: then the function runs again. After a failure it returns nil, and Update returns the error.
func (tx *Tx) Get(key string) (value []byte) {
	var isKnown C.bool
	var known *C.slipstream_bytes
	tx.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_transaction_try_get(tx.handle, charsOfText(key), C.size_t(len(key)), &isKnown, &known, e)
	})
	if bool(isKnown) || tx.err != nil {
		defer C.slipstream_free(unsafe.Pointer(known))
		return valueFromC(known)
	}
	tx.err = tx.node.await(tx.ctx, Unavailable, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_transaction_begin_get(tx.handle, tag, charsOfText(key), C.size_t(len(key)), e)
	}, func(event *C.slipstream_event) { value = valueOfEvent(event) })
	return value
}

// Put gives a key a value. A nil value is an empty one.
func (tx *Tx) Put(key string, value []byte) {
	if value == nil {
		value = []byte{}
	}
	tx.set(key, value)
}

// Delete takes a key's value away.
func (tx *Tx) Delete(key string) { tx.set(key, nil) }

func (tx *Tx) set(key string, value []byte) {
	tx.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_transaction_set(tx.handle, charsOfText(key), C.size_t(len(key)), charsOrNull(value), C.size_t(len(value)), e)
	})
}
