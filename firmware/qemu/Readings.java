import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Checks with Kafka's own client that the readings 0, 1, 2 and so on arrive, each once and in order.
 *
 * <p>Arguments: BROKER COUNT
 */
class Readings {
    public static void main(String[] arguments) {
        long count = Long.parseLong(arguments[1]);
        var text = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", arguments[0]), text, text)) {
            var partitions = List.of(new TopicPartition("readings", 0));
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long next = 0;
            while (next < count) {
                var records = consumer.poll(Duration.ofSeconds(60));
                if (records.isEmpty()) {
                    throw new AssertionError("reading " + next + " does not arrive");
                }
                for (var record : records) {
                    if (!record.value().equals(Long.toString(next))) {
                        throw new AssertionError("reading " + record.value() + " arrived instead of " + next);
                    }
                    next++;
                }
            }
            System.out.println(next + " readings arrived, each once and in order");
        }
    }
}
