// Package cluster has what the controller and the brokers share.
package cluster

import (
	"encoding/binary"
	"fmt"
	"net"
	"time"

	"slipstream.example/go-broker/wire"
	"slipstream.example/slipstream"
)

const (
	// ID names the cluster in its log dirs and in its store.
	ID = "go-broker"
	// SessionTimeout is the silence after which a broker is dead.
	SessionTimeout = 3 * time.Second
)

// PlaintextUsage explains the flag -plaintext.
const PlaintextUsage = "allow addresses beyond loopback, although there is no TLS and no authentication"

// Listen refuses an address beyond loopback, unless the user has asked for plaintext.
func Listen(address string, plaintext bool) (net.Listener, error) {
	resolved, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, err
	}
	if !plaintext && !resolved.IP.IsLoopback() {
		return nil, fmt.Errorf("everybody who reaches %s could read and write; add -plaintext if you trust the network", address)
	}
	return net.Listen("tcp", resolved.String())
}

// linkTimeout leaves a broker the time to reach the next controller.
const linkTimeout = SessionTimeout * 2 / 3

// Link connects a broker with the active controller, which first sends its address for Kafka's protocol.
// All other messages are Slipstream's reports and replies.
type Link struct{ net.Conn }

// Send closes the link after an error, so that Receive fails.
func (l Link) Send(message []byte) {
	l.SetWriteDeadline(time.Now().Add(linkTimeout))
	frame := net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(message))), message}
	if _, err := frame.WriteTo(l.Conn); err != nil {
		l.Close()
	}
}

// Receive waits for the next message.
func (l Link) Receive() ([]byte, error) {
	l.SetReadDeadline(time.Now().Add(linkTimeout))
	return wire.ReadSized(l, slipstream.MessageBytesMax)
}
