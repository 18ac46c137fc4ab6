import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Produces 10,000 records with Kafka's own client. A member of a group reads the first half. Then a second
 * member joins, and both read the rest. Fails if a record is lost or read twice.
 *
 * <p>Arguments: BROKERS TOPIC PROTOCOL, which is the setting group.protocol.
 */
class Java {
    static final int COUNT = 10_000;

    /** How often each value was read. */
    static final Map<String, Integer> READ = new ConcurrentHashMap<>();

    /** A member of the group, with a thread of its own. */
    static class Member extends Thread {
        final Map<String, Object> settings;
        final String topic;
        volatile boolean isAssigned;
        volatile boolean isDone;
        volatile int count;

        Member(Map<String, Object> settings, String topic) {
            this.settings = settings;
            this.topic = topic;
            setDaemon(true);
            start();
        }

        @Override
        public void run() {
            var strings = new StringDeserializer();
            try (var consumer = new KafkaConsumer<>(settings, strings, strings)) {
                consumer.subscribe(List.of(topic));
                while (!isDone) {
                    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                        READ.merge(record.value(), 1, Integer::sum);
                        count++;
                    }
                    consumer.commitSync();
                    isAssigned = !consumer.assignment().isEmpty();
                }
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0]);
        try (var admin = Admin.create(settings)) {
            admin.createTopics(List.of(new NewTopic(topic, Optional.of(4), Optional.empty()))).all().get();
        }
        Map<String, Object> group = Map.of(
                "bootstrap.servers", arguments[0],
                "group.id", topic,
                "group.protocol", arguments[2],
                "auto.offset.reset", "earliest");
        var strings = new StringSerializer();
        try (var producer = new KafkaProducer<>(settings, strings, strings)) {
            var first = new Member(group, topic);
            produce(producer, topic, 0, COUNT / 2);
            await("the first member reads the first half", () -> READ.size() == COUNT / 2);
            var second = new Member(group, topic);
            await("the second member has partitions", () -> second.isAssigned);
            produce(producer, topic, COUNT / 2, COUNT);
            await("both read the rest", () -> READ.size() == COUNT);
            for (Member member : List.of(first, second)) {
                member.isDone = true;
                member.join();
            }
            if (second.count == 0 || first.count + second.count != COUNT) {
                throw new AssertionError("the members have read " + first.count + " and " + second.count);
            }
            System.out.println("the members have read " + first.count + " and " + second.count);
        }
    }

    static void produce(KafkaProducer<String, String> producer, String topic, int from, int to) {
        for (int n = from; n < to; n++) {
            producer.send(new ProducerRecord<>(topic, n % 4, null, "record " + n));
        }
        producer.flush();
    }

    static void await(String what, BooleanSupplier condition) throws InterruptedException {
        for (int tries = 0; tries < 300; tries++) {
            if (condition.getAsBoolean()) {
                return;
            }
            Thread.sleep(100);
        }
        throw new AssertionError("not after 30 s: " + what + "; " + READ.size() + " records were read");
    }
}
