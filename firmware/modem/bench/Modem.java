import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An imitation of a BG95 with one TLS socket in buffer access mode. It keeps running when the device resets.
 *
 * <p>It throws a {@link Violation} at a command that it does not know, that exceeds the manual's limits or that comes out
 * of order, and at a connection without full verification. Now and then it fails as a modem may.
 *
 * <p>Its SIM registers only once the APN is set. Its notices about the socket and the context go to another port until
 * they are routed to the UART. A restart loses both settings.
 */
final class Modem {
    static final class Violation extends AssertionError {
        private static final long serialVersionUID = 1;

        Violation(String message) {
            super(message);
        }
    }

    enum Fault { REFUSED_OPEN, FULL_BUFFER, CLOSED_SOCKET, ENDED_CONTEXT, RESTART }

    /** The seconds that each connection takes to open, for its first send, and for its first fetch of received data. */
    record Delays(int open, int send, int fetch) {
        static final Delays NONE = new Delays(0, 0, 0);
    }

    /** A byte of output, which arrives no earlier than {@code delay} seconds after the device's last byte. */
    record Symbol(int delay, byte value) {}

    private enum Context { INACTIVE, ACTIVE, ENDED }

    /** The time from the setting of the APN to the registration. */
    static final int SEARCH_MS = 300;

    private static final int MAX_SEND = 1460, MAX_RECEIVE = 1500, ESCAPE = 0x1b;
    private static final Map<String, String> TLS_RANGES = Map.of(
            "sslversion", "[0-4]", "ciphersuite", "0XC02F|0XFFFF", "seclevel", "[0-2]", "ignorelocaltime", "[01]",
            "checkhost", "[01]", "sni", "[01]", "cacert", "\"[^\"]+\"");
    private static final Map<String, String> VERIFYING = Map.of(
            "sslversion", "3", "seclevel", "1", "ignorelocaltime", "0", "checkhost", "1", "sni", "1",
            "cacert", "\"ca.pem\"");
    private static final Map<String, Pattern> PATTERNS = new ConcurrentHashMap<>();

    /** The bytes that wait for the serial line. */
    final Queue<Symbol> output = new ArrayDeque<>();

    final Map<Fault, Integer> faults = new TreeMap<>();
    /** If this is {@code true}, one in about 25 openings and sends fails. */
    boolean isFaulty;
    /** If this is {@code true}, the modem rejects AT+QURCCFG, and sends all notices to the UART. */
    boolean lacksRouting;
    /** The number of connections that have been opened. */
    int connections;
    /** Only a {@link HostDevice} observes these delays, since they pass in its virtual time. */
    Delays delays = Delays.NONE;

    private final Link.Network network;
    private final Random random;
    private final StringBuilder input = new StringBuilder();
    private final StringBuilder buffer = new StringBuilder();
    private final Map<String, String> tls = new HashMap<>();
    private Matcher match;
    private boolean echoes, hasApn, routesNotices, hasSent, hasFetched;
    private Context context;
    private int successesLeft, faultCount;
    private long registeredAt;
    /** The delay of the next byte of output. */
    private int delay;
    /** The length of the payload that the modem waits for, or 0 in command mode. */
    private int payloadSize;
    /** The end of a slow command, before which the modem discards its input. */
    private Runnable pending;

    private long pendingAt;
    private Link link;
    /** The state of the link that the device has been told. */
    private Link.State reported;

    Modem(Link.Network network, Random random) {
        this.network = network;
        this.random = random;
        restart();
    }

    boolean isInCommand() {
        return payloadSize == 0 && input.indexOf("AT") >= 0;
    }

    boolean isInPayload() {
        return payloadSize > 0;
    }

    boolean isBusy() {
        return pending != null || (link != null && reported == Link.State.OPENING);
    }

    boolean isConnected() {
        return link != null && reported == Link.State.OPEN;
    }

    /** Takes a byte from the serial line. */
    void accept(byte symbol) {
        if (pending != null) {
            return;
        }
        if (echoes) {
            write(symbol);
        }
        input.append((char) (symbol & 0xff));
        if (payloadSize > 0) {
            if (input.length() == payloadSize) {
                payloadSize = 0;
                transmit(takeInput().getBytes(ISO_8859_1));
            }
        } else if (symbol == '\r') {
            var line = takeInput();
            // V.250 ignores what comes before the prefix.
            if (line.contains("AT")) {
                execute(line.substring(line.indexOf("AT"), line.length() - 1));
            }
        }
    }

