package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"cmp"
	"math"
	"runtime"
	"strings"
	"unsafe"
)

// FollowerOptions say what to copy. Set either LogDir or OnDelivery.
// The callbacks run on one goroutine. They may wait, but must not call WaitUntilCaughtUp or Close.
type FollowerOptions struct {
	BootstrapServers string // "HOST:PORT,HOST:PORT"
	Topics           string // regular expressions for whole topic names: "orders,logs-.*"
	Partitions       string // "orders-0,orders-3": of their topics only these are copied
	LogDir           string // or several, with commas
	Properties       string // the text of a properties file for `slipstream follow`
	AcceptKeys       string // like Topics: their partitions lose KeysInDoubt

	OnNotice   func(Notice) // nil: warnings and errors go to stderr
	OnDelivery func(Delivery)

	// With OnDelivery.
	Positions       []string // the last stored position of each partition
	ReadUncommitted bool     // also aborted records, markers and open transactions
	BufferBytes     uint64   // no fetch begins while this much waits for OnDelivery; 0: 64 MiB
}

// Follower copies topics of a Kafka cluster. Several goroutines may use it at the same time.
type Follower struct {
	calls
	handle *C.slipstream_follower
	ended  chan struct{} // closed after the last callback
}

// StartFollower returns once it has found the cluster.
func StartFollower(options FollowerOptions) (*Follower, error) {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	var invalid error
	text := func(value string) *C.char {
		invalid = cmp.Or(invalid, checkTexts(value))
		return pinnedString(value, &pinner)
	}
	c := C.slipstream_follower_options{
		size: C.sizeof_slipstream_follower_options, buffer_bytes: C.uint64_t(options.BufferBytes),
		flags:             flagIf(options.OnDelivery != nil, C.SLIPSTREAM_DELIVER) | flagIf(options.ReadUncommitted, C.SLIPSTREAM_READ_UNCOMMITTED),
		bootstrap_servers: text(options.BootstrapServers), topics: text(options.Topics), partitions: text(options.Partitions),
		log_dirs: text(options.LogDir), properties: text(options.Properties), accept_keys: text(options.AcceptKeys),
		positions: text(strings.Join(options.Positions, "\n")),
	}
	if invalid != nil {
		return nil, invalid
	}

	var handle *C.slipstream_follower
	if err := call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_follower_start(&c, &handle, e) }); err != nil {
		return nil, err
	}
	f := &Follower{calls: calls{hasHandle: true}, handle: handle, ended: make(chan struct{})}
	go f.poll(options)
	return f, nil
}

func (f *Follower) poll(options FollowerOptions) {
	f.takeEvents(eventQueue{
		descriptor: func(descriptor *C.int, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_follower_descriptor(f.handle, descriptor, e)
		},
		poll: func(events **C.slipstream_event, capacity C.size_t, timeoutMillis C.int32_t, count *C.size_t, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_follower_poll(f.handle, events, capacity, timeoutMillis, count, e)
		},
	}, options.dispatch)
	C.slipstream_follower_free(f.handle)
	close(f.ended)
}

// Stop ends copying, but does not wait for that: a Notice with AboutEnd follows.
func (f *Follower) Stop() error {
	return f.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_follower_stop(f.handle, e) })
}

// Close stops, closes the logs, and waits for the last callback. It returns an error if a partition could not be copied.
func (f *Follower) Close() error {
	err := f.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_follower_close(f.handle, e) })
	<-f.ended
	return err
}

// WaitUntilCaughtUp waits until all that the leaders had at the start is in the log dirs, or OnDelivery has returned for it.
// The timeout limits only the fetching; 0 or less: no limit.
func (f *Follower) WaitUntilCaughtUp(timeoutMillis int32) error {
	err := f.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_follower_wait_until_caught_up(f.handle, C.int32_t(cmp.Or(timeoutMillis, -1)), e)
	})
	if err != nil {
		return err
	}
	// Events keep their order, so the result of any call with a tag comes after the deliveries.
	return f.request(Partition{}, func(tag C.uint64_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_follower_begin_progress(f.handle, tag, e)
	}, func(*C.slipstream_event) {})
}

