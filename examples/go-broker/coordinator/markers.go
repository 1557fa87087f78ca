package coordinator

import (
	"cmp"
	"context"
	"errors"
	"log"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/wire"
	"slipstream.example/slipstream"
)

const (
	markerTimeout = 3 * time.Second
	roundTimeout  = markerTimeout + time.Second // then the broker that writes the markers may be dead
)

func (p *producer) beginRound() {
	p.Round++
	p.Deadline = time.Now().Add(roundTimeout)
}

// writeMarkers ends a transaction in each of its partitions, and tries until all leaders have confirmed.
//
// A request that has timed out may still reach its leader, and would then end the producer's next transaction. So each round has
// a higher coordinator epoch: Slipstream refuses a marker with a lower one than the producer's last. For the same reason
// a broker gives up once another one has begun a round.
func (c *Coordinator) writeMarkers(transactionalID string, p producer) {
	for left := p.Partitions; ; p.Round++ {
		marker := kmsg.WriteTxnMarkersRequestMarker{ProducerID: p.ID, ProducerEpoch: p.Epoch, Committed: p.Commit, CoordinatorEpoch: p.Round}
		if left = c.writeRound(marker, left); left != nil {
			time.Sleep(200 * time.Millisecond)
		}

		_, hasNewRound, _ := c.store(transactionalID, func(_ *slipstream.Tx, now *producer) (*producer, *kerr.Error) {
			switch {
			case now == nil || now.Round != p.Round:
				return nil, nil
			case left == nil:
				now.Phase = idle
			default:
				now.beginRound()
			}
			return now, nil
		})
		if !hasNewRound {
			return // after an error KeepSweeping continues
		}
	}
}

// KeepSweeping aborts the transactions that have run out of time, and takes over the markers of dead brokers.
// To save work, only the table's leader does so.
func (c *Coordinator) KeepSweeping() {
	for range time.Tick(time.Second) {
		if leader, err := c.Leader(); err != nil || leader.ID != c.self {
			continue
		}
		for entry, err := range c.table.Scan(context.Background(), slipstream.KeyRange{Prefix: []byte(producerPrefix)}) {
			if p, _ := decode(entry.Value); err == nil && p.isLate() {
				c.update(strings.TrimPrefix(string(entry.Key), producerPrefix), expire)
			}
		}
	}
}

func (p *producer) isLate() bool { return p != nil && p.Phase != idle && time.Now().After(p.Deadline) }

func expire(_ *slipstream.Tx, p *producer) (*producer, *kerr.Error) {
	switch {
	case !p.isLate():
		return nil, nil
	case p.Phase == open:
		p.LastEpoch = p.Epoch
		p.fence()
	default:
		p.beginRound()
	}
	return p, nil
}

// writeRound returns the partitions that may still lack the marker.
func (c *Coordinator) writeRound(marker kmsg.WriteTxnMarkersRequestMarker, partitions []slipstream.Partition) (left []slipstream.Partition) {
	errs := make([]error, len(partitions))
	var writes sync.WaitGroup
	for i, partition := range partitions {
		writes.Go(func() { errs[i] = c.writeMarker(marker, partition) })
	}
	writes.Wait()
	for i, partition := range partitions {
		if errs[i] != nil {
			log.Printf("%s: no marker of producer %d yet: %v", partition, marker.ProducerID, errs[i])
			left = append(left, partition)
		}
	}
	return left
}

func (c *Coordinator) writeMarker(marker kmsg.WriteTxnMarkersRequestMarker, partition slipstream.Partition) error {
	leader, err := c.leaderOf(partition)
	if err != nil {
		return err
	}
	marker.Topics = []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: partition.Topic, Partitions: []int32{partition.Index}}}
	request := &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{marker}}
	response, err := wire.Call(leader.ClientAddress, request, markerTimeout)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.WriteTxnMarkersResponse).Markers[0].Topics[0].Partitions[0].ErrorCode)
}

func (c *Coordinator) leaderOf(partition slipstream.Partition) (slipstream.Broker, error) {
	info, err := c.node.DescribePartition(partition)
	if err != nil {
		return slipstream.Broker{}, err
	}
	brokers, err := c.node.Brokers()
	for _, broker := range brokers {
		if broker.ID == info.Leader {
			return broker, nil
		}
	}
	return slipstream.Broker{}, cmp.Or(err, errors.New("the partition has no leader"))
}
