// The controller runs Slipstream's Cluster, and coordinates transactions. Of several with the same store, one is active and the others stand by.
package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"slipstream.example/go-broker/cluster"
	"slipstream.example/go-broker/wire"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:9090", "IP:PORT for clients")
	listenRPC := flag.String("rpc", "127.0.0.1:9190", "IP:PORT for brokers")
	dir := flag.String("dir", "", "directory for the state of the cluster and its transactions")
	etcd := flag.String("etcd", "", "URLs of etcd, with commas, to keep that state there; give either this or -dir")
	plaintext := flag.Bool("plaintext", false, cluster.PlaintextUsage)
	flag.Parse()
	if (*dir == "") == (*etcd == "") || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}

	log.Print("standing by")
	store, err := openStore(*dir, *etcd)
	exitOn(err)
	controller := openController(store)

	clients, err := cluster.Listen(*listen, *plaintext)
	exitOn(err)
	brokers, err := cluster.Listen(*listenRPC, *plaintext)
	exitOn(err)
	address := clients.Addr().String()

	go wire.Accept(brokers, func(connection net.Conn) error { return controller.serveBroker(connection, address) })
	if *dir != "" {
		controller.upgrade(*dir)
	}
	coordinator := openCoordinator(store, &controller.View)
	go coordinator.expireTransactions()
	go wire.Serve(clients, func(request kmsg.Request) (kmsg.Response, error) {
		switch request := request.(type) {
		case *kmsg.MetadataRequest:
			return cluster.Metadata(request, &controller.View, address)
		case *kmsg.FindCoordinatorRequest:
			return cluster.FindCoordinator(request, address), nil
		case *kmsg.CreateTopicsRequest:
			return controller.createTopics(request), nil
		case *kmsg.InitProducerIDRequest:
			return coordinator.initProducerID(request), nil
		case *kmsg.AddPartitionsToTxnRequest:
			if request.Version >= 4 {
				return coordinator.verify(request), nil
			}
			return coordinator.addPartitions(request), nil
		case *kmsg.EndTxnRequest:
			return coordinator.endTransaction(request), nil
		}
		return nil, fmt.Errorf("%s is for the leader of a partition, not for the controller", kmsg.NameForKey(request.Key()))
	})
	log.Printf("listening on %s", address)
	controller.run()
}

func openStore(dir, etcd string) (Store, error) {
	if etcd != "" {
		return openEtcdStore(strings.Split(etcd, ",")), nil
	}
	return openFileStore(dir)
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