// Read reads the log dirs from the batch that holds offset up to the last stable offset: at most bytesMax, but at least one batch if
// there is one. The result has Batches, Aborted and NextOffset.
func (f *Follower) Read(partition Partition, offset int64, bytesMax int) (Fetched, error) {
	name := partition.toC()
	var c *C.slipstream_batches
	fetched := nothingFetched(ReadRequest{Offset: offset})
	err := f.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_follower_read(f.handle, &name, C.int64_t(offset), C.size_t(min(max(1, bytesMax), math.MaxInt32)), &c, e)
	})
	if err != nil {
		return fetched, err
	}
	defer C.slipstream_free(unsafe.Pointer(c))
	fetched.Batches, fetched.NextOffset = C.GoBytes(unsafe.Pointer(c.bytes), C.int(c.length)), int64(c.next_offset)
	fetched.Aborted = abortedFromC(c.aborted, c.aborted_count)
	return fetched, nil
}

// CopyState says what a Follower does with a partition now.
type CopyState int32

// <slipstream/c/follower.h> explains the values.
const (
	CopyFetching       CopyState = C.SLIPSTREAM_FETCHING
	CopyThrottled      CopyState = C.SLIPSTREAM_THROTTLED
	CopyDelayed        CopyState = C.SLIPSTREAM_DELAYED
	CopyAwaitingLeader CopyState = C.SLIPSTREAM_AWAITING_LEADER
	CopyOffline        CopyState = C.SLIPSTREAM_OFFLINE
	CopyFailing        CopyState = C.SLIPSTREAM_FAILING
	CopyStoppedByGap   CopyState = C.SLIPSTREAM_STOPPED_BY_GAP
)

// Progress says how far a partition is copied.
type Progress struct {
	Partition          Partition
	State              CopyState
	Leader             int32 // -1: unknown
	KeysInDoubt        bool  // the copy may have missed tombstones, and keep deleted keys
	LogStart, LogEnd   int64
	HighWatermark, Lag int64  // -1: unknown
	Trouble            string // what holds it up, as in Notice; "": nothing
}

func progressFromC(c *C.slipstream_progress) Progress {
	return Progress{
		Partition: partitionFromC(&c.partition), State: CopyState(c.state), Leader: int32(c.leader), KeysInDoubt: c.keys_in_doubt != 0,
		LogStart: int64(c.log_start), LogEnd: int64(c.log_end), HighWatermark: int64(c.high_watermark), Lag: int64(c.lag), Trouble: C.GoString(c.trouble),
	}
}

// Progress returns an entry for each partition.
func (f *Follower) Progress() ([]Progress, error) {
	var list *C.slipstream_progress_list
	err := f.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_follower_progress(f.handle, &list, e)
	})
	if err != nil {
		return nil, err
	}
	defer C.slipstream_free(unsafe.Pointer(list))
	return listFromC(list.items, list.count, progressFromC), nil
}

// Source has what the source knows about the copied topics besides their records.
type Source struct {
	ClusterID string
	Topics    []SourceTopic
	Offsets   []GroupOffset
}

// SourceTopic is a copied topic as the source has it.
type SourceTopic struct {
	Name       string
	TopicID    TopicID // all 0: the source is older than Kafka 2.8
	Partitions int32
	Properties string // its settings, for ConfigureTopic
}

func sourceTopicFromC(c *C.slipstream_source_topic) SourceTopic {
	return SourceTopic{C.GoString(c.name), topicIDFromC(c.topic_id), int32(c.partitions), C.GoString(c.properties)}
}

// GroupOffset is an offset that a consumer group has committed.
type GroupOffset struct {
	Group     string
	Partition Partition
	Offset    int64 // at most the end of the copy
	Metadata  string
}

func groupOffsetFromC(c *C.slipstream_group_offset) GroupOffset {
	return GroupOffset{C.GoString(c.group), partitionFromC(&c.partition), int64(c.offset), C.GoStringN(c.metadata, C.int(c.metadata_length))}
}

// DescribeSource asks the source now, and waits for its responses.
func (f *Follower) DescribeSource() (Source, error) {
	var c *C.slipstream_source
	err := f.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_follower_describe_source(f.handle, &c, e)
	})
	if err != nil {
		return Source{}, err
	}
	defer C.slipstream_free(unsafe.Pointer(c))
	return Source{C.GoString(c.cluster_id), listFromC(c.topics, c.topic_count, sourceTopicFromC), listFromC(c.offsets, c.offset_count, groupOffsetFromC)}, nil
}
