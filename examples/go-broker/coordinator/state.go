// Package coordinator gives out producer ids, and decides how each transaction ends.
// Its state is a table with linearizable updates, so a new coordinator has nothing to load. That table's leader serves the clients.
package coordinator

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"slipstream.example/slipstream"
)

const (
	// Topic has the table.
	Topic = "__transactions"

	nextIDKey      = "next-producer-id" // missing until Begin has ended
	producerPrefix = "producer/"        // and a transactional id
	callTimeout    = 10 * time.Second
)

// A Coordinator may be used by several goroutines.
type Coordinator struct {
	self  int32
	node  *slipstream.Node
	table slipstream.NodeTable
}

// New waits for nothing. Clients have to try again until some broker has called Begin.
func New(self int32, node *slipstream.Node) *Coordinator {
	return &Coordinator{self, node, node.TableOf(slipstream.Partition{Topic: Topic})}
}

// A transaction goes from idle to open with its first partition, to ending with the decision, and to idle with its last marker.
type phase string

const (
	idle   phase = "idle"
	open   phase = "open"
	ending phase = "ending"
)

// producer is the owner of a transactional id, with its newest transaction.
type producer struct {
	ID        int64
	Epoch     int16
	LastEpoch int16 // an earlier epoch of the same client, with which it may ask for a new one; -1: none
	Timeout   time.Duration
	Term      int32 // see serve

	Phase      phase
	Partitions []slipstream.Partition
	Deadline   time.Time // of the open transaction, or of the round of markers
	Commit     bool      // the decision, once it has ended
	Round      int32     // see writeMarkers
}

// decode returns nil for a key without a value.
func decode(value []byte) (p *producer, err error) {
	if value != nil {
		err = json.Unmarshal(value, &p)
	}
	return p, err
}

func put(tx *slipstream.Tx, transactionalID string, p *producer) error {
	value, err := json.Marshal(p)
	tx.Put(producerPrefix+transactionalID, value)
	return err
}

// A decision may run several times, and only its last run counts. p is nil for an unknown transactional id.
// changed is stored also with a refusal, unless it is nil.
type decision func(tx *slipstream.Tx, p *producer) (changed *producer, refusal *kerr.Error)

// Leader returns the broker that serves transactional producers.
func (c *Coordinator) Leader() (slipstream.Broker, error) { return c.leaderOf(c.table.Partition) }

// serve is update for a client's request. A broker that was frozen may find a request that its client has repeated elsewhere,
// and would end the next transaction with it. So each producer keeps the table's leader epoch in which it was served last.
func (c *Coordinator) serve(transactionalID string, decide decision) (*producer, int16) {
	table, err := c.node.DescribePartition(c.table.Partition)
	if err != nil || table.Leader != c.self {
		return nil, kerr.NotCoordinator.Code
	}
	return c.update(transactionalID, func(tx *slipstream.Tx, p *producer) (*producer, *kerr.Error) {
		if p != nil && p.Term > table.LeaderEpoch {
			return nil, kerr.NotCoordinator
		}
		p, refusal := decide(tx, p)
		if p != nil {
			p.Term = table.LeaderEpoch
		}
		return p, refusal
	})
}

// update stores a decision, and returns its producer, and Kafka's error code. If it begins a round of markers, this broker writes them.
func (c *Coordinator) update(transactionalID string, decide decision) (*producer, int16) {
	p, hasNewRound, code := c.store(transactionalID, decide)
	if hasNewRound {
		go c.writeMarkers(transactionalID, *p)
	}
	return p, code
}

func (c *Coordinator) store(transactionalID string, decide decision) (p *producer, hasNewRound bool, code int16) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	var refusal *kerr.Error
	err := c.table.Update(ctx, func(tx *slipstream.Tx) error {
		before, err := decode(tx.Get(producerPrefix + transactionalID))
		if err != nil {
			return err
		}
		var round int32
		if before != nil {
			round = before.Round
		}

		p, refusal = decide(tx, before)
		if hasNewRound = p != nil && p.Round != round; p == nil {
			return nil
		}
		return put(tx, transactionalID, p)
	})
	switch {
	case err != nil:
		log.Printf("transactional id %q: %v", transactionalID, err)
		return nil, false, kerr.CoordinatorNotAvailable.Code
	case refusal != nil:
		return p, hasNewRound, refusal.Code
	}
	return p, hasNewRound, 0
}

// Begin creates the table unless that was done. stored returns the state of an earlier release, or nil.
func (c *Coordinator) Begin(stored func() ([]byte, error)) error {
	ctx := context.Background()
	text, err := stored()
	if err == nil {
		err = c.createTable(ctx, text != nil)
	}
	if err != nil {
		return err
	}
	if next, err := c.table.Get(ctx, nextIDKey); next != nil || err != nil {
		return err
	}

	var old struct {
		NextProducerID int64
		MarkerRound    int32
		Producers      map[string]*producer
	}
	if text != nil {
		if err := json.Unmarshal(text, &old); err != nil {
			return err
		}
	}

	// Another broker may do the same, and clients may follow it.
	putOnce := func(key string, write func(*slipstream.Tx) error) error {
		return c.table.Update(ctx, func(tx *slipstream.Tx) error {
			if tx.Get(key) != nil {
				return nil
			}
			return write(tx)
		})
	}
	for id, p := range old.Producers {
		if p.Round = old.MarkerRound; p.Phase == ending {
			p.Deadline = time.Time{} // nobody writes its markers
		}
		if err := putOnce(producerPrefix+id, func(tx *slipstream.Tx) error { return put(tx, id, p) }); err != nil {
			return err
		}
	}
	return putOnce(nextIDKey, func(tx *slipstream.Tx) error {
		tx.Put(nextIDKey, strconv.AppendInt(nil, old.NextProducerID, 10))
		return nil
	})
}

// createTable waits for three brokers, unless this is a cluster of one, or an older cluster has had fewer.
func (c *Coordinator) createTable(ctx context.Context, isOlder bool) error {
	if _, err := c.node.DescribeTopic(Topic); err != nil && isOlder {
		brokers, err := c.node.Brokers()
		if len(brokers) == 0 {
			return errors.Join(errors.New("no broker is known yet"), err)
		}
		settings := slipstream.Settings{"cleanup.policy": "compact"}
		return c.node.CreateTopic(ctx, slipstream.NewTopic{Name: Topic, Partitions: 1, ReplicationFactor: int16(min(3, len(brokers))), Settings: settings})
	}
	_, err := c.node.Table(ctx, Topic)
	return err
}
