// A broker serves Kafka's clients from the replicas that Slipstream keeps for it.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"log"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/cluster"
	"slipstream.example/go-broker/wire"
	"slipstream.example/slipstream"
)

type broker struct {
	member   *slipstream.Member
	replicas *slipstream.Replicas // of the member
	sessions sessions

	// Of the controller that was reached last.
	link       atomic.Pointer[cluster.Link]
	controller atomic.Pointer[string] // where it serves Kafka's protocol
}

func main() {
	id := flag.Int("id", 0, "broker id, from 1 on (required)")
	listen := flag.String("listen", "127.0.0.1:9091", "IP:PORT for clients")
	replication := flag.String("replication", "", "IP:PORT where followers fetch (default: a free port of the IP for clients)")
	controllers := flag.String("controller", "127.0.0.1:9190", "the -rpc of each controller, with commas")
	dir := flag.String("dir", "", "log dir (required)")
	plaintext := flag.Bool("plaintext", false, cluster.PlaintextUsage)
	upgrade := flag.String("upgrade", "", "the cluster id that a controller with a cluster.json has printed")
	flag.Parse()
	if *id < 1 || *id > cluster.BrokerIDMax || *dir == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}

	clients, err := cluster.Listen(*listen, *plaintext)
	exitOn(err)
	properties := ""
	if *plaintext {
		properties = "security.protocol=PLAINTEXT"
	}

	if *upgrade != "" {
		exitOn(slipstream.AdoptCopy(slipstream.Options{BrokerID: int32(*id), ClusterID: cluster.ID, LogDir: *dir}, *upgrade))
	}

	b := &broker{}
	b.member, err = slipstream.OpenMember(slipstream.MemberOptions{
		ClientAddress: clients.Addr().String(),
		OnChange:      b.sessions.onChange,
		Replicas: slipstream.Options{
			BrokerID:           int32(*id),
			ClusterID:          cluster.ID,
			LogDir:             *dir,
			Listen:             cmp.Or(*replication, net.JoinHostPort(clients.Addr().(*net.TCPAddr).IP.String(), "0")),
			Properties:         properties,
			OnNotice:           func(notice slipstream.Notice) { log.Print(notice.Message) },
			OnReadable:         b.sessions.onReadable,
			OnTransactionCheck: func(check slipstream.TransactionCheck) { go b.checkTransaction(check) },
		},
	})
	exitOn(err)
	b.replicas = b.member.Replicas()
	exitOn(b.sessions.start(b.replicas))

	running, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go b.sendReports()
	go b.sessions.keepExpiring()
	go b.stayLinked(strings.Split(*controllers, ","))
	go wire.Serve(clients, b.handle)
	log.Printf("listening on %s", clients.Addr())

	<-running.Done()
	if err := b.member.Leave(5 * time.Second); err != nil {
		log.Print(err)
	}
	exitOn(b.member.Close())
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
	}

	controller := b.controller.Load()
	if controller == nil {
		return nil, errors.New("no controller has responded yet")
	}
	switch request := request.(type) {
	case *kmsg.MetadataRequest:
		return cluster.Metadata(request, &b.member.View, *controller)
	case *kmsg.FindCoordinatorRequest:
		return cluster.FindCoordinator(request, *controller), nil
	}
	return wire.Call(*controller, request, 5*time.Second) // topics, producer ids and transactions
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
