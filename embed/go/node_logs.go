package slipstream

// #cgo noescape append_to_node
// #cgo nocallback append_to_node
// #include "bytes.h"
import "C"

import (
	"context"
	"runtime"
	"time"
	"unsafe"
)

// Log creates a topic of one partition unless it exists, and waits until it has a leader.
// It gets three replicas, so this waits for three nodes; in a cluster of one it gets one.
func (n *Node) Log(ctx context.Context, name string) (Partition, error) {
	return Partition{Topic: name}, n.changeTopic(ctx, name, func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_create_log(n.handle, cString(name), timeout, e)
	})
}

// Append stores a record, and returns its offset. Records of several goroutines share a batch.
func (n *Node) Append(ctx context.Context, partition Partition, record Record) (offset int64, err error) {
	w := spareRecordWaiters.Get().(*recordWaiter)
	isAbandoned := false
	got, err := waitFor(ctx, Timeout, func() error { return n.BeginAppend(ctx, partition, record, w.done) }, w.result, &isAbandoned)
	if !isAbandoned {
		spareRecordWaiters.Put(w)
	}
	if err != nil {
		return -1, err
	}
	return got.offset, withCause(ctx, got.err)
}

// BeginAppend copies the record, and returns at once. Unless it fails, done gets the result of Append. Of the context only the
// deadline counts. Records keep the order of the calls. done runs on the node's goroutine, and must not wait; it may be nil.
func (n *Node) BeginAppend(ctx context.Context, partition Partition, record Record, done func(offset int64, err error)) error {
	var headers []C.slipstream_header
	if len(record.Headers) > 0 {
		var pinner runtime.Pinner
		defer pinner.Unpin()
		headers = headersToC(record.Headers, &pinner)
	}

	tag := n.records.add(done)
	err := n.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		name := partition.toC()
		return C.append_to_node(n.handle, tag, &name, C.int64_t(record.Timestamp), charsOrNull(record.Key), C.size_t(len(record.Key)),
			charsOrNull(record.Value), C.size_t(len(record.Value)), unsafe.SliceData(headers), C.uint32_t(len(headers)), timeoutOf(ctx), e)
	})
	if err != nil {
		n.records.take(tag)
	}
	return err
}

// Read returns about 1 MiB of committed records from offset on, and the offset to read next. If there are none, it waits for one,
// for at most wait.
func (n *Node) Read(ctx context.Context, partition Partition, offset int64, wait time.Duration) (records []Record, next int64, err error) {
	if err := partition.check(); err != nil {
		return nil, offset, err
	}
	if timeout := timeoutOf(ctx); timeout > 0 { // the other half is for finding the leader
		wait = min(wait, time.Duration(timeout)*time.Millisecond/2)
	}
	for end := time.Now().Add(wait); ; {
		records, next, err = n.readOnce(ctx, partition, offset, min(max(time.Until(end), 0), readWaitMax))
		if err != nil || next != offset || time.Until(end) <= 0 {
			return records, next, err
		}
	}
}

// The library cannot cancel a read, so one that nobody awaits must end soon.
const readWaitMax = 2 * time.Second

func (n *Node) readOnce(ctx context.Context, partition Partition, offset int64, wait time.Duration) (records []Record, next int64, err error) {
	timeout := timeoutOf(ctx)
	if timeout > 0 { // the library counts it after the wait
		timeout = max(1, timeout-durationToC(wait))
	}

	name, fetched := partition.toC(), Fetched{NextOffset: offset}
	err = n.await(ctx, Unavailable, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_begin_read(n.handle, tag, &name, C.int64_t(offset), durationToC(wait), timeout, e)
	}, func(event *C.slipstream_event) {
		fetched.Batches = C.GoBytes(unsafe.Pointer(event.batches.bytes), C.int(event.batches.length))
		fetched.NextOffset = int64(event.batches.next_offset)
	})
	if err == nil {
		records, err = fetched.Records(offset)
	}
	if err != nil {
		return nil, offset, err
	}
	return records, fetched.NextOffset, nil
}
