import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.HexFormat;

/** A client of GDB's remote protocol. */
final class Debugger {
    /** The number of bytes of memory that fit a packet of QEMU's. */
    private static final int CHUNK = 2000;

    private final Socket socket;
    private final InputStream input;

    Debugger(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        input = new BufferedInputStream(socket.getInputStream());
    }

    byte[] read(int address, int size) throws IOException {
        var bytes = new ByteArrayOutputStream();
        for (int at = 0; at < size; at += CHUNK) {
            bytes.write(HexFormat.of().parseHex(ask("m%x,%x".formatted(address + at, Math.min(CHUNK, size - at)))));
        }
        return bytes.toByteArray();
    }

    void write(int address, byte[] bytes) throws IOException {
        for (int at = 0; at < bytes.length; at += CHUNK) {
            int end = Math.min(at + CHUNK, bytes.length);
            order("M%x,%x:".formatted(address + at, end - at) + HexFormat.of().formatHex(bytes, at, end));
        }
    }

    /** Sends a packet whose reply must be OK. */
    void order(String packet) throws IOException {
        var reply = ask(packet);
        Trial.require(reply.equals("OK"), "QEMU replies \"%s\" to %.20s", reply, packet);
    }

    String ask(String packet) throws IOException {
        send(packet);
        return receive();
    }

    void send(String packet) throws IOException {
        var checksum = HexFormat.of().toHexDigits((byte) packet.chars().sum());
        socket.getOutputStream().write(("$" + packet + "#" + checksum).getBytes(ISO_8859_1));
        while (next() != '+') {
            // Only the acknowledgement matters.
        }
    }

    /** Stops the processor. One stop packet follows, also if a breakpoint has just stopped it. */
    void interrupt() throws IOException {
        socket.getOutputStream().write(3);
    }

    boolean hasPacket() throws IOException {
        return input.available() > 0;
    }

    String receive() throws IOException {
        var packet = new StringBuilder();
        for (int symbol; (symbol = next()) != '#'; ) {
            packet.append((char) symbol);
        }
        input.skipNBytes(2);
        socket.getOutputStream().write('+');
        return packet.substring(packet.indexOf("$") + 1);
    }

    void close() throws IOException {
        socket.close();
    }

    private int next() throws IOException {
        int symbol = input.read();
        if (symbol < 0) {
            throw new EOFException("QEMU has ended");
        }
        return symbol;
    }
}
