package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"runtime"
	"unsafe"
)

// MessageBytesMax limits a report or a reply. A transport should refuse longer ones before it reads them.
const MessageBytesMax = C.SLIPSTREAM_MESSAGE_BYTES_MAX

// View describes what the controller has stored. It is a part of each Cluster and Member, and waits for no disk.
type View struct {
	owner *calls
	view  *C.slipstream_view
}

// Broker is the newest process that has registered under a broker id.
type Broker struct {
	ID                  int32
	Epoch               int64
	Address             string // where followers fetch
	ClientAddress, Rack string // from its MemberOptions
	Alive               bool
	Leaving             bool // alive, and about to stop
}

func brokerFromC(c *C.slipstream_broker) Broker {
	return Broker{
		ID: int32(c.id), Epoch: int64(c.epoch), Address: C.GoString(c.address),
		ClientAddress: C.GoString(c.client_address), Rack: C.GoString(c.rack), Alive: c.is_alive != 0, Leaving: c.is_leaving != 0,
	}
}

// PartitionInfo has what a Metadata response says about a partition.
type PartitionInfo struct {
	State
	Offline          []int32 // replicas whose broker is dead
	Adding, Removing []int32 // replicas, while a reassignment is under way
	Unfit            []int32 // replicas with damage, or whose Table does not serve yet
}

func partitionInfoFromC(c *C.slipstream_partition_info) PartitionInfo {
	return PartitionInfo{*stateFromC(c.state), idsFromC(&c.offline), idsFromC(&c.adding), idsFromC(&c.removing), idsFromC(&c.unfit)}
}

// Topic has what Metadata and DescribeConfigs say about a topic.
type Topic struct {
	Name              string
	ID                TopicID
	Settings          Settings        // that were set for it
	EffectiveSettings Settings        // those, and the defaults of all others
	Partitions        []PartitionInfo // by index
}

// Settings of a topic have Kafka's names: {"retention.ms": "3600000"}.
type Settings map[string]string

// toC returns a pinned array with len(s) elements.
func (s Settings) toC(pinner *runtime.Pinner) (*C.slipstream_setting, error) {
	var all []C.slipstream_setting
	for name, value := range s {
		if err := checkTexts(name, value); err != nil {
			return nil, err
		}
		all = append(all, C.slipstream_setting{name: pinnedString(name, pinner), value: pinnedString(value, pinner)})
	}
	return pinnedArray(all, pinner), nil
}

func settingsFromC(first *C.slipstream_setting, count C.size_t) Settings {
	settings := Settings{}
	for _, setting := range unsafe.Slice(first, count) {
		settings[C.GoString(setting.name)] = C.GoString(setting.value)
	}
	return settings
}

func textsFromC(list *C.slipstream_text_list) []string {
	return listFromC(list.items, list.count, func(text *C.char) string { return C.GoString(text) })
}

// Version grows with each stored change; 0: nothing is known yet.
func (v *View) Version() (int64, error) {
	var version C.int64_t
	err := v.owner.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_view_version(v.view, &version, e) })
	return int64(version), err
}

// Brokers returns all that have ever registered, by id.
func (v *View) Brokers() ([]Broker, error) {
	return resultOf(v.owner, func(list **C.slipstream_broker_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_view_brokers(v.view, list, e)
	}, func(list *C.slipstream_broker_list) []Broker { return listFromC(list.items, list.count, brokerFromC) })
}

// Topics returns the names of all topics, sorted.
func (v *View) Topics() ([]string, error) {
	return resultOf(v.owner, func(list **C.slipstream_text_list, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_view_topics(v.view, list, e)
	}, textsFromC)
}

// DescribeTopic fails with NotFound if the topic does not exist, or is being deleted.
func (v *View) DescribeTopic(name string) (Topic, error) {
	if err := (Partition{Topic: name}).check(); err != nil {
		return Topic{}, err
	}
	return resultOf(v.owner, func(topic **C.slipstream_topic, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_view_describe_topic(v.view, cString(name), topic, e)
	}, func(c *C.slipstream_topic) Topic {
		return Topic{
			Name: name, ID: topicIDFromC(c.id), Settings: settingsFromC(c.settings, c.setting_count),
			EffectiveSettings: settingsFromC(c.effective_settings, c.effective_setting_count),
			Partitions:        listFromC(c.partitions, c.partition_count, partitionInfoFromC),
		}
	})
}

// DescribePartition does the same for one partition.
func (v *View) DescribePartition(partition Partition) (PartitionInfo, error) {
	if err := partition.check(); err != nil {
		return PartitionInfo{}, err
	}
	name := partition.toC()
	return resultOf(v.owner, func(info **C.slipstream_partition_info, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_view_describe_partition(v.view, &name, info, e)
	}, partitionInfoFromC)
}
