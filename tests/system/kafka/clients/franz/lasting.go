// Clients that keep running through errors. ../../lasting_clients.py describes the lines of standard input and output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func runLastingClients() {
	queues := map[string]chan []string{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		name := words[0]
		if queue, exists := queues[name]; exists {
			queue <- words[1:]
			continue
		}
		queues[name] = make(chan []string, 1000)
		role, address, topic, reset := words[1], words[2], words[3], words[4]
		if role == "assigned" || role == "classic" {
			go keepConsuming(name, role, address, topic, reset)
		} else {
			go keepProducing(name, role, address, topic, queues[name])
		}
	}
}

func report(name string, err error) bool {
	if err != nil {
		fmt.Println(name, "error", strings.ReplaceAll(err.Error(), "\n", " "))
	}
	return err != nil
}

func keepConsuming(name, role, address, topic, reset string) {
	options := []kgo.Opt{kgo.ClientID(name), kgo.ConsumeTopics(topic)}
	if role == "classic" {
		options = append(options, kgo.ConsumerGroup(name), kgo.AutoCommitInterval(time.Second))
	}
	resets := map[string]kgo.Offset{"earliest": kgo.NewOffset().AtStart(), "none": kgo.NoResetOffset().AtStart()}
	if offset, exists := resets[reset]; exists {
		options = append(options, kgo.ConsumeResetOffset(offset))
	}
	client := connect(address, options...)
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println(name, "read", string(record.Value)) })
		for _, failed := range fetches.Errors() {
			report(name, failed.Err)
			time.Sleep(time.Second)
		}
	}
}

func keepProducing(name, role, address, topic string, commands chan []string) {
	ctx := context.Background()
	options := []kgo.Opt{kgo.ClientID(name), kgo.DefaultProduceTopic(topic)}
	if role == "plain" {
		options = append(options, kgo.DisableIdempotentWrite())
	} else if role == "transactional" {
		options = append(options, kgo.TransactionalID(name), kgo.TransactionTimeout(15*time.Minute))
	}
	client := connect(address, options...)
	var sent kgo.FirstErrPromise // of the open transaction
	for words := range commands {
		value := words[1]
		switch words[0] {
		case "begin":
			sent = kgo.FirstErrPromise{}
			report(name, client.BeginTransaction())
		case "send":
			note := sent.Promise()
			client.Produce(ctx, kgo.StringRecord(value), func(record *kgo.Record, err error) {
				if !report(name, err) {
					fmt.Println(name, "confirmed", value)
				}
				note(record, err)
			})
		case "commit":
			if sent.Err() == nil && !report(name, client.EndTransaction(ctx, kgo.TryCommit)) {
				fmt.Println(name, "committed", value)
			} else {
				report(name, client.EndTransaction(ctx, kgo.TryAbort))
			}
		}
	}
}
