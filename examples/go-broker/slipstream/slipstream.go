// Package slipstream is a Go binding of the parts of <slipstream/slipstream.h> that this example uses.
// The headers say what each function promises.
package slipstream

// #cgo pkg-config: slipstream
// #include <slipstream/slipstream.h>
import "C"

import (
	"errors"
	"fmt"
	"strings"
	"unsafe"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Error is a failure that the library has reported.
type Error struct {
	KafkaError int16 // what a broker sends for it
	Message    string
}

func (e *Error) Error() string { return e.Message }

// KafkaError returns the error code for a response; 0 for nil.
func KafkaError(err error) int16 {
	if err == nil {
		return 0
	}
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure.KafkaError
	}
	return kerr.UnknownServerError.Code
}

// call runs a function of the library, and returns its failure.
func call(function func(*C.slipstream_error) C.slipstream_code) error {
	var failure C.slipstream_error
	if function(&failure) == C.SLIPSTREAM_OK {
		return nil
	}
	return &Error{int16(failure.kafka_error), C.GoString(&failure.message[0])}
}

// Partition names a topic-partition.
type Partition struct {
	Topic string
	Index int32
}

func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// toC leaves out a name that C cannot hold: a part of it might be the name of another topic.
func (p Partition) toC() C.slipstream_partition {
	c := C.slipstream_partition{index: C.int32_t(p.Index)}
	if len(p.Topic) < len(c.topic) && !strings.Contains(p.Topic, "\x00") {
		copy(unsafe.Slice((*byte)(unsafe.Pointer(&c.topic)), len(c.topic)), p.Topic)
	}
	return c
}

func partitionFromC(c *C.slipstream_partition) Partition {
	return Partition{C.GoString(&c.topic[0]), int32(c.index)}
}

// cString returns text in Go's memory, which C may read during a call.
func cString(text string) *C.char {
	return (*C.char)(unsafe.Pointer(unsafe.StringData(text + "\x00")))
}

func flagIf(condition bool, flag C.uint32_t) C.uint32_t {
	if condition {
		return flag
	}
	return 0
}
