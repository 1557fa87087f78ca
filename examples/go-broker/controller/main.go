// The controller decides who leads, and coordinates transactions. To clients it is node 0, which has no partitions.
package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"net/rpc"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/wire"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:9090", "IP:PORT for clients")
	listenRPC := flag.String("rpc", "127.0.0.1:9190", "IP:PORT for brokers")
	dir := flag.String("dir", "", "directory for the state of the cluster and its transactions (required)")
	flag.Parse()
	if *dir == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}

	clients, err := net.Listen("tcp", *listen)
	exitOn(err)
	brokers, err := net.Listen("tcp", *listenRPC)
	exitOn(err)
	exitOn(os.MkdirAll(*dir, 0o755))
	controller := openController(filepath.Join(*dir, "cluster.json"), clients.Addr().String())
	coordinator := openCoordinator(filepath.Join(*dir, "transactions.json"), controller)
	exitOn(rpc.Register(controller))
	exitOn(rpc.Register(coordinator))

	go controller.expireSessions()
	go coordinator.expireTransactions()
	go wire.Serve(clients, func(request kmsg.Request) (kmsg.Response, error) {
		switch request := request.(type) {
		case *kmsg.MetadataRequest:
			return controller.metadata(request), nil
		case *kmsg.FindCoordinatorRequest:
			return controller.findCoordinator(request), nil
		case *kmsg.CreateTopicsRequest:
			return controller.createTopics(request), nil
		case *kmsg.InitProducerIDRequest:
			return coordinator.initProducerID(request), nil
		case *kmsg.AddPartitionsToTxnRequest:
			return coordinator.addPartitions(request), nil
		case *kmsg.EndTxnRequest:
			return coordinator.endTransaction(request), nil
		}
		return nil, fmt.Errorf("%s is for the leader of a partition, not for the controller", kmsg.NameForKey(request.Key()))
	})
	log.Printf("listening on %s", clients.Addr())
	rpc.Accept(brokers) // returns after an error, which it logs
	os.Exit(1)
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
