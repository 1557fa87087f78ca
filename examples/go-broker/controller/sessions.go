package main

import (
	"log"
	"time"

	"slipstream.example/go-broker/cluster"
	"slipstream.example/slipstream"
)

// A broker is dead after 3 seconds without a heartbeat. They are counted in ticks, so that a pause of the controller kills nobody.
const (
	tick         = 100 * time.Millisecond
	sessionTicks = 30
)

// Heartbeat keeps a broker alive, and tells it the state of the cluster.
func (c *Controller) Heartbeat(beat cluster.Heartbeat, view *cluster.View) error {
	c.update(func() {
		broker, known := c.view.Brokers[beat.ID]
		if !known {
			broker.Epoch = -1
		}
		isNew := beat.Incarnation != broker.Incarnation
		if isNew && beat.Epoch >= 0 {
			return // it was replaced, as the view shows it
		}
		c.silence[beat.ID] = 0
		switch {
		case beat.Stopping:
			c.declareDead(beat.ID)
		case isNew:
			stoppedCleanly := known && beat.CleanStopEpoch == broker.Epoch
			c.declareAlive(beat.ID, cluster.Broker{Process: beat.Process, Epoch: broker.Epoch + 1}, stoppedCleanly)
		case !broker.Alive:
			c.declareAlive(beat.ID, broker, true) // it was only silent, and has lost nothing
		}
	})
	*view = *c.snapshot()
	return nil
}

func (c *Controller) expireSessions() {
	for range time.Tick(tick) {
		c.update(func() {
			for _, id := range c.alive() {
				if c.silence[id]++; c.silence[id] > sessionTicks {
					c.declareDead(id)
				}
			}
		})
	}
}

func (c *Controller) declareAlive(id int32, broker cluster.Broker, stoppedCleanly bool) {
	log.Printf("broker %d is alive in epoch %d", id, broker.Epoch)
	broker.Alive = true
	c.view.Brokers[id], c.changed = broker, true
	c.changeAll(func(state slipstream.State) *slipstream.State {
		return slipstream.BrokerStarted(state, id, stoppedCleanly, c.alive())
	})
}

func (c *Controller) declareDead(id int32) {
	broker := c.view.Brokers[id]
	if !broker.Alive {
		return
	}
	log.Printf("broker %d is dead", id)
	broker.Alive = false
	c.view.Brokers[id], c.changed = broker, true
	c.changeAll(func(state slipstream.State) *slipstream.State { return slipstream.BrokerDied(state, id, c.alive()) })
}

func (c *Controller) alive() (ids []int32) {
	for id, broker := range c.view.Brokers {
		if broker.Alive {
			ids = append(ids, id)
		}
	}
	return ids
}
