package main

import (
	"log"

	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

// checkTransaction asks the coordinator before Slipstream appends the first batch of a transaction to a partition.
func (b *broker) checkTransaction(check slipstream.TransactionCheck) {
	if err := b.replicas.AnswerCheck(check.ID, b.coordinator.Verify(check)); err != nil {
		log.Print(err)
	}
}

// writeMarkers ends transactions as the coordinator has decided.
func (b *broker) writeMarkers(request *kmsg.WriteTxnMarkersRequest) kmsg.Response {
	response := kmsg.NewPtrWriteTxnMarkersResponse()
	for _, marker := range request.Markers {
		written := kmsg.WriteTxnMarkersResponseMarker{ProducerID: marker.ProducerID}
		for _, topic := range marker.Topics {
			results := kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: topic.Topic}
			for _, index := range topic.Partitions {
				err := b.replicas.WriteMarker(slipstream.Marker{
					Partition:        slipstream.Partition{Topic: topic.Topic, Index: index},
					ProducerID:       marker.ProducerID,
					ProducerEpoch:    marker.ProducerEpoch,
					Commit:           marker.Committed,
					CoordinatorEpoch: marker.CoordinatorEpoch,
				})
				results.Partitions = append(results.Partitions,
					kmsg.WriteTxnMarkersResponseMarkerTopicPartition{Partition: index, ErrorCode: slipstream.KafkaError(err)})
			}
			written.Topics = append(written.Topics, results)
		}
		response.Markers = append(response.Markers, written)
	}
	return response
}
