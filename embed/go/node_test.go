package slipstream

import (
	"context"
	"errors"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

func succeed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// openNodes returns nodes 1 to count. The first has the controller's state.
func openNodes(t testing.TB, count int32) (nodes []*Node) {
	controller := "1@127.0.0.1:1"
	for id := int32(1); id <= count; id++ {
		node, err := OpenNode(NodeOptions{ID: id, Dir: t.TempDir(), Listen: "127.0.0.1:0", Controller: controller, OnNotice: func(Notice) {}})
		succeed(t, err)
		t.Cleanup(func() { _ = node.Close() }) // a test may have closed it
		nodes = append(nodes, node)
		for ; controller == "1@127.0.0.1:1"; time.Sleep(10 * time.Millisecond) {
			if brokers, _ := node.Brokers(); len(brokers) > 0 {
				controller = "1@" + brokers[0].Address
			}
		}
	}
	return nodes
}

func increment(tx *Tx) error {
	count, _ := strconv.Atoi(string(tx.Get("count")))
	tx.Put("count", []byte(strconv.Itoa(count+1)))
	return nil
}

func TestNodesUpdateOneTable(t *testing.T) {
	ctx, nodes := t.Context(), openNodes(t, 4)
	table, err := nodes[3].Table(ctx, "counts")
	succeed(t, err)
	var all sync.WaitGroup
	for _, node := range nodes {
		all.Go(func() {
			for range 10 {
				if err := node.TableOf(table.Partition).Update(ctx, increment); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()

	errPoor := errors.New("too poor")
	if err := table.Update(ctx, func(tx *Tx) error { tx.Delete("count"); tx.Get("other"); return errPoor }); !errors.Is(err, errPoor) {
		t.Fatal(err)
	}
	if count, err := table.Get(ctx, "count"); string(count) != "40" {
		t.Fatal(string(count), err)
	}

	page := httptest.NewRecorder()
	nodes[3].Metrics().ServeHTTP(page, nil)
	if health, err := nodes[3].Health(); !health.IsReady || health.EssentialNode != 1 || !strings.Contains(page.Body.String(), "slipstream_node_ready 1") {
		t.Fatal(health, err, page.Body)
	}
}

func TestNodeScansAcrossPagesAndKeepsEmptyValues(t *testing.T) {
	ctx := t.Context()
	node, err := OpenNode(NodeOptions{Dir: t.TempDir(), Listen: "127.0.0.1:0"})
	succeed(t, err)
	defer node.Close()
	table, err := node.Table(ctx, "files")
	succeed(t, err)
	for _, key := range []string{"a", "b", "c", "d"} {
		succeed(t, table.Update(ctx, func(tx *Tx) error { tx.Put(key, make([]byte, 600_000)); tx.Put("", nil); return nil }))
	}

	for limit, wanted := range map[int][]string{0: {"", "a", "b", "c", "d"}, 4: {"", "a", "b", "c"}} {
		var keys []string
		for entry, err := range table.Scan(ctx, KeyRange{Limit: limit}) {
			succeed(t, err)
			keys = append(keys, string(entry.Key))
		}
		if !slices.Equal(keys, wanted) {
			t.Error(limit, keys)
		}
	}
	empty, _ := table.Get(ctx, "")
	if none, err := table.Get(ctx, "e"); empty == nil || none != nil || err != nil {
		t.Fatal(empty, none, err)
	}
}

func TestNodeErrorsSayWhatHasHappened(t *testing.T) {
	ctx, nodes := t.Context(), openNodes(t, 3)
	events, err := nodes[0].Log(ctx, "events")
	succeed(t, err)
	_, err = nodes[1].Append(ctx, events, Record{Value: []byte("one"), Headers: []Header{{"kind", []byte("test")}}})
	succeed(t, err)
	if records, next, err := nodes[2].Read(ctx, events, 0, time.Minute); next != 1 || records[0].Headers[0].Key != "kind" {
		t.Fatal(records, next, err)
	}
	if err := nodes[0].TableOf(events).Update(ctx, increment); !errors.Is(err, ErrRefused) {
		t.Fatal(err)
	}

	succeed(t, errors.Join(nodes[2].Close(), nodes[1].Close()))
	brief, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	if _, err := nodes[0].Append(brief, events, Record{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
	cancelled, cancel := context.WithCancel(ctx)
	time.AfterFunc(time.Second, cancel)
	if _, err := nodes[0].Append(cancelled, events, Record{}); !errors.Is(err, context.Canceled) || !errors.Is(err, ErrOutcomeUnknown) {
		t.Fatal(err)
	}
	if _, err := nodes[1].Append(ctx, events, Record{}); !errors.Is(err, ErrClosed) {
		t.Fatal(err)
	}
}

func TestAServerAppendsToTheReplicasOfItsNode(t *testing.T) {
	readable, changed := make(chan []Partition, 100), make(chan []State, 100)
	options := NodeOptions{ID: 1, Dir: t.TempDir(), Listen: "127.0.0.1:0", OnReadable: func(partitions []Partition) { readable <- partitions }}
	if _, err := OpenNode(options); !errors.Is(err, ErrInvalidArgument) {
		t.Fatalf("with one of three callbacks: %v", err)
	}
	options.OnChange, options.OnTransactionCheck = func(states []State) { changed <- states }, func(TransactionCheck) {}
	node, err := OpenNode(options)
	succeed(t, err)
	_, err = node.Log(t.Context(), "events")
	succeed(t, err)

	events := Partition{Topic: "events"}
	for !slices.ContainsFunc(<-changed, func(state State) bool { return state.Partition == events }) {
	}
	_, err = node.Replicas().AppendRecord(RecordRequest{Partition: events})
	succeed(t, err)
	if got := <-readable; !slices.Equal(got, []Partition{events}) {
		t.Errorf("readable: %v", got)
	}

	if err := node.Replicas().Close(); !errors.Is(err, ErrInvalidArgument) {
		t.Errorf("closing only the replicas: %v", err)
	}
	succeed(t, node.Close())
	if _, err := node.Replicas().AppendRecord(RecordRequest{Partition: events}); !errors.Is(err, ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
	if _, err := OpenNode(NodeOptions{ID: 1, Dir: options.Dir + "/log", Listen: "127.0.0.1:0"}); err == nil || !strings.Contains(err.Error(), "is a log dir") {
		t.Errorf("a log dir as the directory: %v", err)
	}
}
