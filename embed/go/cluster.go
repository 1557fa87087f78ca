package slipstream

// #include "bytes.h"
import "C"

import (
	"cmp"
	"runtime"
	"slices"
	"sync"
	"time"
	"unsafe"
)

// ClusterOptions configure a Cluster.
type ClusterOptions struct {
	ClusterID      string
	SessionTimeout time.Duration // a broker that is silent for longer is dead; 0: 6 seconds
	TopicDefaults  Settings      // that the brokers' properties set; for checks and descriptions only
	PieceBytesMax  int           // 0: 512 KiB
}

// Cluster is the controller for brokers that each run a Member. You supply a store, a transport and the time, in this loop:
// pass reports to OnReport, store the pieces of TakeChange, and send the replies of OnStored.
// The transport may lose, delay, reorder and repeat messages. It must authenticate its peers.
//
// Several goroutines may use it at the same time. A call that fails changes nothing, except with Failed: then close it.
type Cluster struct {
	View
	calls
	handle *C.slipstream_cluster

	setOrigin sync.Once
	origin    time.Time // the first time that it was given
}

// LoadCluster continues from all pieces in the store, in the order of their numbers. Without any it begins a cluster.
// Call it only while you hold the lock or lease that makes this process the controller.
func LoadCluster(options ClusterOptions, pieces [][]byte) (*Cluster, error) {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	defaults, err := options.TopicDefaults.toC(&pinner)
	if err := cmp.Or(err, checkTexts(options.ClusterID)); err != nil {
		return nil, err
	}
	given := C.slipstream_cluster_options{
		size: C.sizeof_slipstream_cluster_options, cluster_id: pinnedString(options.ClusterID, &pinner),
		session_timeout_ms: durationToC(options.SessionTimeout), piece_bytes_max: C.size_t(options.PieceBytesMax),
		topic_defaults: defaults, topic_default_count: C.size_t(len(options.TopicDefaults)),
	}
	stored := make([]C.slipstream_bytes, len(pieces))
	for i, piece := range pieces {
		stored[i] = C.slipstream_bytes{data: unsafe.Pointer(pinnedArray(piece, &pinner)), length: C.size_t(len(piece))}
	}

	var handle *C.slipstream_cluster
	err = call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_load(&given, unsafe.SliceData(stored), C.size_t(len(stored)), &handle, e)
	})
	if err != nil {
		return nil, err
	}
	var view *C.slipstream_view
	must(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_cluster_view(handle, &view, e) })
	c := &Cluster{calls: calls{hasHandle: true}, handle: handle}
	c.View = View{&c.calls, view}
	return c, nil
}

// Close frees the cluster. Later calls fail with Closed.
func (c *Cluster) Close() {
	c.inUse.Lock()
	defer c.inUse.Unlock()
	C.slipstream_cluster_free(c.handle)
	c.handle, c.hasHandle = nil, false
}

// OnReport takes a member's report. peer is any number by which you find the way back, such as a connection's.
func (c *Cluster) OnReport(peer uint64, report []byte) error {
	return c.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.report_bytes(c.handle, C.uint64_t(peer), charsOf(report), C.size_t(len(report)), e)
	})
}

// OnPortRefuses declares a broker dead at once, because its port refuses connections. wasOpen: you have reached it before.
func (c *Cluster) OnPortRefuses(broker int32, wasOpen bool) error {
	return c.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_on_port_refuses(c.handle, C.int32_t(broker), C.bool(wasOpen), e)
	})
}

// Piece is an entry of the store. To append it, do this atomically and durably: check that the last number in the store is
// Number - 1 (0 if it is empty), and add the piece. That check stops a controller that was replaced.
type Piece struct {
	Number   int64
	Bytes    []byte
	KeepFrom int64 // once this piece is stored, those with lower numbers may be deleted
}

// TakeChange declares silent brokers dead, and returns all that has changed. Call it after each group of other calls, and at least
// ten times in each SessionTimeout. If the store refuses a piece, or the outcome is unknown, close the cluster.
func (c *Cluster) TakeChange(now time.Time) ([]Piece, error) {
	return resultOf(&c.calls, func(list **C.slipstream_piece_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_take_change(c.handle, c.timeToC(now), list, e)
	}, func(list *C.slipstream_piece_list) []Piece {
		return listFromC(list.items, list.count, func(piece *C.slipstream_piece) Piece {
			return Piece{int64(piece.number), bytesFromC(piece.bytes), int64(piece.keep_from)}
		})
	})
}

