package wire

import (
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// versions has the oldest and the newest version of each request that this cluster serves.
var versions = map[kmsg.Key]struct{ min, max int16 }{
	kmsg.Produce:              {3, 9},  // from 12 on, the leader would have to add partitions to transactions
	kmsg.Fetch:                {4, 11}, // from 12 on, it would have to report diverging epochs
	kmsg.ListOffsets:          {1, 6},
	kmsg.Metadata:             {1, 9},
	kmsg.FindCoordinator:      {0, 3},
	kmsg.ApiVersions:          {0, 3},
	kmsg.CreateTopics:         {2, 4},
	kmsg.InitProducerID:       {0, 4},
	kmsg.OffsetForLeaderEpoch: {2, 4},
	kmsg.AddPartitionsToTxn:   {0, 3},
	kmsg.EndTxn:               {0, 3},
	kmsg.WriteTxnMarkers:      {1, 1},
}

// A Handler returns the response to a request, or nil if the client expects none. An error closes the connection.
// It must not keep byte slices of the request, because the next request overwrites them.
type Handler func(kmsg.Request) (kmsg.Response, error)

// Serve handles the requests of each connection one after the other, as Kafka does. That keeps a producer's batches in order.
func Serve(listener net.Listener, handle Handler) {
	for {
		connection, err := listener.Accept()
		if err != nil {
			log.Print(err)
			time.Sleep(time.Second)
			continue
		}
		go func() {
			defer connection.Close()
			var err error
			for served := newServedConnection(connection); err == nil; {
				err = serveRequest(served, handle)
			}
			if !errors.Is(err, io.EOF) {
				log.Printf("closing the connection of %s: %v", connection.RemoteAddr(), err)
			}
		}()
	}
}

func serveRequest(connection *servedConnection, handle Handler) error {
	frame, err := connection.readRequest()
	if err != nil {
		return err
	}
	key, version, correlationID := kmsg.Key(frame.Int16()), frame.Int16(), frame.Int32()
	frame.NullableString() // the client id
	if key == kmsg.ApiVersions {
		return writeResponse(connection, correlationID, apiVersions(version))
	}
	if served, ok := versions[key]; !ok || version < served.min || version > served.max {
		return fmt.Errorf("version %d of %s is not served", version, key.Name())
	}
	request := key.Request()
	request.SetVersion(version)
	if request.IsFlexible() {
		kmsg.SkipTags(frame)
	}
	if err := errors.Join(frame.Complete(), request.ReadFrom(frame.Src)); err != nil {
		return fmt.Errorf("%s is malformed: %w", key.Name(), err)
	}
	response, err := handle(request)
	if response == nil || err != nil {
		return err
	}
	response.SetVersion(version)
	return writeResponse(connection, correlationID, response)
}

func apiVersions(version int16) kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	if version > versions[kmsg.ApiVersions].max {
		response.ErrorCode = kerr.UnsupportedVersion.Code // in version 0; the client asks again
	} else {
		response.Version = version
	}
	for _, key := range slices.Sorted(maps.Keys(versions)) {
		response.ApiKeys = append(response.ApiKeys,
			kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MinVersion: versions[key].min, MaxVersion: versions[key].max})
	}
	return response
}
