package slipstream_test

import (
	"bytes"
	"encoding/binary"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"slipstream.example/slipstream"
)

var (
	secondOrders = slipstream.Partition{Topic: "orders", Index: 1}
	wrongName    = slipstream.Partition{Topic: "orders\x00"}
	endlessWait  = slipstream.ReadLimits{WaitMillis: math.MaxInt32}
)

func leadTwoPartitions(t *testing.T) *slipstream.Replicas {
	broker, state := openLeader(t), alone
	state.Partition = secondOrders
	must(t, broker.Become([]slipstream.State{state}))
	return broker
}

func appendsTo(t *testing.T, partitions ...slipstream.Partition) (requests []slipstream.AppendRequest) {
	for _, partition := range partitions {
		batch, err := slipstream.MakeBatch([]slipstream.Record{{Value: []byte("v")}}, nil)
		must(t, err)
		requests = append(requests, slipstream.AppendRequest{Partition: partition, Batch: batch})
	}
	return requests
}

func readsOf(partitions ...slipstream.Partition) (requests []slipstream.ReadRequest) {
	for _, partition := range partitions {
		requests = append(requests, slipstream.NewReadRequest(partition, 0))
	}
	return requests
}

func TestAppendAllHasAResultForEachRequest(t *testing.T) {
	requests := appendsTo(t, orders, wrongName, secondOrders, orders, orders)
	requests[3].Batch = nil
	results := leadTwoPartitions(t).AppendAll(requests)
	for i, offset := range []int64{0, -1, 0, -1, 1} {
		expect(t, results[i].Offset, offset)
		expect(t, results[i].Err == nil, offset >= 0)
	}
}

func TestPartitionsMayShareOneBatch(t *testing.T) {
	broker, content := openLeader(t), bytes.Repeat([]byte("0123456789"), 10_000)
	batch := value(slipstream.MakeBatch([]slipstream.Record{{Value: content}}, nil))
	before := slices.Clone(batch)

	// Each log gives the batch another offset and leader epoch.
	var shared []slipstream.AppendRequest
	for index := range int32(4) {
		state := alone
		state.Partition, state.LeaderEpoch = slipstream.Partition{Topic: "shared", Index: index}, index
		must(t, broker.Become([]slipstream.State{state}))
		broker.AppendAll(slices.Repeat(appendsTo(t, state.Partition), int(index)))
		shared = append(shared, slipstream.AppendRequest{Partition: state.Partition, Batch: batch})
	}

	for i, result := range broker.AppendAll(shared) {
		must(t, result.Err)
		expect(t, result.Offset, int64(i))
		fetched := value(broker.Read(slipstream.NewReadRequest(shared[i].Partition, result.Offset)))
		records := value(fetched.Records(0))
		expect(t, len(records), 1)
		expect(t, records[0].Offset, int64(i))
		expect(t, binary.BigEndian.Uint32(fetched.Batches[12:]), uint32(i)) // the leader epoch
		expect(t, bytes.Equal(records[0].Value, content), true)
	}
	expect(t, bytes.Equal(batch, before), true)
}

func TestReadAllWaitsForAnyPartition(t *testing.T) {
	broker, read := leadTwoPartitions(t), make(chan []slipstream.ReadResult)
	go func() { read <- broker.ReadAll(readsOf(orders, secondOrders), endlessWait) }()
	must(t, broker.AppendAll(appendsTo(t, secondOrders))[0].Err)
	results := <-read
	expect(t, len(results[0].Batches), 0)
	expect(t, countRecords(t, results[1].Batches), 1)
}

func TestReadAllSharesItsLimitInOrder(t *testing.T) {
	broker := leadTwoPartitions(t)
	broker.AppendAll(appendsTo(t, orders, secondOrders))
	results := broker.ReadAll(readsOf(secondOrders, orders), slipstream.ReadLimits{BytesMax: 1})
	expect(t, results[0].NextOffset, 1)
	expect(t, results[1].NextOffset, 0)
	expect(t, results[1].HighWatermark, 1)
}

func TestAWrongNameEndsTheWaitOfReadAll(t *testing.T) {
	results := openLeader(t).ReadAll(readsOf(wrongName, orders), endlessWait)
	expectCode(t, results[0].Err, slipstream.InvalidArgument)
	must(t, results[1].Err)
}

func TestIdlePartitionsCostReadAllNoAllocation(t *testing.T) {
	broker := openLeader(t)
	allocations := func(count int) float64 {
		reads := slices.Repeat(readsOf(orders), count)
		return testing.AllocsPerRun(50, func() { must(t, broker.ReadAll(reads, slipstream.ReadLimits{})[count-1].Err) })
	}
	if few, many := allocations(2), allocations(302); many > few+10 {
		t.Errorf("%v allocations for 2 partitions, and %v for 302", few, many)
	}
}

func TestOnReadableNamesOnlyChosenPartitions(t *testing.T) {
	readable := make(chan []slipstream.Partition, 8)
	broker, err := slipstream.Open(slipstream.Options{
		BrokerID: 1, ClusterID: "go", LogDir: t.TempDir(), Listen: "127.0.0.1:0",
		OnISRChange: func(slipstream.ISRChange) {}, OnReadable: func(partitions []slipstream.Partition) { readable <- partitions },
	})
	must(t, err)
	defer broker.Close()
	second := alone
	second.Partition = secondOrders
	must(t, broker.Become([]slipstream.State{alone, second}))

	must(t, broker.ChooseReadable([]slipstream.Partition{orders, secondOrders}, nil))
	must(t, broker.ChooseReadable([]slipstream.Partition{wrongName}, []slipstream.Partition{orders}))
	broker.AppendAll(appendsTo(t, orders, secondOrders))
	expect(t, slices.Equal(<-readable, []slipstream.Partition{secondOrders}), true)
	expectCode(t, openLeader(t).ChooseReadable(nil, nil), slipstream.InvalidArgument)
}

func TestEventsAreAwaitedOutsideC(t *testing.T) {
	must(t, openLeader(t).AppendAll(appendsTo(t, orders))[0].Err)
	for buffer, began := make([]byte, 1<<20), time.Now(); ; runtime.Gosched() {
		stacks := strings.Split(string(buffer[:runtime.Stack(buffer, true)]), "\n\n")
		stacks = slices.DeleteFunc(stacks, func(stack string) bool { return !strings.Contains(stack, ".takeEvents(") })
		if len(stacks) > 0 && !slices.ContainsFunc(stacks, func(stack string) bool { return !strings.Contains(stack, "[IO wait") }) {
			return
		}
		if time.Since(began) > 2*time.Minute {
			t.Fatal(stacks)
		}
	}
}

func TestEmptyAndLateCallsReturnAtOnce(t *testing.T) {
	broker := openLeader(t)
	expect(t, len(broker.AppendAll(nil))+len(broker.ReadAll(nil, endlessWait)), 0)
	must(t, broker.Close())
	expectCode(t, broker.AppendAll(appendsTo(t, orders))[0].Err, slipstream.Closed)
	expectCode(t, broker.ReadAll(readsOf(orders), endlessWait)[0].Err, slipstream.Closed)
}
