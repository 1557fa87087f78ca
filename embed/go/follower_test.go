package slipstream_test

import (
	"bufio"
	"cmp"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"slipstream.example/slipstream"
)

// startSource returns the address of a `slipstream lead` with records in orders-0.
func startSource(t *testing.T) string {
	return startLead(t, "--generate", "orders:1:100K", "--log-dir", t.TempDir())
}

// startLead returns the address. SLIPSTREAM names the program.
func startLead(t *testing.T, flags ...string) string {
	program := cmp.Or(os.Getenv("SLIPSTREAM"), "../../build/release/slipstream")
	lead := exec.Command(program, append([]string{"lead", "--listen", "127.0.0.1:0"}, flags...)...)
	output, err := lead.StdoutPipe()
	must(t, err)
	lead.Stderr = os.Stderr
	must(t, lead.Start())
	t.Cleanup(func() {
		_ = lead.Process.Kill()
		_ = lead.Wait()
	})
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if address, found := strings.CutPrefix(lines.Text(), "listening on "); found {
			return address
		}
	}
	t.Fatal("lead has ended")
	return ""
}

func catchUp(t *testing.T, options slipstream.FollowerOptions) *slipstream.Follower {
	follower, err := slipstream.StartFollower(options)
	must(t, err)
	t.Cleanup(func() { _ = follower.Close() })
	must(t, follower.WaitUntilCaughtUp(0))
	return follower
}

func TestDeliveriesResumeAfterTheirPosition(t *testing.T) {
	var records atomic.Int64
	var last slipstream.Delivery
	options := slipstream.FollowerOptions{BootstrapServers: startSource(t), Topics: "orders", OnDelivery: func(delivery slipstream.Delivery) {
		records.Add(int64(len(value(delivery.Records()))))
		last = delivery
	}}
	follower := catchUp(t, options)
	delivered := records.Load()
	must(t, follower.Close())
	expect(t, delivered > 0, true)
	expect(t, delivered, last.NextOffset)
	expectCode(t, follower.Stop(), slipstream.Closed)

	options.Positions = []string{last.Position}
	catchUp(t, options)
	expect(t, records.Load(), delivered)
}

func TestAFollowerReadsOnlyCommittedRecords(t *testing.T) {
	// lead has no transactions, but serves a log that has them.
	broker := openLeader(t)
	writeTransaction(t, broker, 1, false, slipstream.Record{Value: []byte("aborted")})
	writeTransaction(t, broker, 2, true, slipstream.Record{Value: []byte("committed")})
	logDir := value(broker.Stored())[0].LogDir
	must(t, broker.Close())

	follower := catchUp(t, slipstream.FollowerOptions{BootstrapServers: startLead(t, "--log-dir", logDir), Topics: "orders", LogDir: t.TempDir()})
	records := value(value(follower.Read(orders, 0, 1<<20)).Records(0))
	expect(t, len(records), 1)
	expect(t, string(records[0].Value), "committed")
}

func TestABrokerTakesOverACopy(t *testing.T) {
	options := slipstream.Options{BrokerID: 7, ClusterID: "go", LogDir: t.TempDir(), Listen: "127.0.0.1:0", OnISRChange: func(slipstream.ISRChange) {}}
	hasEnded := false
	follower := catchUp(t, slipstream.FollowerOptions{
		BootstrapServers: startSource(t), Partitions: "orders-0", LogDir: options.LogDir,
		OnNotice: func(notice slipstream.Notice) { hasEnded = hasEnded || notice.About == slipstream.AboutEnd },
	})
	source, err := follower.DescribeSource()
	must(t, err)
	progress, err := follower.Progress()
	must(t, err)
	fetched, err := follower.Read(orders, 0, 1<<20)
	must(t, err)
	end := fetched.NextOffset
	expect(t, end, progress[0].LogEnd)
	expect(t, countRecords(t, fetched.Batches), end)
	must(t, follower.Stop())
	must(t, follower.Close())
	expect(t, hasEnded, true)

	must(t, slipstream.AdoptCopy(options, source.ClusterID))
	broker, err := slipstream.Open(options)
	must(t, err)
	defer broker.Close()
	logs, err := broker.Stored()
	must(t, err)
	expect(t, logs[0].TopicID, source.Topics[0].TopicID)
	must(t, broker.Become([]slipstream.State{*slipstream.CreateFromCopy(logs[0], []int32{7})}))
	appended, err := appendOne(t, broker, slipstream.AppendRequest{})
	must(t, err)
	expect(t, appended.Offset, end)
}
