package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"cmp"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// calls keeps a handle of the library alive during each call, and passes each event with a tag to its request.
type calls struct {
	inUse     sync.RWMutex // shared during each call, and exclusive to free the handle
	hasHandle bool
	lastTag   atomic.Uint64

	waitersLock sync.Mutex
	waiters     map[C.uint64_t]*waiter // by tag
	records     openRecords
}

// A waiter collects the events of one tag, so that their goroutine wakes up once.
type waiter struct {
	events   []*C.slipstream_event
	count    int
	complete chan struct{} // gets a value with the last event
}

var spareWaiters = sync.Pool{New: func() any { return &waiter{complete: make(chan struct{}, 1)} }}

// call runs a function of the library that uses the handle.
func (c *calls) call(function func(*C.slipstream_error) C.slipstream_code) error {
	c.inUse.RLock()
	defer c.inUse.RUnlock()
	if !c.hasHandle {
		return &Error{Closed, notLeaderOrFollower, "the handle is closed"}
	}
	return call(function)
}

// callFor does the same for a function that takes this partition.
func (c *calls) callFor(partition Partition, function func(*C.slipstream_error) C.slipstream_code) error {
	if err := partition.check(); err != nil {
		return err
	}
	return c.call(function)
}

// resultOf runs a function of the library that allocates its result, and converts and frees that.
func resultOf[Made, T any](c *calls, function func(**Made, *C.slipstream_error) C.slipstream_code, convert func(*Made) T) (result T, err error) {
	var made *Made
	if err := c.call(func(e *C.slipstream_error) C.slipstream_code { return function(&made, e) }); err != nil {
		return result, err
	}
	defer C.slipstream_free(unsafe.Pointer(made))
	return convert(made), nil
}

// request starts a request with a new tag, and waits for the event that has this tag.
// take copies the result out of the event, also after a failure.
func (c *calls) request(partition Partition, start func(C.uint64_t, *C.slipstream_error) C.slipstream_code, take func(*C.slipstream_event)) error {
	if err := partition.check(); err != nil {
		return err
	}
	var result error
	tag := c.newTag()
	err := c.requestAll(tag, 1, func(e *C.slipstream_error) C.slipstream_code { return start(tag, e) }, func(_ int, event *C.slipstream_event) {
		take(event)
		result = errorOfEvent(event)
	})
	return cmp.Or(err, result)
}

func (c *calls) newTag() C.uint64_t { return C.uint64_t(c.lastTag.Add(1)) }

// requestAll starts count requests that share a tag, and passes their events to take in order. After an error there are none.
func (c *calls) requestAll(tag C.uint64_t, count int, start func(*C.slipstream_error) C.slipstream_code, take func(int, *C.slipstream_event)) error {
	if count == 0 {
		return c.call(start)
	}
	return c.awaitEvents(tag, count, func() error { return c.call(start) }, take)
}

// awaitEvents does the same for a start that may use another handle.
func (c *calls) awaitEvents(tag C.uint64_t, count int, start func() error, take func(int, *C.slipstream_event)) error {
	w := c.addWaiter(tag, count)
	defer w.free()
	if err := start(); err != nil {
		c.removeWaiter(tag)
		return err
	}

	<-w.complete
	for i, event := range w.events {
		take(i, event)
	}
	return nil
}

func (w *waiter) free() {
	C.slipstream_events_free(unsafe.SliceData(w.events), C.size_t(len(w.events)))
	clear(w.events)
	spareWaiters.Put(w)
}

func (c *calls) addWaiter(tag C.uint64_t, count int) *waiter {
	w := spareWaiters.Get().(*waiter)
	w.events, w.count = w.events[:0], count
	c.waitersLock.Lock()
	defer c.waitersLock.Unlock()
	if c.waiters == nil {
		c.waiters = map[C.uint64_t]*waiter{}
	}
	c.waiters[tag] = w
	return w
}

