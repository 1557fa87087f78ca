package slipstream_test

import (
	"reflect"
	"strconv"
	"sync"
	"testing"

	"slipstream.example/slipstream"
)

func readRecords(t *testing.T, broker *slipstream.Replicas) []slipstream.Record {
	return value(value(broker.Read(slipstream.NewReadRequest(orders, 0))).Records(0))
}

func TestARecordKeepsNullsEmptyBytesAndHeaders(t *testing.T) {
	broker := openLeader(t)
	headers := []slipstream.Header{{Key: "from", Value: []byte("shop")}, {Key: "null"}, {Key: "", Value: []byte{}}}
	offset, err := broker.AppendRecord(slipstream.RecordRequest{Partition: orders, Key: []byte{}, Timestamp: 7, Headers: headers})
	must(t, err)
	expect(t, offset, 0)

	want := []slipstream.Record{{Timestamp: 7, Key: []byte{}, Headers: headers}}
	if got := readRecords(t, broker); !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v", got)
	}
}

func TestEachGoroutineGetsTheOffsetOfItsRecord(t *testing.T) {
	broker, offsets := openLeader(t), make([]int64, 2000)
	var writers sync.WaitGroup
	for i := range offsets {
		writers.Go(func() {
			offsets[i] = value(broker.AppendRecord(slipstream.RecordRequest{Partition: orders, Value: []byte(strconv.Itoa(i))}))
		})
	}
	writers.Wait()

	records := readRecords(t, broker)
	for i, offset := range offsets {
		expect(t, string(records[offset].Value), strconv.Itoa(i))
	}
}

func TestBegunRecordsAreCopiedAndFailAlone(t *testing.T) {
	broker, buffer := openLeader(t), []byte{0}
	results := make(chan int64, 3)
	for i, partition := range []slipstream.Partition{orders, secondOrders, orders} {
		buffer[0] = "abc"[i]
		must(t, broker.BeginAppendRecord(slipstream.RecordRequest{Partition: partition, Value: buffer}, func(offset int64, _ error) {
			results <- offset
		}))
	}
	expect(t, <-results+<-results+<-results, 0-1+1)

	records := readRecords(t, broker)
	expect(t, string(records[0].Value)+string(records[1].Value), "ac")
}

func TestACloseEndsRecordsThatWait(t *testing.T) {
	broker, ended := openLeader(t), make(chan error, 1)
	must(t, broker.Become(withSilentFollower()))
	must(t, broker.BeginAppendRecord(slipstream.RecordRequest{Partition: orders}, func(_ int64, err error) { ended <- err }))
	must(t, broker.Close())
	expect(t, <-ended != nil, true)

	_, err := broker.AppendRecord(slipstream.RecordRequest{Partition: orders})
	expect(t, err != nil, true)
}
