// Produces 10,000 records with franz-go. A member of a group reads the first half. Then a second member
// joins, and both read the rest. Fails if a record is lost or read twice.
//
// Arguments: BROKERS TOPIC PROTOCOL, which is "classic" or "consumer" as in other clients.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const count = 10_000

var (
	brokers, topic, protocol = os.Args[1], os.Args[2], os.Args[3]

	read     sync.Map
	distinct atomic.Int64
)

// A member of the group, with a goroutine of its own.
type member struct {
	client     *kgo.Client
	count      atomic.Int64
	isAssigned atomic.Bool
}

func join() *member {
	m := &member{}
	options := []kgo.Opt{
		kgo.ConsumerGroup(topic),
		kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, assigned map[string][]int32) {
			if len(assigned[topic]) > 0 {
				m.isAssigned.Store(true)
			}
		}),
	}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	m.client = connect(options...)
	go func() {
		for {
			fetches := m.client.PollFetches(context.Background())
			if fetches.IsClientClosed() {
				return
			}
			fetches.EachError(func(_ string, _ int32, err error) { log.Fatal(err) })
			fetches.EachRecord(func(record *kgo.Record) {
				m.count.Add(1)
				if _, again := read.LoadOrStore(string(record.Value), true); !again {
					distinct.Add(1)
				}
			})
		}
	}()
	return m
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(brokers, ",")...))...)
	check(err)
	return client
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func createTopic(client *kgo.Client) {
	wanted := kmsg.NewCreateTopicsRequestTopic()
	wanted.Topic, wanted.NumPartitions, wanted.ReplicationFactor = topic, 4, -1
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, wanted)
	response, err := request.RequestWith(context.Background(), client)
	check(err)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func produce(client *kgo.Client, from, to int) {
	for n := from; n < to; n++ {
		record := &kgo.Record{Topic: topic, Partition: int32(n % 4), Value: fmt.Appendf(nil, "record %d", n)}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(context.Background()))
}

func wait(what string, condition func() bool) {
	for range 300 {
		if condition() {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	log.Fatalf("not after 30 s: %s; %d records were read", what, distinct.Load())
}

func main() {
	client := connect(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	createTopic(client)
	first := join()
	produce(client, 0, count/2)
	wait("the first member reads the first half", func() bool { return distinct.Load() == count/2 })
	second := join()
	wait("the second member has partitions", second.isAssigned.Load)
	produce(client, count/2, count)
	wait("both read the rest", func() bool { return distinct.Load() == count })
	first.client.Close()
	second.client.Close()
	a, b := first.count.Load(), second.count.Load()
	if b == 0 || a+b != count {
		log.Fatalf("the members have read %d and %d", a, b)
	}
	fmt.Printf("the members have read %d and %d\n", a, b)
}
