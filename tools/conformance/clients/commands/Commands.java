import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes each command as one batch with Kafka's own client. The script `record` describes the arguments. */
public class Commands {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "compression.type", arguments[2]);
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (String line : lines.lines().toList()) {
                String[] fields = line.split("\t");
                var record = new ProducerRecord<>(arguments[1], fields[0], fields[1]);
                if (fields.length > 2) {
                    record.headers().add(fields[2], fields[3].getBytes(StandardCharsets.UTF_8));
                }
                producer.send(record).get();
            }
        }
    }
}
