package slipstream

// #include "bytes.h"
import "C"

import (
	"runtime"
	"slices"
	"unsafe"
)

// Acks says which replicas must have a batch before Append returns.
type Acks int32

const (
	// AcksAll waits for all in-sync replicas. By default these are at least two, and the batch is on their disks.
	AcksAll Acks = iota
	// AcksLeader waits for this broker alone, so an election may lose the batch.
	AcksLeader
)

// AppendRequest is one partition of a Produce request.
type AppendRequest struct {
	Partition       Partition
	Batch           []byte // is only read, so requests may share it
	Acks            Acks
	TimeoutMillis   int32 // 0: 30 seconds
	TransactionalID *string
	Version         int16   // of the request; 0: 11
	TopicID         TopicID // all 0: it is not checked
	LeaderEpoch     *int32  // that the caller takes for current; nil: it is not checked
	Flush           bool    // wait for an fsync of the leader's log, whatever flush.messages says
}

// check refuses a request that C is unable to hold.
func (request AppendRequest) check() error {
	if request.TransactionalID != nil {
		if err := checkTexts(*request.TransactionalID); err != nil {
			return err
		}
	}
	return request.Partition.check()
}

func (request AppendRequest) toC(tag C.uint64_t) C.slipstream_append_request {
	return C.slipstream_append_request{
		size: C.sizeof_slipstream_append_request, leader_epoch: epochToC(request.LeaderEpoch),
		flags: C.SLIPSTREAM_BORROW | C.SLIPSTREAM_CHECK_LEADER_EPOCH | flagIf(request.Acks == AcksLeader, C.SLIPSTREAM_ACKS_LEADER) | flagIf(request.Flush, C.SLIPSTREAM_FLUSH),
		tag:   tag, partition: request.Partition.toC(), timeout_ms: timeoutToC(request.TimeoutMillis), version: C.int32_t(request.Version),
		topic_id: request.TopicID.toC(),
	}
}

// pinBatch lets the library borrow the batch until the event, so that it makes no copy.
func (request AppendRequest) pinBatch(pinner *runtime.Pinner) C.slipstream_append_batch {
	bytes := unsafe.SliceData(request.Batch)
	pinner.Pin(bytes)
	batch := C.slipstream_append_batch{bytes: unsafe.Pointer(bytes), length: C.size_t(len(request.Batch))}
	if request.TransactionalID != nil {
		batch.transactional_id = pinnedString(*request.TransactionalID, pinner)
	}
	return batch
}

// Appended says where a batch is in the log, also after an error such as Timeout.
type Appended struct {
	Offset        int64 // of the first record; -1: nothing was appended
	LogAppendTime int64 // -1: the records keep their own timestamps
	LogStart      int64

	invalidRecords *[]int32 // a pointer, so that Appended can be compared
}

var nothingAppended = Appended{Offset: -1, LogAppendTime: -1, LogStart: -1}

// InvalidRecords returns the indexes of the records for which the batch was refused.
func (a Appended) InvalidRecords() []int32 {
	if a.invalidRecords == nil {
		return nil
	}
	return *a.invalidRecords
}

func appendedFromC(c *C.slipstream_appended) Appended {
	appended := Appended{Offset: int64(c.offset), LogAppendTime: int64(c.log_append_time), LogStart: int64(c.log_start)}
	if c.invalid_record_count > 0 {
		indexes := slices.Clone(unsafe.Slice((*int32)(c.invalid_records), c.invalid_record_count))
		appended.invalidRecords = &indexes
	}
	return appended
}

// Append returns when all in-sync replicas have the batch, unless the request has AcksLeader.
func (r *Replicas) Append(request AppendRequest) (appended Appended, err error) {
	appended = nothingAppended
	if err := request.check(); err != nil {
		return appended, err
	}
	var pinner runtime.Pinner
	defer pinner.Unpin()
	batch := request.pinBatch(&pinner)
	err = r.request(request.Partition, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		c := request.toC(tag)
		return C.append_bytes(r.handle, &c, (*C.char)(batch.bytes), batch.length, batch.transactional_id, e)
	}, func(event *C.slipstream_event) {
		appended = appendedFromC(event.appended)
	})
	return appended, err
}

// DeleteRecords deletes the records below offset; -1: below the high watermark.
// It succeeds once all in-sync replicas have stored the new log start, and waits 30 seconds for that.
func (r *Replicas) DeleteRecords(partition Partition, offset int64) error {
	name := partition.toC()
	return r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_delete_records(r.handle, &name, C.int64_t(offset), e)
	})
}

// DeleteRecordsConfirmed is DeleteRecords for a client's request, and returns the low watermark. A timeout of 0 means 30 seconds.
func (r *Replicas) DeleteRecordsConfirmed(partition Partition, offset int64, timeoutMillis int32) (int64, error) {
	name, lowWatermark := partition.toC(), C.int64_t(-1)
	err := r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_delete_records_confirmed(r.handle, &name, C.int64_t(offset), timeoutToC(timeoutMillis), &lowWatermark, e)
	})
	return int64(lowWatermark), err
}

// TransactionCheck asks whether a producer has added a partition to its open transaction.
type TransactionCheck struct {
	ID              uint64 // for AnswerCheck
	Partition       Partition
	TransactionalID string
	ProducerID      int64
	ProducerEpoch   int16
	Add             bool // the coordinator must add the partition, because from Produce version 12 on clients do not
}

func transactionCheckFromC(c *C.slipstream_transaction_check) TransactionCheck {
	return TransactionCheck{uint64(c.id), partitionFromC(&c.partition), C.GoString(c.transactional_id), int64(c.producer_id), int16(c.producer_epoch), c.add != 0}
}

// AnswerCheck passes the coordinator's error code to the Append that waits for it; 0: it may go on.
func (r *Replicas) AnswerCheck(id uint64, kafkaError int16) error {
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_answer(r.handle, C.uint64_t(id), C.int32_t(kafkaError), e)
	})
}

// Marker ends a transaction in one partition.
type Marker struct {
	Partition          Partition
	ProducerID         int64
	ProducerEpoch      int16
	Commit             bool
	CoordinatorEpoch   int32
	TransactionVersion int8 // from 2 on, each marker must raise the producer's epoch
}

// WriteMarker returns when all in-sync replicas have the marker.
func (r *Replicas) WriteMarker(marker Marker) error {
	return r.request(marker.Partition, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		c := C.slipstream_marker_request{
			size: C.sizeof_slipstream_marker_request, flags: flagIf(marker.Commit, C.SLIPSTREAM_COMMIT), tag: tag, partition: marker.Partition.toC(),
			producer_id: C.int64_t(marker.ProducerID), producer_epoch: C.int32_t(marker.ProducerEpoch), coordinator_epoch: C.int32_t(marker.CoordinatorEpoch),
			transaction_version: C.int32_t(marker.TransactionVersion),
		}
		return C.slipstream_replicas_write_marker(r.handle, &c, e)
	}, func(*C.slipstream_event) {})
}
