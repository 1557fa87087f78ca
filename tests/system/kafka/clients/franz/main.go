// franz-go as a program: franz ADDRESS[,ADDRESS] COMMAND ARGS..., or franz lasting
package main

import (
	"context"
	"fmt"
	"os"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const patience = 30 * time.Second

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

func connect(address string, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(address, ",")...))...)
	check(err)
	return client
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "refused:", err)
		os.Exit(1)
	}
}

func list(ctx context.Context, address string) {
	topics, err := kadm.NewClient(connect(address)).ListTopics(ctx)
	check(err)
	names := topics.Names()
	sort.Strings(names)
	for _, name := range names {
		fmt.Println(name)
	}
}

func create(ctx context.Context, address, topic string) {
	retention := "86400000"
	settings := map[string]*string{"retention.ms": &retention}
	_, err := kadm.NewClient(connect(address)).CreateTopic(ctx, 1, 1, settings, topic)
	check(err)
}

func write(ctx context.Context, address, topic, codec string, records int) {
	client := connect(address, kgo.ProducerBatchCompression(codecs[codec]), kgo.ProducerLinger(500*time.Millisecond))
	var sent []*kgo.Record
	for i := 0; i < records; i++ {
		sent = append(sent, &kgo.Record{Topic: topic, Value: []byte(fmt.Sprintf("%s-%d", codec, i))})
	}
	check(client.ProduceSync(ctx, sent...).FirstErr())
}

func read(ctx context.Context, client *kgo.Client, records int) {
	for records > 0 {
		fetches := client.PollFetches(ctx)
		for _, failed := range fetches.Errors() {
			check(failed.Err)
		}
		fetches.EachRecord(func(record *kgo.Record) {
			fmt.Println(string(record.Value))
			records--
		})
	}
}

func readInGroup(ctx context.Context, address, topic string, records int) {
	client := connect(address, kgo.ConsumerGroup("franz"), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	defer client.Close()
	for records > 0 {
		fetches := client.PollRecords(ctx, records)
		for _, failed := range fetches.Errors() {
			check(failed.Err)
		}
		fetches.EachRecord(func(record *kgo.Record) {
			fmt.Println(string(record.Value))
			records--
		})
		check(client.CommitRecords(ctx, fetches.Records()...))
	}
}

func main() {
	if os.Args[1] == "lasting" {
		runLastingClients()
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	address, command, arguments := os.Args[1], os.Args[2], os.Args[3:]
	count := func(text string) int {
		number, err := strconv.Atoi(text)
		check(err)
		return number
	}
	switch command {
	case "list":
		list(ctx, address)
	case "create":
		create(ctx, address, arguments[0])
	case "write":
		write(ctx, address, arguments[0], arguments[1], count(arguments[2]))
	case "read":
		start := map[string]map[int32]kgo.Offset{arguments[0]: {0: kgo.NewOffset().AtStart()}}
		read(ctx, connect(address, kgo.ConsumePartitions(start)), count(arguments[1]))
	case "delete":
		_, err := kadm.NewClient(connect(address)).DeleteTopic(ctx, arguments[0])
		check(err)
	case "group":
		readInGroup(ctx, address, arguments[0], count(arguments[1]))
	case "mirror":
		mirror(address, arguments[1], arguments[0], arguments[2], arguments[3:])
	case "transaction":
		check(connect(address, kgo.TransactionalID("franz")).BeginTransaction())
	}
}
