// A controller or a member in Go, which sets nothing. clusters.py describes its arguments and its lines.
package main

import (
	"bufio"
	"encoding/hex"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"slipstream.example/slipstream"
)

const (
	clusterID  = "promises"
	store      = -1
	producerID = 7
)

var orders = slipstream.Partition{Topic: "orders"}

// line is a command, or has "message", a broker id and the bytes.
type line struct{ tag, command, argument string }

func lines(yield func(line) bool) {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := append(strings.Fields(input.Text()), "")
		if !yield(line{words[0], words[1], words[2]}) {
			return
		}
	}
}

func warn(err error) {
	if err != nil {
		log.Print(err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func respond(tag string, err error, fields string) {
	warn(err)
	code := 0
	if failure, ok := errors.AsType[*slipstream.Error](err); ok {
		code = int(failure.KafkaError)
	} else if err != nil {
		code = -1
	}
	fmt.Printf("%s ok error=%d %s\n", tag, code, fields)
}

func send(broker int32, bytes []byte) { fmt.Printf("message %d %x\n", broker, bytes) }

func joinIDs(ids []int32) (text string) {
	for _, id := range ids {
		text += fmt.Sprint(id, ",")
	}
	return text
}

func runController(pieces []string) {
	var stored [][]byte
	for _, piece := range pieces {
		stored = append(stored, must(hex.DecodeString(piece)))
	}
	cluster := must(slipstream.LoadCluster(slipstream.ClusterOptions{ClusterID: clusterID}, stored))

	for line := range lines {
		switch {
		case line.tag == "message":
			warn(cluster.OnReport(0, must(hex.DecodeString(line.argument))))
		case line.command == "create":
			respond(line.tag, cluster.CreateTopic(slipstream.NewTopic{Name: orders.Topic}), "")
		case line.command == "elect":
			respond(line.tag, cluster.Elect(orders, slipstream.ElectionUnclean), "")
		case line.command == "describe":
			found, err := cluster.DescribePartition(orders)
			respond(line.tag, err, fmt.Sprintf("leader=%d replicas=%s isr=%s offline=%s",
				found.Leader, joinIDs(found.Replicas), joinIDs(found.ISR), joinIDs(found.Offline)))
		}

		for _, piece := range must(cluster.TakeChange(time.Now())) {
			send(store, piece.Bytes)
		}
		for _, reply := range must(cluster.OnStored(time.Now())) {
			send(reply.Broker, reply.Bytes)
		}
		for _, notice := range must(cluster.TakeNotices()) {
			log.Print(notice)
		}
	}
}

func execute(replicas *slipstream.Replicas, line line) {
	records := []slipstream.Record{{Key: []byte(line.argument)}}
	switch line.command {
	case "append":
		appended, err := replicas.Append(slipstream.AppendRequest{Partition: orders, Batch: must(slipstream.MakeBatch(records, nil))})
		respond(line.tag, err, fmt.Sprint("offset=", appended.Offset))
	case "begin":
		batch := must(slipstream.MakeBatch(records, &slipstream.BatchProducer{ID: producerID, Transactional: true}))
		appended, err := replicas.Append(slipstream.AppendRequest{Partition: orders, Batch: batch, TransactionalID: new("transaction")})
		respond(line.tag, err, fmt.Sprint("offset=", appended.Offset))
	case "abort":
		respond(line.tag, replicas.WriteMarker(slipstream.Marker{Partition: orders, ProducerID: producerID}), "")
	case "read":
		fetched, err := replicas.Read(slipstream.ReadRequest{Partition: orders})
		keys := "keys="
		for _, record := range must(fetched.Records(0)) {
			keys += string(record.Key) + ","
		}
		respond(line.tag, err, keys)
	case "latest":
		listed, err := replicas.ListOffsetFor(slipstream.OffsetRequest{Partition: orders, Timestamp: slipstream.Latest})
		respond(line.tag, err, fmt.Sprint("offset=", listed.Offset))
	}
}

func runMember(id int32, logDir, address string) {
	var member *slipstream.Member
	member = must(slipstream.OpenMember(slipstream.MemberOptions{Replicas: slipstream.Options{
		BrokerID: id, ClusterID: clusterID, LogDir: logDir, Listen: address,
		OnTransactionCheck: func(check slipstream.TransactionCheck) { warn(member.Replicas().AnswerCheck(check.ID, 0)) },
	}}))
	go func() {
		for report := range member.Reports() {
			send(id, report)
		}
	}()

	for line := range lines {
		if line.tag == "message" {
			warn(member.Apply(must(hex.DecodeString(line.argument))))
		} else {
			go execute(member.Replicas(), line)
		}
	}
}

func main() {
	if os.Args[1] == "controller" {
		runController(os.Args[2:])
	} else {
		runMember(int32(must(strconv.Atoi(os.Args[1]))), os.Args[2], os.Args[3])
	}
}
