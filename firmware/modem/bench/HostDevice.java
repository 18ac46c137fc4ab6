import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The program for the host. host/board.c describes its arguments. */
final class HostDevice extends Device {
    HostDevice(Path program, Path flash, Trap trap) throws IOException {
        var command = new ArrayList<>(List.of(program.toString(), flash.toString()));
        if (trap != null) {
            command.addAll(List.of(trap.operation(), Integer.toString(trap.count())));
        }
        process = new ProcessBuilder(command).start();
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
