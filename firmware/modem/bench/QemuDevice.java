import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/** The image in QEMU. A debugger loads and saves its flash, sets the trap and measures the stack. */
final class QemuDevice extends Device {
    /** The image, and the most bytes of stack that any of its runs has used. */
    static final class Image {
        final Path file;
        int usedStack;

        private final Map<String, Integer> symbols = new HashMap<>();

        Image(Path file) throws IOException {
            this.file = file;
            var lister = new ProcessBuilder("arm-none-eabi-nm", "--defined-only", file.toString()).start();
            lister.inputReader().lines().map(line -> line.split(" "))
                    .forEach(words -> symbols.put(words[2], Integer.parseUnsignedInt(words[0], 16)));
        }

        int address(String symbol) {
            Trial.require(symbols.containsKey(symbol), "the image has no symbol %s", symbol);
            return symbols.get(symbol);
        }

        int stackSize() {
            return address("stack_top") - address("stack_bottom");
        }
    }

    private static final int RAM = 0x2000_0000, RAM_SIZE = 8 * 1024;
    private static final byte PAINT = (byte) 0xa5;
    private static final String WRITE = "board_write_word", ERASE = "board_erase_page", CONFIRM = "kafka_sensor_confirm";

    private final Image image;
    private final Path flash;
    private final Debugger debugger;
    private boolean awaitsConfirmation;
    private int callsLeft;

    QemuDevice(Image image, Path flash, Trap trap) throws IOException {
        this.image = image;
        this.flash = flash;
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(60_000);
            process = new ProcessBuilder("qemu-system-arm", "-machine", "microbit", "-nodefaults", "-display", "none",
                    "-chardev", "stdio,id=uart,signal=off", "-serial", "chardev:uart",
                    "-chardev", "socket,id=gdb,host=127.0.0.1,nodelay=on,port=" + listener.getLocalPort(),
                    "-gdb", "chardev:gdb", "-S", "-semihosting-config", "enable=on,target=native",
                    "-kernel", image.file.toString()).start();
            debugger = new Debugger(listener.accept());
        }
        debugger.write(image.address("store"), Files.readAllBytes(flash));
        // The paint also shows if the program relies on RAM that it has not initialized.
        var paint = new byte[RAM_SIZE];
        Arrays.fill(paint, PAINT);
        debugger.write(RAM, paint);
        if (trap != null) {
            awaitsConfirmation = trap.operation().equals("confirm");
            setBreakpoint(true, awaitsConfirmation ? CONFIRM : trap.operation().equals("write") ? WRITE : ERASE);
            callsLeft = trap.count();
        }
        debugger.send("c");
    }

    @Override
    void watchTrap() throws IOException {
        if (stall == null && debugger.hasPacket()) {
            awaitStop();
            if (awaitsConfirmation) {
                awaitsConfirmation = false;
                setBreakpoint(false, CONFIRM);
                setBreakpoint(true, WRITE);
                debugger.send("c");
            } else if (--callsLeft > 0) {
                debugger.ask("s");
                debugger.send("c");
            } else {
                var registers = ByteBuffer.wrap(HexFormat.of().parseHex(debugger.ask("g"))).order(ByteOrder.LITTLE_ENDIAN);
                stall = new Stall(registers.getInt(), registers.getInt());
            }
        }
    }

    @Override
    void reset() throws IOException, InterruptedException {
        if (stall == null) {
            debugger.interrupt();
            awaitStop();
        }
        Files.write(flash, debugger.read(image.address("store"), (int) Files.size(flash)));
        var stack = debugger.read(image.address("stack_bottom"), image.stackSize());
        int unused = 0;
        while (unused < stack.length && stack[unused] == PAINT) {
            unused++;
        }
        image.usedStack = Math.max(image.usedStack, stack.length - unused);
        super.reset();
        debugger.close();
    }

    private void setBreakpoint(boolean isSet, String function) throws IOException {
        debugger.order("%s0,%x,2".formatted(isSet ? "Z" : "z", image.address(function)));
    }

    private void awaitStop() throws IOException {
        Trial.require(debugger.receive().startsWith("T"), "the device has ended by itself");
    }
}
