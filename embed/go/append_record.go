package slipstream

// #cgo noescape append_record
// #cgo nocallback append_record
// #include "bytes.h"
import "C"

import (
	"runtime"
	"sync"
	"unsafe"
)

// RecordRequest is one record for a partition. A nil Key or Value is null, which differs from no bytes.
// The fields from Acks on are those of AppendRequest.
type RecordRequest struct {
	Partition  Partition
	Key, Value []byte
	Timestamp  int64 // milliseconds since 1970; 0: now
	Headers    []Header

	Acks          Acks
	TimeoutMillis int32
	TopicID       TopicID
	LeaderEpoch   *int32
	Flush         bool
}

// AppendRecord returns the record's offset when all in-sync replicas have it, unless the request has AcksLeader.
// Records of several goroutines share a batch, and one that is refused fails alone. Offset -1: it was not appended,
// unless the disk has failed.
func (r *Replicas) AppendRecord(request RecordRequest) (offset int64, err error) {
	w := spareRecordWaiters.Get().(*recordWaiter)
	defer spareRecordWaiters.Put(w)
	if err := r.BeginAppendRecord(request, w.done); err != nil {
		return -1, err
	}
	result := <-w.result
	return result.offset, result.err
}

// BeginAppendRecord copies the record, and returns at once. Unless it fails, done gets the result of AppendRecord.
// Records keep the order of the calls. done runs on the goroutine of the callbacks, and must not wait; it may be nil.
func (r *Replicas) BeginAppendRecord(request RecordRequest, done func(offset int64, err error)) error {
	if err := request.Partition.check(); err != nil {
		return err
	}
	var headers []C.slipstream_header
	if len(request.Headers) > 0 {
		var pinner runtime.Pinner
		defer pinner.Unpin()
		headers = headersToC(request.Headers, &pinner)
	}

	tag := r.records.add(done)
	err := r.call(func(e *C.slipstream_error) C.slipstream_code {
		c := AppendRequest{
			Partition: request.Partition, Acks: request.Acks, TimeoutMillis: request.TimeoutMillis,
			TopicID: request.TopicID, LeaderEpoch: request.LeaderEpoch, Flush: request.Flush,
		}.toC(tag)
		return C.append_record(r.handle, &c, C.int64_t(request.Timestamp), charsOrNull(request.Key), C.size_t(len(request.Key)),
			charsOrNull(request.Value), C.size_t(len(request.Value)), unsafe.SliceData(headers), C.uint32_t(len(headers)), e)
	})
	if err != nil {
		r.records.take(tag)
	}
	return err
}

var noBytes C.char // an empty slice may point anywhere

func charsOrNull(bytes []byte) *C.char {
	if bytes != nil && len(bytes) == 0 {
		return &noBytes
	}
	return charsOf(bytes)
}

type recordResult struct {
	offset int64
	err    error
}

type recordWaiter struct {
	result chan recordResult
	done   func(int64, error)
}

var spareRecordWaiters = sync.Pool{New: func() any {
	result := make(chan recordResult, 1)
	return &recordWaiter{result, func(offset int64, err error) { result <- recordResult{offset, err} }}
}}

// recordTag marks the tag of a record. Its other bits are a place in openRecords.
const recordTag = 1 << 63

// openRecords has the done of each record that waits for its event.
type openRecords struct {
	lock  sync.Mutex
	dones []func(int64, error)
	free  []int // places in dones
}

func (o *openRecords) add(done func(int64, error)) C.uint64_t {
	o.lock.Lock()
	defer o.lock.Unlock()
	place := len(o.dones)
	if last := len(o.free) - 1; last >= 0 {
		place, o.free = o.free[last], o.free[:last]
	} else {
		o.dones = append(o.dones, nil)
	}
	o.dones[place] = done
	return recordTag | C.uint64_t(place)
}

func (o *openRecords) take(tag C.uint64_t) (done func(int64, error)) {
	o.lock.Lock()
	defer o.lock.Unlock()
	place := int(tag &^ recordTag)
	done, o.dones[place] = o.dones[place], nil
	o.free = append(o.free, place)
	return done
}

func (o *openRecords) report(event *C.slipstream_event) {
	if done := o.take(event.tag); done != nil {
		done(int64(event.appended.offset), errorOfEvent(event))
	}
}
