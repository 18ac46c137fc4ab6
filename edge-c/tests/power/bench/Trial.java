import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Boots a device and cuts its power, until it has produced and consumed all records. Then checks the topic.
 *
 * <p>Arguments: host|qemu PROGRAM DEVICE_BROKER PLAINTEXT_BROKER LOG_DIR RECORDS SEED. The flash is in the current directory.
 */
final class Trial {
    /** Each boot may take this many more records, so a faster machine does not get fewer cuts. */
    private static final int RECORDS_PER_BOOT = 20;

    private static final int FLASH_SIZE = 32768;

    /** When the power is cut. The boots take turns. */
    private enum Cut {
        // At a random time after the first line of the log.
        AFTER_START("none", 1, 200),
        // At a random time after the device has consumed a recent record. Otherwise, a slow machine would fall behind.
        AFTER_PROGRESS("none", 1, 150),
        // The device stalls at one of the first few such moments.
        IN_FLIGHT("flight", 4, 30),
        IN_WRITE("write", 40, 1),
        IN_ERASE("erase", 1, 1);

        final String moment;
        final int maxCount, maxDelayMs;

        Cut(String moment, int maxCount, int maxDelayMs) {
            this.moment = moment;
            this.maxCount = maxCount;
            this.maxDelayMs = maxDelayMs;
        }

        /** Returns {@code true} if the cut is timed from this line, in a boot that ends at {@code limit} records. */
        boolean isTimedFrom(String line, int limit) {
            return switch (this) {
                case AFTER_START -> true;
                case AFTER_PROGRESS -> line.matches("consumed \\d+ \\d+ \\d+")
                        && Integer.parseInt(line.split(" ")[3]) >= limit - 2 * RECORDS_PER_BOOT;
                default -> line.startsWith("stalled");
            };
        }
    }

    private final String name, program, broker;
    private final Random random;
    private final Ledger ledger = new Ledger();
    private final Map<Cut, Integer> cuts = new EnumMap<>(Cut.class);
    /** The cuts after which the topic had records whose acknowledgement the device had not seen. */
    private int unacknowledged;
    /** The log of the current boot, for the report of a failure. */
    private List<String> lastLog = List.of();

    private Trial(String name, String program, String broker, long seed) {
        this.name = name;
        this.program = program;
        this.broker = broker;
        random = new Random(seed);
    }

    public static void main(String[] arguments) throws Exception {
        var trial = new Trial(arguments[0], arguments[1], arguments[2], Long.parseLong(arguments[6]));
        // A stalled device never ends by itself.
        Runtime.getRuntime().addShutdownHook(
                new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
        try (var topic = new Topic(arguments[3], trial.name)) {
            trial.run(topic, Path.of(arguments[4]), Integer.parseInt(arguments[5]));
        } catch (AssertionError e) {
            trial.lastLog.forEach(line -> System.err.println(trial.name + "> " + line));
            System.err.println(trial.name + ": FAILED: " + e.getMessage());
            System.exit(1);
        }
    }

    static void require(boolean condition, String format, Object... values) {
        if (!condition) {
            throw new AssertionError(format.formatted(values));
        }
    }

    private void run(Topic topic, Path logDirectory, int records) throws Exception {
        var erased = new byte[FLASH_SIZE];
        Arrays.fill(erased, (byte) 0xff);
        Files.write(Path.of("flash"), erased);

        for (int boots = 0; ; boots++) {
            require(boots < records, "the device has not finished after %d boots", boots);
            int limit = Math.min(records, (boots + 1) * RECORDS_PER_BOOT);
            var cut = Cut.values()[boots % Cut.values().length];
            long sizeBefore = topic.size();
            if (boot(limit, cut, boots / Cut.values().length) == Boot.KILLED) {
                cuts.merge(cut, 1, Integer::sum);
                unacknowledged += topic.size() > Math.max(sizeBefore, ledger.delivered) ? 1 : 0;
            } else if (limit == records && topic.size() == sizeBefore) {
                // kafka_edge_finish() goes by the last Fetch response, which can precede the last delivery of its boot.
                break;
            }
        }
        lastLog = List.of();

        ledger.checkConsumed(topic.check(records));
        int total = cuts.values().stream().mapToInt(Integer::intValue).sum();
        var batches = topic.countBatches(logDirectory);
        System.out.printf("%s: %d records are in the topic once, and were consumed; %d again before their commit%n",
                name, records, ledger.repeats);
        System.out.printf("%s: %d power cuts %s; %d left records in the topic unacknowledged%n",
                name, total, cuts, unacknowledged);
        System.out.printf("%s: batches %s%n", name, batches);
        if (name.equals("qemu")) {
            require(ledger.stack > 0, "the image has not reported its stack");
            System.out.printf("%s: %d bytes of stack at most%n", name, ledger.stack);
        }

        // A boot can finish before its cut, so only a part of the planned cuts is required.
        int planned = records / RECORDS_PER_BOOT, minimum = planned / Cut.values().length / 3;
        require(total >= planned / 2, "the power was cut fewer than %d times", planned / 2);
        for (var cut : List.of(Cut.IN_FLIGHT, Cut.IN_WRITE, Cut.IN_ERASE)) {
            require(cuts.getOrDefault(cut, 0) >= minimum, "fewer than %d cuts were %s", minimum, cut);
        }
        require(!List.of("none").containsAll(batches.keySet()), "no batch is compressed");
    }

    /** Runs the device until it has finished {@code limit} records or its power is cut. Returns its exit status. */
    private int boot(int limit, Cut cut, int round) throws Exception {
        // A boot may send only one batch. Every other cut is at the first, so that enough of them happen.
        int count = 1 + (cut == Cut.IN_FLIGHT && round % 2 == 0 ? 0 : random.nextInt(cut.maxCount));
        int seed = random.nextInt(Integer.MAX_VALUE);
        var arguments = List.of(broker, name, "" + limit, "" + seed, cut.moment, "" + count);
        int brokerPort = Integer.parseInt(broker.substring(broker.lastIndexOf(':') + 1));
        try (var modem = name.equals("qemu") ? new Modem(brokerPort) : null) {
            var command = modem == null ? onHost(arguments) : inQemu(arguments, modem);
            var boot = new Boot(command, line -> cut.isTimedFrom(line, limit));
            lastLog = boot.lines;
            int status = boot.cutAfter(random.nextInt(cut.maxDelayMs));
            boot.lines.forEach(ledger::read);
            require(status == 0 || status == Boot.KILLED, "the device has ended with status %d", status);
            return status;
        }
    }

    private List<String> onHost(List<String> arguments) {
        var command = new ArrayList<>(arguments);
        command.add(0, program);
        return command;
    }

    private List<String> inQemu(List<String> arguments, Modem modem) {
        return List.of("qemu-system-arm", "-machine", "mps2-an386", "-display", "none", "-monitor", "none",
                "-nic", "user,restrict=on",
                "-serial", "tcp:127.0.0.1:" + modem.port() + ",nodelay=on",
                "-semihosting-config", "enable=on,target=native,arg=device,arg=" + String.join(",arg=", arguments),
                "-kernel", program);
    }
}
