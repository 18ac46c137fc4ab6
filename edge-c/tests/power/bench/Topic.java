import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;

/** The topic of a device, as Kafka's own client sees it. */
final class Topic implements AutoCloseable {
    static final int PARTITIONS = 3;
    private static final int KEYS = 7;

    /** The place of a record in the topic. */
    record Position(int partition, long offset) {}

    private final List<TopicPartition> partitions;
    private final KafkaConsumer<String, String> consumer;

    /** Creates the topic. */
    Topic(String broker, String name) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "allow.auto.create.topics", false);
        try (var admin = Admin.create(settings)) {
            // The timestamps are years old.
            var topic = new NewTopic(name, PARTITIONS, (short) 1).configs(Map.of("retention.ms", "-1"));
            admin.createTopics(List.of(topic)).all().get();
        }
        partitions = IntStream.range(0, PARTITIONS).mapToObj(index -> new TopicPartition(name, index)).toList();
        consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.assign(partitions);
    }

    @Override
    public void close() {
        consumer.close();
    }

    /** Returns the number of records. */
    long size() {
        return consumer.endOffsets(partitions).values().stream().mapToLong(Long::longValue).sum();
    }

    /** Checks that the topic has exactly the records 0 to {@code count - 1}, and returns their numbers. */
    Map<Position, Long> check(long count) {
        var numbers = new HashMap<Position, Long>();
        var nextOfKey = new HashMap<String, Long>();
        for (var record : readAll()) {
            long number = Long.parseLong(record.value().split(" ")[0]);
            long next = nextOfKey.getOrDefault(record.key(), number % KEYS);
            Trial.require(number == next, "the topic has record %d where %d is next for its key", number, next);
            Trial.require(number < count && hasContents(record, number), "the topic has a wrong record: %s", record);
            nextOfKey.put(record.key(), number + KEYS);
            numbers.put(new Position(record.partition(), record.offset()), number);
        }
        Trial.require(numbers.size() == count, "the topic has %d of %d records", numbers.size(), count);
        return numbers;
    }

    /** Counts the batches for each codec in the broker's segments, since a consumer does not tell. */
    Map<String, Integer> countBatches(Path logDirectory) throws IOException {
        final int length = 8, afterLength = 12, attributes = 21;
        var codecs = List.of("none", "gzip", "snappy", "lz4", "zstd");
        var counts = new TreeMap<String, Integer>();
        for (var partition : partitions) {
            var segment = logDirectory.resolve(partition + "/" + "0".repeat(20) + ".log");
            var bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
            for (int at = 0; at < bytes.limit(); at += afterLength + bytes.getInt(at + length)) {
                counts.merge(codecs.get(bytes.getShort(at + attributes) & 7), 1, Integer::sum);
            }
        }
        return counts;
    }

    private List<ConsumerRecord<String, String>> readAll() {
        var records = new ArrayList<ConsumerRecord<String, String>>();
        consumer.seekToBeginning(partitions);
        for (long size = size(); records.size() < size; ) {
            var polled = consumer.poll(Duration.ofSeconds(60));
            Trial.require(!polled.isEmpty(), "only %d of the topic's %d offsets have a record", records.size(), size);
            polled.forEach(records::add);
        }
        return records;
    }

    /** The rules of record_with() in device.c, and of Java's partitioner. */
    private static boolean hasContents(ConsumerRecord<String, String> record, long number) {
        var key = "sensor-" + number % KEYS;
        var headers = new RecordHeaders().add("number", Long.toString(number).getBytes(UTF_8));
        if (number % 2 == 1) {
            headers.add("null", null);
        }
        return key.equals(record.key())
                && record.value().equals(number + " reading".repeat((int) (number % 13)))
                && record.headers().equals(headers)
                && record.timestamp() == 1_700_000_000_000L + 1000 * number
                && record.partition() == Utils.toPositive(Utils.murmur2(key.getBytes(UTF_8))) % PARTITIONS;
    }
}
