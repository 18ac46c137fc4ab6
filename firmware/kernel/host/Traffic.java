import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** The connections that the kernel filters, cut into packets. */
class Traffic {
    private static final Path DATA = Path.of("../../tests/data");
    private static final int MAX_PACKET = 1460;
    private static final int CAPTURED_BROKER_PORT = 29092;

    /** The bytes of a client. If {@code value} is not null, they are one request with it for the running broker. */
    record Connection(String label, byte[] bytes, List<byte[]> packets, String value) {}

    final List<Connection> connections = new ArrayList<>();
    private final Random random = new Random(1);
    private final Map<String, Uuid> ids;

    Traffic(Map<String, Uuid> ids) {
        this.ids = ids;
    }

    /** Adds the captured requests: each client's in a row, and each Produce request by itself. */
    void addCaptures() throws IOException {
        var json = new ObjectMapper();
        var clients = new LinkedHashMap<String, byte[]>();
        for (String line : Files.readAllLines(DATA.resolve("captures.jsonl"))) {
            var capture = json.readTree(line);
            if (capture.get("dir").asText().equals("request")) {
                String client = capture.get("client").asText();
                byte[] frame = frame(HexFormat.of().parseHex(capture.get("hex").asText()));
                boolean isProduce = capture.get("api_key").asInt() == ApiKeys.PRODUCE.id;
                if (isProduce) {
                    addInAllSizes("Produce " + capture.get("api_version") + " of " + client, frame);
                }
                // Produce comes last, since a refusal ends the connection.
                clients.merge(client, frame, (before, next) -> isProduce ? join(before, next) : join(next, before));
            }
        }
        clients.forEach((client, bytes) -> addInAllSizes("requests of " + client, bytes));
    }

    /** Adds the connections of a librdkafka session. The capture has IPv4 over Ethernet, and no retransmissions. */
    void addSession() throws IOException {
        byte[] bytes = Files.readAllBytes(DATA.resolve("librdkafka.pcap"));
        var network = ByteBuffer.wrap(bytes);
        var file = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        var ports = new LinkedHashMap<Integer, byte[]>();
        for (int at = 24; at < bytes.length; at += 16 + file.getInt(at + 8)) {
            int ip = at + 16 + 14;
            int tcp = ip + (bytes[ip] & 15) * 4;
            if (network.getChar(ip - 2) == 0x0800 && network.getChar(tcp + 2) == CAPTURED_BROKER_PORT) {
                int payload = tcp + (bytes[tcp + 12] >> 4 & 15) * 4;
                byte[] segment = Arrays.copyOfRange(bytes, payload, ip + network.getChar(ip + 2));
                ports.merge((int) network.getChar(tcp), segment, Traffic::join);
            }
        }
        if (ports.isEmpty()) {
            throw new AssertionError("librdkafka.pcap has no connection to port " + CAPTURED_BROKER_PORT);
        }
        ports.forEach((port, stream) -> addInAllSizes("librdkafka from port " + port, stream));
    }

    /** Adds requests that Kafka's classes write, for cases that the captures lack. */
    void addEdgeCases(String refused, String allowed) {
        for (int version = 3; version <= ProduceRequestData.HIGHEST_SUPPORTED_VERSION; version++) {
            // The name in a record is no reason to refuse.
            addInAllSizes("allowed in version " + version, produce(version, refused, allowed));
            addInAllSizes("second topic in version " + version, produce(version, "", allowed, refused));
        }
        String start = refused.substring(0, refused.length() - 1);
        String[] similar = {"", start, start + "_", refused + "x", "x" + refused, refused.toUpperCase(), "x".repeat(249)};
        addInAllSizes("similar names", produce(12, "", similar));
        addInAllSizes("name spread over two topics", produce(12, "", start, refused.substring(start.length())));
        addInAllSizes("refused after a similar name", produce(12, "", start, refused));

        for (int version : new int[] {3, 12, 13}) {
            byte[] good = produce(version, "", allowed);
            byte[] bad = produce(version, "", allowed, refused);
            for (int cut = 1; cut < bad.length; cut++) {
                var packets = List.of(Arrays.copyOf(bad, cut), Arrays.copyOfRange(bad, cut, bad.length));
                connections.add(new Connection("version " + version + " cut at " + cut, bad, packets, null));
            }
            addInAllSizes("refused between others", join(good, bad, good));
            addInAllSizes("closed within a request", join(good, Arrays.copyOf(good, good.length - 1)));
        }
    }

