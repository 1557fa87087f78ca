package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"runtime"
	"unsafe"
)

// ReplicasMax limits the replicas of a partition.
const ReplicasMax = C.SLIPSTREAM_REPLICAS_MAX

// TopicID tells a topic from an earlier one of the same name.
type TopicID [16]byte

func (id TopicID) toC() [16]C.uint8_t { return *(*[16]C.uint8_t)(unsafe.Pointer(&id)) }

func topicIDFromC(c [16]C.uint8_t) TopicID { return *(*TopicID)(unsafe.Pointer(&c)) }

// State is a partition as the controller has it.
type State struct {
	Partition                   Partition
	TopicID                     TopicID
	Leader                      int32 // -1: none
	LeaderEpoch, PartitionEpoch int32
	Replicas, ISR               []int32
	MinISR                      int32
	Eligible, LastEligible      []int32
	EarlierReplicas             int32 // while a reassignment adds replicas: how many there were; else 0
}

func (s State) toC() C.slipstream_state {
	return C.slipstream_state{
		size: C.sizeof_slipstream_state, partition: s.Partition.toC(), topic_id: s.TopicID.toC(),
		leader: C.int32_t(s.Leader), leader_epoch: C.int32_t(s.LeaderEpoch), partition_epoch: C.int32_t(s.PartitionEpoch),
		replicas: idsToC(s.Replicas), isr: idsToC(s.ISR),
		min_isr: C.int32_t(s.MinISR), eligible: idsToC(s.Eligible), last_eligible: idsToC(s.LastEligible),
		earlier_replicas: C.int32_t(s.EarlierReplicas),
	}
}

func stateFromC(c *C.slipstream_state) *State {
	return &State{
		Partition: partitionFromC(&c.partition), TopicID: topicIDFromC(c.topic_id),
		Leader: int32(c.leader), LeaderEpoch: int32(c.leader_epoch), PartitionEpoch: int32(c.partition_epoch),
		Replicas: idsFromC(&c.replicas), ISR: idsFromC(&c.isr),
		MinISR: int32(c.min_isr), Eligible: idsFromC(&c.eligible), LastEligible: idsFromC(&c.last_eligible),
		EarlierReplicas: int32(c.earlier_replicas),
	}
}

// ISRChange is a change of the in-sync replicas that a leader wants.
type ISRChange struct {
	Partition                   Partition
	LeaderEpoch, PartitionEpoch int32
	ISR                         []int32
	BrokerEpochs                [ReplicasMax]int64 // of each member of ISR
	TopicID                     TopicID            // all 0: it is not checked
}

func (change ISRChange) toC() C.slipstream_isr_change {
	return C.slipstream_isr_change{
		size: C.sizeof_slipstream_isr_change, partition: change.Partition.toC(),
		leader_epoch: C.int32_t(change.LeaderEpoch), partition_epoch: C.int32_t(change.PartitionEpoch),
		isr: idsToC(change.ISR), broker_epochs: *(*[ReplicasMax]C.int64_t)(unsafe.Pointer(&change.BrokerEpochs)),
		topic_id: change.TopicID.toC(),
	}
}

func isrChangeFromC(c *C.slipstream_isr_change) ISRChange {
	return ISRChange{
		Partition: partitionFromC(&c.partition), LeaderEpoch: int32(c.leader_epoch), PartitionEpoch: int32(c.partition_epoch),
		ISR: idsFromC(&c.isr), BrokerEpochs: *(*[ReplicasMax]int64)(unsafe.Pointer(&c.broker_epochs)), TopicID: topicIDFromC(c.topic_id),
	}
}

// Stored is a broker's log of a partition. Pass all of it to elections.
type Stored struct {
	Broker      int32
	Partition   Partition
	TopicID     TopicID
	LogEnd      int64
	EpochStarts []EpochStart

	LogStart, HighWatermark int64
	LeaderEpoch             int32 // of its last record; -1: it has none
	Bytes                   uint64
	LogDir                  string
}

// EpochStart is the first offset of a leader epoch.
type EpochStart struct{ LeaderEpoch, Offset int64 }

// toC pins the array that the result points to, as cgo demands.
func (s Stored) toC(pinner *runtime.Pinner) C.slipstream_stored {
	starts := make([]C.slipstream_epoch_start, len(s.EpochStarts))
	for i, start := range s.EpochStarts {
		starts[i] = C.slipstream_epoch_start{leader_epoch: C.int64_t(start.LeaderEpoch), offset: C.int64_t(start.Offset)}
	}
	pinner.Pin(unsafe.SliceData(starts))
	return C.slipstream_stored{
		size: C.sizeof_slipstream_stored, broker_id: C.int32_t(s.Broker), partition: s.Partition.toC(),
		topic_id: s.TopicID.toC(), log_end: C.int64_t(s.LogEnd), high_watermark: C.int64_t(s.HighWatermark), leader_epoch: C.int32_t(s.LeaderEpoch),
		epoch_starts: unsafe.SliceData(starts), epoch_start_count: C.uint32_t(len(starts)),
	}
}

func storedFromC(c *C.slipstream_stored) Stored {
	stored := Stored{
		Broker: int32(c.broker_id), Partition: partitionFromC(&c.partition),
		TopicID: topicIDFromC(c.topic_id), LogEnd: int64(c.log_end), LogStart: int64(c.log_start), HighWatermark: int64(c.high_watermark),
		LeaderEpoch: int32(c.leader_epoch), Bytes: uint64(c.bytes), LogDir: C.GoString(c.log_dir),
	}
	for _, start := range unsafe.Slice(c.epoch_starts, c.epoch_start_count) {
		stored.EpochStarts = append(stored.EpochStarts, EpochStart{int64(start.leader_epoch), int64(start.offset)})
	}
	return stored
}

// idsToC keeps a count that is too high, so that the library refuses it.
func idsToC(ids []int32) C.slipstream_ids {
	c := C.slipstream_ids{count: C.uint32_t(len(ids))}
	for i, id := range ids[:min(len(ids), ReplicasMax)] {
		c.ids[i] = C.int32_t(id)
	}
	return c
}

func idsFromC(c *C.slipstream_ids) (ids []int32) {
	for _, id := range c.ids[:c.count] {
		ids = append(ids, int32(id))
	}
	return ids
}
