package slipstream

// #include <slipstream/slipstream.h>
import "C"

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// TLS names PEM files. A new connection uses what they hold then.
type TLS struct{ CA, Certificate, Key string }

// Etcd is where the controller's state is, so that any node can be the controller.
type Etcd struct {
	URLs           []string // of its members, such as "https://etcd-1:2379"
	TLS            TLS      // without a CA, those of the system count
	User, Password string
}

// NodeOptions need an ID, a Dir and Listen. With neither Etcd nor Controller the node is a cluster of one.
type NodeOptions struct {
	ID         int32
	Dir        string
	Listen     string // "HOST:PORT", where the other nodes reach this one
	TLS        TLS    // without it, Listen must be on loopback, or Properties must have security.protocol=PLAINTEXT
	Etcd       Etcd
	Controller string // "ID@HOST:PORT" of the one node that keeps the controller's state in its Dir

	ClusterID           string // clusters that share an etcd need different ones; "": "slipstream"
	Properties          string // the text of a properties file
	ClientAddress, Rack string
	OnRocksDB           bool          // for tables that exceed memory
	CacheBytes          uint64        // of all tables on RocksDB; 0: 64 MiB
	SessionTimeout      time.Duration // a node that is silent for longer is dead; 0: 6 seconds
	OnNotice            func(Notice)  // must not wait; nil: warnings and errors go to stderr

	// A server of Kafka's protocol sets all three, and then may use Node.Replicas. They are as in Options and MemberOptions.
	OnChange           func([]State)
	OnReadable         func([]Partition)
	OnTransactionCheck func(TransactionCheck)
}

func (o NodeOptions) pass(function func(*C.slipstream_node_options, *C.slipstream_error) C.slipstream_code) error {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	var err error
	hasReplicas := o.OnChange != nil
	if (o.OnReadable != nil) != hasReplicas || (o.OnTransactionCheck != nil) != hasReplicas {
		err = &Error{InvalidArgument, invalidRequest, "set all of OnChange, OnReadable and OnTransactionCheck, or none"}
	}
	text := func(text string) *C.char {
		err = cmp.Or(err, checkTexts(text))
		return pinnedString(text, &pinner)
	}
	tls := func(files TLS) C.slipstream_tls {
		return C.slipstream_tls{ca: text(files.CA), certificate: text(files.Certificate), key: text(files.Key)}
	}
	given := C.slipstream_node_options{
		size: C.sizeof_slipstream_node_options, id: C.int32_t(o.ID), directory: text(o.Dir), listen: text(o.Listen), tls: tls(o.TLS),
		flags: flagIf(o.OnRocksDB, C.SLIPSTREAM_ON_ROCKSDB) | flagIf(o.OnNotice != nil, C.SLIPSTREAM_WITH_NOTICES) | flagIf(hasReplicas, C.SLIPSTREAM_WITH_REPLICAS),
		etcd:  text(strings.Join(o.Etcd.URLs, ",")), etcd_tls: tls(o.Etcd.TLS), etcd_user: text(o.Etcd.User), etcd_password: text(o.Etcd.Password),
		controller: text(o.Controller), cluster_id: text(o.ClusterID), properties: text(o.Properties), client_address: text(o.ClientAddress),
		rack: text(o.Rack), cache_bytes: C.size_t(o.CacheBytes), session_timeout_ms: durationToC(o.SessionTimeout),
	}
	if err != nil {
		return err
	}
	return call(func(e *C.slipstream_error) C.slipstream_code { return function(&given, e) })
}

// Node is one node of a replicated service. Every call works on every node, and several goroutines may make them.
//
// A call tries again until the deadline of its context, or for 30 seconds if that has none. After ErrOutcomeUnknown a write
// may be stored, now or later, but once at most. After any other error it is not stored. <slipstream/node.h> has more.
type Node struct {
	View
	calls
	handle *C.slipstream_node

	replicas *Replicas
	polling  sync.WaitGroup // of the replicas, whose handle ends with that of the node
}

// OpenNode opens the directory, and listens. It does not wait for other nodes.
func OpenNode(options NodeOptions) (*Node, error) {
	var handle *C.slipstream_node
	err := options.pass(func(given *C.slipstream_node_options, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_open(given, &handle, e)
	})
	if err != nil {
		return nil, err
	}
	var view *C.slipstream_view
	_ = C.slipstream_node_view(handle, &view, nil) // an open node has one

	n := &Node{calls: calls{hasHandle: true}, handle: handle}
	n.View = View{&n.calls, view}
	if options.OnChange != nil {
		n.openReplicas(MemberOptions{OnChange: options.OnChange, Replicas: Options{OnReadable: options.OnReadable, OnTransactionCheck: options.OnTransactionCheck}})
	}
	go n.poll(options.OnNotice)
	return n, nil
}

func (n *Node) openReplicas(callbacks MemberOptions) {
	var handle *C.slipstream_replicas
	must(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_node_replicas(n.handle, &handle, e) })
	n.replicas = &Replicas{calls: calls{hasHandle: true}, handle: handle}
	n.polling.Go(func() { n.replicas.poll(callbacks.dispatch) })
}