    /** Reports what has happened since the last call. */
    void poll() {
        if (pending != null && Trial.now() >= pendingAt) {
            var action = pending;
            pending = null;
            action.run();
        }
        if (payloadSize == 0) {
            reportLink();
        }
    }

    private void reportLink() {
        if (link == null) {
            return;
        }
        // The data before an end must be in the buffer when that end is reported.
        var state = link.state;
        if (reported == Link.State.OPENING && state != Link.State.OPENING) {
            reported = state == Link.State.FAILED ? Link.State.FAILED : Link.State.OPEN;
            connections += reported == Link.State.OPEN ? 1 : 0;
            delay = delays.open;
            say("+QSSLOPEN: 0," + (reported == Link.State.OPEN ? 0 : 566));
        }
        for (byte[] bytes; reported == Link.State.OPEN && (bytes = link.received.poll()) != null; ) {
            if (buffer.isEmpty()) {
                announce("+QSSLURC: \"recv\",0");
            }
            buffer.append(new String(bytes, ISO_8859_1));
        }
        if (reported == Link.State.OPEN && state == Link.State.ENDED) {
            reported = state;
            announce("+QSSLURC: \"closed\",0");
        }
    }

    private void execute(String line) {
        // An unsolicited result code may come between a command and its response.
        reportLink();
        if (line.indexOf("AT+", 1) > 0 || line.indexOf(ESCAPE) >= 0) {
            // A reset has interrupted a command, and the next input has been appended to it.
            say("ERROR");
        } else if (matches(line, "ATE0")) {
            echoes = false;
            say("OK");
        } else if (matches(line, "AT\\+IFC\\?")) {
            say("+IFC: 2,2", "OK");
        } else if (matches(line, "AT\\+IFC=2,2")) {
            say("OK");
        } else if (matches(line, "AT\\+QURCCFG=\"urcport\",\"(usbat|usbmodem|uart1)\"")) {
            routesNotices = match.group(1).equals("uart1");
            say(lacksRouting ? "ERROR" : "OK");
        } else if (matches(line, "AT\\+(CEREG|CGREG)\\?")) {
            say("+%s: 0,%d".formatted(match.group(1), match.group(1).equals("CGREG") ? 0 : isRegistered() ? 5 : 2), "OK");
        } else if (!executeForContext(line) && !executeForSocket(line)) {
            throw new Violation("the modem does not know the command " + line);
        }
    }

    private boolean executeForContext(String line) {
        if (matches(line, "AT\\+QICSGP=1,1,\"[^\"]+\",\"[^\"]*\",\"[^\"]*\",[0-3]")) {
            registeredAt = hasApn ? registeredAt : Trial.now() + SEARCH_MS;
            hasApn = true;
            say("OK");
        } else if (matches(line, "AT\\+QIACT\\?")) {
            if (context == Context.ACTIVE) {
                say("+QIACT: 1,1,1,\"10.0.0.7\"");
            }
            say("OK");
        } else if (matches(line, "AT\\+QIACT=1")) {
            require(isRegistered() && context == Context.INACTIVE, "the context cannot be activated now");
            later(150, () -> {
                context = Context.ACTIVE;
                say("OK");
            });
        } else if (matches(line, "AT\\+QIDEACT=1")) {
            context = Context.INACTIVE;
            release();
            // No source promises OK without a network.
            later(40, () -> say(isRegistered() ? "OK" : "ERROR"));
        } else {
            return false;
        }
        return true;
    }

