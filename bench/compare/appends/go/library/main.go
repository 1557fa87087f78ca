// The leader of three replicas on the Go package, for scripts/compare appends.
package main

import (
	"slipstream.example/appends/load"
	"slipstream.example/slipstream"
)

func logOf(partition int) slipstream.Partition {
	return slipstream.Partition{Topic: "log", Index: int32(partition)}
}

func open(l *load.Load) *slipstream.Replicas {
	replicas, err := slipstream.Open(slipstream.Options{
		BrokerID: load.Leader, ClusterID: "appends", LogDir: l.Directory, Listen: l.Address("127.0.0.1", l.ID),
		Properties:  "min.insync.replicas=2\nflush.messages=" + []string{"none", "1"}[l.Durable],
		OnISRChange: func(slipstream.ISRChange) {},
	})
	load.Check(err)

	all := []int32{1, 2, 3}
	states := make([]slipstream.State, l.Partitions)
	for i := range states {
		states[i] = slipstream.State{Partition: logOf(i), TopicID: slipstream.TopicID{1}, Leader: load.Leader, Replicas: all, ISR: all}
	}
	load.Check(replicas.Become(states))
	return replicas
}

func writeFromCallbacks(l *load.Load, replicas *slipstream.Replicas) {
	writers := l.Writers()
	for i := range writers {
		var done func(int64, error)
		begin := func() {
			load.Check(replicas.BeginAppendRecord(slipstream.RecordRequest{Partition: logOf(writers[i].Partition), Value: l.Payload}, done))
		}
		done = func(_ int64, err error) {
			if load.Check(err); writers[i].Acknowledged() {
				begin()
			}
		}
		begin()
	}
}

func main() {
	l := load.FromArguments()
	replicas := open(l)
	l.Serve(func() {
		if !l.Blocks {
			writeFromCallbacks(l, replicas)
			return
		}
		l.WriteFromGoroutines(func(partition int) error {
			_, err := replicas.AppendRecord(slipstream.RecordRequest{Partition: logOf(partition), Value: l.Payload})
			return err
		})
	}, nil)
}
