package main

import (
	"fmt"
	"math"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

const forEver = math.MaxInt32

// A fixture leads three partitions of orders alone. It watches all sessions.
type fixture struct {
	*testing.T
	all    sessions
	states []slipstream.State
}

func orders(index int32) slipstream.Partition {
	return slipstream.Partition{Topic: "orders", Index: index}
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t}
	replicas, err := slipstream.Open(slipstream.Options{
		BrokerID: 1, ClusterID: "sessions", LogDir: t.TempDir(), Listen: "127.0.0.1:0",
		OnISRChange: func(slipstream.ISRChange) {}, OnReadable: f.all.onReadable,
		OnTransactionCheck: func(check slipstream.TransactionCheck) { _ = f.all.replicas.AnswerCheck(check.ID, 0) },
	})
	f.must(err)
	t.Cleanup(func() { _ = replicas.Close() })
	f.must(f.all.start(replicas))
	f.all.unwatchedMax = 0
	for index := range int32(3) {
		f.states = append(f.states, *slipstream.Create(orders(index), slipstream.TopicID{1}, []int32{1}, []int32{1}))
	}
	f.must(replicas.Become(f.states))
	return f
}

// inBothSizes runs a test with sessions that OnReadable wakes, and with small ones.
func inBothSizes(t *testing.T, test func(f *fixture)) {
	for name, unwatchedMax := range map[string]int{"watched": 0, "small": smallSessionPartitions} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.all.unwatchedMax = unwatchedMax
			test(f)
		})
	}
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) expect(got, want any) {
	f.Helper()
	if got != want {
		f.Errorf("got %v, want %v", got, want)
	}
}

// write returns the size of the batch, once OnReadable has named the partition.
func (f *fixture) write(index int32, value string, producer *slipstream.BatchProducer) int32 {
	batch, err := slipstream.MakeBatch([]slipstream.Record{{Value: []byte(value)}}, producer)
	f.must(err)
	request := slipstream.AppendRequest{Partition: orders(index), Batch: batch}
	if producer != nil {
		request.TransactionalID = new("shop")
	}
	_, err = f.all.replicas.Append(request)
	f.must(err)
	_, _ = f.all.replicas.Read(slipstream.NewReadRequest(orders(99), 0)) // its result comes after the callback
	return int32(len(batch))
}

func (f *fixture) reads() uint64 {
	counters, err := f.all.replicas.Counters()
	f.must(err)
	return counters.Reads
}

// A consumer keeps the id and the epoch of its session.
type consumer struct {
	*fixture
	kmsg.FetchRequest
}

func (f *fixture) newConsumer() *consumer {
	return &consumer{f, kmsg.FetchRequest{MinBytes: 1, MaxBytes: 1 << 20}}
}

// inSession returns a consumer that has all three partitions in its session, from offset 0.
func (f *fixture) inSession() *consumer {
	c := f.newConsumer()
	f.expect(c.want(0, 0).want(1, 0).want(2, 0).fetch(0), "0:..0 1:..0 2:..0")
	return c
}

func (c *consumer) want(index int32, offset int64) *consumer {
	wanted := kmsg.FetchRequestTopicPartition{Partition: index, FetchOffset: offset, PartitionMaxBytes: 1 << 20}
	c.Topics = append(c.Topics, kmsg.FetchRequestTopic{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{wanted}})
	return c
}

func (c *consumer) forget(indexes ...int32) *consumer {
	c.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: "orders", Partitions: indexes}}
	return c
}

// fetch returns the name of an error, or each partition with its values and high watermark, such as "0:ab..2 1:..0".
func (c *consumer) fetch(waitMillis int32) string {
	c.MaxWaitMillis = waitMillis
	response := c.all.fetch(&c.FetchRequest)
	c.Topics, c.ForgottenTopics = nil, nil
	if response.ErrorCode != 0 {
		return kerr.TypedErrorForCode(response.ErrorCode).Message
	}
	c.SessionID, c.SessionEpoch = response.SessionID, c.SessionEpoch+1

	var described []string
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			described = append(described, fmt.Sprintf("%d:%s", partition.Partition, describe(partition)))
		}
	}
	return strings.Join(described, " ")
}

func describe(partition kmsg.FetchResponseTopicPartition) (values string) {
	if partition.ErrorCode != 0 {
		return kerr.TypedErrorForCode(partition.ErrorCode).Message
	}
	records, err := slipstream.Fetched{Batches: partition.RecordBatches}.Records(0)
	if err != nil {
		return err.Error()
	}
	for _, record := range records {
		values += string(record.Value)
	}
	return fmt.Sprintf("%s..%d", values, partition.HighWatermark)
}

// wait starts a fetch without a time limit, and returns once its session has it.
func (c *consumer) wait() <-chan string {
	response, id, epoch := make(chan string, 1), c.SessionID, c.SessionEpoch
	go func() { response <- c.fetch(forEver) }()
	for hasBegun := false; !hasBegun; runtime.Gosched() {
		c.all.Lock()
		hasBegun = c.all.byID[id].epoch != epoch
		c.all.Unlock()
	}
	return response
}

