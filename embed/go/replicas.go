package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"cmp"
	"errors"
	"runtime"
	"unsafe"
)

// Options configure the replicas of one broker. The callbacks run on one goroutine, and must not wait: results wait for them.
type Options struct {
	BrokerID   int32
	ClusterID  string
	LogDir     string // or several, with commas
	Listen     string // HOST:PORT where followers fetch
	Properties string // the text of a properties file

	OnNotice           func(Notice) // also gets the lines of log.level=debug; nil: warnings and errors go to stderr
	OnISRChange        func(ISRChange)
	OnReadable         func([]Partition)      // their high watermark has advanced; see ChooseReadable; may be nil
	OnTransactionCheck func(TransactionCheck) // nil: transactions are refused

	LeaderThreads int32 // 0: 1
}

// call runs a function of the library that takes the options.
func (options Options) call(function func(*C.slipstream_replicas_options, *C.slipstream_error) C.slipstream_code) error {
	if err := checkTexts(options.ClusterID, options.LogDir, options.Listen, options.Properties); err != nil {
		return err
	}
	var pinner runtime.Pinner
	defer pinner.Unpin()
	c := C.slipstream_replicas_options{
		size:      C.sizeof_slipstream_replicas_options,
		flags:     flagIf(options.OnTransactionCheck != nil, C.SLIPSTREAM_WITH_TRANSACTIONS) | flagIf(options.OnReadable != nil, C.SLIPSTREAM_WITH_READABLE),
		broker_id: C.int32_t(options.BrokerID), leader_threads: C.int32_t(options.LeaderThreads),
		cluster_id: pinnedString(options.ClusterID, &pinner), log_dirs: pinnedString(options.LogDir, &pinner),
		listen: pinnedString(options.Listen, &pinner), properties: pinnedString(options.Properties, &pinner),
	}
	return call(func(e *C.slipstream_error) C.slipstream_code { return function(&c, e) })
}

// Replicas leads and follows the partitions of one broker. Several goroutines may use it at the same time.
type Replicas struct {
	calls
	handle *C.slipstream_replicas
}

// Open opens the log dir and listens. Nothing is led or followed before Become.
func Open(options Options) (*Replicas, error) {
	if options.OnISRChange == nil {
		return nil, &Error{InvalidArgument, invalidRequest, "OnISRChange is nil: the ISR would never change"}
	}
	var handle *C.slipstream_replicas
	err := options.call(func(c *C.slipstream_replicas_options, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_open(c, &handle, e)
	})
	if err != nil {
		return nil, err
	}
	r := &Replicas{calls: calls{hasHandle: true}, handle: handle}
	go r.poll(options.dispatch)
	return r, nil
}

func (r *Replicas) poll(dispatch func(*C.slipstream_event)) {
	r.takeEvents(eventQueue{
		descriptor: func(descriptor *C.int, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_replicas_descriptor(r.handle, descriptor, e)
		},
		poll: func(events **C.slipstream_event, capacity C.size_t, timeoutMillis C.int32_t, count *C.size_t, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_replicas_poll(r.handle, events, capacity, timeoutMillis, count, e)
		},
	}, dispatch)
	C.slipstream_replicas_free(r.handle)
}

// AdoptCopy gives log dirs that a Follower has filled to the broker of options, before Open.
func AdoptCopy(options Options, sourceClusterID string) error {
	if err := checkTexts(sourceClusterID); err != nil {
		return err
	}
	return options.call(func(c *C.slipstream_replicas_options, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_adopt_copy(c, cString(sourceClusterID), e)
	})
}

// Close closes the logs. Requests that wait, and all later calls, get an error.
func (r *Replicas) Close() error {
	return r.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_close(r.handle, e) })
}

// Address returns what other brokers pass to SetBroker. Its host is the property advertised.host.name, or else the host of Listen.
func (r *Replicas) Address() (address string, err error) {
	err = r.call(func(e *C.slipstream_error) C.slipstream_code {
		var text *C.char
		code := C.slipstream_replicas_address(r.handle, &text, e)
		address = C.GoString(text)
		return code
	})
	return address, err
}

// CleanStopEpoch returns the broker epoch with which the last process closed the log dir; -1: records may be lost.
func (r *Replicas) CleanStopEpoch() (int64, error) {
	var epoch C.int64_t
	err := r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_clean_stop_epoch(r.handle, &epoch, e)
	})
	return int64(epoch), err
}

// SetOwnEpoch sets the broker epoch of this process, before the first Become.
func (r *Replicas) SetOwnEpoch(epoch int64) error {
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_set_own_epoch(r.handle, C.int64_t(epoch), e)
	})
}

