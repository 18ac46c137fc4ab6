import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a device's commands with Kafka's Java producers. */
final class Commander implements AutoCloseable {
    /** The number of commands that the device has to obey. */
    static final int COMMANDS = 30;
    /** The values of the commands that the device has to skip begin with these words. */
    static final String COMPRESSED = "compressed", OVERSIZED = "oversized";

    /**
     * Each word is a step, between which the device runs for a while. In a step, p is a plain command, z a compressed one
     * and o an oversized one. The transactional producers A and B write a command that they will commit with a or b, and
     * one that they will abort with x or y. They end their transaction with A or B.
     */
    private static final String[] STEPS = ("p pp aaA xxA p z p a y a B A p x b x b A B o p "
            + "xyxy B p A abaA bB xpx A ayaB A xAaAxA pzop yBbB ppp x p A p").split(" ");

    private final Topics topics;
    private final KafkaProducer<String, String> plain, zipping, first, second;
    /** For each open transaction, {@code true} if it will be committed. */
    private final Map<Character, Boolean> commits = new HashMap<>();

    private int step, written;

    Commander(Topics topics) {
        this.topics = topics;
        plain = producer("compression.type", "none");
        zipping = producer("compression.type", "gzip");
        first = producer("transactional.id", topics.commands() + "-A");
        second = producer("transactional.id", topics.commands() + "-B");
        first.initTransactions();
        second.initTransactions();
    }

    /** Returns the share of the steps that have been taken, from 0 to 1. */
    double progress() {
        return (double) step / STEPS.length;
    }

    void takeStep() throws Exception {
        for (char action : STEPS[step++].toCharArray()) {
            switch (action) {
                case 'p' -> write(plain, "plain");
                case 'z' -> write(zipping, COMPRESSED);
                case 'o' -> write(plain, OVERSIZED + ".".repeat(2000));
                case 'a', 'x' -> writeInTransaction(first, 'A', action == 'a');
                case 'b', 'y' -> writeInTransaction(second, 'B', action == 'b');
                case 'A' -> end(first, 'A');
                case 'B' -> end(second, 'B');
                default -> throw new AssertionError("there is no action " + action);
            }
        }
    }

    @Override
    public void close() {
        List.of(plain, zipping, first, second).forEach(KafkaProducer::close);
    }

    private void writeInTransaction(KafkaProducer<String, String> producer, char name, boolean commit) throws Exception {
        var earlier = commits.put(name, commit);
        if (earlier == null) {
            producer.beginTransaction();
        }
        Trial.require(earlier == null || earlier == commit, "a transaction cannot be both committed and aborted");
        write(producer, commit ? "committed" : "aborted");
    }

    private void end(KafkaProducer<String, String> producer, char name) {
        if (commits.remove(name)) {
            producer.commitTransaction();
        } else {
            producer.abortTransaction();
        }
    }

    /** Waits until the command is in the log, since an abort would otherwise discard it in the producer. */
    private void write(KafkaProducer<String, String> producer, String text) throws Exception {
        producer.send(new ProducerRecord<>(topics.commands(), text + "-" + written++)).get();
    }

    private KafkaProducer<String, String> producer(String setting, String value) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", topics.broker(), "transaction.timeout.ms", 900_000, setting, value);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }
}
