package slipstream

// #include <slipstream/slipstream.h>
import "C"

import "unsafe"

// Severity says whether somebody has to act on a Notice.
type Severity int32

// With SeverityError somebody has to act.
const (
	SeverityInfo    Severity = C.SLIPSTREAM_INFO
	SeverityWarning Severity = C.SLIPSTREAM_WARNING
	SeverityError   Severity = C.SLIPSTREAM_ERROR
)

// Notice is something that the broker's operator should know.
type Notice struct {
	Severity   Severity
	Message    string
	Trouble    string // a name from docs/operate/troubleshooting.md, such as "disk-full"; or ""
	Partitions []Partition
}

func partitionsOf(event *C.slipstream_event) (partitions []Partition) {
	for _, partition := range unsafe.Slice(event.partitions, event.partition_count) {
		partitions = append(partitions, partitionFromC(&partition))
	}
	return partitions
}

// poll takes the library's events until it is closed, and then frees the handle.
// It is the only goroutine that waits for them inside C.
func (r *Replicas) poll(options Options) {
	var events [64]*C.slipstream_event
	var count C.size_t
	var failure C.slipstream_error
	for C.slipstream_replicas_poll(r.handle, &events[0], C.size_t(len(events)), -1, &count, &failure) == C.SLIPSTREAM_OK {
		for _, event := range events[:count] {
			r.dispatch(event, options)
		}
	}
	if failure.code != C.SLIPSTREAM_CLOSED {
		panic(C.GoString(&failure.message[0])) // no request would ever get its result
	}
	r.inUse.Lock()
	defer r.inUse.Unlock()
	C.slipstream_replicas_free(r.handle)
	r.handle = nil
}

func (r *Replicas) dispatch(event *C.slipstream_event, options Options) {
	switch event.kind {
	case C.SLIPSTREAM_EVENT_APPENDED, C.SLIPSTREAM_EVENT_FETCHED, C.SLIPSTREAM_EVENT_MARKER_WRITTEN:
		result, _ := r.waiting.Load(event.tag)
		result.(chan *C.slipstream_event) <- event // request frees it
		return
	case C.SLIPSTREAM_EVENT_NOTICE:
		if options.OnNotice != nil {
			options.OnNotice(Notice{Severity(event.notice.severity), C.GoString(event.message), C.GoString(event.notice.trouble), partitionsOf(event)})
		}
	case C.SLIPSTREAM_EVENT_ISR_CHANGE:
		options.OnISRChange(isrChangeFromC(event.isr_change))
	case C.SLIPSTREAM_EVENT_READABLE:
		options.OnReadable(partitionsOf(event))
	case C.SLIPSTREAM_EVENT_TRANSACTION_CHECK:
		options.OnTransactionCheck(transactionCheckFromC(event.check))
	}
	C.slipstream_free(unsafe.Pointer(event))
}

// request starts a request with a new tag, and waits for the event that has this tag. After a success, take copies the result out of it.
func (r *Replicas) request(partition Partition, start func(C.uint64_t, *C.slipstream_error) C.slipstream_code, take func(*C.slipstream_event)) error {
	tag, result := C.uint64_t(r.lastTag.Add(1)), make(chan *C.slipstream_event, 1)
	r.waiting.Store(tag, result)
	defer r.waiting.Delete(tag)
	if err := r.callFor(partition, func(e *C.slipstream_error) C.slipstream_code { return start(tag, e) }); err != nil {
		return err
	}
	event := <-result
	defer C.slipstream_free(unsafe.Pointer(event))
	if event.code != C.SLIPSTREAM_OK {
		return &Error{Code(event.code), int16(event.kafka_error), C.GoString(event.message)}
	}
	take(event)
	return nil
}
