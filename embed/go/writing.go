package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"runtime"
	"unsafe"
)

// AppendRequest is one partition of a Produce request.
type AppendRequest struct {
	Partition       Partition
	Batch           []byte // gets its offsets and leader epoch
	AcksAll         bool
	TimeoutMillis   int32
	TransactionalID *string
	Version         int16   // of the request
	TopicID         TopicID // all 0: it is not checked
}

// Appended says where a batch is in the log.
type Appended struct{ Offset, LogAppendTime, LogStart int64 }

// Append returns when this log has the batch, or with AcksAll when all in-sync replicas have it.
func (r *Replicas) Append(request AppendRequest) (appended Appended, err error) {
	var transactionalID *C.char
	if request.TransactionalID != nil {
		if err := checkTexts(*request.TransactionalID); err != nil {
			return appended, err
		}
		transactionalID = cString(*request.TransactionalID)
	}
	batch := unsafe.SliceData(request.Batch)
	var pinner runtime.Pinner
	pinner.Pin(batch) // the library borrows it until the event, and makes no copy
	defer pinner.Unpin()
	err = r.request(request.Partition, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		c := C.slipstream_append_request{
			size: C.sizeof_slipstream_append_request, flags: C.SLIPSTREAM_BORROW | flagIf(!request.AcksAll, C.SLIPSTREAM_ACKS_LEADER),
			tag: tag, partition: request.Partition.toC(), timeout_ms: C.int32_t(max(1, request.TimeoutMillis)), version: C.int32_t(request.Version),
			topic_id: request.TopicID.toC(),
		}
		return C.slipstream_replicas_append(r.handle, &c, unsafe.Pointer(batch), C.size_t(len(request.Batch)), transactionalID, e)
	}, func(event *C.slipstream_event) {
		appended = Appended{int64(event.appended.offset), int64(event.appended.log_append_time), int64(event.appended.log_start)}
	})
	return appended, err
}

// DeleteRecords deletes the records below offset; -1: below the high watermark.
func (r *Replicas) DeleteRecords(partition Partition, offset int64) error {
	name := partition.toC()
	return r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_delete_records(r.handle, &name, C.int64_t(offset), e)
	})
}

// TransactionCheck asks whether a producer has added a partition to its open transaction.
type TransactionCheck struct {
	ID              uint64 // for AnswerCheck
	Partition       Partition
	TransactionalID string
	ProducerID      int64
	ProducerEpoch   int16
}

func transactionCheckFromC(c *C.slipstream_transaction_check) TransactionCheck {
	return TransactionCheck{uint64(c.id), partitionFromC(&c.partition), C.GoString(c.transactional_id), int64(c.producer_id), int16(c.producer_epoch)}
}

// AnswerCheck passes the coordinator's error code to the Append that waits for it; 0: it may go on.
func (r *Replicas) AnswerCheck(id uint64, kafkaError int16) error {
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_answer(r.handle, C.uint64_t(id), C.int32_t(kafkaError), e)
	})
}

// Marker ends a transaction in one partition.
type Marker struct {
	Partition        Partition
	ProducerID       int64
	ProducerEpoch    int16
	Commit           bool
	CoordinatorEpoch int32
}

// WriteMarker returns when all in-sync replicas have the marker.
func (r *Replicas) WriteMarker(marker Marker) error {
	return r.request(marker.Partition, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		c := C.slipstream_marker_request{
			size: C.sizeof_slipstream_marker_request, flags: flagIf(marker.Commit, C.SLIPSTREAM_COMMIT), tag: tag, partition: marker.Partition.toC(),
			producer_id: C.int64_t(marker.ProducerID), producer_epoch: C.int32_t(marker.ProducerEpoch), coordinator_epoch: C.int32_t(marker.CoordinatorEpoch),
		}
		return C.slipstream_replicas_write_marker(r.handle, &c, e)
	}, func(*C.slipstream_event) {})
}
