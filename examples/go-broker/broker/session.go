package main

import (
	"cmp"
	"slices"
	"time"

	"slipstream.example/slipstream"
)

// A session reads all its partitions this often, because no callback names a new log start.
const refreshInterval = 5 * time.Second

// A session has what one consumer wants, and what it has been sent. The lock of sessions guards it.
type session struct {
	id            int32
	epoch         int32 // that the next request must have
	readCommitted bool
	isWatched     bool // OnReadable names its partitions; false: it is small
	partitions    map[slipstream.Partition]*sessionPartition
	pending       []*sessionPartition // may have news; some may be forgotten already
	lastTurn      int64
	refreshAt     time.Time

	fetches  int           // that are running. Only the newest one counts: the consumer has given up on the others
	wake     chan struct{} // of the newest fetch
	alarm    *time.Timer   // that wakes it; nil: none is set
	alarmAt  time.Time
	lastUsed time.Time
}

// offsets are what a response says about a partition without records.
type offsets struct{ logStart, highWatermark, lastStable int64 }

func offsetsOf(result slipstream.ReadResult) offsets {
	return offsets{result.LogStart, result.HighWatermark, result.LastStableOffset}
}

type sessionPartition struct {
	session   *session
	read      slipstream.ReadRequest
	turn      int64 // partitions share the bytes of a response in this order
	isPending bool
	isStale   bool    // it may have changed since the last read
	end       int64   // where the last read found the log to end
	sent      offsets // in the last response
}

func (s *session) wakeFetch() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *session) add(partition slipstream.Partition) *sessionPartition {
	read := slipstream.ReadRequest{Partition: partition, LeaderEpoch: new(int32(slipstream.NoEpoch))}
	p := &sessionPartition{session: s, read: read, sent: offsets{-1, -1, -1}}
	s.partitions[partition] = p
	p.goLast()
	p.markStale()
	return p
}

func (s *session) setIsolation(readCommitted bool) {
	if s.readCommitted != readCommitted {
		s.readCommitted = readCommitted
		s.markAllStale()
	}
}

func (s *session) markAllStale() {
	for _, p := range s.partitions {
		p.markStale()
	}
}

func (s *session) refreshIfDue(now time.Time) {
	if now.After(s.refreshAt) {
		s.refreshAt = now.Add(refreshInterval)
		s.markAllStale()
	}
}

// takePending returns the partitions that need a read, in their turn.
func (s *session) takePending() (taken []*sessionPartition, reads []slipstream.ReadRequest) {
	for _, p := range s.pending {
		if s.partitions[p.read.Partition] == p && (p.isStale || p.read.Offset != p.end) {
			taken = append(taken, p)
		}
		p.isPending, p.isStale = false, false
	}
	clear(s.pending)
	s.pending = s.pending[:0]
	slices.SortFunc(taken, func(a, b *sessionPartition) int { return cmp.Compare(a.turn, b.turn) })

	reads = make([]slipstream.ReadRequest, len(taken))
	for i, p := range taken {
		reads[i] = p.read
		reads[i].ReadUncommitted = !s.readCommitted
	}
	return taken, reads
}

func (p *sessionPartition) goLast() {
	p.session.lastTurn++
	p.turn = p.session.lastTurn
}

func (p *sessionPartition) markPending() {
	if !p.isPending {
		p.isPending, p.session.pending = true, append(p.session.pending, p)
	}
}

func (p *sessionPartition) markStale() {
	p.isStale = true
	p.markPending()
}

func (p *sessionPartition) setRead(read slipstream.ReadRequest) {
	p.isStale = p.isStale || *read.LeaderEpoch != *p.read.LeaderEpoch
	p.read = read
	p.markPending()
}

// isNews returns true if a response must have this result.
func (p *sessionPartition) isNews(result slipstream.ReadResult) bool {
	return result.Err != nil || len(result.Batches) > 0 || offsetsOf(result) != p.sent
}

// takeResult notes that the consumer knows the result.
func (p *sessionPartition) takeResult(result slipstream.ReadResult) {
	p.sent, p.end = offsetsOf(result), result.HighWatermark
	if p.session.readCommitted {
		p.end = result.LastStableOffset
	}

	if len(result.Batches) > 0 {
		p.goLast()
	}
	// The next fetch reads it again, unless the consumer has moved to its end by then.
	if result.Err != nil {
		p.markStale()
	} else if p.read.Offset < p.end {
		p.markPending()
	}
}
