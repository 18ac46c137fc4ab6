// Serves three brokers of franz-go's kfake. The script ../test describes the commands on the standard input.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
)

func main() {
	likeTansu := flag.Bool("like-tansu", false, "deviate from the protocol as tansu 0.6 does")
	flag.Parse()

	options := []kfake.Opt{
		kfake.NumBrokers(3),
		// Members learn of a rebalance by their next heartbeat.
		kfake.BrokerConfigs(map[string]string{"group.consumer.heartbeat.interval.ms": "1000"}),
		kfake.GroupMinSessionTimeout(time.Second),
	}
	if *likeTansu {
		options = append(options, kfake.ListenFn(listenWithEarlyTags))
	}
	cluster := kfake.MustCluster(options...)
	defer cluster.Close()
	if *likeTansu {
		refuseOldInitProducerID(cluster)
	}

	fmt.Println(strings.Join(cluster.ListenAddrs(), ","))
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if err := obey(cluster, input.Text()); err != nil {
			log.Fatalf("%s: %v", input.Text(), err)
		}
		fmt.Println("done")
	}
}

func obey(cluster *kfake.Cluster, command string) error {
	var topic string
	var count, partition, node int32
	if _, err := fmt.Sscanf(command, "create %s %d", &topic, &count); err == nil {
		return cluster.CreateTopic(topic, count, nil)
	}
	if _, err := fmt.Sscanf(command, "lead %s %d %d", &topic, &partition, &node); err != nil {
		return err
	}
	return cluster.MoveTopicPartition(topic, partition, node)
}
