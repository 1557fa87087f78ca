package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"fmt"
	"os"
	"unsafe"
)

// Severity says whether somebody has to act on a Notice.
type Severity int32

// With SeverityError somebody has to act.
const (
	SeverityInfo    Severity = C.SLIPSTREAM_INFO
	SeverityWarning Severity = C.SLIPSTREAM_WARNING
	SeverityError   Severity = C.SLIPSTREAM_ERROR
)

// About is the subject of a Follower's Notice.
type About int32

// <slipstream/c/events.h> explains the values.
const (
	AboutOther      About = C.SLIPSTREAM_ABOUT_OTHER
	AboutLeader     About = C.SLIPSTREAM_ABOUT_LEADER
	AboutPartition  About = C.SLIPSTREAM_ABOUT_PARTITION
	AboutGap        About = C.SLIPSTREAM_ABOUT_GAP
	AboutTruncation About = C.SLIPSTREAM_ABOUT_TRUNCATION
	AboutLogDir     About = C.SLIPSTREAM_ABOUT_LOG_DIR
	AboutMove       About = C.SLIPSTREAM_ABOUT_MOVE
	AboutEnd        About = C.SLIPSTREAM_ABOUT_END
)

// Notice is something that the broker's operator should know.
type Notice struct {
	Severity   Severity
	Message    string
	Trouble    string // a name from docs/operate/troubleshooting.md, such as "disk-full"; or ""
	Partitions []Partition
	About      About
	Leader     int32     // its broker id; -1: the notice is about none
	Offsets    []Offsets // what each of Partitions has lost; or nil
}

// Offsets is a range that does not include To.
type Offsets struct{ From, To int64 }

func noticeFromC(event *C.slipstream_event, c *C.slipstream_notice) Notice {
	notice := Notice{
		Severity: Severity(c.severity), Message: C.GoString(event.message), Trouble: C.GoString(c.trouble),
		Partitions: partitionsOf(event), About: About(c.about), Leader: int32(c.leader),
	}
	if c.offsets != nil {
		for _, lost := range unsafe.Slice(c.offsets, event.partition_count) {
			notice.Offsets = append(notice.Offsets, Offsets{int64(lost.from), int64(lost.to)})
		}
	}
	return notice
}

func passNotice(notice Notice, onNotice func(Notice)) {
	if onNotice != nil {
		onNotice(notice)
	} else if notice.Severity != SeverityInfo {
		fmt.Fprintln(os.Stderr, "slipstream:", notice.Message)
	}
}

func partitionsOf(event *C.slipstream_event) (partitions []Partition) {
	for _, partition := range unsafe.Slice(event.partitions, event.partition_count) {
		partitions = append(partitions, partitionFromC(&partition))
	}
	return partitions
}

// Step says what a Delivery means for its partition.
type Step int32

// <slipstream/c/events.h> explains the values.
const (
	StepRecords    Step = C.SLIPSTREAM_STEP_RECORDS
	StepTruncation Step = C.SLIPSTREAM_STEP_TRUNCATION
	StepGap        Step = C.SLIPSTREAM_STEP_GAP
	StepNewTopic   Step = C.SLIPSTREAM_STEP_NEW_TOPIC
)

// Delivery is the next step of one partition, for a Follower without log dirs.
type Delivery struct {
	Step          Step
	Partition     Partition
	Batches       []byte // a copy, for Records; empty: only the position is new
	NextOffset    int64
	HighWatermark int64  // -1: unknown
	Position      string // replaces the partition's last one; store it with the batches
	MemoryBytes   uint64 // what it counts for BufferBytes until OnDelivery returns
}

func deliveryFromC(c *C.slipstream_delivery) Delivery {
	return Delivery{
		Step: Step(c.step), Partition: partitionFromC(&c.partition), Batches: C.GoBytes(unsafe.Pointer(c.batches), C.int(c.length)),
		NextOffset: int64(c.next_offset), HighWatermark: int64(c.high_watermark), Position: C.GoString(c.position), MemoryBytes: uint64(c.memory_bytes),
	}
}

func (options Options) dispatch(event *C.slipstream_event) {
	switch event.kind {
	case C.SLIPSTREAM_EVENT_NOTICE:
		passNotice(noticeFromC(event, event.notice), options.OnNotice)
	case C.SLIPSTREAM_EVENT_ISR_CHANGE:
		options.OnISRChange(isrChangeFromC(event.isr_change))
	case C.SLIPSTREAM_EVENT_READABLE:
		options.OnReadable(partitionsOf(event))
	case C.SLIPSTREAM_EVENT_TRANSACTION_CHECK:
		options.OnTransactionCheck(transactionCheckFromC(event.check))
	}
}

func (options FollowerOptions) dispatch(event *C.slipstream_event) {
	switch event.kind {
	case C.SLIPSTREAM_EVENT_NOTICE:
		passNotice(noticeFromC(event, event.notice), options.OnNotice)
	case C.SLIPSTREAM_EVENT_DELIVERY:
		options.OnDelivery(deliveryFromC(event.delivery))
	}
}
