package main

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

const (
	readCommitted = 1        // an isolation level
	fetchBytesMax = 55 << 20 // Kafka's fetch.max.bytes
)

// fetch serves consumers, without fetch sessions. Followers fetch from Slipstream's own port.
func (b *broker) fetch(request *kmsg.FetchRequest) kmsg.Response {
	timeout := time.After(time.Duration(request.MaxWaitMillis) * time.Millisecond)
	for {
		readable := b.readable.next() // before reading, or records that arrive meanwhile would wake nobody
		response, ready := b.readAll(request)
		if ready {
			return response
		}
		select {
		case <-readable:
		case <-timeout:
			return response
		}
	}
}

// readAll returns what is there now. It is ready with an error, or with as many bytes as the client waits for.
func (b *broker) readAll(request *kmsg.FetchRequest) (response *kmsg.FetchResponse, ready bool) {
	response = kmsg.NewPtrFetchResponse()
	bytes := 0
	for _, topic := range request.Topics {
		results := kmsg.FetchResponseTopic{Topic: topic.Topic}
		for _, wanted := range topic.Partitions {
			room := max(1, min(int(wanted.PartitionMaxBytes), min(int(request.MaxBytes), fetchBytesMax)-bytes))
			fetched, err := b.replicas.Read(slipstream.ReadRequest{
				Partition:     slipstream.Partition{Topic: topic.Topic, Index: wanted.Partition},
				Offset:        wanted.FetchOffset,
				BytesMax:      room,
				ReadCommitted: request.IsolationLevel == readCommitted,
				LeaderEpoch:   wanted.CurrentLeaderEpoch,
			})
			result := kmsg.NewFetchResponseTopicPartition()
			result.Partition, result.ErrorCode, result.RecordBatches = wanted.Partition, slipstream.KafkaError(err), []byte{}
			result.LogStartOffset, result.HighWatermark, result.LastStableOffset = fetched.LogStart, fetched.HighWatermark, fetched.LastStableOffset
			// Only the first batch of a response may exceed the limits.
			if size := len(fetched.Batches); size > 0 && (size <= room || bytes == 0) {
				result.RecordBatches = fetched.Batches
				for _, aborted := range fetched.Aborted {
					result.AbortedTransactions = append(result.AbortedTransactions,
						kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: aborted.ProducerID, FirstOffset: aborted.FirstOffset})
				}
			}
			bytes += len(result.RecordBatches)
			ready = ready || err != nil
			results.Partitions = append(results.Partitions, result)
		}
		response.Topics = append(response.Topics, results)
	}
	return response, ready || bytes >= int(request.MinBytes)
}

// broadcast wakes all goroutines that wait.
type broadcast struct {
	mutex   sync.Mutex
	channel chan struct{}
}

// next returns a channel that the next wake closes.
func (b *broadcast) next() <-chan struct{} {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.channel == nil {
		b.channel = make(chan struct{})
	}
	return b.channel
}

func (b *broadcast) wake() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.channel != nil {
		close(b.channel)
		b.channel = nil
	}
}
