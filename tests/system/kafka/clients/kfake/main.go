// Runs franz-go's kfake, a Kafka cluster in memory, until stdin ends. Prints its bootstrap servers first.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Kafka's Java client cannot read kfake's response to DescribeTopicPartitions, which has null lists.
// Without the request it uses Metadata. Other clients see kfake as it is.
func hideRequestFromJava(cluster *kfake.Cluster) {
	client := must(kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...)))
	defer client.Close()
	offered := must(kmsg.NewPtrApiVersionsRequest().RequestWith(context.Background(), client))
	offered.ApiKeys = slices.DeleteFunc(offered.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool {
		return api.ApiKey == kmsg.DescribeTopicPartitions.Int16()
	})
	cluster.ControlKey(kmsg.ApiVersions.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if request.(*kmsg.ApiVersionsRequest).ClientSoftwareName != "apache-kafka-java" {
			return nil, nil, false
		}
		response := *offered
		response.Version = request.GetVersion()
		return &response, nil, true
	})
}

func main() {
	cluster := must(kfake.NewCluster(kfake.NumBrokers(3)))
	defer cluster.Close()
	hideRequestFromJava(cluster)
	fmt.Println(strings.Join(cluster.ListenAddrs(), ","))
	must(io.Copy(io.Discard, os.Stdin))
}
