import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** A device from power-on to its end. */
final class Boot {
    /** The exit status after SIGKILL. */
    static final int KILLED = 128 + 9;

    /** The log, with all that went to standard error. It is complete after {@link #cutAfter}. */
    final List<String> lines = new CopyOnWriteArrayList<>();

    private final Process process;
    private final Thread reader;
    private final CompletableFuture<Void> triggered = new CompletableFuture<>();

    /** Starts the device. {@code trigger} chooses the line from which the cut is timed. */
    Boot(List<String> command, Predicate<String> trigger) throws IOException {
        process = new ProcessBuilder(command).redirectErrorStream(true).start();
        reader = new Thread(() -> {
            process.inputReader().lines().forEach(line -> {
                lines.add(line);
                if (trigger.test(line)) {
                    triggered.complete(null);
                }
            });
            triggered.complete(null);
        });
        reader.start();
    }

    /** Kills the device some time after the trigger, unless it has ended. Returns its exit status. */
    int cutAfter(int delayMs) throws Exception {
        try {
            triggered.get(60, TimeUnit.SECONDS);
            process.waitFor(delayMs, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new AssertionError("the device makes no progress for a minute");
        } finally {
            // Process.destroyForcibly() would discard the end of the log.
            process.toHandle().destroyForcibly();
            reader.join();
        }
        return process.waitFor();
    }
}
