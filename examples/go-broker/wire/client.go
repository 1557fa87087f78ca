package wire

import (
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Call sends a request on a connection of its own, and waits for the response.
func Call(address string, request kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	connection, err := net.DialTimeout("tcp", address, timeout)
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(timeout))
	if _, err := connection.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)); err != nil {
		return nil, err
	}
	frame, err := readFrame(connection)
	if err != nil {
		return nil, err
	}
	response := request.ResponseKind()
	frame.Int32() // the correlation id
	if hasHeaderTags(response) {
		kmsg.SkipTags(frame)
	}
	return response, response.ReadFrom(frame.Src)
}
