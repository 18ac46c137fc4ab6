// Runs the commands of `processes.py` with franz-go.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var ctx = context.Background()

func main() {
	options := []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner())}
	if len(os.Args) > 2 {
		options = append(options, kgo.TransactionalID(os.Args[2]))
	}
	producer := connect(options...)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch words := strings.Fields(input.Text()); words[0] {
		case "produce":
			partition, err := strconv.Atoi(words[2])
			check(err)
			producer.Produce(ctx, &kgo.Record{Topic: words[1], Partition: int32(partition), Value: []byte(words[3])}, report)
		case "subscribe":
			go consume(words[1], words[2])
		case "begin":
			check(producer.BeginTransaction())
			fmt.Println("done")
		case "commit", "abort":
			check(producer.Flush(ctx))
			check(producer.EndTransaction(ctx, words[0] == "commit"))
			fmt.Println("done")
		default:
			log.Fatal("unknown command: ", words)
		}
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	logger := kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, func() string { return time.Now().Format("15:04:05.000 ") })
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(os.Args[1]), kgo.WithLogger(logger))...)
	check(err)
	return client
}

func report(record *kgo.Record, err error) {
	if err != nil {
		fmt.Println("failed", string(record.Value), err)
	} else {
		fmt.Println("acked", string(record.Value))
	}
}

func consume(group, topic string) {
	consumer := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	for {
		fetches := consumer.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) {
			// Unless the group is forbidden, this error only tells the program that the consumer is joining it again.
			if session := new(kgo.ErrGroupSession); !errors.As(err, &session) || errors.Is(err, kerr.GroupAuthorizationFailed) {
				fmt.Println("error", err)
			}
		})
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println("read", string(record.Value)) })
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
