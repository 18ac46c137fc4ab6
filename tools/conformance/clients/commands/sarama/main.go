// Writes each command as one batch with Sarama. The script `record` describes the arguments.
package main

import (
	"bufio"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

func main() {
	broker, topic, codec := os.Args[1], os.Args[2], os.Args[3]
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	if err := config.Producer.Compression.UnmarshalText([]byte(codec)); err != nil {
		log.Fatal(err)
	}
	producer, err := sarama.NewSyncProducer([]string{broker}, config)
	if err != nil {
		log.Fatal(err)
	}
	defer producer.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Split(lines.Text(), "\t")
		message := &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(fields[0]), Value: sarama.StringEncoder(fields[1])}
		if len(fields) > 2 {
			message.Headers = []sarama.RecordHeader{{Key: []byte(fields[2]), Value: []byte(fields[3])}}
		}
		if _, _, err := producer.SendMessage(message); err != nil {
			log.Fatal(err)
		}
	}
}
