import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Checks that the imitation is as strict as the trial assumes. The arguments are the certificates of the broker's CA and
 * of another one, and the port of the broker's SASL_SSL listener.
 */
final class ModemTest {
    private static final String SET_APN = "AT+QICSGP=1,1,\"internet\",\"\",\"\",0";
    private static final List<String> SETUP = List.of(
            "AT+QIACT=1", "AT+QSSLCFG=\"sslversion\",0,3",
            "AT+QSSLCFG=\"seclevel\",0,1", "AT+QSSLCFG=\"ignorelocaltime\",0,0", "AT+QSSLCFG=\"checkhost\",0,1",
            "AT+QSSLCFG=\"sni\",0,1", "AT+QSSLCFG=\"cacert\",0,\"ca.pem\"");

    public static void main(String[] arguments) throws Exception {
        int port = Integer.parseInt(arguments[2]);
        var network = Link.Network.trusting(Path.of(arguments[0]), port);
        var open = "AT+QSSLOPEN=1,0,0,\"localhost\",%d,0".formatted(port);

        expect("+QSSLOPEN: 0,0", network, open);
        expect("+QSSLOPEN: 0,566", Link.Network.trusting(Path.of(arguments[1]), port), open);
        expect("+QSSLOPEN: 0,566", new Link.Network(0, network.tls()), open);
        expect("\r\n> ", network, open, "AT+QSSLSEND=0,1460");
        expect("+QSSLRECV: 0", network, open, "AT+QSSLRECV=0,1500");
        expect("ERROR", network, "AT+QSSLSEND=0,1");

        expect("out of range", network, "AT+QSSLSEND=0,1461");
        expect("out of range", network, "AT+QSSLRECV=0,1501");
        expect("out of range", network, "AT+QSSLRECV=0,0");
        expect("out of range", network, "AT+QSSLCFG=\"seclevel\",0,3");
        expect("does not know", network, "AT+QSSLREAD=0,1");
        expect("cannot be activated", network, "AT+QIACT=1");
        expect("without an active context", network, "AT+QIDEACT=1", open);
        expect("without AT+QSSLCLOSE", network, open, open);
        expect("opened with only", network, "AT+QSSLCFG=\"checkhost\",0,0", open);
        expect("opened with only", network, "AT+QSSLCLOSE=0,1", open);
        simRegistersOnlyWithApn(network);
        noticesArriveOnlyOnceRouted(network, open);
        System.out.println("The imitation rejects another CA, and commands beyond the manual's limits.");
    }

    private static void simRegistersOnlyWithApn(Link.Network network) throws InterruptedException {
        var modem = new Modem(network, new Random(0));
        respond(modem, "");
        Thread.sleep(2 * Modem.SEARCH_MS);
        Trial.require(respond(modem, "AT+CEREG?").contains("+CEREG: 0,2"), "the SIM registers without an APN");
    }

    private static void noticesArriveOnlyOnceRouted(Link.Network network, String open) throws InterruptedException {
        for (var port : List.of("", "usbat", "uart1")) {
            var modem = setUp(network);
            respond(modem, port.isEmpty() ? "" : "AT+QURCCFG=\"urcport\",\"%s\"".formatted(port));
            respond(modem, open);
            respond(modem, "AT+QSSLSEND=0,4");
            // The broker closes the connection at a request of a negative size.
            var output = respond(modem, "\u00ff".repeat(4));
            for (long deadline = Trial.now() + 60_000; modem.isConnected(); Thread.sleep(1)) {
                Trial.require(Trial.now() < deadline, "the broker keeps the connection open");
                modem.poll();
            }
            output += respond(modem, "");
            Trial.require(output.contains("+QSSLURC") == port.equals("uart1"),
                    "with the port \"%s\", the UART gets %s", port, output);
        }
    }

    private static Modem setUp(Link.Network network) throws InterruptedException {
        var modem = new Modem(network, new Random(0));
        // The modem discards its input until it has started.
        respond(modem, "");
        respond(modem, SET_APN);
        Thread.sleep(Modem.SEARCH_MS + 1);
        for (var command : SETUP) {
            respond(modem, command);
        }
        return modem;
    }

    /** Sends the commands to a modem that is set up, and requires {@code wanted} in the last response or violation. */
    private static void expect(String wanted, Link.Network network, String... commands) throws InterruptedException {
        var modem = setUp(network);
        var all = new ArrayList<>(List.of(commands));
        var last = all.remove(all.size() - 1);
        for (var command : all) {
            respond(modem, command);
        }
        String response;
        try {
            response = respond(modem, last);
        } catch (Modem.Violation e) {
            response = e.getMessage();
        }
        Trial.require(response.contains(wanted), "the response to %s lacks \"%s\": %s", last, wanted, response);
    }

    private static String respond(Modem modem, String command) throws InterruptedException {
        for (byte symbol : (command + "\r").getBytes(ISO_8859_1)) {
            modem.accept(symbol);
        }
        for (long deadline = Trial.now() + 60_000; modem.isBusy(); modem.poll()) {
            Trial.require(Trial.now() < deadline, "the modem stays busy after %s", command);
            Thread.sleep(1);
        }
        var response = new StringBuilder();
        while (!modem.output.isEmpty()) {
            response.append((char) modem.output.remove().value());
        }
        return response.toString();
    }
}
