package main

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

const (
	readCommitted = 1        // an isolation level
	fetchBytesMax = 55 << 20 // Kafka's fetch.max.bytes
)

// fetch serves consumers. Followers fetch from Slipstream's own port.
func (all *sessions) fetch(request *kmsg.FetchRequest) *kmsg.FetchResponse {
	reads, limits, response := readsOf(request), limitsOf(request), kmsg.NewPtrFetchResponse()
	all.Lock()
	s, refusal := all.begin(request, reads)
	if s != nil {
		refusal = all.fetchInSession(s, limits, response)
	}
	all.Unlock()

	switch {
	case refusal != nil:
		response.ErrorCode = refusal.Code
	case s != nil:
		response.SessionID = s.id
	case request.SessionEpoch == openingEpoch || request.SessionEpoch == closingEpoch:
		for i, result := range all.replicas.ReadAll(reads, limits) {
			addPartition(response, reads[i].Partition, result)
		}
	}
	return response
}

// fetchInSession adds the partitions with news to the response. The caller must hold the lock, which this releases while it waits.
func (all *sessions) fetchInSession(s *session, limits slipstream.ReadLimits, response *kmsg.FetchResponse) *kerr.Error {
	s.wakeFetch() // an earlier fetch gives way
	wake, began := make(chan struct{}, 1), time.Now()
	s.wake, s.fetches = wake, s.fetches+1
	defer func() { s.fetches, s.lastUsed = s.fetches-1, time.Now() }()

	deadline := began.Add(time.Duration(limits.WaitMillis) * time.Millisecond)
	if s.isWatched {
		s.refreshIfDue(began)
		limits.WaitMillis = 0
	} else {
		s.markAllStale()
	}
	for {
		taken, reads := s.takePending()
		results := all.readUnlocked(reads, limits)
		if s.wake != wake || all.byID[s.id] != s {
			s.markAllStale() // the newer fetch must read what this one has taken
			s.wakeFetch()
			return kerr.InvalidFetchSessionEpoch
		}

		bytes, hasFailed := sumOf(results)
		left := time.Until(deadline)
		if bytes >= limits.BytesMin || hasFailed || left <= 0 || limits.WaitMillis > 0 {
			for i, result := range results {
				if taken[i].isNews(result) {
					addPartition(response, reads[i].Partition, result)
				}
				taken[i].takeResult(result)
			}
			return nil
		}

		if bytes > 0 {
			// Slipstream waits for the rest, because it counts bytes without copying them.
			s.markAllStale()
			limits.WaitMillis = int32(max(1, left.Milliseconds()))
			continue
		}
		for i, result := range results {
			if taken[i].isNews(result) {
				taken[i].markStale() // new offsets alone end no wait, but belong in the response
			} else {
				taken[i].takeResult(result)
			}
		}
		all.wakeBy(s, deadline)
		all.Unlock()
		<-wake
		all.Lock()
	}
}

func (all *sessions) readUnlocked(reads []slipstream.ReadRequest, limits slipstream.ReadLimits) []slipstream.ReadResult {
	if len(reads) == 0 {
		return nil
	}
	all.Unlock()
	defer all.Lock()
	return all.replicas.ReadAll(reads, limits)
}

// wakeBy wakes the session's fetch at the deadline, or earlier. It keeps an earlier alarm, because each new timer wakes a thread of Go.
func (all *sessions) wakeBy(s *session, deadline time.Time) {
	if s.alarm != nil {
		if !deadline.Before(s.alarmAt) {
			return
		}
		s.alarm.Stop()
	}
	s.alarmAt = deadline
	s.alarm = time.AfterFunc(time.Until(deadline), func() {
		all.Lock()
		defer all.Unlock()
		if s.alarmAt.Equal(deadline) {
			s.alarm = nil
		}
		s.wakeFetch()
	})
}

func sumOf(results []slipstream.ReadResult) (bytes int, hasFailed bool) {
	for _, result := range results {
		bytes, hasFailed = bytes+len(result.Batches), hasFailed || result.Err != nil
	}
	return bytes, hasFailed
}

func readsOf(request *kmsg.FetchRequest) (reads []slipstream.ReadRequest) {
	for _, topic := range request.Topics {
		for _, wanted := range topic.Partitions {
			reads = append(reads, slipstream.ReadRequest{
				Partition:       slipstream.Partition{Topic: topic.Topic, Index: wanted.Partition},
				Offset:          wanted.FetchOffset,
				BytesMax:        max(1, int(wanted.PartitionMaxBytes)), // a client's 0 does not ask for the default
				ReadUncommitted: request.IsolationLevel != readCommitted,
				LeaderEpoch:     new(wanted.CurrentLeaderEpoch),
				LeaderOnly:      true,
			})
		}
	}
	return reads
}

func limitsOf(request *kmsg.FetchRequest) slipstream.ReadLimits {
	// A client's 0 does not ask for the default.
	limits := slipstream.ReadLimits{BytesMax: min(max(1, int(request.MaxBytes)), fetchBytesMax)}
	if request.MinBytes > 0 {
		limits.BytesMin, limits.WaitMillis = min(int(request.MinBytes), limits.BytesMax), max(0, request.MaxWaitMillis)
	}
	return limits
}

func addPartition(response *kmsg.FetchResponse, name slipstream.Partition, result slipstream.ReadResult) {
	partition := kmsg.NewFetchResponseTopicPartition()
	partition.Partition, partition.ErrorCode, partition.RecordBatches = name.Index, slipstream.KafkaError(result.Err), []byte{}
	partition.LogStartOffset, partition.HighWatermark, partition.LastStableOffset = result.LogStart, result.HighWatermark, result.LastStableOffset
	if len(result.Batches) > 0 {
		partition.RecordBatches = result.Batches
	}
	for _, aborted := range result.Aborted {
		partition.AbortedTransactions = append(partition.AbortedTransactions,
			kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: aborted.ProducerID, FirstOffset: aborted.FirstOffset})
	}

	if len(response.Topics) == 0 || response.Topics[len(response.Topics)-1].Topic != name.Topic {
		response.Topics = append(response.Topics, kmsg.FetchResponseTopic{Topic: name.Topic})
	}
	topic := &response.Topics[len(response.Topics)-1]
	topic.Partitions = append(topic.Partitions, partition)
}