// Reply is a message for Member.Apply.
type Reply struct {
	Peer   uint64 // of that member's last report
	Broker int32
	Bytes  []byte
}

// OnStored returns the replies to send. Call it once the pieces of TakeChange are stored, also if there were none.
// All other calls may come in between, and belong to the next change.
func (c *Cluster) OnStored(now time.Time) ([]Reply, error) {
	return resultOf(&c.calls, func(list **C.slipstream_reply_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_on_stored(c.handle, c.timeToC(now), list, e)
	}, func(list *C.slipstream_reply_list) []Reply {
		return listFromC(list.items, list.count, func(reply *C.slipstream_reply) Reply {
			return Reply{uint64(reply.peer), int32(reply.broker_id), bytesFromC(reply.bytes)}
		})
	})
}

func (c *Cluster) timeToC(now time.Time) C.int64_t {
	c.setOrigin.Do(func() { c.origin = now })
	return C.int64_t(max(0, now.Sub(c.origin).Milliseconds()))
}

// TakeNotices returns the lines for the operator since the last call, such as that a broker is dead.
func (c *Cluster) TakeNotices() ([]string, error) {
	return resultOf(&c.calls, func(list **C.slipstream_text_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_take_notices(c.handle, list, e)
	}, textsFromC)
}

// IsApplied reports whether every live broker acts on this Version or a later one.
func (c *Cluster) IsApplied(version int64) (bool, error) {
	var isApplied C.bool
	err := c.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_is_applied(c.handle, C.int64_t(version), &isApplied, e)
	})
	return bool(isApplied), err
}

// NewTopic is one topic of a CreateTopics request.
type NewTopic struct {
	Name              string
	Partitions        int32 // 0: 1
	ReplicationFactor int16 // 0 or -1: 3; Unavailable while fewer brokers are alive
	Settings          Settings
	Replicas          [][]int32 // of each partition, the preferred leader first; they replace the two numbers
	ValidateOnly      bool
}

// CreateTopic takes effect with the next change, as the other calls about topics do. Confirm it to a client once that is stored.
func (c *Cluster) CreateTopic(topic NewTopic) error {
	return topic.pass(&c.calls, func(given *C.slipstream_new_topic, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_create_topic(c.handle, given, e)
	})
}

func (topic NewTopic) pass(c *calls, function func(*C.slipstream_new_topic, *C.slipstream_error) C.slipstream_code) error {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	settings, err := topic.Settings.toC(&pinner)
	if err != nil {
		return err
	}
	var replicas []C.slipstream_ids
	for _, ids := range topic.Replicas {
		replicas = append(replicas, idsToC(ids))
	}

	given := C.slipstream_new_topic{
		size: C.sizeof_slipstream_new_topic, flags: flagIf(topic.ValidateOnly, C.SLIPSTREAM_VALIDATE_ONLY), name: pinnedString(topic.Name, &pinner),
		partitions: C.int32_t(topic.Partitions), replication_factor: C.int32_t(topic.ReplicationFactor),
		settings: settings, setting_count: C.size_t(len(topic.Settings)), replicas: pinnedArray(replicas, &pinner), replicas_count: C.size_t(len(replicas)),
	}
	return c.callFor(Partition{Topic: topic.Name}, func(e *C.slipstream_error) C.slipstream_code { return function(&given, e) })
}

// AlterTopic gives a topic the settings in set, and takes those in reset back to their defaults. It keeps all others.
func (c *Cluster) AlterTopic(topic string, set Settings, reset ...string) error {
	return passChanges(&c.calls, topic, set, reset, func(changes *C.slipstream_setting, count C.size_t, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_alter_topic(c.handle, cString(topic), changes, count, e)
	})
}

func passChanges(c *calls, topic string, set Settings, reset []string, function func(*C.slipstream_setting, C.size_t, *C.slipstream_error) C.slipstream_code) error {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	first, err := set.toC(&pinner)
	if err := cmp.Or(err, checkTexts(reset...)); err != nil {
		return err
	}
	changes := slices.Clone(unsafe.Slice(first, len(set)))
	for _, name := range reset {
		changes = append(changes, C.slipstream_setting{name: pinnedString(name, &pinner)})
	}
	return c.callFor(Partition{Topic: topic}, func(e *C.slipstream_error) C.slipstream_code {
		return function(unsafe.SliceData(changes), C.size_t(len(changes)), e)
	})
}

