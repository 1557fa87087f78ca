// A replicated ledger. Each process is one node, and serves all requests. README.md shows how to run it.
package main

import (
	"context"
	"flag"
	"log"
	"net/http"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"slipstream.example/slipstream"
)

func main() {
	id, dir := flag.Int("id", 0, "unique among the nodes"), flag.String("dir", "", "for this node's data")
	listen, serve := flag.String("listen", "", "HOST:PORT for the other nodes"), flag.String("http", "127.0.0.1:8080", "HOST:PORT for clients")
	etcd, tls := flag.String("etcd", "", "URLs, with commas"), flag.String("tls", "tls", "has ca.pem, certificate.pem and key.pem")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	node, err := slipstream.OpenNode(slipstream.NodeOptions{
		ID: int32(*id), Dir: *dir, Listen: *listen, Etcd: slipstream.Etcd{URLs: strings.Split(*etcd, ",")},
		TLS: slipstream.TLS{CA: *tls + "/ca.pem", Certificate: *tls + "/certificate.pem", Key: *tls + "/key.pem"},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	http.Handle("GET /metrics", node.Metrics())
	http.HandleFunc("POST /replace/{old}/{new}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, "done", node.Replace(r.Context(), int32(number(r.PathValue("old"))), int32(number(r.PathValue("new")))))
	})
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "the ledger is still starting, or has no such path", http.StatusServiceUnavailable)
	})
	go func() { log.Fatal(http.ListenAndServe(*serve, nil)) }()

	accounts, err := node.Table(ctx, "accounts")
	for ; err != nil && ctx.Err() == nil; accounts, err = node.Table(ctx, "accounts") {
		log.Print(err)
		time.Sleep(time.Second)
	}
	serveLedger(accounts)
	<-ctx.Done()
}
