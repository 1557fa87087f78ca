// A program for the Go package of fc9cbe7a. This file never changes. tests/bindings builds it with today's package.
//
//	go_program_1 DIRECTORY     decides as a controller, then leads a partition. Prints what it sees
package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"slipstream.example/slipstream"
)

var (
	orders  = slipstream.Partition{Topic: "orders", Index: 0}
	topicID = slipstream.TopicID{7}
	one     = []int32{1}
	both    = []int32{1, 2}
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func hasCode(err error, code slipstream.Code) bool {
	var failure *slipstream.Error
	return errors.As(err, &failure) && failure.Code == code && failure.Message != ""
}

func decide(state slipstream.State) {
	state = *slipstream.Reassign(state, both, both)
	change := slipstream.ISRChange{Partition: orders, LeaderEpoch: state.LeaderEpoch, PartitionEpoch: state.PartitionEpoch, ISR: both, TopicID: topicID}
	state = *slipstream.AcceptISR(state, change, both, nil)
	state = *slipstream.MoveLeader(*slipstream.SetMinISR(state, 2), 2, both)
	fmt.Println("moved: leader", state.Leader, "replicas", state.Replicas, "isr", state.ISR)

	state = *slipstream.BrokerDied(*slipstream.BrokerDied(state, 2, one), 1, nil)
	for at, broker := range both {
		if next := slipstream.BrokerStarted(state, broker, false, both[:at+1]); next != nil {
			state = *next
		}
	}
	logs := map[int32]slipstream.Stored{}
	for _, broker := range both {
		starts := []slipstream.EpochStart{{LeaderEpoch: 0, Offset: 0}}
		logs[broker] = slipstream.Stored{Broker: broker, Partition: orders, TopicID: topicID, LogEnd: int64(broker), EpochStarts: starts}
	}
	fmt.Println("needs logs:", slipstream.NeedsLogs(state), "elected", slipstream.ElectMostComplete(state, logs, both).Leader)
}

func open() *slipstream.Replicas {
	checks := make(chan slipstream.TransactionCheck, 8)
	broker := must(slipstream.Open(slipstream.Options{
		BrokerID: 1, ClusterID: "released", LogDir: os.Args[1], Listen: "127.0.0.1:0", Properties: "retention.ms=-1\n",
		OnNotice:           func(slipstream.Notice) {},
		OnISRChange:        func(slipstream.ISRChange) {},
		OnReadable:         func([]slipstream.Partition) {},
		OnTransactionCheck: func(asked slipstream.TransactionCheck) { checks <- asked },
	}))
	go func() {
		for asked := range checks {
			check(broker.AnswerCheck(asked.ID, 0))
		}
	}()
	return broker
}

func write(broker *slipstream.Replicas, producer int64, value string, commit bool) {
	id, headers := "shop", []slipstream.Header{{Key: "trace", Value: []byte("1")}}
	records := []slipstream.Record{{Timestamp: time.Now().UnixMilli(), Key: []byte("a"), Value: []byte(value), Headers: headers}}
	batch := must(slipstream.MakeBatch(records, &slipstream.BatchProducer{ID: producer, Transactional: true}))
	request := slipstream.AppendRequest{Partition: orders, Batch: batch, AcksAll: true, TimeoutMillis: 100_000, TransactionalID: &id, TopicID: topicID}
	fmt.Println("appended at", must(broker.Append(request)).Offset)
	check(broker.WriteMarker(slipstream.Marker{Partition: orders, ProducerID: producer, Commit: commit}))
}

func read(broker *slipstream.Replicas) {
	request := slipstream.ReadRequest{Partition: orders, Offset: 0, BytesMax: 1 << 20, ReadCommitted: true, LeaderEpoch: -1}
	fetched := must(broker.Read(request))
	for _, record := range must(fetched.Records(0)) {
		fmt.Printf("fetched %d %s=%s with %s\n", record.Offset, record.Key, record.Value, record.Headers[0].Key)
	}
	fmt.Println("high watermark", fetched.HighWatermark, "aborted", len(fetched.Aborted))
	fmt.Println("epoch ends at", must(broker.FindEpochEnd(orders, 0, -1)).EndOffset)

	check(broker.DeleteRecords(orders, 2))
	fmt.Println("log start", must(broker.ListOffset(orders, -2, false, -1)).Offset)
	_, err := broker.Read(request)
	fmt.Println("out of range:", hasCode(err, slipstream.OutOfRange), "Kafka's", slipstream.KafkaError(err))
}

func main() {
	state := *slipstream.Create(orders, topicID, slipstream.SpreadReplicas(one, 1, 1)[0], one)
	decide(state)

	broker := open()
	check(broker.SetOwnEpoch(4))
	check(broker.SetBroker(1, must(broker.Address()), 4))
	check(broker.Configure("orders", "max.message.bytes=2000\n"))
	check(broker.Become([]slipstream.State{state}))
	write(broker, 1, "aborted", false)
	write(broker, 2, "committed", true)
	read(broker)
	check(broker.Stop(orders))
	check(broker.Close())
	fmt.Println("closed:", hasCode(broker.Delete(orders), slipstream.Closed))

	broker = open()
	stored := must(broker.Stored())[0]
	fmt.Println("stored", stored.Partition, "to", stored.LogEnd, "in broker epoch", must(broker.CleanStopEpoch()))
	check(broker.Remove(state))
	fmt.Println("stale:", hasCode(broker.BecomeEach([]slipstream.State{state})[0], slipstream.Stale))
	check(broker.Close())
}
