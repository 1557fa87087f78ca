// One dragonboat replica of three, for scripts/compare crashes. It takes the arguments id, directory and peers, and the commands
// "append" and "describe", as tests/embed/node/node_process.cc does.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/statemachine"

	"slipstream.example/appends/load"
)

const (
	shard = 1
	// A proposal that went to a dead leader only times out, so a client with a longer timeout would pause for longer.
	proposalTimeout = 400 * time.Millisecond
)

type stateless struct{}

func (stateless) Update(statemachine.Entry) (statemachine.Result, error) {
	return statemachine.Result{}, nil
}
func (stateless) Lookup(any) (any, error) { return nil, nil }
func (stateless) Close() error            { return nil }
func (stateless) SaveSnapshot(io.Writer, statemachine.ISnapshotFileCollection, <-chan struct{}) error {
	return nil
}
func (stateless) RecoverFromSnapshot(io.Reader, []statemachine.SnapshotFile, <-chan struct{}) error {
	return nil
}

// Dragonboat has no defaults for its timers. These are the ones of its own examples.
func start(options map[string]string) *dragonboat.NodeHost {
	members := map[uint64]string{}
	for place, address := range strings.Split(options["peers"], ",") {
		members[uint64(place+1)] = address
	}
	id, err := strconv.ParseUint(options["id"], 10, 64)
	load.Check(err)
	host, err := dragonboat.NewNodeHost(config.NodeHostConfig{NodeHostDir: options["directory"], RTTMillisecond: 200, RaftAddress: members[id]})
	load.Check(err)
	replica := config.Config{ShardID: shard, ReplicaID: id, ElectionRTT: 10, HeartbeatRTT: 1, CheckQuorum: true}
	load.Check(host.StartReplica(members, false, func(_, _ uint64) statemachine.IStateMachine { return stateless{} }, replica))
	return host
}

func execute(host *dragonboat.NodeHost, words []string) (string, error) {
	if words[0] == "append" {
		ctx, cancel := context.WithTimeout(context.Background(), proposalTimeout)
		defer cancel()
		_, err := host.SyncPropose(ctx, host.GetNoOPSession(shard), []byte(words[1]))
		return "", err
	}
	leader, _, isKnown, err := host.GetLeaderID(shard)
	return fmt.Sprintf("may_restart=%t leader=%d controller=%[2]d", isKnown, leader), err
}

func main() {
	options := map[string]string{}
	for _, argument := range os.Args[1:] {
		name, value, _ := strings.Cut(argument, "=")
		options[name] = value
	}
	host := start(options)

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if result, err := execute(host, words[1:]); err != nil {
			fmt.Println(words[0], "error", err)
		} else {
			fmt.Println(words[0], "ok", result)
		}
	}
}
