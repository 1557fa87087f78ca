package slipstream_test

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"slipstream.example/slipstream"
)

// testCluster has members 0 and 1, and orders-0 on both. Its controller runs only in runUntil, on a clock that the test moves.
type testCluster struct {
	*slipstream.Cluster
	t       *testing.T
	now     time.Time
	store   []slipstream.Piece
	members [2]*slipstream.Member
	leaders [2]atomic.Int32 // of orders-0, in the last change of each

	isStoreLost bool
}

func startCluster(t *testing.T) *testCluster {
	c := &testCluster{t: t}
	c.load()
	for id := range c.members {
		member, err := slipstream.OpenMember(slipstream.MemberOptions{
			Replicas:      slipstream.Options{BrokerID: int32(id), ClusterID: "go", LogDir: t.TempDir(), Listen: "127.0.0.1:0"},
			ClientAddress: "clients", Rack: fmt.Sprint("rack ", id), HeartbeatInterval: 10 * time.Millisecond,
			OnChange: func(states []slipstream.State) {
				for _, state := range states {
					if state.Partition == orders {
						c.leaders[id].Store(state.Leader)
					}
				}
			},
		})
		must(t, err)
		t.Cleanup(func() { _ = member.Close() })
		c.members[id] = member
	}
	c.runUntil(func() bool { return len(value(c.Brokers())) == 2 })
	c.settle(c.CreateTopic(slipstream.NewTopic{Name: "orders", Replicas: [][]int32{{0, 1}}, Settings: slipstream.Settings{"retention.ms": "3600000"}}))
	return c
}

func value[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func (c *testCluster) load() {
	var pieces [][]byte
	for _, piece := range c.store {
		pieces = append(pieces, piece.Bytes)
	}
	options := slipstream.ClusterOptions{ClusterID: "go", PieceBytesMax: 128, TopicDefaults: slipstream.Settings{"segment.ms": "7200000"}}
	c.Cluster = value(slipstream.LoadCluster(options, pieces))
	c.t.Cleanup(c.Close)
}

func (c *testCluster) runUntil(condition func() bool) {
	c.t.Helper()
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); {
		for id, member := range c.members {
			if report, isOpen := <-member.Reports(); isOpen {
				must(c.t, c.OnReport(uint64(id), report))
			}
		}
		for _, piece := range value(c.TakeChange(c.now)) {
			c.store = slices.DeleteFunc(append(c.store, piece), func(old slipstream.Piece) bool { return old.Number < piece.KeepFrom })
		}
		for _, reply := range value(c.OnStored(c.now)) {
			expect(c.t, reply.Peer, uint64(reply.Broker))
			// A member refuses a controller with a lost store, until that adopts the logs.
			err, failure := c.members[reply.Peer].Apply(reply.Bytes), (*slipstream.Error)(nil)
			isRefused := c.isStoreLost && errors.As(err, &failure) && failure.Code == slipstream.Stale
			if err != nil && !isRefused {
				expectCode(c.t, err, slipstream.Closed)
			}
		}
		if condition() {
			return
		}
	}
	c.t.Fatal("a condition stays false")
}

// settle takes the result of a call, and waits until the members act on it.
func (c *testCluster) settle(err error) {
	c.t.Helper()
	must(c.t, err)
	c.runUntil(func() bool { return value(c.IsApplied(value(c.Version()))) })
}

func TestARecordOutlivesItsLeaderAndTheController(t *testing.T) {
	c, request := startCluster(t), slipstream.NewReadRequest(orders, 0)
	c.settle(c.AlterTopic("orders", slipstream.Settings{"min.insync.replicas": "1"})) // the survivor commits alone
	value(appendOne(t, c.members[0].Replicas(), slipstream.AppendRequest{}))
	_, knowsEnd, err := c.members[1].Replicas().ReadWithEnd(request)
	must(t, err)
	expect(t, knowsEnd, false)
	_, err = c.members[1].Replicas().Read(slipstream.ReadRequest{Partition: orders, LeaderOnly: true})
	expectCode(t, err, slipstream.NotLeader)

	must(t, c.members[0].Close())
	c.load()
	c.runUntil(func() bool {
		c.now = c.now.Add(200 * time.Millisecond)
		return c.leaders[1].Load() == 1
	})
	c.runUntil(func() bool {
		fetched, knowsEnd, err := c.members[1].Replicas().ReadWithEnd(request)
		must(t, err)
		return knowsEnd && countRecords(t, fetched.Batches) == 1
	})
	expect(t, fmt.Sprint(value(c.DescribePartition(orders)).Offline), "[0]")
	expect(t, len(value(c.TakeNotices())) > 0, true)
}

