import com.fasterxml.jackson.databind.JsonNode;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.metadata.MetadataJsonConverters;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.record.*;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Prints the values of metadata records as Kafka's own classes read them: one line of JSON for each, with the members
 * {@code hex}, {@code message}, {@code version} and {@code body}.
 *
 * <pre>
 * java -cp "$(tools/scripts/cluster classpath 4.4.0)" tools/conformance/oracle/MetadataValues.java read FILE
 * java -cp "$(tools/scripts/cluster classpath 4.4.0)" tools/conformance/oracle/MetadataValues.java write COUNT
 * </pre>
 *
 * <p>{@code read} prints those of a log segment or snapshot. {@code write} prints COUNT random records for each type
 * and version, of which the first has all fields set. Before 4.2, remove the import of {@code record.internal}.
 */
public class MetadataValues {
    private static final MetadataRecordSerde SERDE = new MetadataRecordSerde();
    private static final Random RANDOM = new Random(1);

    public static void main(String[] args) throws Exception {
        if (args[0].equals("read")) {
            read(Path.of(args[1]));
        } else {
            write(Integer.parseInt(args[1]));
        }
    }

    private static void read(Path file) throws Exception {
        for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(file))).batches()) {
            if (!batch.isControlBatch()) {
                batch.forEach(record -> print(record.value()));
            }
        }
    }

    private static void write(int count) throws Exception {
        for (MetadataRecordType type : MetadataRecordType.values()) {
            for (short v = type.lowestSupportedVersion(); v <= type.highestSupportedVersion(); v++) {
                for (int i = 0; i < count; i++) {
                    var record = new ApiMessageAndVersion(type.newMetadataRecord(), v);
                    fill(record.message(), v, i == 0);
                    var cache = new ObjectSerializationCache();
                    var value = ByteBuffer.allocate(SERDE.recordSize(record, cache));
                    SERDE.write(record, cache, new ByteBufferAccessor(value));
                    print(value.flip());
                }
            }
        }
    }

    private static void print(ByteBuffer value) {
        byte[] bytes = new byte[value.remaining()];
        value.duplicate().get(bytes);
        ApiMessageAndVersion record = SERDE.read(new ByteBufferAccessor(value), bytes.length);
        JsonNode body = MetadataJsonConverters.writeJson(record.message(), record.version());
        System.out.printf("{\"hex\":\"%s\",\"message\":\"%s\",\"version\":%d,\"body\":%s}%n",
            HexFormat.of().formatHex(bytes), record.message().getClass().getSimpleName(), record.version(), body);
    }

    /** Sets all fields that the version has, or a random half of them. */
    private static void fill(Message message, short version, boolean isFull) throws Exception {
        for (Field field : message.getClass().getDeclaredFields()) {
            // Private fields are not part of the schema.
            if ((field.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE)) != 0 || !isFull && RANDOM.nextBoolean()) {
                continue;
            }
            field.setAccessible(true);
            Object before = field.get(message);
            field.set(message, value(field.getGenericType(), version, isFull));
            try {
                var cache = new ObjectSerializationCache();
                var bytes = ByteBuffer.allocate(message.size(cache, version));
                message.write(new ByteBufferAccessor(bytes), cache, version);
            } catch (UnsupportedVersionException notInVersion) {
                field.set(message, before);
            }
        }
    }

    @SuppressWarnings("unchecked")
    private static Object value(Type type, short version, boolean isFull) throws Exception {
        if (type instanceof ParameterizedType list) {
            return addElements(new ArrayList<>(), list, version, isFull);
        }
        Class<?> of = (Class<?>) type;
        return switch (of.getSimpleName()) {
            case "boolean" -> isFull || RANDOM.nextBoolean();
            case "byte" -> (byte) RANDOM.nextInt();
            case "short" -> (short) RANDOM.nextInt();
            // Ports have this type too.
            case "int" -> RANDOM.nextInt(1 << 16);
            case "long" -> RANDOM.nextLong();
            case "double" -> RANDOM.nextInt(1000) / 8.0;
            case "String" -> Integer.toString(RANDOM.nextInt(1 << 16), 36);
            case "byte[]" -> BigInteger.valueOf(RANDOM.nextInt()).toByteArray();
            case "Uuid" -> new Uuid(RANDOM.nextLong(), RANDOM.nextLong());
            default -> {
                Object value = of.getConstructor().newInstance();
                if (value instanceof Message message) {
                    fill(message, version, isFull);
                    yield message;
                }
                var collection = (ParameterizedType) of.getGenericSuperclass();
                yield addElements((Collection<Object>) value, collection, version, isFull);
            }
        };
    }

    private static Object addElements(Collection<Object> all, ParameterizedType type, short version, boolean isFull)
        throws Exception {
        Type element = type.getActualTypeArguments()[0];
        for (int count = isFull ? 1 : RANDOM.nextInt(3); count > 0; count--) {
            all.add(element == Integer.class ? RANDOM.nextInt(100) : value(element, version, isFull));
        }
        return all;
    }
}
