import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The two topics of a device, as Kafka's own client sees them. */
record Topics(String broker, String readings, String commands) {
    static Topics create(String broker, String device) throws Exception {
        var topics = new Topics(broker, "readings-" + device, "commands-" + device);
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker))) {
            // The device has no calendar.
            var readings = new NewTopic(topics.readings, 1, (short) 1)
                    .configs(Map.of("message.timestamp.type", "LogAppendTime"));
            admin.createTopics(List.of(readings, new NewTopic(topics.commands, 1, (short) 1))).all().get();
        }
        return topics;
    }

    /** Returns all records of a topic whose transaction has not been aborted. */
    List<ConsumerRecord<String, String>> read(String topic) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "isolation.level", "read_committed");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = end(partition), deadline = Trial.now() + 60_000;
            var records = new ArrayList<ConsumerRecord<String, String>>();
            while (consumer.position(partition) < end) {
                Trial.require(Trial.now() < deadline, "the consumer does not reach the end of %s", topic);
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            }
            return records;
        }
    }

    /** Returns the high watermark. The consumer's end would be earlier until the last transaction has its marker. */
    private long end(TopicPartition partition) throws Exception {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker))) {
            return admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get().offset();
        }
    }
}
