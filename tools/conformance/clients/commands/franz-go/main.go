// Writes each command as one batch with franz-go. The script `record` describes the arguments.
package main

import (
	"bufio"
	"context"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	broker, topic, codec := os.Args[1], os.Args[2], os.Args[3]
	codecs := map[string]kgo.CompressionCodec{
		"none":   kgo.NoCompression(),
		"gzip":   kgo.GzipCompression(),
		"snappy": kgo.SnappyCompression(),
		"lz4":    kgo.Lz4Compression(),
		"zstd":   kgo.ZstdCompression(),
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.AllowAutoTopicCreation(), kgo.ProducerBatchCompression(codecs[codec]))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Split(lines.Text(), "\t")
		record := &kgo.Record{Topic: topic, Key: []byte(fields[0]), Value: []byte(fields[1])}
		if len(fields) > 2 {
			record.Headers = []kgo.RecordHeader{{Key: fields[2], Value: []byte(fields[3])}}
		}
		if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
			log.Fatal(err)
		}
	}
}
