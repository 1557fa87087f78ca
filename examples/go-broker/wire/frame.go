// Package wire carries Kafka's requests and responses over TCP. kmsg encodes their bodies.
package wire

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	frameBytesMax = 100 << 20 // Kafka's socket.request.max.bytes
	bufferBytes   = 32 << 10
	keptBytesMax  = 1 << 20
)

// readSized returns a message without the size that precedes it. It uses the memory of spare if that is enough.
func readSized(spare []byte, connection io.Reader) ([]byte, error) {
	var size uint32
	if err := binary.Read(connection, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > frameBytesMax {
		return nil, fmt.Errorf("a frame of %d bytes is above the limit of %d", size, frameBytesMax)
	}
	message := slices.Grow(spare[:0], int(size))[:size]
	_, err := io.ReadFull(connection, message)
	return message, err
}

func readFrame(connection io.Reader) (*kbin.Reader, error) {
	frame, err := readSized(nil, connection)
	return &kbin.Reader{Src: frame}, err
}

// hasHeaderTags is false for ApiVersions in all versions: clients read it before they know what the server speaks.
func hasHeaderTags(response kmsg.Response) bool {
	return response.IsFlexible() && response.Key() != kmsg.ApiVersions.Int16()
}

// A servedConnection reads most requests with one system call, and keeps the memory of its frames for the next ones.
type servedConnection struct {
	io.Reader
	io.Writer
	request, response []byte
}

func newServedConnection(connection io.ReadWriter) *servedConnection {
	return &servedConnection{Reader: bufio.NewReaderSize(connection, bufferBytes), Writer: connection}
}

// readRequest returns a frame that is valid until the next call.
func (connection *servedConnection) readRequest() (*kbin.Reader, error) {
	frame, err := readSized(connection.request, connection)
	if cap(frame) <= keptBytesMax {
		connection.request = frame
	}
	return &kbin.Reader{Src: frame}, err
}

func writeResponse(connection *servedConnection, correlationID int32, response kmsg.Response) error {
	frame := kbin.AppendInt32(append(connection.response[:0], 0, 0, 0, 0), correlationID)
	if hasHeaderTags(response) {
		frame = append(frame, 0)
	}
	frame = response.AppendTo(frame)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	if cap(frame) <= keptBytesMax {
		connection.response = frame
	}
	_, err := connection.Write(frame)
	return err
}
