package main

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/coordinator"
	"slipstream.example/slipstream"
)

// produce appends to all partitions of the request at once. Slipstream checks each batch, its producer and its transaction.
func (b *broker) produce(request *kmsg.ProduceRequest) (kmsg.Response, error) {
	results := b.appendAll(request)
	response := kmsg.NewPtrProduceResponse()
	for _, topic := range request.Topics {
		partitions := make([]kmsg.ProduceResponseTopicPartition, len(topic.Partitions))
		for i, produced := range topic.Partitions {
			partitions[i] = producedPartition(produced.Partition, results[i])
		}
		results = results[len(partitions):]
		response.Topics = append(response.Topics, kmsg.ProduceResponseTopic{Topic: topic.Topic, Partitions: partitions})
	}
	if request.Acks != 0 {
		return response, nil
	}
	// A client that expects no response learns of an error by losing its connection.
	for _, topic := range response.Topics {
		for _, result := range topic.Partitions {
			if err := kerr.ErrorForCode(result.ErrorCode); err != nil {
				return nil, fmt.Errorf("%s-%d: %w", topic.Topic, result.Partition, err)
			}
		}
	}
	return nil, nil
}

// appendAll returns a result for each partition, in the order of the request.
func (b *broker) appendAll(request *kmsg.ProduceRequest) []slipstream.AppendResult {
	acks := slipstream.AcksAll
	if request.Acks != -1 {
		acks = slipstream.AcksLeader
	}

	var appends []slipstream.AppendRequest
	for _, topic := range request.Topics {
		for _, produced := range topic.Partitions {
			appends = append(appends, slipstream.AppendRequest{
				Partition:       slipstream.Partition{Topic: topic.Topic, Index: produced.Partition},
				Batch:           produced.Records,
				Acks:            acks,
				TimeoutMillis:   max(1, request.TimeoutMillis), // a client's 0 does not ask for the default
				TransactionalID: request.TransactionID,
				Version:         request.Version,
			})
		}
	}
	refuseAll := func(refusal *kerr.Error, why string) []slipstream.AppendResult {
		err := &slipstream.Error{Code: slipstream.InvalidArgument, KafkaError: refusal.Code, Message: why}
		return slices.Repeat([]slipstream.AppendResult{{Err: err}}, len(appends))
	}
	if request.Acks < -1 || request.Acks > 1 {
		return refuseAll(kerr.InvalidRequiredAcks, "acks must be -1, 0 or 1")
	}
	if slices.ContainsFunc(request.Topics, func(topic kmsg.ProduceRequestTopic) bool { return topic.Topic == coordinator.Topic }) {
		return refuseAll(kerr.InvalidTopicException, "only the coordinator writes to "+coordinator.Topic)
	}
	return b.replicas.AppendAll(appends)
}

func producedPartition(index int32, result slipstream.AppendResult) kmsg.ProduceResponseTopicPartition {
	partition := kmsg.NewProduceResponseTopicPartition()
	partition.Partition, partition.BaseOffset = index, -1
	if result.Err != nil {
		partition.ErrorCode, partition.ErrorMessage = slipstream.KafkaError(result.Err), kmsg.StringPtr(result.Err.Error())
		return partition
	}
	partition.BaseOffset, partition.LogAppendTime, partition.LogStartOffset = result.Offset, result.LogAppendTime, result.LogStart
	return partition
}
