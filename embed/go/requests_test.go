package slipstream_test

import (
	"slices"
	"testing"
	"time"

	"slipstream.example/slipstream"
)

func expect[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// appendOne appends a record without a key to orders-0.
func appendOne(t *testing.T, broker *slipstream.Replicas, request slipstream.AppendRequest) (slipstream.Appended, error) {
	batch, err := slipstream.MakeBatch([]slipstream.Record{{Value: []byte("v")}}, nil)
	must(t, err)
	request.Partition, request.Batch = orders, batch
	return broker.Append(request)
}

func countRecords(t *testing.T, batches []byte) int64 {
	records, err := slipstream.Fetched{Batches: batches}.Records(0)
	expect(t, err, nil)
	return int64(len(records))
}

// withSilentFollower returns a state of orders-0 whose ISR has a broker that never fetches.
func withSilentFollower() []slipstream.State {
	state := alone
	state.Replicas, state.ISR, state.LeaderEpoch, state.PartitionEpoch = []int32{1, 2}, []int32{1, 2}, 1, 1
	return []slipstream.State{state}
}

func TestOnlyAnAppendThatWroteHasAnOffset(t *testing.T) {
	broker, oldEpoch, wrongID := openLeader(t), int32(0), "\x00"
	must(t, broker.Become(withSilentFollower()))
	for code, request := range map[slipstream.Code]slipstream.AppendRequest{
		slipstream.Stale:           {LeaderEpoch: &oldEpoch},
		slipstream.Refused:         {TopicID: slipstream.TopicID{2}},
		slipstream.InvalidArgument: {TransactionalID: &wrongID},
	} {
		appended, err := appendOne(t, broker, request)
		expectCode(t, err, code)
		expect(t, appended.Offset, -1)
	}
	appended, err := appendOne(t, broker, slipstream.AppendRequest{TimeoutMillis: 1})
	expectCode(t, err, slipstream.Timeout)
	expect(t, appended.Offset, 0)
}

func TestAcksLeaderWaitsForNoFollower(t *testing.T) {
	broker := openLeader(t)
	must(t, broker.Become(withSilentFollower()))
	_, err := appendOne(t, broker, slipstream.AppendRequest{Acks: slipstream.AcksLeader})
	must(t, err)
}

func TestAnAppendWithoutATimeoutWaits(t *testing.T) {
	broker, states := openLeader(t), withSilentFollower()
	must(t, broker.Configure("orders", "min.insync.replicas=1"))
	must(t, broker.Become(states))
	states[0].ISR, states[0].PartitionEpoch = []int32{1}, 2
	time.AfterFunc(300*time.Millisecond, func() { _ = broker.Become(states) })
	_, err := appendOne(t, broker, slipstream.AppendRequest{Flush: true})
	must(t, err)
}

func TestLeaderEpochsAreCheckedOnlyIfGiven(t *testing.T) {
	broker := openLeader(t)
	must(t, broker.Become(withSilentFollower()))
	_, err := broker.Read(slipstream.NewReadRequest(orders, 0))
	must(t, err)
	_, err = broker.ListOffsetFor(slipstream.NewOffsetRequest(orders, slipstream.Earliest))
	must(t, err)
	_, err = broker.Read(slipstream.ReadRequest{Partition: orders})
	must(t, err)
	_, err = broker.Read(slipstream.ReadRequest{Partition: orders, LeaderEpoch: new(int32)})
	expectCode(t, err, slipstream.Stale)
	_, err = broker.ListOffsetFor(slipstream.OffsetRequest{Partition: orders, LeaderEpoch: new(int32)})
	expectCode(t, err, slipstream.Stale)
}

func TestReadsReturnRegionsAndDivergence(t *testing.T) {
	broker := openLeader(t)
	_, err := appendOne(t, broker, slipstream.AppendRequest{})
	must(t, err)
	request := slipstream.NewReadRequest(orders, 5)
	request.LastFetchedEpoch = new(int32)
	fetched, err := broker.Read(request)
	must(t, err)
	expect(t, *fetched.Diverging, slipstream.EpochEnd{EndOffset: 1})

	request = slipstream.NewReadRequest(orders, 0)
	request.AsRegion = true
	fetched, err = broker.Read(request)
	must(t, err)
	defer fetched.Region.File.Close()
	must(t, broker.Close())
	batches := make([]byte, fetched.Region.Length)
	_, err = fetched.Region.File.ReadAt(batches, fetched.Region.Position)
	must(t, err)
	expect(t, countRecords(t, batches), 1)
}

func TestACompactedTopicNamesRecordsWithoutAKey(t *testing.T) {
	broker := openLeader(t)
	must(t, broker.ConfigureTopic("orders", alone.TopicID, "cleanup.policy=compact"))
	appended, err := appendOne(t, broker, slipstream.AppendRequest{})
	expectCode(t, err, slipstream.InvalidArgument)
	expect(t, slices.Equal(appended.InvalidRecords(), []int32{0}), true)
}

func TestAConfirmedDeletionNeedsTheISR(t *testing.T) {
	broker := openLeader(t)
	for range 2 {
		_, err := appendOne(t, broker, slipstream.AppendRequest{})
		must(t, err)
	}
	lowWatermark, err := broker.DeleteRecordsConfirmed(orders, 1, 0)
	must(t, err)
	expect(t, lowWatermark, 1)
	must(t, broker.Become(withSilentFollower()))
	_, err = broker.DeleteRecordsConfirmed(orders, 2, 50)
	expectCode(t, err, slipstream.Timeout)
}

func TestListsAndCountersShowAnAppend(t *testing.T) {
	broker := openLeader(t)
	must(t, broker.SetQuotas(1000, -1))
	batch, err := slipstream.MakeBatch([]slipstream.Record{{}}, &slipstream.BatchProducer{ID: 7})
	must(t, err)
	_, err = broker.Append(slipstream.AppendRequest{Partition: orders, Batch: batch})
	must(t, err)

	replicas, err := broker.List()
	must(t, err)
	expect(t, replicas[0].Role, slipstream.RoleLeader)
	expect(t, replicas[0].FollowerEnds[1], 1)
	logs, err := broker.Stored()
	must(t, err)
	expect(t, logs[0].HighWatermark, 1)
	counters, err := broker.Counters()
	must(t, err)
	expect(t, counters.Appends, 1)
	producers, err := broker.ListProducers(orders)
	must(t, err)
	expect(t, producers[0].ID, 7)
	offset, err := broker.FindOffset(orders, 1<<62)
	must(t, err)
	expect(t, offset, 1)
}