// Replicas is for a server that appends and reads its clients' batches itself, as on Member.Replicas; nil: the options have no OnChange.
// Append nothing there to a table that Update changes, since a commit could miss that record.
func (n *Node) Replicas() *Replicas { return n.replicas }

func (n *Node) poll(onNotice func(Notice)) {
	n.takeEvents(eventQueue{
		descriptor: func(descriptor *C.int, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_descriptor(n.handle, descriptor, e)
		},
		poll: func(events **C.slipstream_event, capacity C.size_t, timeoutMillis C.int32_t, count *C.size_t, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_poll(n.handle, events, capacity, timeoutMillis, count, e)
		},
	}, func(event *C.slipstream_event) { onNotice(noticeFromC(event, event.notice)) })
	n.polling.Wait()
	C.slipstream_node_free(n.handle)
}

// MoveToEtcd copies the controller's state from options.Dir into options.Etcd. Call it while that node is stopped.
func MoveToEtcd(options NodeOptions) error {
	return options.pass(func(given *C.slipstream_node_options, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_move_to_etcd(given, e)
	})
}

// Close lets other nodes lead, and closes everything. Calls that still wait after 2 seconds fail.
func (n *Node) Close() error {
	return n.call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_node_close(n.handle, e) })
}

// timeoutOf returns 0, which asks for the default, for a context without a deadline.
func timeoutOf(ctx context.Context) C.int32_t {
	if deadline, ok := ctx.Deadline(); ok {
		return max(1, durationToC(time.Until(deadline)))
	}
	return 0
}

// withCause lets errors.Is find the end of the context too.
func withCause(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	cause := ctx.Err()
	if deadline, ok := ctx.Deadline(); ok && cause == nil && time.Until(deadline) <= 0 {
		cause = context.DeadlineExceeded // its timer is late
	}
	if cause == nil {
		return err
	}
	return fmt.Errorf("%w (%w)", err, cause)
}

// waitFor runs begin, and waits until ended has a value. At a deadline it waits on, since the library then ends the call
// itself, and names the cause. If the context is cancelled, the error has the code abandoned, and ended gets its value later.
func waitFor[T any](ctx context.Context, abandoned Code, begin func() error, ended <-chan T, isAbandoned *bool) (result T, err error) {
	if ctx.Err() != nil {
		return result, withCause(ctx, &Error{Unavailable, unknownServerError, "the context has ended, and nothing is stored"})
	}
	if err := begin(); err != nil {
		return result, err
	}
	select {
	case result = <-ended:
		return result, nil
	case <-ctx.Done():
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return <-ended, nil
	}
	*isAbandoned = true
	return result, withCause(ctx, &Error{abandoned, unknownServerError, "the call was given up while it was under way"})
}

// await begins a call with a tag, and passes its event to take if it has succeeded.
func (n *Node) await(ctx context.Context, abandoned Code, begin func(C.uint64_t, *C.slipstream_error) C.slipstream_code, take func(*C.slipstream_event)) error {
	tag := n.newTag()
	w := n.addWaiter(tag, 1)
	isAbandoned := false
	start := func() error {
		return n.call(func(e *C.slipstream_error) C.slipstream_code { return begin(tag, e) })
	}
	_, err := waitFor(ctx, abandoned, start, w.complete, &isAbandoned)
	if isAbandoned {
		go func() {
			<-w.complete
			w.free()
		}()
		return err
	}
	defer w.free()
	if err != nil {
		n.removeWaiter(tag)
		return err
	}

	if err = errorOfEvent(w.events[0]); err == nil && take != nil {
		take(w.events[0])
	}
	return withCause(ctx, err)
}

// Health says whether a node needs attention.
type Health struct {
	IsReady       bool     // this node has joined, and all partitions take writes
	MayRestart    bool     // any one node may stop now
	Controller    int32    // its node; -1: none replies
	EssentialNode int32    // the node whose loss would stop all failovers; -1: the controller's state is in etcd
	Problems      []string // one line each
}

// Health waits for no other node.
func (n *Node) Health() (Health, error) {
	return resultOf(&n.calls, func(health **C.slipstream_health, e *C.slipstream_error) C.slipstream_code {
		return C.slipstream_node_health(n.handle, health, e)
	}, func(c *C.slipstream_health) Health {
		health := Health{c.is_ready != 0, c.may_restart != 0, int32(c.controller), int32(c.essential_node), nil}
		for _, problem := range unsafe.Slice(c.problems, c.problem_count) {
			health.Problems = append(health.Problems, C.GoString(problem))
		}
		return health
	})
}

// Metrics returns the handler for Prometheus.
func (n *Node) Metrics() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		text, err := resultOf(&n.calls, func(text **C.slipstream_bytes, e *C.slipstream_error) C.slipstream_code {
			return C.slipstream_node_metrics(n.handle, text, e)
		}, valueFromC)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_, _ = w.Write(text) // the client has left
	})
}