    private boolean executeForSocket(String line) {
        if (matches(line, "AT\\+QSSLCFG=\"(\\w+)\",0,(.+)")) {
            var range = TLS_RANGES.get(match.group(1));
            require(range != null && match.group(2).matches(range), "the setting is out of range: " + line);
            tls.put(match.group(1), match.group(2));
            say("OK");
        } else if (matches(line, "AT\\+QSSLOPEN=1,0,0,\"([^\"]+)\",(\\d{1,5}),0")) {
            open(match.group(1), number(2, 1, 65535));
        } else if (matches(line, "AT\\+QSSLSEND=0,(\\d{1,5})")) {
            int size = number(1, 1, MAX_SEND);
            if (isConnected()) {
                payloadSize = size;
                write("\r\n> ");
            } else {
                say("ERROR");
            }
        } else if (matches(line, "AT\\+QSSLRECV=0,(\\d{1,5})")) {
            int size = Math.min(number(1, 1, MAX_RECEIVE), buffer.length());
            if (link == null) {
                say("ERROR");
            } else {
                delay = hasFetched ? 0 : delays.fetch;
                hasFetched = true;
                say("+QSSLRECV: " + size + (size > 0 ? "\r\n" + buffer.substring(0, size) : ""), "OK");
                buffer.delete(0, size);
            }
        } else if (matches(line, "AT\\+QSSLCLOSE=0,(\\d{1,5})")) {
            number(1, 0, 65535);
            release();
            later(5, () -> say("OK"));
        } else {
            return false;
        }
        return true;
    }

    private void open(String host, int port) {
        require(link == null, "the socket is opened again without AT+QSSLCLOSE");
        require(context == Context.ACTIVE, "the socket is opened without an active context");
        require(tls.entrySet().containsAll(VERIFYING.entrySet()), "the socket is opened with only " + tls);
        say("OK");
        link = new Link(network, drawFault(true) == null ? host : "", port);
        reported = Link.State.OPENING;
        hasSent = hasFetched = false;
    }

    private void transmit(byte[] payload) {
        delay = hasSent ? 0 : delays.send;
        hasSent = true;
        var fault = drawFault(false);
        if (fault == Fault.FULL_BUFFER) {
            say("SEND FAIL");
            return;
        }
        link.send(payload);
        say("SEND OK");
        if (fault == null) {
            return;
        }
        // The request may arrive, but its response does not.
        if (fault == Fault.RESTART) {
            restart();
            return;
        }
        link.close();
        reported = Link.State.ENDED;
        announce("+QSSLURC: \"closed\",0");
        if (fault == Fault.ENDED_CONTEXT) {
            context = Context.ENDED;
            announce("+QIURC: \"pdpdeact\",1");
        }
    }

    /** Returns the fault of this opening or send, or null. The faults take turns, so that each run has all of them. */
    private Fault drawFault(boolean isOpening) {
        var fault = Fault.values()[faultCount % Fault.values().length];
        if (!isFaulty || --successesLeft > 0 || isOpening != (fault == Fault.REFUSED_OPEN)) {
            return null;
        }
        successesLeft = 10 + random.nextInt(30);
        faultCount++;
        faults.merge(fault, 1, Integer::sum);
        return fault;
    }

    private void restart() {
        release();
        echoes = true;
        hasApn = routesNotices = false;
        context = Context.INACTIVE;
        later(50, () -> say("RDY", "APP RDY"));
    }

    /** Closes the socket, which also releases the SSL context. */
    private void release() {
        if (link != null) {
            link.close();
        }
        link = null;
        buffer.setLength(0);
        tls.clear();
    }

    private boolean isRegistered() {
        return hasApn && Trial.now() >= registeredAt;
    }

    private void later(int maxMs, Runnable action) {
        pendingAt = Trial.now() + random.nextInt(maxMs + 1);
        pending = action;
    }

    private String takeInput() {
        var text = input.toString();
        input.setLength(0);
        return text;
    }

    private boolean matches(String line, String pattern) {
        match = PATTERNS.computeIfAbsent(pattern, Pattern::compile).matcher(line);
        return match.matches();
    }

    private int number(int group, int least, int most) {
        int number = Integer.parseInt(match.group(group));
        require(number >= least && number <= most, "a number is out of range: " + match.group());
        return number;
    }

    private static void require(boolean condition, String violation) {
        if (!condition) {
            throw new Violation(violation);
        }
    }

    private void announce(String notice) {
        if (routesNotices || lacksRouting) {
            say(notice);
        }
    }

    private void say(String... lines) {
        for (var line : lines) {
            write("\r\n" + line + "\r\n");
        }
    }

    private void write(String text) {
        for (byte symbol : text.getBytes(ISO_8859_1)) {
            write(symbol);
        }
    }

    private void write(byte symbol) {
        output.add(new Symbol(delay, symbol));
        delay = 0;
    }
}
