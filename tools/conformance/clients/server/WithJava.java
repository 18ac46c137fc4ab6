import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs the steps in the script `test` with Kafka's own client. Arguments: BROKER TOPIC COMPRESSION. */
class WithJava {
    static final int COUNT = 1_000;

    public static void main(String[] arguments) throws Exception {
        String broker = arguments[0];
        String topic = arguments[1];
        long start = System.currentTimeMillis() - 2 * COUNT;
        for (int from : new int[] {0, COUNT}) {
            produce(broker, topic, arguments[2], start, from);
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers", broker,
                    "group.id", topic,
                    "isolation.level", "read_committed",
                    "auto.offset.reset", "earliest");
            var strings = new StringDeserializer();
            try (var consumer = new KafkaConsumer<>(settings, strings, strings)) {
                consumer.subscribe(List.of(topic));
                for (int next = from; next < from + COUNT; ) {
                    for (var record : consumer.poll(Duration.ofMillis(100))) {
                        expect(next + " record " + next, record.offset() + " " + record.value());
                        next++;
                    }
                }
                consumer.commitSync();
                var partition = new TopicPartition(topic, 0);
                expect(777L, consumer.offsetsForTimes(Map.of(partition, start + 777)).get(partition).offset());
            }
        }
    }

    static void produce(String broker, String topic, String compression, long start, int from) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "compression.type", compression);
        var strings = new StringSerializer();
        try (var producer = new KafkaProducer<>(settings, strings, strings)) {
            var sent = IntStream.range(from, from + COUNT)
                    .mapToObj(n -> producer.send(new ProducerRecord<>(topic, 0, start + n, "key", "record " + n)))
                    .toList();
            for (Future<?> result : sent) {
                result.get();
            }
        }
    }

    static void expect(Object expected, Object found) {
        if (!expected.equals(found)) {
            throw new AssertionError("expected " + expected + ", found " + found);
        }
    }
}
