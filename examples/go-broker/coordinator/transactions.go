package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

// check returns why the producer that a request names may not use its transaction now. p may be nil.
func (p *producer) check(tx *slipstream.Tx, id int64, epoch int16) *kerr.Error {
	switch {
	case p == nil && tx.Get(nextIDKey) == nil:
		return kerr.CoordinatorLoadInProgress // Begin may still bring it
	case p == nil || p.ID != id:
		return kerr.InvalidProducerIDMapping
	case p.Epoch != epoch:
		return kerr.InvalidProducerEpoch
	case p.Phase == ending:
		return kerr.ConcurrentTransactions // the client tries again
	}
	return nil
}

// AddPartitions opens the producer's transaction, if it has none.
func (c *Coordinator) AddPartitions(request *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	var known []slipstream.Partition
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	for _, topic := range request.Topics {
		results := kmsg.AddPartitionsToTxnResponseTopic{Topic: topic.Topic}
		for _, index := range topic.Partitions {
			partition := slipstream.Partition{Topic: topic.Topic, Index: index}
			_, err := c.node.DescribePartition(partition)
			code := slipstream.KafkaError(err)
			if topic.Topic == Topic {
				code = kerr.InvalidTopicException.Code
			} else if err == nil {
				known = append(known, partition)
			}
			results.Partitions = append(results.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: index, ErrorCode: code})
		}
		response.Topics = append(response.Topics, results)
	}

	_, code := c.serve(request.TransactionalID, func(tx *slipstream.Tx, p *producer) (*producer, *kerr.Error) {
		if refusal := p.check(tx, request.ProducerID, request.ProducerEpoch); refusal != nil {
			return nil, refusal
		}
		for _, partition := range known {
			p.add(partition)
		}
		return p, nil
	})
	for _, topic := range response.Topics {
		for i, result := range topic.Partitions {
			topic.Partitions[i].ErrorCode = cmp.Or(result.ErrorCode, code)
		}
	}
	return response
}

func (p *producer) add(partition slipstream.Partition) {
	if p.Phase == idle {
		p.Phase, p.Partitions, p.Deadline = open, nil, time.Now().Add(p.Timeout)
	}
	if !slices.Contains(p.Partitions, partition) {
		p.Partitions = append(p.Partitions, partition)
	}
}

// Verify tells a leader, by Kafka's error code, whether a batch may begin a transaction in its partition.
// No marker would ever follow a batch that the coordinator does not know of (KIP-890).
func (c *Coordinator) Verify(check slipstream.TransactionCheck) int16 {
	_, code := c.update(check.TransactionalID, func(tx *slipstream.Tx, p *producer) (*producer, *kerr.Error) {
		if refusal := p.check(tx, check.ProducerID, check.ProducerEpoch); refusal != nil && refusal != kerr.ConcurrentTransactions {
			return nil, refusal
		}
		if p.Phase != open || !slices.Contains(p.Partitions, check.Partition) {
			return nil, kerr.InvalidTxnState
		}
		return nil, nil
	})
	return code
}

// EndTransaction responds once the decision is stored. The markers follow.
func (c *Coordinator) EndTransaction(request *kmsg.EndTxnRequest) kmsg.Response {
	response := kmsg.NewPtrEndTxnResponse()
	_, response.ErrorCode = c.serve(request.TransactionalID, func(tx *slipstream.Tx, p *producer) (*producer, *kerr.Error) {
		switch refusal := p.check(tx, request.ProducerID, request.ProducerEpoch); {
		case refusal != nil:
			return nil, refusal
		case p.Phase == open:
			p.end(request.Commit)
			return p, nil
		case p.Partitions == nil || p.Commit != request.Commit:
			return nil, kerr.InvalidTxnState
		}
		return nil, nil // the client repeats its request
	})
	return response
}

func (p *producer) end(commit bool) {
	p.Phase, p.Commit = ending, commit
	p.beginRound()
}

// fence aborts a transaction against the will of its producer. The markers have a newer epoch, so leaders refuse its late batches.
func (p *producer) fence() {
	p.Epoch++
	p.end(false)
}