    /** Adds every truncation of a request, changes of each of its bytes, and bytes that are no frames. */
    void addMalformed(String allowed) {
        for (int version : new int[] {3, 12}) {
            byte[] good = produce(version, "", allowed);
            byte[] request = Arrays.copyOfRange(good, 4, good.length);
            for (int at = 0; at < request.length; at++) {
                // One byte at a time shows whether a verdict comes too late.
                add("version " + version + " truncated to " + at, frame(Arrays.copyOf(request, at)), () -> 1, null);
                for (int value : new int[] {0, 0x7f, 0xff}) {
                    byte[] changed = request.clone();
                    changed[at] = (byte) value;
                    add("version " + version + " with " + value + " at " + at, frame(changed), upTo(64), null);
                }
            }
            addInAllSizes("trailing bytes", frame(join(request, new byte[3])));
            addInAllSizes("negative size", join(good, new byte[] {-1, -1, -1, -1}, good));
        }
        addInAllSizes("HTTP", "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    }

    /** Adds requests for the running broker, of which some are four times as large as the kernel's stack. */
    void addLive(String refused, String allowed) {
        for (int version : new int[] {12, 13}) {
            for (String value : List.of("small " + version, "large " + version + ".".repeat(64 << 10))) {
                add("live, allowed", produce(version, value, allowed), upTo(MAX_PACKET), value);
                add("live, refused", produce(version, value, allowed, refused), upTo(MAX_PACKET), value);
            }
        }
    }

    private void addInAllSizes(String label, byte[] bytes) {
        add(label + ", byte by byte", bytes, () -> 1, null);
        add(label + ", in small packets", bytes, upTo(16), null);
        add(label + ", in mixed packets", bytes, upTo(MAX_PACKET), null);
        add(label + ", in full packets", bytes, () -> MAX_PACKET, null);
    }

    private IntSupplier upTo(int size) {
        return () -> 1 + random.nextInt(size);
    }

    private void add(String label, byte[] bytes, IntSupplier sizes, String value) {
        var packets = new ArrayList<byte[]>();
        for (int at = 0, end; at < bytes.length; at = end) {
            end = Math.min(bytes.length, at + sizes.getAsInt());
            packets.add(Arrays.copyOfRange(bytes, at, end));
        }
        connections.add(new Connection(label, bytes, packets, value));
    }

    /** Returns a Produce request with one record for each topic. */
    private byte[] produce(int version, String value, String... topics) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        for (String topic : topics) {
            var record = new SimpleRecord(value.getBytes(StandardCharsets.UTF_8));
            var partition = new ProduceRequestData.PartitionProduceData()
                .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
            request.topicData().add(new ProduceRequestData.TopicProduceData()
                .setName(topic).setTopicId(ids.getOrDefault(topic, Uuid.ZERO_UUID)).setPartitionData(List.of(partition)));
        }
        var header = new RequestHeader(ApiKeys.PRODUCE, (short) version, "check", 1);
        var buffer = RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return frame(bytes);
    }

    private static byte[] frame(byte[] request) {
        return ByteBuffer.allocate(4 + request.length).putInt(request.length).put(request).array();
    }

    private static byte[] join(byte[]... parts) {
        var joined = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(joined::writeBytes);
        return joined.toByteArray();
    }
}
