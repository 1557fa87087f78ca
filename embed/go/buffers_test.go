// For some pointers cgo checks the whole allocation, and panics if it has a Go pointer. No call may pass a caller's bytes that way.

package slipstream_test

import (
	"testing"

	"slipstream.example/slipstream"
)

// besidePointer returns a copy that lies in one allocation with a pointer.
func besidePointer(bytes []byte) []byte {
	connection := &struct {
		next   *int
		buffer [4096]byte
	}{next: new(int)}
	return append(connection.buffer[:0], bytes...)
}

func TestBatchesMayLieBesideAPointer(t *testing.T) {
	broker, text := openLeader(t), besidePointer([]byte("text"))
	record := slipstream.Record{Key: text, Value: text, Headers: []slipstream.Header{{Key: "trace", Value: text}}}
	batch := besidePointer(value(slipstream.MakeBatch([]slipstream.Record{record}, nil)))
	value(slipstream.MakeBatch([]slipstream.Record{record}, &slipstream.BatchProducer{ID: 1}))

	request := slipstream.AppendRequest{Partition: orders, Batch: batch}
	expect(t, value(broker.Append(request)).Offset, 0)
	expect(t, broker.AppendAll([]slipstream.AppendRequest{request})[0].Offset, 1)
	expect(t, countRecords(t, batch), 1)
}

func TestMessagesAndPiecesMayLieBesideAPointer(t *testing.T) {
	c := startCluster(t)
	expectCode(t, c.OnReport(0, besidePointer([]byte("noise"))), slipstream.InvalidArgument)
	expectCode(t, c.members[0].Apply(besidePointer([]byte("noise"))), slipstream.InvalidArgument)

	for i, piece := range c.store {
		c.store[i].Bytes = besidePointer(piece.Bytes)
	}
	c.load()
	expect(t, len(value(c.Topics())), 1)
}

func TestBrokerIdsMayLieBesideAPointer(t *testing.T) {
	brokers := &struct {
		next *int
		ids  [2]int32
	}{new(int), [2]int32{0, 1}}
	expect(t, slipstream.Create(orders, alone.TopicID, brokers.ids[:], brokers.ids[:]).Leader, 0)
	_, err := startCluster(t).Adopt(slipstream.Adoption{Brokers: brokers.ids[:], ValidateOnly: true})
	expectCode(t, err, slipstream.Unavailable)
}

func TestKeysMayLieBesideAPointer(t *testing.T) {
	onBothBackends(t, func(t *testing.T, open tableOpener) {
		broker, key := leadCompacted(t), besidePointer([]byte("key"))
		table := open(broker)
		put(broker, "key", []byte("1"))
		expect(t, string(value(table.Get(key, tableTimeout))), "1")
		expect(t, textOf(table.Scan(slipstream.KeyRange{Prefix: key, Start: key}, tableTimeout)), "key=1")
	})
}