func TestALostStoreIsRebuiltFromTheLogs(t *testing.T) {
	c := startCluster(t)
	value(appendOne(t, c.members[0].Replicas(), slipstream.AppendRequest{}))
	id := value(c.DescribeTopic("orders")).ID
	c.store, c.isStoreLost = nil, true
	c.load()

	var adopted []slipstream.Adopted
	c.runUntil(func() bool {
		var err error
		if adopted, err = c.Adopt(slipstream.Adoption{Brokers: []int32{0, 1}, TopicsFrom: map[string]int32{"orders": 1}}); err != nil {
			expectCode(t, err, slipstream.Unavailable)
		}
		return err == nil
	})
	expect(t, fmt.Sprint(adopted), fmt.Sprint([]slipstream.Adopted{{Partition: orders, TopicID: id, Replicas: []int32{0, 1}, LogEnd: 1}}))
	c.runUntil(func() bool { return len(value(c.DescribePartition(orders)).ISR) == 2 })
}

func TestMembersSeeEachChangeOfATopic(t *testing.T) {
	c := startCluster(t)
	member := c.members[1]
	broker := value(member.Brokers())[1]
	expect(t, broker, slipstream.Broker{ID: 1, Epoch: broker.Epoch, Address: value(member.Replicas().Address()), ClientAddress: "clients", Rack: "rack 1", Alive: true})
	expect(t, value(member.DescribeTopic("orders")).Settings["retention.ms"], "3600000")
	expect(t, value(c.DescribeTopic("orders")).EffectiveSettings["segment.ms"], "7200000")

	c.settle(c.AlterTopic("orders", slipstream.Settings{"cleanup.policy": "compact"}, "retention.ms"))
	c.settle(c.WidenTopic("orders", 2))
	c.settle(c.Reassign(orders, []int32{1, 0}, -1))
	c.settle(c.Elect(orders, slipstream.ElectionPreferred))
	topic := value(member.DescribeTopic("orders"))
	expect(t, fmt.Sprint(topic.Settings, len(topic.Partitions), topic.Partitions[0].Leader), "map[cleanup.policy:compact] 2 1")

	c.settle(c.CreateTopic(slipstream.NewTopic{Name: "trial", ReplicationFactor: 2, ValidateOnly: true}))
	expect(t, fmt.Sprint(value(member.Topics())), "[orders]")
	c.settle(c.DeleteTopic("orders"))
	_, err := member.DescribeTopic("orders")
	expectCode(t, err, slipstream.NotFound)
}

func TestAlterTopicChangesOnlyWhatItNames(t *testing.T) {
	c := startCluster(t)
	settings := func() string { return fmt.Sprint(value(c.members[1].DescribeTopic("orders")).Settings) }
	c.settle(c.AlterTopic("orders", slipstream.Settings{"segment.ms": "60000"}))
	expect(t, settings(), "map[retention.ms:3600000 segment.ms:60000]")
	c.settle(c.AlterTopic("orders", nil, "segment.ms"))
	expect(t, settings(), "map[retention.ms:3600000]")
}

func TestATopicWithoutAFactorNeedsThreeBrokers(t *testing.T) {
	expectCode(t, startCluster(t).CreateTopic(slipstream.NewTopic{Name: "plain"}), slipstream.Unavailable)
}

func TestALeavingMemberHandsOver(t *testing.T) {
	c := startCluster(t)
	expectCode(t, c.members[0].Leave(0), slipstream.Timeout)
	c.runUntil(func() bool { return value(c.members[0].Phase()) == slipstream.PhaseLeft })
	expect(t, value(c.DescribePartition(orders)).Leader, 1)
}

func TestMistakesWithAClusterAreErrors(t *testing.T) {
	c := startCluster(t)
	for _, err := range []error{
		c.OnReport(0, nil), c.members[0].Apply([]byte("noise")), c.DeleteTopic("orders\x00-old"), c.AlterTopic("orders", nil, "retention.ms\x00"),
		c.AlterTopic("orders", slipstream.Settings{"retention.ms": "soon"}), c.AlterTopic("orders", slipstream.Settings{"retention.ms": "1\x000"}),
	} {
		expectCode(t, err, slipstream.InvalidArgument)
	}
	_, err := slipstream.LoadCluster(slipstream.ClusterOptions{ClusterID: "go"}, [][]byte{nil})
	expectCode(t, err, slipstream.Failed)

	c.Close()
	_, err = c.Brokers()
	expectCode(t, err, slipstream.Closed)
}