func TestASessionReadsAndSendsOnlyWhatHasChanged(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	f.all.byID[c.SessionID].refreshAt = time.Now().Add(time.Hour)
	before := f.reads()
	f.expect(c.fetch(1), "")

	response := c.wait()
	f.write(1, "a", nil)
	f.expect(<-response, "1:a..1")
	f.expect(c.want(1, 1).fetch(0), "")
	f.expect(f.reads()-before, uint64(1))
}

func TestASessionThatGrowsIsWatched(t *testing.T) {
	f := newFixture(t)
	f.all.unwatchedMax = 2
	c, small := f.newConsumer(), f.newConsumer()
	f.expect(small.want(0, 0).fetch(0), "0:..0")
	f.expect(c.want(0, 0).want(1, 0).fetch(0), "0:..0 1:..0")
	f.expect(len(f.all.readers), 0)
	f.write(1, "a", nil)
	f.expect(c.want(2, 0).fetch(forEver), "1:a..1 2:..0")
	f.expect(len(f.all.readers), 3)

	f.expect(small.forget(0).fetch(0), "")
	response := c.want(1, 1).wait()
	f.write(0, "b", nil)
	f.expect(<-response, "0:b..1")
}

func TestAShortWaitEndsAfterALongOne(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	response := c.wait()
	f.write(1, "a", nil)
	f.expect(<-response, "1:a..1")
	c.want(1, 1)
	for _, waitMillis := range []int32{1, 20, 1} {
		f.expect(c.fetch(waitMillis), "")
	}
}

func TestRecordsComeAgainUntilTheOffsetMoves(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		c := f.inSession()
		f.write(2, "a", nil)
		f.write(2, "b", nil)
		f.expect(c.fetch(forEver), "2:ab..2")
		f.expect(c.fetch(forEver), "2:ab..2")
		f.expect(c.want(2, 2).fetch(0), "")
		f.expect(c.want(2, 1).fetch(forEver), "2:b..2")
	})
}

func TestEachSessionHearsOfARecord(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		first, second, third := f.inSession(), f.inSession(), f.inSession()
		f.expect(third.forget(0).fetch(0), "")
		one, other := first.wait(), second.wait()
		f.write(0, "a", nil)
		f.expect(<-one+", "+<-other, "0:a..1, 0:a..1")
		f.expect(third.fetch(0), "")
		f.expect(third.want(0, 0).fetch(forEver), "0:a..1")
	})
}

func TestPartitionsTakeTurnsInAFullResponse(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		c := f.inSession()
		for _, index := range []int32{2, 1, 0} {
			f.write(index, "a", nil)
			f.write(index, "b", nil)
		}
		c.MaxBytes = 1
		f.expect(c.fetch(forEver), "0:a..2 1:..2 2:..2")
		f.expect(c.want(0, 1).fetch(forEver), "1:a..2")
		f.expect(c.want(1, 1).fetch(forEver), "2:a..2")
		f.expect(c.want(2, 1).fetch(forEver), "0:b..2")
	})
}

func TestAPartitionLimitOfZeroIsNotTheDefault(t *testing.T) {
	f := newFixture(t)
	f.write(0, "a", nil)
	f.write(0, "b", nil)
	c := f.newConsumer().want(0, 0)
	c.Topics[0].Partitions[0].PartitionMaxBytes = 0
	f.expect(c.fetch(0), "0:a..2")
}

func TestARepeatedLeaderEpochCausesNoRead(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	f.all.byID[c.SessionID].refreshAt = time.Now().Add(time.Hour)
	before := f.reads()
	f.expect(c.want(0, 0).fetch(0), "")
	f.expect(f.reads(), before)
}

func TestTheClientChoosesItsIsolationLevel(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		f.write(0, "t", &slipstream.BatchProducer{ID: 7, Transactional: true})
		for level, fetched := range []string{"0:t..1", readCommitted: "0:..1"} {
			for _, sessionEpoch := range []int32{openingEpoch, closingEpoch} {
				c := f.newConsumer()
				c.IsolationLevel, c.SessionEpoch = int8(level), sessionEpoch
				f.expect(c.want(0, 0).fetch(0), fetched)
			}
		}
	})
}

func TestAFetchWaitsForItsMinimum(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		c := f.inSession()
		c.MinBytes = 3 * f.write(0, "a", nil)
		f.expect(c.fetch(1), "0:a..1")
		response := c.wait()
		f.write(1, "b", nil)
		f.write(2, "c", nil)
		f.expect(<-response, "1:b..1 2:c..1 0:a..1")
	})
}

func TestAnOpenTransactionEndsNoCommittedWait(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		c := f.inSession()
		c.IsolationLevel = readCommitted
		response := c.wait()
		f.write(0, "t", &slipstream.BatchProducer{ID: 7, Transactional: true})
		f.write(1, "a", nil)
		f.expect(<-response, "0:..1 1:a..1")

		response = c.want(1, 1).wait()
		f.must(f.all.replicas.WriteMarker(slipstream.Marker{Partition: orders(0), ProducerID: 7, Commit: true}))
		f.expect(<-response, "0:t..2")
	})
}

