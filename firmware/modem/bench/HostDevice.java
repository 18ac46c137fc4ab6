import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The program for the host. host/board.c describes its arguments and its input. */
final class HostDevice extends Device {
    HostDevice(Path program, Path flash, Trap trap, Map<String, String> environment) throws IOException {
        var command = new ArrayList<>(List.of(program.toString(), flash.toString()));
        if (trap != null) {
            command.addAll(List.of(trap.operation(), Integer.toString(trap.count())));
        }
        var builder = new ProcessBuilder(command);
        builder.environment().putAll(environment);
        process = builder.start();
    }

    @Override
    protected byte[] encode(Modem.Symbol symbol) {
        Trial.require(symbol.delay() <= 0xff, "a delay of %d s does not fit in a byte", symbol.delay());
        return new byte[] {(byte) symbol.delay(), symbol.value()};
    }

    @Override
    List<String> readLog() throws IOException {
        var lines = super.readLog();
        if (!lines.isEmpty() && lines.get(lines.size() - 1).startsWith("stalled ")) {
            var words = lines.remove(lines.size() - 1).split(" ");
            stall = new Stall(Integer.parseInt(words[1]), Integer.parseUnsignedInt(words[2]));
        }
        return lines;
    }
}
