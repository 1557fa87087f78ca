package slipstream_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"slipstream.example/slipstream"
)

const tableTimeout = 2 * time.Minute

type tableOpener func(*slipstream.Replicas) *slipstream.Table

// onBothBackends gives a test the function that opens a table of orders-0.
func onBothBackends(t *testing.T, test func(t *testing.T, open tableOpener)) {
	for name, onRocksDB := range map[string]bool{"heap": false, "rocksdb": true} {
		t.Run(name, func(t *testing.T) {
			test(t, func(broker *slipstream.Replicas) *slipstream.Table {
				table, err := broker.OpenTable(slipstream.TableOptions{Partition: orders, Directory: t.TempDir(), OnRocksDB: onRocksDB})
				if failure := (*slipstream.Error)(nil); errors.As(err, &failure) && onRocksDB && failure.Code == slipstream.Refused {
					t.Skip(err)
				}
				must(t, err)
				t.Cleanup(table.Close)
				return table
			})
		})
	}
}

func leadCompacted(t *testing.T) *slipstream.Replicas {
	broker := openLeader(t)
	must(t, broker.Configure("orders", "cleanup.policy=compact"))
	return broker
}

// put returns the offset of the record.
func put(broker *slipstream.Replicas, key string, content []byte) int64 {
	batch := value(slipstream.MakeBatch([]slipstream.Record{{Key: []byte(key), Value: content}}, nil))
	return value(broker.Append(slipstream.AppendRequest{Partition: orders, Batch: batch})).Offset
}

// textOf returns a text such as "a=1 b=2".
func textOf(entries []slipstream.Entry, err error) string {
	var words []string
	for _, entry := range value(entries, err) {
		words = append(words, fmt.Sprintf("%s=%s", entry.Key, entry.Value))
	}
	return strings.Join(words, " ")
}

func TestGetSeesEachAcknowledgedAppend(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		broker := leadCompacted(t)
		table := open(broker)
		for i := range 50 {
			put(broker, "key", fmt.Append(nil, i))
			expect(t, string(value(table.Get([]byte("key"), tableTimeout))), fmt.Sprint(i))
		}
		expect(t, value(table.Progress()), slipstream.TableProgress{Serves: true, NextOffset: 50, Records: 50})
	})
}

func TestAMissingValueDiffersFromAnEmptyOne(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		broker := leadCompacted(t)
		table := open(broker)
		put(broker, "empty", []byte{})
		put(broker, "", []byte("of the empty key"))
		put(broker, "deleted", []byte("1"))
		put(broker, "deleted", nil)

		for key, isMissing := range map[string]bool{"empty": false, "deleted": true, "absent": true} {
			found := value(table.Get([]byte(key), tableTimeout))
			expect(t, len(found), 0)
			expect(t, found == nil, isMissing)
		}
		expect(t, string(value(table.Peek(nil))), "of the empty key")
	})
}

func TestScansReturnPagesInByteOrder(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		broker := leadCompacted(t)
		table := open(broker)
		for i, key := range []string{"b3", "c", "b1", "a", "b2"} {
			put(broker, key, fmt.Append(nil, i))
		}

		expect(t, textOf(table.Scan(slipstream.KeyRange{}, tableTimeout)), "a=3 b1=2 b2=4 b3=0 c=1")
		page := slipstream.KeyRange{Prefix: []byte("b"), Limit: 2}
		expect(t, textOf(table.Scan(page, tableTimeout)), "b1=2 b2=4")
		page.Start = []byte("b2\x00")
		expect(t, textOf(table.PeekScan(page)), "b3=0")
	})
}

func TestAFollowerServesOnlyPeeks(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		c := startCluster(t)
		c.settle(c.AlterTopic("orders", slipstream.Settings{"cleanup.policy": "compact"}))
		leader, follower := open(c.members[0].Replicas()), open(c.members[1].Replicas())
		must(t, follower.WaitFor(put(c.members[0].Replicas(), "key", []byte("1")), tableTimeout))

		expect(t, string(value(follower.Peek([]byte("key")))), "1")
		_, err := follower.Get([]byte("key"), tableTimeout)
		expectCode(t, err, slipstream.NotLeader)
		_, err = follower.Scan(slipstream.KeyRange{}, tableTimeout)
		expectCode(t, err, slipstream.NotLeader)
		expect(t, value(leader.Barrier(tableTimeout)), value(c.DescribePartition(orders)).LeaderEpoch)
	})
}

func TestGetTimesOutWithoutTheFollowers(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		broker := leadCompacted(t)
		must(t, broker.Become(withSilentFollower()))
		_, err := open(broker).Get([]byte("key"), 50*time.Millisecond)
		expectCode(t, err, slipstream.Timeout)
	})
}

func TestAReplicaIsUnfitWhileItsTableIsRefused(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		c := startCluster(t) // whose topic deletes by age
		table := open(c.members[1].Replicas())
		unfit := func() string { return fmt.Sprint(value(c.DescribePartition(orders)).Unfit) }
		c.runUntil(func() bool { return unfit() == "[1]" })
		expectCode(t, table.WaitFor(0, tableTimeout), slipstream.Refused)

		c.settle(c.AlterTopic("orders", slipstream.Settings{"cleanup.policy": "compact"}))
		c.runUntil(func() bool { return unfit() == "[]" && value(table.Progress()).Serves })
	})
}

func TestClosingInEitherOrderEndsTheWaits(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		for _, isTableFirst := range []bool{true, false} {
			broker, results := leadCompacted(t), make(chan error, 16)
			must(t, broker.Become(withSilentFollower()))
			table := open(broker)
			for range cap(results) / 2 {
				go func() { results <- table.WaitFor(1000, time.Hour) }()
				go func() {
					_, err := table.Barrier(time.Hour)
					results <- err
				}()
			}
			expectCode(t, table.WaitFor(1000, 50*time.Millisecond), slipstream.Timeout) // the others begin meanwhile

			if isTableFirst {
				table.Close()
			} else {
				must(t, broker.Close())
			}
			for range cap(results) {
				expectCode(t, <-results, slipstream.Closed)
			}
			_, err := table.Peek([]byte("key"))
			expectCode(t, err, slipstream.Closed)

			table.Close()
			if isTableFirst {
				must(t, broker.Close())
			}
		}
	})
}

func TestMistakesWithATableAreErrors(t *testing.T) {
	broker := leadCompacted(t)
	for _, options := range []slipstream.TableOptions{{}, {Partition: wrongName}, {Partition: orders, Directory: "a\x00"}} {
		_, err := broker.OpenTable(options)
		expectCode(t, err, slipstream.InvalidArgument)
	}
}
