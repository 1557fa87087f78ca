package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// saslSsl returns the options for TLS and a login with PLAIN.
func saslSsl(caFile, user, password string) []kgo.Opt {
	pem, err := os.ReadFile(caFile)
	check(err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(pem)
	return []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}), kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism())}
}

// mirror copies a topic to one of another cluster, partition by partition, until it is ended.
func mirror(source, from, target, to string, arguments []string) {
	flags := flag.NewFlagSet("mirror", flag.ExitOnError)
	codec := flags.String("codec", "none", "compression of the batches that it writes")
	caFile := flags.String("ca", "", "use SASL_SSL with both clusters, and trust the certificates of this file")
	user := flags.String("user", "", "user for SASL_SSL")
	password := flags.String("password", "", "password for SASL_SSL")
	check(flags.Parse(arguments))
	var security []kgo.Opt
	if *caFile != "" {
		security = saslSsl(*caFile, *user, *password)
	}

	ctx := context.Background()
	reader := connect(source, append([]kgo.Opt{kgo.ConsumeTopics(from), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchMaxBytes(32 << 20), kgo.FetchMaxPartitionBytes(4 << 20)}, security...)...)
	writer := connect(target, append([]kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(codecs[*codec]), kgo.MaxBufferedRecords(100_000)}, security...)...)
	for {
		fetches := reader.PollFetches(ctx)
		for _, failed := range fetches.Errors() {
			check(failed.Err)
		}
		fetches.EachRecord(func(record *kgo.Record) {
			copied := &kgo.Record{Topic: to, Partition: record.Partition, Key: record.Key, Value: record.Value,
				Headers: record.Headers, Timestamp: record.Timestamp}
			writer.Produce(ctx, copied, func(_ *kgo.Record, err error) { check(err) })
		})
	}
}
