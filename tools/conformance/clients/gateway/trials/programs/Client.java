import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs the commands of `processes.py` with Kafka's own client. */
class Client {
    /** The consumer of the command {@code end-offset TOPIC PARTITION}. It keeps its metadata between commands. */
    static KafkaConsumer<String, String> idle;

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", arguments[0]));
        if (arguments.length > 1) {
            settings.put("transactional.id", arguments[1]);
        }
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        if (arguments.length > 1) {
            producer.initTransactions();
        }
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            var words = line.split(" ");
            switch (words[0]) {
                case "produce" -> producer.send(
                    new ProducerRecord<>(words[1], Integer.valueOf(words[2]), null, words[3]),
                    (stored, error) -> report(words[3], error));
                case "subscribe", "match", "broker-match" -> new Thread(() -> consume(arguments[0], words)).start();
                case "list" -> list(arguments[0]);
                case "end-offset" -> endOffset(arguments[0], new TopicPartition(words[1], Integer.parseInt(words[2])));
                case "begin" -> confirm(producer::beginTransaction);
                case "commit" -> confirm(producer::commitTransaction);
                case "abort" -> confirm(producer::abortTransaction);
                case "send-offset" -> sendOffset(producer, words[1], new TopicPartition(words[2], 0));
                default -> throw new IllegalArgumentException(line);
            }
        }
        System.exit(0);
    }

    static void report(String value, Exception error) {
        System.out.println(error == null ? "acked " + value : "failed " + value + " " + error);
    }

    static void confirm(Runnable call) {
        call.run();
        System.out.println("done");
    }

    // Kafka 4.4 has no other way to name a group without a consumer.
    @SuppressWarnings("removal")
    static void sendOffset(KafkaProducer<String, String> producer, String group, TopicPartition partition) {
        try {
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(1)), new ConsumerGroupMetadata(group));
            System.out.println("done");
        } catch (KafkaException error) {
            System.out.println("done " + error + " " + error.getCause());
        }
    }

    static void list(String broker) throws Exception {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker))) {
            System.out.println("done " + String.join(" ", admin.listTopics().names().get()));
        }
    }

    static void endOffset(String broker, TopicPartition partition) {
        if (idle == null) {
            idle = new KafkaConsumer<>(Map.of("bootstrap.servers", broker), new StringDeserializer(), new StringDeserializer());
        }
        System.out.println("done " + idle.endOffsets(List.of(partition)).get(partition));
    }

    /** Uses reflection, since this program also compiles with Kafka 3.9. */
    static void subscribeAtBroker(KafkaConsumer<String, String> consumer, String pattern) {
        try {
            var type = Class.forName("org.apache.kafka.clients.consumer.SubscriptionPattern");
            var subscription = type.getConstructor(String.class).newInstance(pattern);
            KafkaConsumer.class.getMethod("subscribe", type).invoke(consumer, subscription);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    static void consume(String broker, String[] words) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", broker, "group.id", words[1],
            "group.protocol", words[0].equals("broker-match") ? "consumer" : "classic",
            "auto.offset.reset", "earliest", "isolation.level", "read_committed");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        if (words[0].equals("match")) {
            consumer.subscribe(Pattern.compile(words[2]));
        } else if (words[0].equals("broker-match")) {
            subscribeAtBroker(consumer, words[2]);
        } else {
            consumer.subscribe(List.of(words[2]));
        }
        while (true) {
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println("read " + record.value()));
        }
    }
}
