import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.Errors;

/**
 * Writes the data for the drift check to a directory: schema files, error codes, header versions and constants.
 * The arguments are the directory, and the classes with the constants.
 */
public class Export {
    private static final Map<Class<?>, Integer> BITS =
        Map.of(byte.class, 8, short.class, 16, int.class, 32, long.class, 64);

    public static void main(String[] args) throws IOException, IllegalAccessException {
        Path out = Path.of(args[0]);
        schemas(Files.createDirectories(out.resolve("schemas")));
        try (PrintStream errors = new PrintStream(out.resolve("errors.tsv").toFile(), "UTF-8")) {
            errors(errors);
        }
        try (PrintStream headers = new PrintStream(out.resolve("headers.tsv").toFile(), "UTF-8")) {
            headers(headers);
        }
        try (PrintStream constants = new PrintStream(out.resolve("constants.tsv").toFile(), "UTF-8")) {
            for (String name : Arrays.copyOfRange(args, 1, args.length)) {
                constants(name, constants);
            }
        }
    }

    private static void schemas(Path out) throws IOException {
        for (String jar : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (!jar.matches(".*kafka-(clients|metadata|(group|transaction)-coordinator)-[0-9][^/]*[.]jar")) {
                continue;
            }
            try (JarFile file = new JarFile(jar)) {
                for (var entry : (Iterable<java.util.jar.JarEntry>) file.stream()::iterator) {
                    Path path = Path.of(entry.getName());
                    boolean isSchema = path.startsWith("common/message") || path.startsWith("common/metadata");
                    if (isSchema && entry.getName().endsWith(".json")) {
                        try (InputStream in = file.getInputStream(entry)) {
                            Files.copy(in, out.resolve(path.getFileName().toString()));
                        }
                    }
                }
            }
        }
    }

    private static void errors(PrintStream out) {
        for (Errors error : Errors.values()) {
            boolean retriable = error.exception() instanceof RetriableException;
            String message = error.message().replaceAll("\\s+", " ");
            out.println(error.code() + "\t" + error.name() + "\t" + retriable + "\t" + message);
        }
    }

    private static void headers(PrintStream out) {
        for (ApiMessageType type : ApiMessageType.values()) {
            // This is empty if the release has removed the API.
            for (short v = type.lowestSupportedVersion(); v <= type.highestSupportedVersion(true); v++) {
                out.println(type.apiKey() + "\t" + v + "\t" + type.requestHeaderVersion(v) + "\t"
                    + type.responseHeaderVersion(v));
            }
        }
    }

    /** Prints the constants of an enum with their ids, or the static integers of another class. */
    private static void constants(String name, PrintStream out) throws IllegalAccessException {
        Class<?> type;
        try {
            type = Class.forName("org.apache.kafka." + name);
        } catch (ClassNotFoundException e) {
            // The comparison reports the constants that the release lacks.
            return;
        }
        // An enum keeps its id in an instance field.
        List<Field> fields = Arrays.stream(type.getDeclaredFields())
            .filter(field -> BITS.containsKey(field.getType()))
            .filter(field -> Modifier.isStatic(field.getModifiers()) != type.isEnum())
            .toList();
        if (!type.isEnum()) {
            for (Field field : fields) {
                constant(name, field.getName(), field, null, out);
            }
        } else if (fields.size() == 1) {
            for (Object member : type.getEnumConstants()) {
                constant(name, ((Enum<?>) member).name(), fields.get(0), member, out);
            }
        } else {
            throw new IllegalStateException(name + " has no single field for its id: " + fields);
        }
    }

    private static void constant(String type, String member, Field field, Object owner, PrintStream out)
            throws IllegalAccessException {
        field.setAccessible(true);
        out.println(type + "\t" + member + "\t" + BITS.get(field.getType()) + "\t" + field.getLong(owner));
    }
}
