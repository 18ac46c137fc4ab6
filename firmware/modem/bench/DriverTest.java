import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * Checks how the driver sets up a new modem, and how long it waits for a slow one. The delays pass in virtual time.
 *
 * <p>The arguments are the device "slow" for the host, the program of calls.c, the CA's certificate, the broker's
 * PLAINTEXT address, and the port of its SASL_SSL listener.
 */
final class DriverTest {
    private static final int PATIENCE_MS = 30_000;

    private final Path device, calls;
    private final Link.Network network;
    private boolean hasFailed;

    public static void main(String[] arguments) throws Exception {
        Topics.create(arguments[3], "slow");
        var test = new DriverTest(arguments);
        test.run();
        Trial.require(!test.hasFailed, "the driver has failed a test");
        System.out.println("The device waits 150 s to connect and 50 s for data, within the caller's timeout.");
    }

    private DriverTest(String[] arguments) throws Exception {
        device = Path.of(arguments[0]);
        calls = Path.of(arguments[1]);
        network = Link.Network.trusting(Path.of(arguments[2]), Integer.parseInt(arguments[4]));
    }

    private void run() throws Exception {
        // The driver sets the APN and routes the notices, where the modem has that setting.
        expectCalls("done:", 20, Modem.Delays.NONE);
        var modem = modem(Modem.Delays.NONE);
        modem.lacksRouting = true;
        expectCalls("done:", 20, modem);

        // The driver uses its allowances.
        expectCalls("done:", 240, new Modem.Delays(149, 0, 0));
        expectCalls("done:", 240, new Modem.Delays(0, 49, 0));
        expectCalls("done:", 240, new Modem.Delays(0, 0, 49));

        // The driver gives up after its allowances.
        expectCalls("offline: connect", 240, new Modem.Delays(155, 0, 0));
        expectCalls("offline: write", 240, new Modem.Delays(0, 55, 0));
        expectCalls("offline: read", 240, new Modem.Delays(0, 0, 55));

        // The driver gives up after the caller's timeout.
        expectCalls("offline: connect", 20, new Modem.Delays(22, 0, 0));
        expectCalls("offline: write", 20, new Modem.Delays(0, 22, 0));
        expectCalls("offline: read", 20, new Modem.Delays(0, 0, 22));

        // The device's own timeouts leave room for the allowances.
        expect("done: 2 delivered", device, Map.of(), modem(new Modem.Delays(149, 49, 49)));
    }

    private Modem modem(Modem.Delays delays) {
        var modem = new Modem(network, new Random(0));
        modem.delays = delays;
        return modem;
    }

    private void expectCalls(String wanted, int timeoutS, Modem.Delays delays) throws Exception {
        expectCalls(wanted, timeoutS, modem(delays));
    }

    private void expectCalls(String wanted, int timeoutS, Modem modem) throws Exception {
        expect(wanted, calls, Map.of("TIMEOUT_MS", Integer.toString(1000 * timeoutS)), modem);
    }

    private void expect(String wanted, Path program, Map<String, String> environment, Modem modem) throws Exception {
        var host = new HostDevice(program, Flash.erased(Path.of("slow.flash")).file(), null, environment);
        try {
            var outcome = awaitOutcome(host, modem);
            if (!outcome.startsWith(wanted)) {
                System.out.printf("%s with %s and %s: \"%s\" in place of \"%s\"%n",
                        program, environment, modem.delays, outcome, wanted);
                hasFailed = true;
            }
        } finally {
            host.kill();
        }
    }

    /** Connects the program to the modem, and returns the line with which it ends its first wake. */
    private static String awaitOutcome(Device host, Modem modem) throws Exception {
        for (long start = Trial.now(); Trial.now() - start < PATIENCE_MS; LockSupport.parkNanos(500_000)) {
            for (var line : host.readLog()) {
                if (!line.matches("started|stored .*")) {
                    return line;
                }
            }
            for (byte symbol : host.receive()) {
                modem.accept(symbol);
            }
            modem.poll();
            host.send(modem.output, modem.output.size());
        }
        return "no outcome";
    }
}
