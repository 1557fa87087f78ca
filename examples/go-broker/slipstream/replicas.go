package slipstream

// #include <stdlib.h>
// #include <slipstream/slipstream.h>
import "C"

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// Options configure the replicas of one broker. All callbacks must be set, and must not wait: results wait for them.
type Options struct {
	BrokerID   int32
	ClusterID  string
	LogDir     string
	Listen     string // IP:PORT where followers fetch
	Properties string // the text of a properties file

	OnNotice           func(text string)
	OnISRChange        func(ISRChange)
	OnReadable         func()
	OnTransactionCheck func(TransactionCheck)
}

// Replicas leads and follows the partitions of one broker. Several goroutines may use it at the same time.
type Replicas struct {
	handle  *C.slipstream_replicas
	lastTag atomic.Uint64
	waiting sync.Map // by tag: the channel of the request that waits for this event
}

// Open opens the log dir and listens. Nothing is led or followed before Become.
func Open(options Options) (*Replicas, error) {
	c := C.slipstream_replicas_options{
		size: C.sizeof_slipstream_replicas_options, flags: C.SLIPSTREAM_WITH_TRANSACTIONS | C.SLIPSTREAM_WITH_READABLE,
		broker_id: C.int32_t(options.BrokerID), cluster_id: C.CString(options.ClusterID), log_dirs: C.CString(options.LogDir),
		listen: C.CString(options.Listen), properties: C.CString(options.Properties),
	}
	for _, text := range []*C.char{c.cluster_id, c.log_dirs, c.listen, c.properties} {
		defer C.free(unsafe.Pointer(text))
	}
	var handle *C.slipstream_replicas
	if err := call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_open(&c, &handle, e) }); err != nil {
		return nil, err
	}
	r := &Replicas{handle: handle}
	go r.poll(options)
	return r, nil
}

// Close closes the logs. It does not free the handle, so a request that comes later gets an error.
func (r *Replicas) Close() error {
	return call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_close(r.handle, e) })
}

// Address returns what other brokers pass to SetBroker.
func (r *Replicas) Address() (string, error) {
	var address *C.char
	err := call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_address(r.handle, &address, e)
	})
	return C.GoString(address), err
}

// CleanStopEpoch returns the broker epoch with which the last process closed the log dir; -1: records may be lost.
func (r *Replicas) CleanStopEpoch() (int64, error) {
	var epoch C.int64_t
	err := call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_clean_stop_epoch(r.handle, &epoch, e)
	})
	return int64(epoch), err
}

// SetOwnEpoch sets the broker epoch of this process, before the first Become.
func (r *Replicas) SetOwnEpoch(epoch int64) error {
	return call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_set_own_epoch(r.handle, C.int64_t(epoch), e)
	})
}

// SetBroker names the newest process of another broker. The fetches of its older ones no longer count (KIP-903).
func (r *Replicas) SetBroker(id int32, address string, epoch int64) error {
	return call(func(e *C.slipstream_error) C.slipstream_code {
		if code := C.slipstream_replicas_set_broker_epoch(r.handle, C.int32_t(id), C.int64_t(epoch), e); code != C.SLIPSTREAM_OK {
			return code
		}
		return C.slipstream_replicas_set_broker(r.handle, C.int32_t(id), cString(address), e)
	})
}

// Become makes this broker the leader or a follower of each partition, and returns the first failure.
func (r *Replicas) Become(states []State) error {
	var c []C.slipstream_state
	for _, state := range states {
		c = append(c, state.toC())
	}
	return call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_replicas_become(r.handle, unsafe.SliceData(c), C.size_t(len(c)), nil, e)
	})
}

// Stored returns what the log dir holds.
func (r *Replicas) Stored() (logs []Stored, err error) {
	var list *C.slipstream_stored_list
	if err := call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_replicas_stored(r.handle, &list, e) }); err != nil {
		return nil, err
	}
	defer C.slipstream_free(unsafe.Pointer(list))
	for _, log := range unsafe.Slice(list.items, list.count) {
		logs = append(logs, storedFromC(log))
	}
	return logs, nil
}
