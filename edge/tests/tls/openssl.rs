//! Clients against a server of OpenSSL 4: with its defaults, and with the setting of `docs/clients/connecting.md`.

use crate::client::{BROKER, HOST, fault};
use crate::matrix::Loopback;
use crate::server::Pki;
use embedded_io_async::{Read, Write};
use futures_lite::future::block_on;
use kafka_edge::TlsFault::UnknownGroupOrScheme;
use kafka_edge::tls::{MAX_RECORD_LEN, P256, PrivateKey, Settings};
use kafka_edge::{Cause, Connect, Tls, TlsFault, host};
use rand_core::OsRng;
use std::io::{BufRead, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

/// An `s_server`, which sends each line back in reverse.
struct OpenSsl {
    process: Child,
    port: u16,
}

impl OpenSsl {
    /// Starts a server with this `openssl.cnf`, which asks for a client certificate if `asks` is set.
    fn start(pki: &Pki, config: &str, asks: bool) -> Self {
        std::fs::write(pki.directory().join("openssl.cnf"), config).unwrap();
        let arguments =
            "s_server -rev -accept 127.0.0.1:0 -cert broker.pem -key broker.key -CAfile root.pem";
        let mut command = Command::new("openssl-4");
        command.args(arguments.split(' ')).args(if asks { &["-verify", "1"][..] } else { &[] });
        command.current_dir(pki.directory()).env("OPENSSL_CONF", "openssl.cnf");
        let mut process = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut lines = BufReader::new(process.stdout.as_mut().unwrap()).lines();
        let port =
            lines.find_map(|line| line.unwrap().strip_prefix("ACCEPT 127.0.0.1:")?.parse().ok());
        Self { process, port: port.expect("the server listens") }
    }

    fn echo(&self, mut network: impl Connect<Error = Cause>) -> Option<TlsFault> {
        network.set_unix_time(crate::unix_ms());
        fault(block_on(async {
            let mut connection = network.connect(HOST, self.port).await?;
            let mut reply = [0; 5];
            connection.write_all(b"ping\n").await.unwrap();
            connection.flush().await.unwrap();
            connection.read_exact(&mut reply).await.unwrap();
            assert_eq!(&reply, b"gnip\n");
            Ok(())
        }))
    }
}

impl Drop for OpenSsl {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

#[test]
#[ignore = "needs OpenSSL 4: tools/conformance/tls/test"]
fn devices_name_the_defaults_of_openssl_4_and_connect_with_the_documented_setting() {
    let pki = Pki::new(&format!("{BROKER}; issue device P-256 root DNS:device"));
    let (root, certificate) = (pki.read("root.der"), pki.read("device.der"));
    let (roots, mut key) =
        ([root.as_slice()], PrivateKey::from_der(&pki.read("device.key.der")).unwrap());
    let (_, guide) =
        include_str!("../../../docs/clients/connecting.md").split_once("```ini\n").unwrap();
    let (documented, _) = guide.split_once("```").unwrap();
    let (only_groups, _) = documented.split_once("ClientSignatureAlgorithms").unwrap();
    for (config, asks, expected) in [
        ("", false, Some(UnknownGroupOrScheme)),
        (only_groups, false, None),
        (only_groups, true, Some(UnknownGroupOrScheme)),
        (documented, true, None),
    ] {
        let server = OpenSsl::start(&pki, config, asks);
        let (mut incoming, mut outgoing) = ([0; MAX_RECORD_LEN], [0; 1_024]);
        let settings = Settings::new(&roots, &[P256]).unwrap();
        let settings = settings.client_certificate(&certificate, &mut key).unwrap();
        let network = Tls::with_settings(Loopback, settings, OsRng, &mut incoming, &mut outgoing);
        assert_eq!(server.echo(network), expected, "{config}, {asks}");
        let network =
            Tls::with_authority(Loopback, &root, OsRng, &mut incoming[..2_304], &mut outgoing);
        assert_eq!(server.echo(network), expected, "{config}, {asks}");

        let tls = host::Tls::with_authorities(&pki.read("root.pem")).unwrap();
        let mut stream =
            tls.connect(HOST, TcpStream::connect(("127.0.0.1", server.port)).unwrap()).unwrap();
        let mut reply = [0; 5];
        stream.write_all(b"ping\n").and_then(|()| stream.flush()).unwrap();
        stream.read_exact(&mut reply).unwrap();
        assert_eq!(&reply, b"gnip\n", "hosts connect in any case");
    }
}
