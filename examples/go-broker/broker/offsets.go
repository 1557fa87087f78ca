package main

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

// listOffsets tells a consumer where to begin: at the start, at the end, or at a time.
func (b *broker) listOffsets(request *kmsg.ListOffsetsRequest) kmsg.Response {
	response := kmsg.NewPtrListOffsetsResponse()
	for _, topic := range request.Topics {
		results := kmsg.ListOffsetsResponseTopic{Topic: topic.Topic}
		for _, wanted := range topic.Partitions {
			partition := slipstream.Partition{Topic: topic.Topic, Index: wanted.Partition}
			listed, err := b.replicas.ListOffsetFor(slipstream.OffsetRequest{
				Partition: partition, Timestamp: wanted.Timestamp,
				ReadUncommitted: request.IsolationLevel != readCommitted, LeaderEpoch: &wanted.CurrentLeaderEpoch,
			})
			results.Partitions = append(results.Partitions, kmsg.ListOffsetsResponseTopicPartition{
				Partition: wanted.Partition, ErrorCode: slipstream.KafkaError(err),
				Offset: listed.Offset, Timestamp: listed.Timestamp, LeaderEpoch: listed.LeaderEpoch,
			})
		}
		response.Topics = append(response.Topics, results)
	}
	return response
}

// offsetForLeaderEpoch lets a consumer check that a new leader has all that it has read (KIP-320).
func (b *broker) offsetForLeaderEpoch(request *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	response := kmsg.NewPtrOffsetForLeaderEpochResponse()
	for _, topic := range request.Topics {
		results := kmsg.OffsetForLeaderEpochResponseTopic{Topic: topic.Topic}
		for _, wanted := range topic.Partitions {
			partition := slipstream.Partition{Topic: topic.Topic, Index: wanted.Partition}
			end, err := b.replicas.FindEpochEnd(partition, wanted.LeaderEpoch, wanted.CurrentLeaderEpoch)
			code := slipstream.KafkaError(err)
			if err == nil && end.EndOffset < 0 && wanted.LeaderEpoch >= 0 {
				code = kerr.UnknownLeaderEpoch.Code // the consumer has read from a later leader, and must not give up its position
			}
			results.Partitions = append(results.Partitions, kmsg.OffsetForLeaderEpochResponseTopicPartition{
				Partition: wanted.Partition, ErrorCode: code, LeaderEpoch: end.LeaderEpoch, EndOffset: end.EndOffset,
			})
		}
		response.Topics = append(response.Topics, results)
	}
	return response
}
