package coordinator

import (
	"math"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/slipstream"
)

const transactionTimeoutMax = 15 * time.Minute // Kafka's transaction.max.timeout.ms

// InitProducerID gives an idempotent producer a new id, and a transactional one a new epoch, which fences its predecessor.
func (c *Coordinator) InitProducerID(request *kmsg.InitProducerIDRequest) kmsg.Response {
	p := &producer{}
	var code int16
	if request.TransactionalID == nil {
		_, code = c.update("", func(tx *slipstream.Tx, _ *producer) (*producer, *kerr.Error) { return nil, p.takeNewID(tx) })
	} else {
		p, code = c.serve(*request.TransactionalID, func(tx *slipstream.Tx, p *producer) (*producer, *kerr.Error) {
			return newEpoch(tx, p, request)
		})
	}
	if code != 0 {
		return &kmsg.InitProducerIDResponse{ErrorCode: code, ProducerID: -1, ProducerEpoch: -1}
	}
	return &kmsg.InitProducerIDResponse{ProducerID: p.ID, ProducerEpoch: p.Epoch}
}

func (p *producer) takeNewID(tx *slipstream.Tx) *kerr.Error {
	id, err := strconv.ParseInt(string(tx.Get(nextIDKey)), 10, 64)
	if err != nil {
		return kerr.CoordinatorLoadInProgress // Begin has not ended
	}
	tx.Put(nextIDKey, strconv.AppendInt(nil, id+1, 10))
	p.ID, p.Epoch = id, 0
	return nil
}

func newEpoch(tx *slipstream.Tx, p *producer, request *kmsg.InitProducerIDRequest) (*producer, *kerr.Error) {
	timeout := time.Duration(request.TransactionTimeoutMillis) * time.Millisecond
	if timeout <= 0 || timeout > transactionTimeoutMax {
		return nil, kerr.InvalidTransactionTimeout
	}
	// A client that recovers from an error names its id and epoch (KIP-360). One that was replaced must not come back this way.
	if p != nil && request.ProducerID >= 0 && (request.ProducerID != p.ID || request.ProducerEpoch != p.Epoch && request.ProducerEpoch != p.LastEpoch) {
		return nil, kerr.InvalidProducerEpoch
	}

	isNew := p == nil
	if isNew {
		p = &producer{LastEpoch: -1, Phase: idle}
	} else {
		p.LastEpoch = request.ProducerEpoch
	}
	if p.Phase == open {
		p.fence()
	}
	if p.Phase == ending {
		return p, kerr.ConcurrentTransactions
	}

	if !isNew && p.Epoch < math.MaxInt16-1 { // leaves an epoch for fence
		p.Epoch++
	} else if refusal := p.takeNewID(tx); refusal != nil {
		return nil, refusal
	}
	p.Timeout, p.Partitions = timeout, nil
	return p, nil
}
