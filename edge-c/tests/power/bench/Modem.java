import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * A modem for the UART of one boot of QEMU. It opens and closes TCP connections to one broker, and knows nothing of Kafka.
 *
 * <p>In both directions, ESCAPE precedes a signal, and is doubled in data. The device sends DIAL, the address and a NUL,
 * and gets CONNECTED or ENDED. It also gets ENDED if the broker closes the connection. The device ends each attempt with
 * HANG_UP, which the modem returns after the last byte of that connection.
 */
final class Modem implements AutoCloseable {
    private static final int ESCAPE = 0xf5, DIAL = 'D', CONNECTED = 'C', ENDED = 'E', HANG_UP = 'H';
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ServerSocket listener = new ServerSocket(0, 1, LOOPBACK);
    private final int brokerPort;
    private Socket uart;
    private Socket broker = new Socket();
    private Thread downlink = new Thread();

    Modem(int brokerPort) throws IOException {
        this.brokerPort = brokerPort;
        new Thread(this::serve).start();
    }

    /** Returns the port that QEMU connects the UART to. */
    int port() {
        return listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }

    private void serve() {
        try (var accepted = listener.accept()) {
            uart = accepted;
            uart.setTcpNoDelay(true);
            try {
                uplink(new BufferedInputStream(uart.getInputStream()));
            } finally {
                broker.close();
            }
        } catch (IOException | InterruptedException e) {
            // The power was cut.
        }
    }

    private void uplink(InputStream device) throws IOException, InterruptedException {
        var data = new ByteArrayOutputStream();
        while (true) {
            int symbol = next(device);
            if (symbol != ESCAPE || (symbol = next(device)) == ESCAPE) {
                data.write(symbol);
            } else if (symbol == DIAL) {
                dial(device);
            } else {
                forward(data);
                broker.close();
                downlink.join();
                signal(HANG_UP);
            }
            if (device.available() == 0) {
                forward(data);
            }
        }
    }

    private static int next(InputStream device) throws IOException {
        int symbol = device.read();
        if (symbol < 0) {
            throw new EOFException();
        }
        return symbol;
    }

    private void dial(InputStream device) throws IOException {
        var address = new StringBuilder();
        for (int symbol; (symbol = next(device)) != 0; ) {
            address.append((char) symbol);
        }
        if (!address.toString().equals(LOOPBACK.getHostAddress() + ":" + brokerPort)) {
            signal(ENDED);
            return;
        }
        broker = new Socket(LOOPBACK, brokerPort);
        broker.setTcpNoDelay(true);
        var responses = broker.getInputStream();
        signal(CONNECTED);
        downlink = new Thread(() -> downlink(responses));
        downlink.start();
    }

    private void forward(ByteArrayOutputStream data) {
        try {
            data.writeTo(broker.getOutputStream());
        } catch (IOException e) {
            // The connection has ended, and the downlink reports that.
        }
        data.reset();
    }

    private void downlink(InputStream responses) {
        var bytes = new byte[4096];
        try {
            try {
                for (int size; (size = responses.read(bytes)) > 0; ) {
                    var escaped = new ByteArrayOutputStream();
                    for (int i = 0; i < size; i++) {
                        if (bytes[i] == (byte) ESCAPE) {
                            escaped.write(ESCAPE);
                        }
                        escaped.write(bytes[i]);
                    }
                    escaped.writeTo(uart.getOutputStream());
                }
            } finally {
                signal(ENDED);
            }
        } catch (IOException e) {
            // One side has hung up, or the power was cut.
        }
    }

    private void signal(int signal) throws IOException {
        uart.getOutputStream().write(new byte[] {(byte) ESCAPE, (byte) signal});
    }
}
