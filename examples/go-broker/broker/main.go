// A broker serves Kafka's clients from the replicas of a Slipstream Node.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/coordinator"
	"slipstream.example/go-broker/wire"
	"slipstream.example/slipstream"
)

const clusterID = "go-broker"

type broker struct {
	self        kmsg.MetadataResponseBroker
	node        *slipstream.Node
	replicas    *slipstream.Replicas // of the node
	coordinator *coordinator.Coordinator
	sessions    sessions
}

func main() {
	id := flag.Int("id", 0, "broker id, from 1 on (required)")
	dir := flag.String("dir", "", "directory (required)")
	listen := flag.String("listen", "127.0.0.1:9091", "IP:PORT for clients")
	replication := flag.String("replication", "", "IP:PORT for the other brokers (default: a free port of the IP for clients)")
	controller := flag.String("controller", "", "ID@IP:PORT: the -id and -replication of the broker that keeps the controller's state")
	etcd := flag.String("etcd", "", "URLs of etcd, with commas, to keep that state there; with neither flag this is the only broker")
	plaintext := flag.Bool("plaintext", false, "allow addresses beyond loopback, although there is no TLS and no authentication")
	upgrade := flag.String("upgrade", "", "the ClusterID in the cluster.json of an earlier release")
	flag.Parse()
	if *id < 1 || *dir == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}

	clients, err := listenAt(*listen, *plaintext)
	exitOn(err)
	b := &broker{self: describeBroker(int32(*id), clients.Addr().String())}
	options := slipstream.NodeOptions{
		ID: b.self.NodeID, Dir: *dir, ClusterID: clusterID, SessionTimeout: 3 * time.Second,
		Listen:             cmp.Or(*replication, net.JoinHostPort(b.self.Host, "0")),
		ClientAddress:      clients.Addr().String(),
		Controller:         *controller,
		OnNotice:           func(notice slipstream.Notice) { log.Print(notice.Message) },
		OnChange:           b.sessions.onChange,
		OnReadable:         b.sessions.onReadable,
		OnTransactionCheck: func(check slipstream.TransactionCheck) { go b.checkTransaction(check) },
	}
	if *etcd != "" {
		options.Etcd.URLs = strings.Split(*etcd, ",")
	}
	if *plaintext {
		options.Properties = "security.protocol=PLAINTEXT"
	}

	exitOn(upgradeLogs(options, *upgrade))
	b.node, err = slipstream.OpenNode(options)
	exitOn(err)
	b.replicas, b.coordinator = b.node.Replicas(), coordinator.New(options.ID, b.node)
	exitOn(b.sessions.start(b.replicas))

	running, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go b.setUp(options)
	go b.sessions.keepExpiring()
	go b.coordinator.KeepSweeping()
	go func() {
		if *upgrade != "" { // until the adoption a client could create one of the old topics anew
			retry(func() error { _, err := b.coordinator.Leader(); return err })
		}
		wire.Serve(clients, b.handle)
	}()
	log.Printf("listening on %s", clients.Addr())

	<-running.Done()
	exitOn(b.node.Close())
}

// listenAt refuses an address beyond loopback, unless the user has asked for plaintext.
func listenAt(address string, plaintext bool) (net.Listener, error) {
	resolved, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, err
	}
	if !plaintext && !resolved.IP.IsLoopback() {
		return nil, fmt.Errorf("everybody who reaches %s could read and write; add -plaintext if you trust the network", address)
	}
	return net.Listen("tcp", resolved.String())
}

func (b *broker) handle(request kmsg.Request) (kmsg.Response, error) {
	switch request := request.(type) {
	case *kmsg.ProduceRequest:
		return b.produce(request)
	case *kmsg.FetchRequest:
		return b.sessions.fetch(request), nil
	case *kmsg.ListOffsetsRequest:
		return b.listOffsets(request), nil
	case *kmsg.OffsetForLeaderEpochRequest:
		return b.offsetForLeaderEpoch(request), nil
	case *kmsg.WriteTxnMarkersRequest:
		return b.writeMarkers(request), nil
	case *kmsg.MetadataRequest:
		return b.metadata(request)
	case *kmsg.FindCoordinatorRequest:
		return b.findCoordinator(request), nil
	case *kmsg.CreateTopicsRequest:
		return b.createTopics(request), nil
	case *kmsg.InitProducerIDRequest:
		return b.coordinator.InitProducerID(request), nil
	case *kmsg.AddPartitionsToTxnRequest:
		return b.coordinator.AddPartitions(request), nil
	case *kmsg.EndTxnRequest:
		return b.coordinator.EndTransaction(request), nil
	}
	return nil, fmt.Errorf("%s is not served", kmsg.NameForKey(request.Key()))
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