// WidenTopic gives a topic that many partitions in all.
func (c *Cluster) WidenTopic(topic string, partitions int32) error {
	return c.callFor(Partition{Topic: topic}, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_widen_topic(c.handle, cString(topic), C.int32_t(partitions), e)
	})
}

// DeleteTopic deletes a topic. Its name is free again once the live brokers with a replica have deleted it.
func (c *Cluster) DeleteTopic(topic string) error {
	return c.callFor(Partition{Topic: topic}, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_delete_topic(c.handle, cString(topic), e)
	})
}

// Reassign gives a partition other replicas, the preferred leader first; nil cancels that. throttle is in bytes per second; -1: no limit.
func (c *Cluster) Reassign(partition Partition, replicas []int32, throttle int64) error {
	name, ids := partition.toC(), idsToC(replicas)
	return c.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_reassign(c.handle, &name, &ids, C.int64_t(throttle), e)
	})
}

// Election says which replica Elect chooses.
type Election int32

// The values are those of an ElectLeaders request.
const (
	ElectionPreferred Election = C.SLIPSTREAM_ELECT_PREFERRED // the first replica, if it is alive and in sync
	ElectionUnclean   Election = C.SLIPSTREAM_ELECT_UNCLEAN   // for a missing or cut-off leader: the best live replica; may lose acknowledged records
)

// Elect fails with Stale if no election is needed, and with Unavailable if no such replica can lead now.
func (c *Cluster) Elect(partition Partition, election Election) error {
	name := partition.toC()
	return c.callFor(partition, func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_elect(c.handle, &name, C.int32_t(election), e)
	})
}

// Adoption names the brokers whose logs replace all stored topics.
type Adoption struct {
	Brokers      []int32
	TopicsFrom   map[string]int32 // for a topic whose logs have several topic ids, or may have forked: a broker that has the right ones
	ValidateOnly bool             // only shows the result, and stops no broker
}

// Adopted is a partition after an adoption.
type Adopted struct {
	Partition    Partition
	TopicID      TopicID
	Replicas     []int32
	MostComplete int32   // the broker whose log will lead; -1: none has a log, so it begins empty
	LogEnd       int64   // of that log
	SetAside     []int32 // brokers whose log is of another topic, or may have forked from that log
}

// Adopt rebuilds a lost or outdated store from the brokers' logs, and deletes none. It fails with Unavailable until all of them
// have stopped leading and have reported: call it again, at least once in each SessionTimeout. Other brokers set their logs aside
// when they return. Each topic gets settings that keep all records, until AlterTopic names them.
func (c *Cluster) Adopt(adoption Adoption) ([]Adopted, error) {
	return adoption.pass(&c.calls, func(given *C.slipstream_adoption, list **C.slipstream_adopted_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_cluster_adopt(c.handle, given, list, e)
	})
}

func (adoption Adoption) pass(c *calls, function func(*C.slipstream_adoption, **C.slipstream_adopted_list, *C.slipstream_error) C.slipstream_code) ([]Adopted, error) {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	var from []C.slipstream_topic_from
	for topic, broker := range adoption.TopicsFrom {
		if err := checkTexts(topic); err != nil {
			return nil, err
		}
		from = append(from, C.slipstream_topic_from{topic: pinnedString(topic, &pinner), broker_id: C.int32_t(broker)})
	}

	brokers := slices.Clone(adoption.Brokers) // cgo checks the whole allocation that a field points to
	given := C.slipstream_adoption{
		size: C.sizeof_slipstream_adoption, flags: flagIf(adoption.ValidateOnly, C.SLIPSTREAM_VALIDATE_ONLY),
		brokers: (*C.int32_t)(pinnedArray(brokers, &pinner)), broker_count: C.size_t(len(brokers)),
		topics_from: pinnedArray(from, &pinner), topics_from_count: C.size_t(len(from)),
	}
	return resultOf(c, func(list **C.slipstream_adopted_list, e *C.slipstream_error) C.slipstream_code {
		return function(&given, list, e)
	}, func(list *C.slipstream_adopted_list) []Adopted {
		return listFromC(list.items, list.count, func(one *C.slipstream_adopted) Adopted {
			return Adopted{
				Partition: partitionFromC(&one.partition), TopicID: topicIDFromC(one.topic_id), Replicas: idsFromC(&one.replicas),
				MostComplete: int32(one.most_complete), LogEnd: int64(one.log_end), SetAside: idsFromC(&one.set_aside),
			}
		})
	})
}
