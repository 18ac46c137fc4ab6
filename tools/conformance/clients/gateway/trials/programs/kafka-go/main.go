// Runs the commands of `processes.py` with kafka-go.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

var (
	ctx    = context.Background()
	broker = os.Args[1]
)

func main() {
	writer := &kafka.Writer{
		Addr:         kafka.TCP(broker),
		RequiredAcks: kafka.RequireAll,
		BatchSize:    1,
		Balancer:     kafka.BalancerFunc(func(record kafka.Message, _ ...int) int { return record.WriterData.(int) }),
	}
	if os.Getenv("ACKS") == "0" {
		// This is the default for acks. The connection outlasts the gateway's idle timeout.
		writer.RequiredAcks = kafka.RequireNone
		writer.Transport = &kafka.Transport{IdleTimeout: time.Hour}
	}
	if topic := os.Getenv("METADATA_TOPIC"); topic != "" {
		writer.Transport = &kafka.Transport{MetadataTopics: []string{topic}, DialTimeout: 30 * time.Second}
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch words := strings.Fields(input.Text()); words[0] {
		case "produce":
			partition, err := strconv.Atoi(words[2])
			check(err)
			if err := writer.WriteMessages(ctx, kafka.Message{Topic: words[1], WriterData: partition, Value: []byte(words[3])}); err != nil {
				fmt.Println("failed", words[3], err)
			} else {
				fmt.Println("acked", words[3])
			}
		case "subscribe":
			go consume(words[1], words[2])
		case "list":
			list()
		default:
			log.Fatal("unknown command: ", words)
		}
	}
}

// list asks for the topics through both APIs of kafka-go, which have separate decoders.
func list() {
	metadata, err := (&kafka.Client{Addr: kafka.TCP(broker)}).Metadata(ctx, &kafka.MetadataRequest{})
	check(err)
	connection, err := kafka.Dial("tcp", broker)
	check(err)
	defer connection.Close()
	partitions, err := connection.ReadPartitions()
	check(err)
	counts := map[string]int{}
	for _, partition := range partitions {
		counts[partition.Topic]++
	}
	reply := []string{"done"}
	for _, topic := range metadata.Topics {
		check(topic.Error)
		// The APIs use different versions of Metadata, so their lists can outgrow the gateway's buffer at different topics.
		if isPlaceholder := strings.Trim(topic.Name, "-") == ""; !isPlaceholder && counts[topic.Name] != len(topic.Partitions) {
			log.Fatal("the two lists disagree on ", topic.Name)
		}
		reply = append(reply, topic.Name)
	}
	fmt.Println(strings.Join(reply, " "))
}

func consume(group, topic string) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{broker}, GroupID: group, Topic: topic, ErrorLogger: log.Default()})
	for {
		record, err := reader.ReadMessage(ctx)
		check(err)
		fmt.Println("read", string(record.Value))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
