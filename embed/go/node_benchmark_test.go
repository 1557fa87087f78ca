package slipstream

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// BenchmarkTable has three nodes in this process. The callers are on the leader, or on a follower.
func BenchmarkTable(b *testing.B) {
	var tables []NodeTable
	nodes := openNodes(b, 3)
	for _, node := range nodes {
		table, err := node.Table(b.Context(), "timed")
		succeed(b, err)
		tables = append(tables, table)
	}
	partition, err := nodes[0].DescribePartition(tables[0].Partition)
	succeed(b, err)

	update := func(table NodeTable, key string) error {
		return table.Update(b.Context(), func(tx *Tx) error {
			count, _ := strconv.Atoi(string(tx.Get(key)))
			tx.Put(key, []byte(strconv.Itoa(count+1)))
			return nil
		})
	}
	get := func(table NodeTable, key string) error {
		_, err := table.Get(b.Context(), key)
		return err
	}
	for end := time.Now().Add(6 * time.Second); time.Now().Before(end); { // until the journals are filled
		succeed(b, update(tables[0], "first"))
	}

	for _, row := range []struct {
		name          string
		call          func(NodeTable, string) error
		callers, keys int64
	}{{"update", update, 1, 6400}, {"update", update, 64, 6400}, {"get", get, 1, 6400}, {"get", get, 64, 6400}, {"one-key", update, 64, 1}} {
		for after, role := range []string{"leader", "follower"} {
			table := tables[(int(partition.Leader)-1+after)%len(tables)]
			b.Run(fmt.Sprintf("%s/%d/%s", row.name, row.callers, role), func(b *testing.B) {
				runCalls(b, row.callers, func(number int64) error { return row.call(table, strconv.FormatInt(number%row.keys, 10)) })
			})
		}
	}
}

func runCalls(b *testing.B, callers int64, call func(number int64) error) {
	var begun atomic.Int64
	var running sync.WaitGroup
	for range callers {
		running.Go(func() {
			for number := begun.Add(1); number <= int64(b.N); number = begun.Add(1) {
				if err := call(number); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "calls/s")
}