func (c *calls) removeWaiter(tag C.uint64_t) {
	c.waitersLock.Lock()
	defer c.waitersLock.Unlock()
	delete(c.waiters, tag)
}

// passToWaiter gives the event to awaitEvents, which frees it.
func (c *calls) passToWaiter(event *C.slipstream_event) {
	c.waitersLock.Lock()
	w := c.waiters[event.tag]
	w.events = append(w.events, event)
	isComplete := len(w.events) == w.count
	if isComplete {
		delete(c.waiters, event.tag)
	}
	c.waitersLock.Unlock()

	if isComplete {
		w.complete <- struct{}{}
	}
}

func errorOfEvent(event *C.slipstream_event) error {
	if event.code != C.SLIPSTREAM_OK {
		return &Error{Code(event.code), int16(event.kafka_error), C.GoString(event.message)}
	}
	return nil
}

// An eventQueue has the two functions of the library for the events of one handle.
type eventQueue struct {
	descriptor func(descriptor *C.int, e *C.slipstream_error) C.slipstream_code
	poll       func(events **C.slipstream_event, capacity C.size_t, timeoutMillis C.int32_t, count *C.size_t, e *C.slipstream_error) C.slipstream_code
}

// whenReadable calls take now and after each new event, until it returns true. It waits in Go's own poller: a wait inside C would
// hold a thread, and cost each result a switch between threads. It returns early if the handle is closed, or the system lacks resources.
func (queue eventQueue) whenReadable(take func() (isOver bool)) {
	var descriptor C.int
	if call(func(e *C.slipstream_error) C.slipstream_code { return queue.descriptor(&descriptor, e) }) != nil {
		return
	}
	own, _, errno := syscall.Syscall(syscall.SYS_FCNTL, uintptr(descriptor), syscall.F_DUPFD_CLOEXEC, 0)
	if errno != 0 {
		return
	}
	_ = syscall.SetNonblock(int(own), true) // without it, Read fails at its first wait
	file := os.NewFile(own, "events")
	defer file.Close()
	if raw, err := file.SyscallConn(); err == nil {
		_ = raw.Read(func(uintptr) bool { return take() })
	}
}

func hasWaiter(event *C.slipstream_event) bool {
	switch event.kind {
	case C.SLIPSTREAM_EVENT_APPENDED, C.SLIPSTREAM_EVENT_FETCHED, C.SLIPSTREAM_EVENT_MARKER_WRITTEN, C.SLIPSTREAM_EVENT_DONE:
		return true
	}
	return false
}

// takeEvents polls until the handle is closed, and then makes later calls fail. dispatch gets the events without a tag.
func (c *calls) takeEvents(queue eventQueue, dispatch func(*C.slipstream_event)) {
	var events [256]*C.slipstream_event
	var count C.size_t
	var failure C.slipstream_error
	takeAll := func(timeoutMillis C.int32_t) (isOver bool) {
		for queue.poll(&events[0], C.size_t(len(events)), timeoutMillis, &count, &failure) == C.SLIPSTREAM_OK {
			if count == 0 {
				return false
			}
			toFree := events[:0]
			for _, event := range events[:count] {
				switch {
				case event.tag&recordTag != 0:
					c.records.report(event)
					toFree = append(toFree, event)
				case hasWaiter(event):
					c.passToWaiter(event)
				default:
					dispatch(event)
					C.slipstream_free(unsafe.Pointer(event)) // at once, since a delivery counts for the follower's buffer
				}
			}
			if len(toFree) > 0 {
				C.slipstream_events_free(&toFree[0], C.size_t(len(toFree)))
			}
			clear(events[:count])
		}
		return true
	}

	queue.whenReadable(func() bool { return takeAll(0) })
	takeAll(-1) // waits only if whenReadable has returned early
	if failure.code != C.SLIPSTREAM_CLOSED {
		panic(C.GoString(&failure.message[0])) // no request would ever get its result
	}

	c.inUse.Lock()
	defer c.inUse.Unlock()
	c.hasHandle = false
}
