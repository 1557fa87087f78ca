package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"context"
	"errors"
	"time"
)

// administer runs a function of the library that blocks, so that a cancelled context need not wait for it.
func administer[T any](ctx context.Context, change func(timeout C.int32_t) (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	ended := make(chan result, 1)
	got, err := waitFor(ctx, Timeout, func() error {
		go func() {
			value, err := change(timeoutOf(ctx))
			ended <- result{value, err}
		}()
		return nil
	}, ended, new(bool))
	if err != nil {
		return got.value, err
	}
	return got.value, withCause(ctx, got.err)
}

func change(ctx context.Context, function func(timeout C.int32_t) error) error {
	_, err := administer(ctx, func(timeout C.int32_t) (struct{}, error) { return struct{}{}, function(timeout) })
	return err
}

func (n *Node) changeTopic(ctx context.Context, topic string, function func(C.int32_t, *C.slipstream_error) C.slipstream_code) error {
	return change(ctx, func(timeout C.int32_t) error {
		return n.callFor(Partition{Topic: topic}, func(e *C.slipstream_error) C.slipstream_code { return function(timeout, e) })
	})
}

// CreateTopic returns once the change is stored, as the other calls about topics do. Cluster explains their arguments.
func (n *Node) CreateTopic(ctx context.Context, topic NewTopic) error {
	return change(ctx, func(timeout C.int32_t) error {
		return topic.pass(&n.calls, func(given *C.slipstream_new_topic, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_create_topic(n.handle, given, timeout, e)
		})
	})
}

// AlterTopic gives a topic the settings in set, and takes those in reset back to their defaults.
func (n *Node) AlterTopic(ctx context.Context, topic string, set Settings, reset ...string) error {
	return change(ctx, func(timeout C.int32_t) error {
		return passChanges(&n.calls, topic, set, reset, func(changes *C.slipstream_setting, count C.size_t, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_alter_topic(n.handle, cString(topic), changes, count, timeout, e)
		})
	})
}

// WidenTopic gives a topic that many partitions in all.
func (n *Node) WidenTopic(ctx context.Context, topic string, partitions int32) error {
	return n.changeTopic(ctx, topic, func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_widen_topic(n.handle, cString(topic), C.int32_t(partitions), timeout, e)
	})
}

// DeleteTopic deletes a log or a table.
func (n *Node) DeleteTopic(ctx context.Context, topic string) error {
	return n.changeTopic(ctx, topic, func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_delete_topic(n.handle, cString(topic), timeout, e)
	})
}

// Reassign begins to give a partition other replicas. throttle is in bytes per second; -1: no limit.
func (n *Node) Reassign(ctx context.Context, partition Partition, replicas []int32, throttle int64) error {
	name, ids := partition.toC(), idsToC(replicas)
	return n.changeTopic(ctx, partition.Topic, func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_reassign(n.handle, &name, &ids, C.int64_t(throttle), timeout, e)
	})
}

// Elect changes the leader of a partition.
func (n *Node) Elect(ctx context.Context, partition Partition, election Election) error {
	name := partition.toC()
	return n.changeTopic(ctx, partition.Topic, func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_elect(n.handle, &name, C.int32_t(election), timeout, e)
	})
}

// Adopt rebuilds a lost store from the nodes' logs. Afterwards give each table cleanup.policy=compact again.
func (n *Node) Adopt(ctx context.Context, adoption Adoption) ([]Adopted, error) {
	return administer(ctx, func(timeout C.int32_t) ([]Adopted, error) {
		return adoption.pass(&n.calls, func(given *C.slipstream_adoption, list **C.slipstream_adopted_list, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_adopt(n.handle, given, timeout, list, e)
		})
	})
}

// Replace moves all replicas of a node, dead or alive, to another one. It waits until they are there, or the context ends.
func (n *Node) Replace(ctx context.Context, oldID, newID int32) error {
	for {
		err := n.changeTopic(ctx, "", func(timeout C.int32_t, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_replace(n.handle, C.int32_t(oldID), C.int32_t(newID), timeout, e)
		})
		_, hasDeadline := ctx.Deadline()
		if hasDeadline || ctx.Err() != nil || !errors.Is(err, ErrUnavailable) && !errors.Is(err, ErrOutcomeUnknown) {
			return err
		}
		time.Sleep(100 * time.Millisecond) // the node may refuse calls at once
	}
}
