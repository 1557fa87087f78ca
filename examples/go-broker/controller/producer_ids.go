package main

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const transactionTimeoutMax = 15 * time.Minute // Kafka's transaction.max.timeout.ms

// initProducerID gives an idempotent producer a new id, and a transactional one a new epoch, which fences its predecessor.
func (c *Coordinator) initProducerID(request *kmsg.InitProducerIDRequest) kmsg.Response {
	response := &kmsg.InitProducerIDResponse{ProducerID: -1, ProducerEpoch: -1}
	c.update(func() {
		if request.TransactionalID == nil {
			response.ProducerID, response.ProducerEpoch = c.newProducerID(), 0
		} else if p, refusal := c.newEpoch(request); refusal != nil {
			response.ErrorCode = refusal.Code
		} else {
			response.ProducerID, response.ProducerEpoch = p.ID, p.Epoch
		}
	})
	return response
}

func (c *Coordinator) newProducerID() int64 {
	c.state.NextProducerID++
	return c.state.NextProducerID - 1
}

func (c *Coordinator) newEpoch(request *kmsg.InitProducerIDRequest) (*producer, *kerr.Error) {
	timeout := time.Duration(request.TransactionTimeoutMillis) * time.Millisecond
	if timeout <= 0 || timeout > transactionTimeoutMax {
		return nil, kerr.InvalidTransactionTimeout
	}
	p := c.state.Producers[*request.TransactionalID]
	if p == nil {
		p = &producer{ID: c.newProducerID(), LastEpoch: -1, Timeout: timeout, Phase: idle}
		c.state.Producers[*request.TransactionalID] = p
		return p, nil
	}
	// A client that recovers from an error names its id and epoch (KIP-360). One that was replaced must not come back this way.
	if request.ProducerID >= 0 && (request.ProducerID != p.ID || request.ProducerEpoch != p.Epoch && request.ProducerEpoch != p.LastEpoch) {
		return nil, kerr.InvalidProducerEpoch
	}
	p.LastEpoch = request.ProducerEpoch
	if p.Phase == open {
		c.fence(p)
	}
	if p.Phase == ending {
		return nil, kerr.ConcurrentTransactions
	}
	if p.Epoch < math.MaxInt16-1 { // leaves an epoch for fence
		p.Epoch++
	} else {
		p.ID, p.Epoch = c.newProducerID(), 0
	}
	p.Timeout, p.Partitions = timeout, nil
	return p, nil
}
