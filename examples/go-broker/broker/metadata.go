package main

import (
	"errors"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/coordinator"
	"slipstream.example/slipstream"
)

// metadata names this broker as the controller, since each one takes CreateTopics.
func (b *broker) metadata(request *kmsg.MetadataRequest) (kmsg.Response, error) {
	view := &b.node.View
	brokers, err := view.Brokers()
	if len(brokers) == 0 {
		return nil, errors.Join(errors.New("no broker is known yet"), err)
	}
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID, response.ControllerID = new(clusterID), b.self.NodeID
	for _, broker := range brokers {
		if broker.Alive {
			response.Brokers = append(response.Brokers, describeBroker(broker.ID, broker.ClientAddress))
		}
	}

	var names []string
	if request.Topics == nil {
		names, err = view.Topics()
	}
	for _, topic := range request.Topics {
		if topic.Topic != nil {
			names = append(names, *topic.Topic)
		}
	}
	for _, name := range names {
		response.Topics = append(response.Topics, describeTopic(view, name))
	}
	return response, err
}

func describeTopic(view *slipstream.View, name string) kmsg.MetadataResponseTopic {
	described, err := view.DescribeTopic(name)
	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic, topic.ErrorCode = &name, slipstream.KafkaError(err)
	topic.IsInternal = name == coordinator.Topic
	for _, info := range described.Partitions {
		partition := kmsg.MetadataResponseTopicPartition{
			Partition: info.Partition.Index, Leader: info.Leader, LeaderEpoch: info.LeaderEpoch,
			Replicas: info.Replicas, ISR: info.ISR, OfflineReplicas: info.Offline,
		}
		if info.Leader < 0 {
			partition.ErrorCode = kerr.LeaderNotAvailable.Code
		}
		topic.Partitions = append(topic.Partitions, partition)
	}
	return topic
}

func (b *broker) findCoordinator(request *kmsg.FindCoordinatorRequest) kmsg.Response {
	const ofTransactions = 1
	if request.CoordinatorType != ofTransactions {
		return &kmsg.FindCoordinatorResponse{
			NodeID: -1, ErrorCode: kerr.InvalidRequest.Code, ErrorMessage: kmsg.StringPtr("there are no consumer groups here; assign the partitions"),
		}
	}
	leader, err := b.coordinator.Leader()
	if err != nil {
		return &kmsg.FindCoordinatorResponse{NodeID: -1, ErrorCode: kerr.CoordinatorNotAvailable.Code}
	}
	found := describeBroker(leader.ID, leader.ClientAddress)
	return &kmsg.FindCoordinatorResponse{NodeID: found.NodeID, Host: found.Host, Port: found.Port}
}

// describeBroker takes the address of a listener, which is always IP:PORT.
func describeBroker(id int32, address string) kmsg.MetadataResponseBroker {
	parsed, _ := netip.ParseAddrPort(address)
	return kmsg.MetadataResponseBroker{NodeID: id, Host: parsed.Addr().String(), Port: int32(parsed.Port())}
}
