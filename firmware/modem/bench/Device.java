import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/** A device from its start to its reset: a process whose standard streams are the serial line and the log. */
abstract class Device {
    /**
     * The flash operation before whose {@code count}th call the device stalls. It is "write", "erase", or "confirm" for the
     * writes from the first confirmation of a command on.
     */
    record Trap(String operation, int count) {}

    /** The arguments of the operation before which the device has stalled. */
    record Stall(int offset, int word) {}

    protected Process process;
    /** This is null until the trap has caught the device. */
    Stall stall;

    private final StringBuilder log = new StringBuilder();

    /** Returns the bytes that the device has sent since the last call. */
    final byte[] receive() throws IOException {
        return process.getInputStream().readNBytes(process.getInputStream().available());
    }

    /** Moves the first {@code count} symbols of {@code output} to the serial line. */
    final void send(Queue<Modem.Symbol> output, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            process.getOutputStream().write(encode(output.remove()));
        }
        process.getOutputStream().flush();
    }

    /** Returns the form in which the process reads {@code symbol}. */
    protected byte[] encode(Modem.Symbol symbol) {
        return new byte[] {symbol.value()};
    }

    /** Returns the lines that the device has logged since the last call. */
    List<String> readLog() throws IOException {
        var errors = process.getErrorStream();
        log.append(new String(errors.readNBytes(errors.available()), ISO_8859_1));
        var lines = new ArrayList<String>();
        for (int end; (end = log.indexOf("\n")) >= 0; log.delete(0, end + 1)) {
            lines.add(log.substring(0, end));
        }
        return lines;
    }

    /** Lets the device go on towards its trap, or sets {@link #stall}. */
    void watchTrap() throws IOException {}

    /** Stops the device at once, and leaves its flash in the file. */
    void reset() throws IOException, InterruptedException {
        Trial.require(process.isAlive(), "the device has ended by itself");
        kill();
    }

    final void kill() throws InterruptedException {
        // Process.destroyForcibly() would discard the end of the log.
        process.toHandle().destroyForcibly();
        process.waitFor();
    }
}
