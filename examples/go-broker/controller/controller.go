package main

import (
	"log"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"slipstream.example/go-broker/cluster"
	"slipstream.example/slipstream"
)

// Controller gives Slipstream's Cluster a store, links to the brokers, and the time. The Cluster makes all decisions.
type Controller struct {
	*slipstream.Cluster
	store Store

	stepping sync.Mutex
	reported chan struct{}
	lastPeer atomic.Uint64
	outboxes sync.Map // by peer: a channel with the replies for its link
}

func openController(store Store) *Controller {
	pieces, err := store.Pieces()
	resignOn(err)
	loaded, err := slipstream.LoadCluster(slipstream.ClusterOptions{ClusterID: cluster.ID, SessionTimeout: cluster.SessionTimeout}, pieces)
	exitOn(err)

	c := &Controller{Cluster: loaded, store: store, reported: make(chan struct{}, 1)}
	c.step()
	return c
}

func (c *Controller) run() {
	for ticks := time.Tick(100 * time.Millisecond); ; c.step() {
		select {
		case <-ticks:
		case <-c.reported:
		}
	}
}

// step stores all that has changed, and only then tells the brokers.
func (c *Controller) step() {
	c.stepping.Lock()
	defer c.stepping.Unlock()

	pieces, err := c.TakeChange(time.Now())
	resignOn(err)
	for _, piece := range pieces {
		resignOn(c.store.Append(piece))
	}

	replies, err := c.OnStored(time.Now())
	resignOn(err)
	for _, reply := range replies {
		if outbox, ok := c.outboxes.Load(reply.Peer); ok {
			offer(outbox.(chan []byte), reply.Bytes) // a reply may be lost, so a slow broker delays no other
		}
	}

	notices, err := c.TakeNotices()
	resignOn(err)
	for _, notice := range notices {
		log.Print(notice)
	}
}

// serveBroker takes a broker's reports until its link fails. They also arrive while step waits for the store.
func (c *Controller) serveBroker(connection net.Conn, ownAddress string) (err error) {
	link, peer := cluster.Link{Conn: connection}, c.lastPeer.Add(1)
	link.Send([]byte(ownAddress))

	outbox, ended := make(chan []byte, 8), make(chan struct{})
	c.outboxes.Store(peer, outbox)
	defer c.outboxes.Delete(peer)
	defer close(ended)
	go sendReplies(link, outbox, ended)

	for err == nil {
		var report []byte
		if report, err = link.Receive(); err == nil {
			err = c.OnReport(peer, report)
			offer(c.reported, struct{}{})
		}
	}
	return err
}

func sendReplies(link cluster.Link, outbox <-chan []byte, ended <-chan struct{}) {
	for {
		select {
		case reply := <-outbox:
			link.Send(reply)
		case <-ended:
			return
		}
	}
}

// offer drops the value if the channel is full.
func offer[T any](channel chan<- T, value T) {
	select {
	case channel <- value:
	default:
	}
}
