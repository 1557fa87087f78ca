package slipstream

// #include <slipstream/slipstream.h>
import "C"

import "unsafe"

// Role says whether a replica leads or follows.
type Role int32

// <slipstream/c/states.h> explains the values.
const (
	RoleNone     Role = C.SLIPSTREAM_ROLE_NONE
	RoleLeader   Role = C.SLIPSTREAM_ROLE_LEADER
	RoleFollower Role = C.SLIPSTREAM_ROLE_FOLLOWER
)

// Replica is a partition as this broker has it.
type Replica struct {
	Role                            Role
	State                           State // the last one given, with later changes of the ISR
	LogStart, LogEnd, HighWatermark int64
	FollowerEnds                    map[int32]int64 // on the leader: the log end of each replica that it knows, by broker id
	Trouble                         string          // why it has failed, as in Notice; "": it has not. With "missed-tombstones" it still works
}

func replicaFromC(c *C.slipstream_replica) Replica {
	replica := Replica{
		Role: Role(c.role), State: *stateFromC(c.state), FollowerEnds: map[int32]int64{}, Trouble: C.GoString(c.trouble),
		LogStart: int64(c.log_start), LogEnd: int64(c.log_end), HighWatermark: int64(c.high_watermark),
	}
	for i, broker := range replica.State.Replicas {
		if end := c.follower_ends[i]; end >= 0 {
			replica.FollowerEnds[broker] = int64(end)
		}
	}
	return replica
}

// List returns all replicas that a state has named.
func (r *Replicas) List() ([]Replica, error) {
	var list *C.slipstream_replica_list
	err := r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_list(r.handle, &list, e)
	})
	if err != nil {
		return nil, err
	}
	defer C.slipstream_free(unsafe.Pointer(list))
	return listFromC(list.items, list.count, replicaFromC), nil
}

// Counters are the metrics of a broker's replicas.
type Counters struct {
	// Since Open.
	Appends, AppendedBytes, FailedAppends   uint64
	Reads, ReadBytes, FailedReads           uint64
	ReplicationBytesIn, ReplicationBytesOut uint64
	ISRShrinks, ISRExpansions               uint64

	// Now.
	Leaders, Followers                           uint64
	UnderReplicated, UnderMinISR, FailedReplicas uint64
	FollowerLagMax                               uint64 // in offsets
	WaitingAppends, WaitingReads                 uint64

	// Of a Member. An outage begins when no controller has replied for its SessionTimeout.
	ControllerOutages uint64 // since OpenMember
	WithoutController uint64 // 1 during an outage
}

// Counters returns the current metrics.
func (r *Replicas) Counters() (Counters, error) {
	c := C.slipstream_counters{size: C.sizeof_slipstream_counters}
	err := r.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_counters(r.handle, &c, e) })
	return Counters{
		Appends: uint64(c.appends), AppendedBytes: uint64(c.appended_bytes), FailedAppends: uint64(c.failed_appends),
		Reads: uint64(c.reads), ReadBytes: uint64(c.read_bytes), FailedReads: uint64(c.failed_reads),
		ReplicationBytesIn: uint64(c.replication_bytes_in), ReplicationBytesOut: uint64(c.replication_bytes_out),
		ISRShrinks: uint64(c.isr_shrinks), ISRExpansions: uint64(c.isr_expansions),
		Leaders: uint64(c.leaders), Followers: uint64(c.followers),
		UnderReplicated: uint64(c.under_replicated), UnderMinISR: uint64(c.under_min_isr), FailedReplicas: uint64(c.failed_replicas),
		FollowerLagMax: uint64(c.follower_lag_max),
		WaitingAppends: uint64(c.waiting_appends), WaitingReads: uint64(c.waiting_reads),
		ControllerOutages: uint64(c.controller_outages), WithoutController: uint64(c.without_controller),
	}, err
}

// Producer has what a DescribeProducers response says about a producer.
type Producer struct {
	ID                                    int64
	Epoch, LastSequence, CoordinatorEpoch int32
	LastTimestamp                         int64
	TransactionStart                      int64 // the first offset of its open transaction; -1: none is open
}

func producerFromC(c *C.slipstream_producer) Producer {
	return Producer{
		ID: int64(c.producer_id), Epoch: int32(c.producer_epoch), LastSequence: int32(c.last_sequence), CoordinatorEpoch: int32(c.coordinator_epoch),
		LastTimestamp: int64(c.last_timestamp), TransactionStart: int64(c.transaction_start),
	}
}

// ListProducers returns the producers of a partition that this broker leads.
func (r *Replicas) ListProducers(partition Partition) ([]Producer, error) {
	name := partition.toC()
	var list *C.slipstream_producer_list
	err := r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_producers(r.handle, &name, &list, e)
	})
	if err != nil {
		return nil, err
	}
	defer C.slipstream_free(unsafe.Pointer(list))
	return listFromC(list.items, list.count, producerFromC), nil
}