func TestAnErrorIsSentUntilThePartitionIsForgotten(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		c := f.inSession()
		f.expect(c.want(0, 5).want(9, 0).fetch(forEver), "0:OFFSET_OUT_OF_RANGE 9:UNKNOWN_TOPIC_OR_PARTITION")
		f.expect(c.want(0, 0).fetch(forEver), "0:..0 9:UNKNOWN_TOPIC_OR_PARTITION")
		f.expect(c.forget(9).fetch(0), "")
	})
}

func TestANewLeaderEpochEndsTheWait(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		response := f.inSession().wait()
		f.states[1].LeaderEpoch++
		f.states[1].PartitionEpoch++
		f.must(f.all.replicas.Become(f.states[1:2]))
		f.all.onChange(f.states[1:2])
		f.expect(<-response, "1:FENCED_LEADER_EPOCH")
	})
}

func TestANewLogStartIsSentAfterTheRefresh(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		c := f.inSession()
		f.write(0, "a", nil)
		f.expect(c.want(0, 1).fetch(0), "0:..1")
		f.must(f.all.replicas.DeleteRecords(orders(0), 1))
		f.all.byID[c.SessionID].refreshAt = time.Time{}
		f.expect(c.fetch(0), "0:..1")
		f.expect(c.fetch(0), "")
	})
}

func TestAWrongIDOrEpochChangesNothing(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	for _, epoch := range []int32{2, -2} {
		wrong := *c
		wrong.SessionEpoch = epoch
		f.expect(wrong.forget(0, 1, 2).fetch(0), "INVALID_FETCH_SESSION_EPOCH")
	}
	wrong := *c
	wrong.SessionID++
	f.expect(wrong.fetch(0), "FETCH_SESSION_ID_NOT_FOUND")
	f.write(0, "a", nil)
	f.expect(c.fetch(0), "0:a..1")
}

func TestTheEpochAfterTheHighestIsOne(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	f.all.byID[c.SessionID].epoch, c.SessionEpoch = math.MaxInt32, math.MaxInt32
	f.expect(c.fetch(0), "")
	c.SessionEpoch = 1
	f.expect(c.fetch(0), "")
}

func TestAnEarlierFetchGivesWay(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	later := *c
	later.SessionEpoch++
	given := c.wait()
	response := later.wait()
	f.expect(<-given, "INVALID_FETCH_SESSION_EPOCH")
	f.write(0, "a", nil)
	f.expect(<-response, "0:a..1")
}

func TestAnEndedSessionLeavesNothing(t *testing.T) {
	for name, end := range map[string]func(c *consumer){
		"closed":  func(c *consumer) { c.SessionEpoch = closingEpoch; c.expect(c.want(1, 0).fetch(0), "1:..0") },
		"emptied": func(c *consumer) { c.expect(c.forget(0, 1, 2).fetch(forEver), "") },
		"expired": func(c *consumer) { c.all.expire(time.Now().Add(sessionLifetime)) },
		"grown too large": func(c *consumer) {
			for index := range int32(sessionPartitionsMax + 1) {
				c.want(index, 0)
			}
			c.expect(c.fetch(0), "FETCH_SESSION_ID_NOT_FOUND")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBothSizes(t, func(f *fixture) {
				c := f.inSession()
				ending := *c
				end(&ending)
				f.expect(len(f.all.byID)+len(f.all.readers)+f.all.partitions, 0)
				f.expect(c.fetch(0), "FETCH_SESSION_ID_NOT_FOUND")
			})
		})
	}
}

func TestANewSessionReplacesTheOldOne(t *testing.T) {
	f := newFixture(t)
	c := f.inSession()
	again := *c
	again.SessionEpoch = openingEpoch
	given := c.wait()
	f.expect(again.want(1, 0).fetch(0), "1:..0")
	f.expect(<-given, "INVALID_FETCH_SESSION_EPOCH")
	f.expect(f.all.partitions, 1)
}

func TestASessionInUseDoesNotExpire(t *testing.T) {
	inBothSizes(t, func(f *fixture) {
		began := time.Now()
		c := f.inSession()
		f.all.expire(began.Add(sessionLifetime - time.Second))
		response := c.wait()
		f.all.expire(time.Now().Add(2 * sessionLifetime))
		f.write(0, "a", nil)
		f.expect(<-response, "0:a..1")
	})
}

func TestWithoutRoomAConsumerGetsNoSession(t *testing.T) {
	f := newFixture(t)
	for range sessionsMax {
		f.inSession()
	}
	f.expect(f.inSession().SessionID, int32(0))
	f.all.expire(time.Now().Add(sessionLifetime))
	f.expect(f.inSession().SessionID != 0, true)

	f.all.partitions = sessionPartitionsMax - 2
	f.expect(f.inSession().SessionID, int32(0))
}
