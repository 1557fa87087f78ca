package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"runtime"
	"unsafe"
)

// must is for the controller's functions, which fail only if their caller passes what cannot be.
func must(function func(*C.slipstream_error) C.slipstream_code) {
	if err := call(function); err != nil {
		panic(err)
	}
}

// decide returns the next state of a partition, or nil if nothing changes.
func decide(state State, decision func(*C.slipstream_state, *C.bool, *C.slipstream_error) C.slipstream_code) *State {
	next, changed := state.toC(), C.bool(false)
	must(func(e *C.slipstream_error) C.slipstream_code { return decision(&next, &changed, e) })
	if !changed {
		return nil
	}
	return stateFromC(&next)
}

func first(ids []int32) *C.int32_t { return (*C.int32_t)(unsafe.SliceData(ids)) }

// SpreadReplicas returns the replicas of each partition of a new topic.
func SpreadReplicas(brokers []int32, partitions int32, factor int16) (replicas [][]int32) {
	spread := make([]C.slipstream_ids, partitions)
	must(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_spread_replicas(first(brokers), C.size_t(len(brokers)), C.int32_t(partitions), C.int32_t(factor), unsafe.SliceData(spread), e)
	})
	for i := range spread {
		replicas = append(replicas, idsFromC(&spread[i]))
	}
	return replicas
}

// Create returns the first state of a partition.
func Create(partition Partition, topicID TopicID, replicas, alive []int32) *State {
	state := State{Partition: partition, TopicID: topicID, Replicas: replicas}
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_create(s, first(alive), C.size_t(len(alive)), changed, e)
	})
}

// SetMinISR lets the controller know which replicas outside the ISR have all confirmed records (KIP-966).
func SetMinISR(state State, minISR int32) *State {
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_set_min_isr(s, C.int32_t(minISR), changed, e)
	})
}

// AcceptISR accepts, refuses or ignores the change that a leader wants.
func AcceptISR(state State, change ISRChange, alive []int32, brokerEpochs map[int32]int64) *State {
	wanted, epochs := change.toC(), make([]C.int64_t, len(alive))
	for i, id := range alive {
		epochs[i] = C.int64_t(brokerEpochs[id])
	}
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_accept_isr(s, &wanted, first(alive), unsafe.SliceData(epochs), C.size_t(len(alive)), changed, e)
	})
}

// BrokerDied takes a broker out of the ISR, and elects another leader if it led.
func BrokerDied(state State, broker int32, alive []int32) *State {
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_broker_died(s, C.int32_t(broker), first(alive), C.size_t(len(alive)), changed, e)
	})
}

// BrokerStarted fences the broker's last process. A broker that has not stopped cleanly must catch up before it can lead.
func BrokerStarted(state State, broker int32, stoppedCleanly bool, alive []int32) *State {
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_broker_started(s, C.int32_t(broker), C.bool(stoppedCleanly), first(alive), C.size_t(len(alive)), changed, e)
	})
}

// NeedsLogs reports whether no replica is known to have all records.
func NeedsLogs(state State) bool {
	current, needs := state.toC(), C.bool(false)
	must(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_needs_logs(&current, &needs, e)
	})
	return bool(needs)
}

// ElectMostComplete elects the leader of such a partition, once all its replicas have reported their logs.
func ElectMostComplete(state State, logs map[int32]Stored, alive []int32) *State {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	var reported []C.slipstream_stored
	for _, log := range logs {
		reported = append(reported, log.toC(&pinner))
	}
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_elect_most_complete(s, unsafe.SliceData(reported), C.size_t(len(reported)), first(alive), C.size_t(len(alive)), changed, e)
	})
}

// MoveLeader makes an in-sync replica the leader.
func MoveLeader(state State, broker int32, alive []int32) *State {
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_move_leader(s, C.int32_t(broker), first(alive), C.size_t(len(alive)), changed, e)
	})
}

// Reassign takes the next step towards replicas. Call it after each change of the state, until the state has them.
func Reassign(state State, replicas, alive []int32) *State {
	wanted := idsToC(replicas)
	return decide(state, func(s *C.slipstream_state, changed *C.bool, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_controller_reassign(s, &wanted, first(alive), C.size_t(len(alive)), changed, e)
	})
}
