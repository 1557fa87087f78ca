package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/coordinator"
	"slipstream.example/slipstream"
)

const createTimeout = 20 * time.Second // the node waits for enough brokers, and Kafka's clients for 30 seconds

// createTopics responds once the topics are stored. Slipstream checks them, and places their replicas.
func (b *broker) createTopics(request *kmsg.CreateTopicsRequest) kmsg.Response {
	ctx, cancel := context.WithTimeout(context.Background(), createTimeout)
	defer cancel()
	response := kmsg.NewPtrCreateTopicsResponse()
	for _, asked := range request.Topics {
		result := kmsg.CreateTopicsResponseTopic{Topic: asked.Topic}
		if topic, refusal := newTopic(asked, request.ValidateOnly); refusal != nil {
			result.ErrorCode = refusal.Code
		} else if err := b.node.CreateTopic(ctx, topic); err != nil {
			result.ErrorCode, result.ErrorMessage = slipstream.KafkaError(err), kmsg.StringPtr(err.Error())
		}
		response.Topics = append(response.Topics, result)
	}
	return response
}

func newTopic(asked kmsg.CreateTopicsRequestTopic, validateOnly bool) (slipstream.NewTopic, *kerr.Error) {
	topic := slipstream.NewTopic{
		Name: asked.Topic, Partitions: orThree(asked.NumPartitions), ReplicationFactor: orThree(asked.ReplicationFactor),
		Settings: slipstream.Settings{}, Replicas: make([][]int32, len(asked.ReplicaAssignment)), ValidateOnly: validateOnly,
	}
	switch {
	case topic.Name == coordinator.Topic:
		return topic, kerr.InvalidTopicException
	case topic.Partitions == 0: // a client's 0 does not ask for the default
		return topic, kerr.InvalidPartitions
	case topic.ReplicationFactor == 0:
		return topic, kerr.InvalidReplicationFactor
	}

	for _, setting := range asked.Configs {
		if setting.Value != nil {
			topic.Settings[setting.Name] = *setting.Value
		}
	}
	for _, assigned := range asked.ReplicaAssignment {
		if assigned.Partition < 0 || int(assigned.Partition) >= len(topic.Replicas) {
			return topic, kerr.InvalidReplicaAssignment
		}
		topic.Replicas[assigned.Partition] = assigned.Replicas
	}
	return topic, nil
}

func orThree[Number int16 | int32](asked Number) Number {
	if asked == -1 {
		return 3
	}
	return asked
}
