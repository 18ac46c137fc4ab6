import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A member of a group with Kafka's own consumer. Prints the value of each record, and "has N" whenever its number of
 * partitions changes.
 *
 * <p>Arguments: BROKER GROUP PROTOCOL TOPIC...
 */
class Member {
    public static void main(String[] arguments) {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("group.id", arguments[1]);
        settings.put("group.protocol", arguments[2]);
        settings.put("auto.offset.reset", "earliest");
        // A classic group waits for its slowest member, so this must not extend the time that the others get.
        settings.put("max.poll.interval.ms", "6000");
        if (arguments[2].equals("classic")) {
            settings.put("heartbeat.interval.ms", "300");
        }
        var strings = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(settings, strings, strings)) {
            consumer.subscribe(List.of(arguments).subList(3, arguments.length));
            for (int count = 0; ; ) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> System.out.println(record.value()));
                if (count != consumer.assignment().size()) {
                    count = consumer.assignment().size();
                    System.out.println("has " + count);
                }
            }
        }
    }
}
