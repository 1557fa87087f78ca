// One dragonboat replica of three, for scripts/compare appends. STORE=tan chooses Tan instead of Pebble.
// LEADER=2 lets another replica lead than the one with the writers.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"

	"slipstream.example/appends/load"
)

const writeTimeout = 10 * time.Minute

func leader() uint64 {
	if id, err := strconv.ParseUint(os.Getenv("LEADER"), 10, 64); err == nil {
		return id
	}
	return load.Leader
}

// A state machine that only counts its entries.
type counter struct{ applied *atomic.Int64 }

func (c counter) Update(entries []statemachine.Entry) ([]statemachine.Entry, error) {
	c.applied.Add(int64(len(entries)))
	return entries, nil
}
func (counter) Lookup(any) (any, error)       { return nil, nil }
func (counter) PrepareSnapshot() (any, error) { return nil, nil }
func (counter) Close() error                  { return nil }
func (counter) SaveSnapshot(any, io.Writer, statemachine.ISnapshotFileCollection, <-chan struct{}) error {
	return nil
}
func (counter) RecoverFromSnapshot(io.Reader, []statemachine.SnapshotFile, <-chan struct{}) error {
	return nil
}

// Starts a shard for each partition, without snapshots. It ignores l.Durable, because dragonboat always syncs.
func startHost(l *load.Load, applied *atomic.Int64) *dragonboat.NodeHost {
	for _, name := range []string{"config", "dragonboat", "logdb", "pebblekv", "raft", "raftpb", "registry", "rsm", "server", "settings", "tan", "transport"} {
		logger.GetLogger(name).SetLevel(logger.ERROR)
	}
	members := map[uint64]string{}
	for id := 1; id <= 3; id++ {
		members[uint64(id)] = l.Address(os.Getenv("PEER_HOST"), id)
	}

	// On two cores, one worker and small buffers are faster than the defaults.
	options := config.NodeHostConfig{
		NodeHostDir: l.Directory, RTTMillisecond: 50, RaftAddress: members[uint64(l.ID)], ListenAddress: l.Address("127.0.0.1", l.ID),
	}
	if os.Getenv("STORE") == "tan" {
		options.Expert.LogDBFactory = tan.Factory
	}
	options.Expert.LogDB = config.GetDefaultLogDBConfig()
	options.Expert.LogDB.KVWriteBufferSize = 16 << 20
	options.Expert.LogDB.Shards = 1
	options.Expert.Engine = config.GetDefaultEngineConfig()
	options.Expert.Engine.ExecShards, options.Expert.Engine.ApplyShards = 1, 1
	host, err := dragonboat.NewNodeHost(options)
	load.Check(err)

	replica := config.Config{ReplicaID: uint64(l.ID), ElectionRTT: 4000, HeartbeatRTT: 2}
	if l.Partitions > 16 {
		replica.HeartbeatRTT = 10 // or heartbeats would be much of the work
	}
	if replica.ReplicaID == leader() {
		replica.ElectionRTT = 2*replica.HeartbeatRTT + 6 // so that it wins each election
	}
	for shard := range l.Partitions {
		replica.ShardID = uint64(shard + 1)
		load.Check(host.StartConcurrentReplica(members, false, func(_, _ uint64) statemachine.IConcurrentStateMachine { return counter{applied} }, replica))
	}
	return host
}

// Returns a session for each shard, once they all have their leader.
func awaitElections(host *dragonboat.NodeHost, shards int) (sessions []*client.Session) {
	for shard := range uint64(shards) {
		for id := uint64(0); id != leader(); time.Sleep(time.Millisecond) {
			id, _, _, _ = host.GetLeaderID(shard + 1)
		}
		sessions = append(sessions, host.GetNoOPSession(shard+1))
	}
	return sessions
}

// The writers begin on the same shard. Its results come in order, and each starts the next write.
func propose(host *dragonboat.NodeHost, sessions []*client.Session, payload []byte, writers []*load.Writer) {
	requests := make([]*dragonboat.RequestState, len(writers))
	begin := func(i int) {
		var err error
		requests[i], err = host.Propose(sessions[writers[i].Partition], payload, writeTimeout)
		load.Check(err)
	}
	for i := range writers {
		begin(i)
	}

	for i, waiting := 0, len(writers); waiting > 0; i = (i + 1) % len(writers) {
		if result := <-requests[i].ResultC(); !result.Completed() {
			load.Check(fmt.Errorf("a write failed: %+v", result))
		}
		requests[i].Release()
		if writers[i].Acknowledged() {
			begin(i)
		} else {
			waiting--
		}
	}
}

func start(l *load.Load, host *dragonboat.NodeHost) {
	sessions := awaitElections(host, l.Partitions)
	if l.Blocks {
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		time.AfterFunc(writeTimeout, cancel)
		l.WriteFromGoroutines(func(partition int) error {
			_, err := host.SyncPropose(ctx, sessions[partition], l.Payload)
			return err
		})
		return
	}

	writers, byShard := l.Writers(), map[int][]*load.Writer{}
	for i := range writers {
		byShard[writers[i].Partition] = append(byShard[writers[i].Partition], &writers[i])
	}
	for _, ofShard := range byShard {
		go propose(host, sessions, l.Payload, ofShard)
	}
}

func main() {
	l := load.FromArguments()
	var applied atomic.Int64
	host := startHost(l, &applied)
	l.Serve(func() { start(l, host) }, &applied)
}