// SetBroker names the newest process of another broker. The fetches of its older ones no longer count (KIP-903).
func (r *Replicas) SetBroker(id int32, address string, epoch int64) error {
	if err := checkTexts(address); err != nil {
		return err
	}
	if err := r.SetBrokerEpoch(id, epoch); err != nil {
		return err
	}
	return r.SetBrokerAddress(id, address)
}

// SetBrokerEpoch sets only the epoch of another broker, and never lowers it.
func (r *Replicas) SetBrokerEpoch(id int32, epoch int64) error {
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_set_broker_epoch(r.handle, C.int32_t(id), C.int64_t(epoch), e)
	})
}

// SetBrokerAddress sets only the address of another broker.
func (r *Replicas) SetBrokerAddress(id int32, address string) error {
	if err := checkTexts(address); err != nil {
		return err
	}
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_set_broker(r.handle, C.int32_t(id), cString(address), e)
	})
}

// Become makes this broker the leader or a follower of each partition. Its error joins all failures.
// Those with the code Stale come last, so errors.As finds one only if nothing else has failed.
func (r *Replicas) Become(states []State) error {
	var stale, others []error
	for _, err := range r.BecomeEach(states) {
		if failure := (*Error)(nil); errors.As(err, &failure) && failure.Code == Stale {
			stale = append(stale, err)
		} else {
			others = append(others, err)
		}
	}
	return errors.Join(append(others, stale...)...)
}

// BecomeEach does the same, and returns the failure of each state, or nil.
func (r *Replicas) BecomeEach(states []State) []error {
	var c []C.slipstream_state
	for _, state := range states {
		c = append(c, state.toC())
	}
	results := make([]C.slipstream_error, len(states))
	closed := r.call(func(*C.slipstream_error) C.slipstream_code {
		C.slipstream_replicas_become(r.handle, unsafe.SliceData(c), C.size_t(len(c)), unsafe.SliceData(results), nil)
		return C.SLIPSTREAM_OK // each result has its failure
	})
	failures := make([]error, len(states))
	for i, state := range states {
		failures[i] = cmp.Or(closed, state.Partition.check(), errorFromC(&results[i]))
	}
	return failures
}

// Stop ends leading and following a partition, but keeps its log.
func (r *Replicas) Stop(partition Partition) error {
	name := partition.toC()
	return r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_stop(r.handle, &name, e) })
}

// Delete deletes the log, whatever its topic id and epochs are. It may make the next stop unclean.
func (r *Replicas) Delete(partition Partition) error {
	name := partition.toC()
	return r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_delete(r.handle, &name, e) })
}

// Remove deletes a replica as of a state: the first without this broker, or the last of a deleted topic. The call may come late or twice.
func (r *Replicas) Remove(state State) error {
	c := state.toC()
	return r.callFor(state.Partition, func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_remove(r.handle, &c, e) })
}

// Configure replaces a topic's own settings, such as "retention.ms=3600000\n". They are not stored: set them before its states.
// Prefer ConfigureTopic, which tells a topic from an earlier one with its name.
func (r *Replicas) Configure(topic, properties string) error {
	if err := checkTexts(topic, properties); err != nil {
		return err
	}
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_configure(r.handle, cString(topic), cString(properties), e)
	})
}

// ConfigureTopic replaces the settings only for the topic with this id. A later topic with its name does not get them.
func (r *Replicas) ConfigureTopic(topic string, topicID TopicID, properties string) error {
	if err := checkTexts(topic, properties); err != nil {
		return err
	}
	id := topicID.toC()
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_configure_topic(r.handle, cString(topic), &id[0], cString(properties), e)
	})
}

// SetQuotas replaces the replication quotas, in bytes per second; -1: no limit.
func (r *Replicas) SetQuotas(leader, follower int64) error {
	return r.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_set_quotas(r.handle, C.int64_t(leader), C.int64_t(follower), e)
	})
}

// Stored returns what the log dir holds.
func (r *Replicas) Stored() ([]Stored, error) {
	return resultOf(&r.calls, func(list **C.slipstream_stored_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_stored(r.handle, list, e)
	}, func(list *C.slipstream_stored_list) []Stored { return listFromC(list.items, list.count, storedFromC) })
}

// Unwritable returns the replicas that cannot write, for CannotWrite. It waits for no disk, so call it for each heartbeat.
func (r *Replicas) Unwritable() ([]Partition, error) {
	return resultOf(&r.calls, func(list **C.slipstream_partition_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_unwritable(r.handle, list, e)
	}, func(list *C.slipstream_partition_list) []Partition {
		return listFromC(list.items, list.count, partitionFromC)
	})
}
