package main

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

const controllerID = 0

func (c *Controller) metadata(request *kmsg.MetadataRequest) kmsg.Response {
	view := c.snapshot()
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID, response.ControllerID = &view.ClusterID, controllerID
	response.Brokers = append(response.Brokers, node(controllerID, view.Controller))
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		if view.Brokers[id].Alive {
			response.Brokers = append(response.Brokers, node(id, view.Brokers[id].ClientAddress))
		}
	}
	if request.Topics == nil {
		for _, name := range slices.Sorted(maps.Keys(view.Topics)) {
			response.Topics = append(response.Topics, describeTopic(name, view.Topics[name]))
		}
	}
	for _, topic := range request.Topics {
		if topic.Topic != nil {
			response.Topics = append(response.Topics, describeTopic(*topic.Topic, view.Topics[*topic.Topic]))
		}
	}
	return response
}

func describeTopic(name string, states []slipstream.State) kmsg.MetadataResponseTopic {
	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic = &name
	if states == nil {
		topic.ErrorCode = kerr.UnknownTopicOrPartition.Code
	}
	for _, state := range states {
		partition := kmsg.MetadataResponseTopicPartition{
			Partition: state.Partition.Index, Leader: state.Leader, LeaderEpoch: state.LeaderEpoch, Replicas: state.Replicas, ISR: state.ISR,
		}
		if state.Leader < 0 {
			partition.ErrorCode = kerr.LeaderNotAvailable.Code
		}
		topic.Partitions = append(topic.Partitions, partition)
	}
	return topic
}

func (c *Controller) findCoordinator(request *kmsg.FindCoordinatorRequest) kmsg.Response {
	const ofTransactions = 1
	if request.CoordinatorType != ofTransactions {
		return &kmsg.FindCoordinatorResponse{
			NodeID: -1, ErrorCode: kerr.InvalidRequest.Code, ErrorMessage: kmsg.StringPtr("there are no consumer groups here; assign the partitions"),
		}
	}
	self := node(controllerID, c.snapshot().Controller)
	return &kmsg.FindCoordinatorResponse{NodeID: self.NodeID, Host: self.Host, Port: self.Port}
}

// node takes the address of a listener, which is always IP:PORT.
func node(id int32, address string) kmsg.MetadataResponseBroker {
	parsed := netip.MustParseAddrPort(address)
	return kmsg.MetadataResponseBroker{NodeID: id, Host: parsed.Addr().String(), Port: int32(parsed.Port())}
}
