// For each compression, aborts one transaction and commits another, each with a record of 1 MB and 100 small ones. A member
// of a group has to read exactly the committed records, in order.
//
// Arguments: BROKERS TOPIC PROTOCOL MECHANISM FORBIDDEN_TOPIC, of which the last can be empty.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var (
	brokers, topic, protocol, mechanism, forbidden = os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5]

	ctx    = context.Background()
	random = rand.NewChaCha8([32]byte{})
	// The values that each partition has yet to return.
	unread [4][][]byte
)

func connect(options ...kgo.Opt) *kgo.Client {
	user := scram.Auth{User: "alice", Pass: "alice-secret"}
	login := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: user.User, Pass: user.Pass}.AsMechanism(),
		"SCRAM-SHA-256": user.AsSha256Mechanism(),
		"SCRAM-SHA-512": user.AsSha512Mechanism(),
	}[mechanism]
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(brokers),
		kgo.SASL(login),
		kgo.ProducerBatchMaxBytes(1_900_000),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		// Without the addresses of new leaders, the client asks for metadata, by default only every five seconds.
		kgo.MetadataMinAge(250*time.Millisecond),
	)...)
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
	response, err := request.RequestWith(ctx, client)
	check(err)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func transact(producer *kgo.Client, end kgo.TransactionEndTry) {
	check(producer.BeginTransaction())
	for n := range 101 {
		value := make([]byte, 200)
		if n == 50 {
			value = make([]byte, 1<<20)
		}
		// The random half keeps a record of 1 MB large after compression.
		random.Read(value[len(value)/2:])
		record := &kgo.Record{Topic: topic, Partition: int32(n % 4), Value: value}
		producer.Produce(ctx, record, func(_ *kgo.Record, err error) { check(err) })
		if end == kgo.TryCommit {
			unread[n%4] = append(unread[n%4], value)
		}
		time.Sleep(5 * time.Millisecond)
	}
	check(producer.Flush(ctx))
	check(producer.EndTransaction(ctx, end))
}

func main() {
	admin := connect()
	createTopic(admin)
	if forbidden != "" {
		err := admin.ProduceSync(ctx, &kgo.Record{Topic: forbidden}).FirstErr()
		if !errors.Is(err, kerr.TopicAuthorizationFailed) {
			log.Fatalf("a record for a forbidden topic has the result %v", err)
		}
	}
	options := []kgo.Opt{kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	consumer, count := connect(options...), 0
	for round, compression := range []kgo.CompressionCodec{
		kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
	} {
		producer := connect(kgo.TransactionalID(topic), kgo.ProducerBatchCompression(compression))
		transact(producer, kgo.TryAbort)
		transact(producer, kgo.TryCommit)
		producer.Close()
		for count < 101*(round+1) {
			fetches := consumer.PollFetches(ctx)
			check(fetches.Err())
			fetches.EachRecord(func(record *kgo.Record) {
				values := &unread[record.Partition]
				if len(*values) == 0 || !bytes.Equal(record.Value, (*values)[0]) {
					log.Fatalf("wrong record at %d@%d", record.Partition, record.Offset)
				}
				*values = (*values)[1:]
				count++
			})
		}
	}
	check(consumer.CommitUncommittedOffsets(ctx))
	consumer.Close()
	fmt.Printf("has read %d records\n", count)
}
