import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** One TLS 1.2 connection of the modem. It opens and receives in a thread of its own. */
final class Link {
    enum State { OPENING, FAILED, OPEN, ENDED }

    /** The only place that the modem can reach: a port on loopback, with the name {@code localhost}. */
    record Network(int port, SSLContext tls) {
        static Network trusting(Path ca, int port) throws IOException, GeneralSecurityException {
            var roots = KeyStore.getInstance(KeyStore.getDefaultType());
            roots.load(null, null);
            try (var file = Files.newInputStream(ca)) {
                roots.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(file));
            }
            var trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(roots);
            var tls = SSLContext.getInstance("TLSv1.2");
            tls.init(null, trust.getTrustManagers(), null);
            return new Network(port, tls);
        }
    }

    private static final String HOST = "localhost";
    /** The best of the manual's cipher suites. */
    private static final String SUITE = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

    final Queue<byte[]> received = new ConcurrentLinkedQueue<>();
    volatile State state = State.OPENING;

    private final Socket tcp = new Socket();
    private volatile SSLSocket tls;

    Link(Network network, String host, int port) {
        if (host.equals(HOST) && port == network.port) {
            var thread = new Thread(() -> run(network));
            thread.setDaemon(true);
            thread.start();
        } else {
            state = State.FAILED;
        }
    }

    void send(byte[] bytes) {
        try {
            tls.getOutputStream().write(bytes);
        } catch (IOException e) {
            // The connection has ended, and the thread reports that.
        }
    }

    void close() {
        try {
            tcp.close();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void run(Network network) {
        try (tcp) {
            tcp.setTcpNoDelay(true);
            tcp.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), network.port));
            tls = (SSLSocket) network.tls.getSocketFactory().createSocket(tcp, HOST, network.port, true);
            var parameters = tls.getSSLParameters();
            parameters.setCipherSuites(new String[] {SUITE});
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            parameters.setServerNames(List.of(new SNIHostName(HOST)));
            tls.setSSLParameters(parameters);
            tls.startHandshake();
            state = State.OPEN;
            var buffer = new byte[4096];
            for (int size; (size = tls.getInputStream().read(buffer)) > 0; ) {
                received.add(Arrays.copyOf(buffer, size));
            }
        } catch (IOException e) {
            // The state tells the modem.
        }
        state = state == State.OPENING ? State.FAILED : State.ENDED;
    }
}
