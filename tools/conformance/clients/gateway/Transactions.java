import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * For each compression, aborts one transaction and commits another, each with a record of 1 MB and 100 small ones. A member
 * of a group has to read exactly the committed records, in order. Its offsets are committed in the next transaction.
 *
 * <p>Arguments: BROKERS TOPIC PROTOCOL MECHANISM FORBIDDEN_TOPIC, of which the last can be empty.
 */
class Transactions {
    static final Random RANDOM = new Random(1);

    /** The values that each partition has yet to return. */
    static final List<Queue<byte[]>> UNREAD = new ArrayList<>();

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        String module = arguments[3].equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Map<String, Object> settings = new HashMap<>(Map.of(
                "bootstrap.servers", arguments[0],
                "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", arguments[3],
                "sasl.jaas.config",
                        "org.apache.kafka.common.security." + module + " required username=alice password=\"alice-secret\";",
                "group.id", topic,
                "group.protocol", arguments[2],
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false,
                "isolation.level", "read_committed",
                "max.request.size", 2_000_000));
        try (var admin = Admin.create(settings)) {
            admin.createTopics(List.of(new NewTopic(topic, Optional.of(4), Optional.empty()))).all().get();
        }
        for (int partition = 0; partition < 4; partition++) {
            UNREAD.add(new ArrayDeque<>());
        }
        if (!arguments[4].isEmpty()) {
            expectRefusal(settings, arguments[4]);
        }
        int count = 0;
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            for (String compression : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
                settings.putAll(Map.of("compression.type", compression, "transactional.id", topic));
                // A partition of Kafka 3.9 accepts any sequence number from a producer that it does not know. If its leader
                // changes between the first pipelined batches, it stores a later one, and then refuses the first for ever.
                settings.put("max.in.flight.requests.per.connection", count == 0 ? 1 : 5);
                try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
                    producer.initTransactions();
                    write(producer, topic, false);
                    producer.abortTransaction();
                    write(producer, topic, true);
                    if (!offsets.isEmpty()) {
                        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                    }
                    producer.commitTransaction();
                }
                while (!UNREAD.stream().allMatch(Queue::isEmpty)) {
                    var records = consumer.poll(Duration.ofMillis(100));
                    for (var record : records) {
                        if (!Arrays.equals(record.value(), UNREAD.get(record.partition()).poll())) {
                            throw new AssertionError("wrong record at " + record.partition() + "@" + record.offset());
                        }
                        count++;
                    }
                    offsets.putAll(records.nextOffsets());
                }
            }
            consumer.commitSync();
        }
        System.out.println("has read " + count + " records");
    }

    static void write(KafkaProducer<byte[], byte[]> producer, String topic, boolean isCommitted) throws Exception {
        producer.beginTransaction();
        for (int n = 0; n <= 100; n++) {
            // The random half keeps a record of 1 MB large after compression.
            byte[] value = new byte[n == 50 ? 1 << 20 : 200];
            RANDOM.nextBytes(value);
            Arrays.fill(value, 0, value.length / 2, (byte) 0);
            producer.send(new ProducerRecord<>(topic, n % 4, null, value));
            if (isCommitted) {
                UNREAD.get(n % 4).add(value);
            }
            Thread.sleep(5);
        }
        producer.flush();
    }

    static void expectRefusal(Map<String, Object> settings, String topic) throws InterruptedException {
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(topic, new byte[1])).get();
            throw new AssertionError("a forbidden topic has taken a record");
        } catch (ExecutionException error) {
            if (!(error.getCause() instanceof TopicAuthorizationException)) {
                throw new AssertionError(error);
            }
        }
    }
}
