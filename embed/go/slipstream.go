// Package slipstream replicates logs and tables, with the C interface of Slipstream. Begin with Node, which is one node of a service.
// For a broker of your own, Cluster is the controller, and a Member has the Replicas of one broker. A Follower copies topics.
// The C headers say what each function promises. It needs cgo, and pkg-config must know the library.
// It links the archive, or with the build tag slipstream_shared the shared library.
//
// Functions such as BrokerDied are for a controller of your own. They return the next state of a partition, or nil if nothing changes.
// They panic at arguments that cannot be right, such as a negative broker id or more than ReplicasMax replicas.
package slipstream

// #cgo !slipstream_shared pkg-config: slipstream-static
// #cgo slipstream_shared pkg-config: slipstream
// #include <slipstream/slipstream.h>
import "C"

import (
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// Version returns the release of the library, such as "0.1.0".
func Version() string { return C.GoString(C.slipstream_version()) }

// Code says what kind of failure an Error is.
type Code int32

// <slipstream/c/base.h> explains the codes.
const (
	InvalidArgument   Code = C.SLIPSTREAM_INVALID_ARGUMENT
	Unavailable       Code = C.SLIPSTREAM_UNAVAILABLE
	Refused           Code = C.SLIPSTREAM_REFUSED
	NotFound          Code = C.SLIPSTREAM_NOT_FOUND
	NotLeader         Code = C.SLIPSTREAM_NOT_LEADER
	Stale             Code = C.SLIPSTREAM_STALE
	NotEnoughReplicas Code = C.SLIPSTREAM_NOT_ENOUGH_REPLICAS
	OutOfRange        Code = C.SLIPSTREAM_OUT_OF_RANGE
	Timeout           Code = C.SLIPSTREAM_TIMEOUT
	Closed            Code = C.SLIPSTREAM_CLOSED
	Failed            Code = C.SLIPSTREAM_FAILED
)

// Kafka's error codes.
const (
	unknownServerError  = -1
	notLeaderOrFollower = 6
	invalidTopic        = 17
	invalidRequest      = 42
)

// Error is a failure that the library has reported.
type Error struct {
	Code       Code
	KafkaError int16 // what a broker sends for it
	Message    string
}

func (e *Error) Error() string { return e.Message }

// Is lets errors.Is compare an error with those below.
func (e *Error) Is(target error) bool { return target == kinds[e.Code] }

// The kinds of failure, for errors.Is.
var (
	ErrInvalidArgument = errors.New("invalid argument")
	ErrUnavailable     = errors.New("unavailable") // of a Node's write: it is not stored, and may work later
	ErrRefused         = errors.New("refused")
	ErrNotFound        = errors.New("not found")
	ErrOutOfRange      = errors.New("out of range")
	ErrOutcomeUnknown  = errors.New("outcome unknown") // the code Timeout: the write may be stored, now or later
	ErrClosed          = errors.New("closed")
)

var kinds = map[Code]error{
	InvalidArgument: ErrInvalidArgument, Unavailable: ErrUnavailable, Refused: ErrRefused, NotFound: ErrNotFound,
	OutOfRange: ErrOutOfRange, Timeout: ErrOutcomeUnknown, Closed: ErrClosed,
}

// KafkaError returns the error code for a response; 0 for nil.
func KafkaError(err error) int16 {
	if err == nil {
		return 0
	}
	if failure := (*Error)(nil); errors.As(err, &failure) {
		return failure.KafkaError
	}
	return unknownServerError
}

// spareErrors saves each call 1 KiB of garbage: what C gets a pointer to is always on the heap.
var spareErrors = sync.Pool{New: func() any { return new(C.slipstream_error) }}

// call runs a function of the library, and returns its failure.
func call(function func(*C.slipstream_error) C.slipstream_code) error {
	failure := spareErrors.Get().(*C.slipstream_error)
	defer spareErrors.Put(failure)
	if function(failure) == C.SLIPSTREAM_OK {
		return nil
	}
	return errorFromC(failure)
}

func errorFromC(failure *C.slipstream_error) error {
	if failure.code == C.SLIPSTREAM_OK {
		return nil
	}
	return &Error{Code(failure.code), int16(failure.kafka_error), C.GoString(&failure.message[0])}
}

// Partition names a topic-partition.
type Partition struct {
	Topic string
	Index int32
}

func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// topicBytesMax is Kafka's limit for the name of a topic.
const topicBytesMax = 249

// check refuses a name that C may be unable to hold.
func (p Partition) check() error {
	if len(p.Topic) > topicBytesMax || strings.Contains(p.Topic, "\x00") {
		return &Error{InvalidArgument, invalidTopic, fmt.Sprintf("topic %.300q has a NUL, or more than %d bytes", p.Topic, topicBytesMax)}
	}
	return nil
}

// toC leaves out a name that check refuses: a part of it might be the name of another topic.
func (p Partition) toC() C.slipstream_partition {
	c := C.slipstream_partition{index: C.int32_t(p.Index)}
	if p.check() == nil {
		copy(unsafe.Slice((*byte)(unsafe.Pointer(&c.topic)), len(c.topic)), p.Topic)
	}
	return c
}

func partitionFromC(c *C.slipstream_partition) Partition {
	return Partition{C.GoString(&c.topic[0]), int32(c.index)}
}

// checkTexts refuses texts that C would cut short.
func checkTexts(texts ...string) error {
	for _, text := range texts {
		if strings.Contains(text, "\x00") {
			return &Error{InvalidArgument, invalidRequest, "a text has a NUL"}
		}
	}
	return nil
}

// cString returns text in Go's memory, which C may read during a call.
func cString(text string) *C.char {
	return (*C.char)(unsafe.Pointer(unsafe.StringData(text + "\x00")))
}

// charsOf returns bytes that C may read during a call. bytes.h says why they are no unsafe.Pointer.
func charsOf(bytes []byte) *C.char { return (*C.char)(unsafe.Pointer(unsafe.SliceData(bytes))) }

// pinnedString is cString for a field of a struct, which cgo wants pinned.
func pinnedString(text string, pinner *runtime.Pinner) *C.char {
	c := cString(text)
	pinner.Pin(c)
	return c
}

// pinnedArray returns the first element, for a field of a struct.
func pinnedArray[T any](elements []T, pinner *runtime.Pinner) *T {
	if len(elements) == 0 {
		return nil
	}
	pinner.Pin(&elements[0])
	return &elements[0]
}

// durationToC rounds up, so that a short time does not ask for the default. The library refuses a negative one.
func durationToC(duration time.Duration) C.int32_t {
	if duration < 0 {
		return -1
	}
	return C.int32_t((min(duration, math.MaxInt32*time.Millisecond) + time.Millisecond - 1).Milliseconds())
}

// timeoutToC keeps 0, which asks for the default. A negative timeout has passed already.
func timeoutToC(millis int32) C.int32_t {
	if millis < 0 {
		return 1
	}
	return C.int32_t(millis)
}

// epochToC returns -1 for nil, which the library does not check.
func epochToC(epoch *int32) C.int32_t {
	if epoch == nil {
		return NoEpoch
	}
	return C.int32_t(*epoch)
}

// listFromC converts the items of a list.
func listFromC[Item, T any](items **Item, count C.size_t, convert func(*Item) T) (all []T) {
	for _, item := range unsafe.Slice(items, count) {
		all = append(all, convert(item))
	}
	return all
}

func flagIf(condition bool, flag C.uint32_t) C.uint32_t {
	if condition {
		return flag
	}
	return 0
}
