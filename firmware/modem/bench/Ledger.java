import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** The log of a device over all its resets, and the comparison of that log with the topics. app.c writes the lines. */
final class Ledger {
    private static final Pattern KNOWN =
            Pattern.compile("started|confirmed|(stored|obeyed|skipped|not stored:|offline:|done:) .*");
    private static final Pattern DONE = Pattern.compile("done: (\\d+) delivered, 0 uncertain, 0 failed");
    /** These are KAFKA_SENSOR_SKIP_TOO_LARGE and KAFKA_SENSOR_SKIP_COMPRESSED. */
    private static final int TOO_LARGE = 1, COMPRESSED = 2;

    final List<String> lines = new ArrayList<>();
    /** The number of wakes that have left no reading and no command. */
    int wakes;
    /** The device's count of delivered readings after the last such wake. */
    int delivered;

    void add(List<String> newLines) {
        lines.addAll(newLines);
        for (var line : newLines) {
            Trial.require(KNOWN.matcher(line).matches(), "the device logs \"%s\"", line);
            if (line.startsWith("done:")) {
                var done = DONE.matcher(line);
                Trial.require(done.matches(), "the device logs \"%s\"", line);
                delivered = Integer.parseInt(done.group(1));
                wakes++;
            }
        }
    }

    /** Returns {@code true} if the device has handled a command, and has not finished confirming it. */
    boolean isConfirming() {
        return lines.get(lines.size() - 1).matches("(obeyed|skipped) .*");
    }

    /** Checks that the topic has each reading once and in order, and that no stored reading was taken anew. */
    String checkReadings(List<ConsumerRecord<String, String>> topic, String key, int least) {
        Trial.require(delivered >= least && topic.size() >= delivered,
                "the topic has %d readings, and the device has delivered %d of %d", topic.size(), delivered, least);
        for (int number = 0; number < topic.size(); number++) {
            var record = topic.get(number);
            Trial.require(key.equals(record.key()) && record.value().matches(number + " \\d+"),
                    "the topic has %s in place of reading %d", record, number);
        }
        int last = -1;
        for (var line : lines) {
            if (line.startsWith("stored ")) {
                var value = line.substring("stored ".length());
                int number = Integer.parseInt(value.split(" ")[0]);
                Trial.require(number > last, "reading %d was lost after it was stored", number);
                Trial.require(number >= topic.size() || topic.get(number).value().equals(value),
                        "the topic lacks the stored reading \"%s\"", value);
                last = number;
            }
        }
        return topic.size() + " readings are in the topic, once each and in order";
    }

    /** Checks that the device has handled exactly the commands that Java's consumer reads, and repeated no confirmed one. */
    String checkCommands(List<ConsumerRecord<String, String>> topic) {
        var expected = topic.stream().map(Ledger::expectedLine).toList();
        int next = 0, repeats = 0;
        boolean isUnconfirmed = false;
        for (var line : lines) {
            if (line.equals("confirmed")) {
                isUnconfirmed = false;
            } else if (line.startsWith("obeyed ") || line.startsWith("skipped ")) {
                // A reset before the line "confirmed" may have come before or after the write to flash.
                if (isUnconfirmed && line.equals(expected.get(next - 1))) {
                    repeats++;
                    continue;
                }
                var due = next < expected.size() ? expected.get(next) : "no command";
                Trial.require(line.equals(due), "the device logs \"%s\" where \"%s\" is next", line, due);
                next++;
                isUnconfirmed = true;
            }
        }
        Trial.require(next == expected.size(), "the device has handled %d of %d commands", next, expected.size());
        long obeyed = expected.stream().filter(line -> line.startsWith("obeyed ")).count();
        Trial.require(obeyed == Commander.COMMANDS, "the topic has %d commands to obey", obeyed);
        return "%d commands were obeyed and %d skipped, with %d repeats before a confirmation"
                .formatted(obeyed, next - obeyed, repeats);
    }

    private static String expectedLine(ConsumerRecord<String, String> command) {
        if (command.value().startsWith(Commander.COMPRESSED)) {
            return "skipped " + command.offset() + " " + COMPRESSED;
        }
        if (command.value().startsWith(Commander.OVERSIZED)) {
            return "skipped " + command.offset() + " " + TOO_LARGE;
        }
        return "obeyed " + command.offset() + " " + command.value();
    }
}
