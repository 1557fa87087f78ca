package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"math"
	"unsafe"
)

// ReadRequest is one partition of a Fetch request.
type ReadRequest struct {
	Partition     Partition
	Offset        int64
	BytesMax      int // the first batch may exceed it
	ReadCommitted bool
	LeaderEpoch   int32   // that the client takes for current; -1: none
	TopicID       TopicID // all 0: it is not checked
}

// Fetched has what a Fetch response says about a partition.
type Fetched struct {
	Batches                                   []byte
	LogStart, HighWatermark, LastStableOffset int64
	Aborted                                   []AbortedRange
}

// AbortedRange is a producer's records from FirstOffset up to its next abort marker.
type AbortedRange struct{ ProducerID, FirstOffset int64 }

// Read returns what the leader has now.
func (r *Replicas) Read(request ReadRequest) (Fetched, error) {
	fetched := Fetched{LogStart: -1, HighWatermark: -1, LastStableOffset: -1}
	err := r.request(request.Partition, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		c := C.slipstream_read_request{
			size: C.sizeof_slipstream_read_request, tag: tag, partition: request.Partition.toC(), topic_id: request.TopicID.toC(),
			flags:  C.SLIPSTREAM_LEADER_ONLY | C.SLIPSTREAM_CHECK_LEADER_EPOCH | flagIf(request.ReadCommitted, C.SLIPSTREAM_READ_COMMITTED),
			offset: C.int64_t(request.Offset), bytes_max: C.uint32_t(min(max(1, request.BytesMax), math.MaxInt32)), leader_epoch: C.int32_t(request.LeaderEpoch),
		}
		return C.slipstream_replicas_read(r.handle, &c, e)
	}, func(event *C.slipstream_event) {
		c := event.fetched
		fetched.Batches = C.GoBytes(unsafe.Pointer(c.batches), C.int(c.length))
		fetched.LogStart, fetched.HighWatermark, fetched.LastStableOffset = int64(c.log_start), int64(c.high_watermark), int64(c.last_stable_offset)
		for _, aborted := range unsafe.Slice(c.aborted, c.aborted_count) {
			fetched.Aborted = append(fetched.Aborted, AbortedRange{int64(aborted.producer_id), int64(aborted.first_offset)})
		}
	})
	return fetched, err
}

// ListedOffset has what a ListOffsets response says about a partition.
type ListedOffset struct {
	Offset, Timestamp int64
	LeaderEpoch       int32
}

// ListOffset takes the timestamp of a ListOffsets request, which may also mean the log's start or end.
func (r *Replicas) ListOffset(partition Partition, timestamp int64, readCommitted bool, leaderEpoch int32) (ListedOffset, error) {
	request := C.slipstream_offset_request{
		size: C.sizeof_slipstream_offset_request, flags: C.SLIPSTREAM_CHECK_LEADER_EPOCH | flagIf(readCommitted, C.SLIPSTREAM_READ_COMMITTED),
		partition: partition.toC(), timestamp: C.int64_t(timestamp), leader_epoch: C.int32_t(leaderEpoch),
	}
	listed := C.slipstream_listed_offset{size: C.sizeof_slipstream_listed_offset, offset: -1, timestamp: -1, leader_epoch: -1}
	err := r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_list_offset(r.handle, &request, &listed, e)
	})
	return ListedOffset{int64(listed.offset), int64(listed.timestamp), int32(listed.leader_epoch)}, err
}

// EpochEnd has what an OffsetForLeaderEpoch response says about a partition.
type EpochEnd struct {
	LeaderEpoch int32
	EndOffset   int64
}

// FindEpochEnd finds the log's highest leader epoch up to epoch, and where it ends.
func (r *Replicas) FindEpochEnd(partition Partition, epoch, leaderEpoch int32) (EpochEnd, error) {
	name, found, end := partition.toC(), C.int32_t(-1), C.int64_t(-1)
	err := r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_find_epoch_end(r.handle, &name, C.int32_t(epoch), C.int32_t(leaderEpoch), &found, &end, e)
	})
	return EpochEnd{int32(found), int64(end)}, err
}
