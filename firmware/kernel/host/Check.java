import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Boots the kernel with traffic, and checks its verdicts, the bytes that it forwards and the record that it produces.
 *
 * <p>Arguments: BROKER IMAGE SCRATCH_DIRECTORY
 */
class Check {
    /** Topics that the captures of franz-go and librdkafka produce to. The kernel boots once to refuse each. */
    private static final List<String> REFUSED = List.of("fz-40", "ck");
    private static final String ALLOWED = "allowed";
    private static final String REPORTS = "kernel-reports";

    private final String broker;
    private final String image;
    private final Path dir;
    private final Map<String, Uuid> ids = new HashMap<>();
    /** The values that each topic has to contain at the end. */
    private final Map<String, List<String>> values = new TreeMap<>();

    private Check(String broker, String image, Path dir) {
        this.broker = broker;
        this.image = image;
        this.dir = dir;
    }

    public static void main(String[] arguments) throws Exception {
        var check = new Check(arguments[0], arguments[1], Path.of(arguments[2]));
        check.createTopics();
        var text = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", check.broker), text, text)) {
            // This also waits until each topic has a leader.
            check.readBack(consumer);
            for (String refused : REFUSED) {
                check.run(refused);
            }
            check.readBack(consumer);
        }
        check.values.forEach((topic, all) -> System.out.println("read back from " + topic + ": " + all.size() + " records"));
    }

    private void createTopics() throws Exception {
        var names = Stream.concat(REFUSED.stream(), Stream.of(ALLOWED, REPORTS)).toList();
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker))) {
            var created = admin.createTopics(names.stream().map(name -> new NewTopic(name, 1, (short) 1)).toList());
            for (String name : names) {
                ids.put(name, created.topicId(name).get());
                values.put(name, new ArrayList<>());
            }
        }
    }

    private void run(String refused) throws Exception {
        var traffic = new Traffic(ids);
        traffic.addCaptures();
        traffic.addSession();
        // The second boot only shows that the verdicts follow the rule.
        if (refused.equals(REFUSED.get(0))) {
            traffic.addEdgeCases(refused, ALLOWED);
            traffic.addMalformed(ALLOWED);
            traffic.addLive(refused, ALLOWED);
        }
        List<String> console = boot(refused, traffic.connections);
        var verdicts = console.stream().filter(line -> line.startsWith("connection: ")).toList();
        require(verdicts.size() == traffic.connections.size(), "the kernel gave " + verdicts.size() + " verdicts");

        var rule = new Expected.Rule(refused, ids.get(refused), Set.copyOf(ids.values()));
        var uplink = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(dir.resolve("forwarded"))));
        var causes = new TreeMap<String, Integer>();
        int passed = 0;
        for (int index = 0; index < verdicts.size(); index++) {
            var connection = traffic.connections.get(index);
            var expected = Expected.of(connection.bytes(), rule);
            byte[] forwarded = readConnection(uplink);
            compare(connection, expected, verdicts.get(index), forwarded);
            if (connection.value() != null) {
                deliver(forwarded, connection.value(), expected.passed() == 1);
            }
            passed += expected.passed();
            causes.merge(expected.cause(), 1, Integer::sum);
        }
        require(uplink.available() == 0, "the kernel forwarded bytes after the last connection");
        require(causes.containsKey(Expected.TOPIC), "the traffic has no request for " + refused);
        int refusals = verdicts.size() - causes.get(Expected.NONE);
        values.get(REPORTS).add(refused + ": " + passed + " requests passed, " + refusals + " refused");
        System.out.println(verdicts.size() + " connections as expected: " + causes);
    }

    private static void compare(Traffic.Connection connection, Expected expected, String verdict, byte[] forwarded) {
        String context = connection.label() + ": " + expected + ", but ";
        String start = "connection: " + expected.passed() + " passed, " + expected.cause();
        require(verdict.startsWith(start), context + "the kernel says \"" + verdict + "\"");
        int length = forwarded.length;
        require(expected.least() <= length && length <= expected.most(), context + length + " bytes were forwarded");
        require(Arrays.equals(forwarded, Arrays.copyOf(connection.bytes(), length)), context + "bytes were changed");
    }

    /** Runs the kernel, and returns the lines of its console. Prints those that are not verdicts. */
    private List<String> boot(String refused, List<Traffic.Connection> connections) throws Exception {
        Path packets = dir.resolve("packets");
        try (var out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(packets)))) {
            for (var connection : connections) {
                for (byte[] packet : connection.packets()) {
                    out.writeShort(packet.length);
                    out.write(packet);
                }
                out.writeShort(0);
            }
        }
        var qemu = new ProcessBuilder("host/boot", image,
            "-fw_cfg", "name=opt/topic,string=" + refused,
            "-fw_cfg", "name=opt/packets,file=" + packets,
            "-chardev", "file,id=uplink,path=" + dir.resolve("forwarded"),
            "-device", "isa-debugcon,iobase=0xea,chardev=uplink",
            "-serial", "tcp:" + broker + ",nodelay=on").redirectErrorStream(true).start();
        List<String> console = qemu.inputReader().lines().toList();
        console.stream().filter(line -> !line.startsWith("connection: ")).forEach(System.out::println);
        require(qemu.waitFor() == 0, "the kernel failed");
        return console;
    }

    private static byte[] readConnection(DataInputStream uplink) throws IOException {
        var bytes = new ByteArrayOutputStream();
        for (int length; (length = uplink.readUnsignedShort()) > 0; ) {
            bytes.write(uplink.readNBytes(length));
        }
        return bytes.toByteArray();
    }

    /** Sends the broker what the kernel has forwarded of one request, and waits for the response or the close. */
    private void deliver(byte[] forwarded, String value, boolean hasPassed) throws IOException {
        String[] address = broker.split(":");
        try (var socket = new Socket(address[0], Integer.parseInt(address[1]))) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(forwarded);
            if (hasPassed) {
                values.get(ALLOWED).add(value);
            } else {
                socket.shutdownOutput();
            }
            boolean isAnswered = socket.getInputStream().read() >= 0;
            require(isAnswered == hasPassed, hasPassed ? "the broker did not answer" : "the broker answered a refused request");
        }
    }

    /** Checks that each topic contains the expected values and no others. */
    private void readBack(KafkaConsumer<String, String> consumer) {
        var partitions = values.keySet().stream().map(topic -> new TopicPartition(topic, 0)).toList();
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        var found = new TreeMap<String, List<String>>();
        values.keySet().forEach(topic -> found.put(topic, new ArrayList<>()));
        for (long left = consumer.endOffsets(partitions).values().stream().mapToLong(end -> end).sum(); left > 0; ) {
            var records = consumer.poll(Duration.ofSeconds(60));
            require(!records.isEmpty(), "the broker does not return its records");
            records.forEach(record -> found.get(record.topic()).add(record.value()));
            left -= records.count();
        }
        values.forEach((topic, expected) -> require(found.get(topic).equals(expected),
            String.format("%s contains %.300s instead of %.300s", topic, found.get(topic), expected)));
    }

    private static void require(boolean condition, String failure) {
        if (!condition) {
            throw new AssertionError(failure);
        }
    }
}
