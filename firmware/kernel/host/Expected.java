import java.nio.ByteBuffer;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * The verdict on a connection, from whole frames and Kafka's own message classes.
 *
 * @param passed the number of requests that have to reach the broker
 * @param cause the start of the reason for the refusal
 * @param least the number of bytes that have to be forwarded
 * @param most the number of bytes that may be forwarded
 */
record Expected(int passed, String cause, int least, int most) {
    static final String NONE = "no refusal";
    static final String TOPIC = "refused topic";
    static final String UNKNOWN_ID = "unknown topic id";
    static final String UNREADABLE = "unreadable";
    private static final int MAX_REQUEST = 100 << 20;

    record Rule(String name, Uuid id, Set<Uuid> knownIds) {}

    static Expected of(byte[] stream, Rule rule) {
        var bytes = ByteBuffer.wrap(stream);
        int passed = 0;
        for (int start = 0; stream.length - start >= 4; passed++) {
            int size = bytes.getInt(start);
            if (size < 0 || size > MAX_REQUEST) {
                return new Expected(passed, UNREADABLE, start, start + 3);
            }
            int end = start + 4 + size;
            if (end > stream.length) {
                break;
            }
            String cause = cause(bytes.slice(start + 4, size), rule);
            if (!cause.equals(NONE)) {
                return new Expected(passed, cause, start, end - 1);
            }
            start = end;
        }
        return new Expected(passed, NONE, stream.length, stream.length);
    }

    private static String cause(ByteBuffer frame, Rule rule) {
        if (frame.remaining() < 8) {
            return UNREADABLE;
        }
        if (frame.getShort(0) != ApiKeys.PRODUCE.id) {
            return NONE;
        }
        short version = frame.getShort(2);
        if (version < 0 || version > ProduceRequestData.HIGHEST_SUPPORTED_VERSION) {
            return UNREADABLE;
        }
        ProduceRequestData request;
        try {
            request = parse(frame, version);
        } catch (RuntimeException malformed) {
            return UNREADABLE;
        }
        for (var topic : request.topicData()) {
            if (version < 13 ? topic.name().equals(rule.name) : topic.topicId().equals(rule.id)) {
                return TOPIC;
            }
            if (version >= 13 && !rule.knownIds.contains(topic.topicId())) {
                return UNKNOWN_ID;
            }
        }
        return NONE;
    }

    private static ProduceRequestData parse(ByteBuffer frame, short version) {
        new RequestHeaderData(new ByteBufferAccessor(frame), ApiKeys.PRODUCE.requestHeaderVersion(version));
        if (version >= 3) {
            return new ProduceRequestData(new ByteBufferAccessor(frame), version);
        }
        // Kafka 4 has dropped versions 0 to 2. They are version 3 without the transactional id.
        var body = ByteBuffer.allocate(2 + frame.remaining()).putShort((short) -1).put(frame).flip();
        return new ProduceRequestData(new ByteBufferAccessor(body), (short) 3);
    }
}
