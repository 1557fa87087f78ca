package slipstream

// #include "bytes.h"
import "C"

import (
	"runtime"
	"time"
	"unsafe"
)

// MemberOptions configure one broker of a Cluster.
type MemberOptions struct {
	Replicas          Options       // its OnISRChange is not called
	ClientAddress     string        // any text, for Broker
	Rack              string        // likewise; the replicas of a new partition are spread over racks
	HeartbeatInterval time.Duration // 0: 500 ms

	// OnChange gets the states that the replicas have just taken; none if only the Phase has changed. A replica that was stopped or
	// deleted, or whose log cannot be used, has Leader -1. It runs with the callbacks of Replicas, must not wait, and may be nil.
	OnChange func([]State)
}

// Member makes the Replicas of one broker lead, follow and delete what a Cluster decides. You send its Reports to the controller,
// and pass the replies to Apply. Its View has the last reply. Several goroutines may use it at the same time.
type Member struct {
	View
	replicas *Replicas
	reports  chan []byte
}

// OpenMember opens the log dir and listens.
func OpenMember(options MemberOptions) (*Member, error) {
	if err := checkTexts(options.ClientAddress, options.Rack); err != nil {
		return nil, err
	}
	var pinner runtime.Pinner
	defer pinner.Unpin()
	given := C.slipstream_member_options{
		size: C.sizeof_slipstream_member_options, heartbeat_interval_ms: durationToC(options.HeartbeatInterval),
		client_address: pinnedString(options.ClientAddress, &pinner), rack: pinnedString(options.Rack, &pinner),
	}

	var handle *C.slipstream_replicas
	err := options.Replicas.call(func(c *C.slipstream_replicas_options, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_member_open(c, &given, &handle, e)
	})
	if err != nil {
		return nil, err
	}
	var view *C.slipstream_view
	must(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_member_view(handle, &view, e) })

	r := &Replicas{calls: calls{hasHandle: true}, handle: handle}
	m := &Member{View{&r.calls, view}, r, make(chan []byte, 1)}
	go func() {
		defer close(m.reports)
		r.poll(func(event *C.slipstream_event) { m.dispatch(options, event) })
	}()
	return m, nil
}

func (m *Member) dispatch(options MemberOptions, event *C.slipstream_event) {
	if event.kind != C.SLIPSTREAM_EVENT_REPORT {
		options.dispatch(event)
		return
	}
	select {
	case <-m.reports: // the new report replaces it
	default:
	}
	m.reports <- C.GoBytes(unsafe.Pointer(event.report), C.int(event.report_length))
}

func (options MemberOptions) dispatch(event *C.slipstream_event) {
	if event.kind != C.SLIPSTREAM_EVENT_CHANGE {
		options.Replicas.dispatch(event)
	} else if options.OnChange != nil {
		options.OnChange(listFromC(event.states, event.state_count, func(c *C.slipstream_state) State { return *stateFromC(c) }))
	}
}

// Replicas is for appends and reads. Leave roles, brokers, epochs, topic settings and quotas to the member.
func (m *Member) Replicas() *Replicas { return m.replicas }

// Reports yields a report for Cluster.OnReport at each heartbeat, and at once when there is news.
// The channel keeps only the newest one, and is closed after Close.
func (m *Member) Reports() <-chan []byte { return m.reports }

// ReportNow asks for a report before the next heartbeat. Call it when a new connection is ready.
func (m *Member) ReportNow() error {
	return m.replicas.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_member_report_now(m.replicas.handle, e)
	})
}

// Apply takes a reply of the controller, and returns at once. After an error try another controller.
func (m *Member) Apply(reply []byte) error {
	return m.replicas.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.apply_bytes(m.replicas.handle, charsOf(reply), C.size_t(len(reply)), e)
	})
}

// Phase says whether a Member takes part in its cluster.
type Phase int32

// <slipstream/c/member.h> explains the values.
const (
	PhaseJoining  Phase = C.SLIPSTREAM_PHASE_JOINING
	PhaseActive   Phase = C.SLIPSTREAM_PHASE_ACTIVE
	PhaseLeaving  Phase = C.SLIPSTREAM_PHASE_LEAVING
	PhaseLeft     Phase = C.SLIPSTREAM_PHASE_LEFT
	PhaseRefused  Phase = C.SLIPSTREAM_PHASE_REFUSED
	PhaseReplaced Phase = C.SLIPSTREAM_PHASE_REPLACED
)

// Phase returns the current phase. OnChange is called when it changes.
func (m *Member) Phase() (Phase, error) {
	var phase C.int32_t
	err := m.replicas.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_member_phase(m.replicas.handle, &phase, e)
	})
	return Phase(phase), err
}

// Leave asks the controller to let others lead, and waits for PhaseLeft. Keep carrying reports and replies meanwhile.
func (m *Member) Leave(timeout time.Duration) error {
	return m.replicas.call(func(e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_member_leave(m.replicas.handle, durationToC(max(0, timeout)), e)
	})
}

// Close stops reporting, and closes the logs. Without Leave, others lead only after the SessionTimeout.
func (m *Member) Close() error { return m.replicas.Close() }
