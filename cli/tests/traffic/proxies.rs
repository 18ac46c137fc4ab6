//! Connections that begin with the PROXY header of a load balancer.

use super::wire::{self, CLIENT, Connection, Format};
use super::{Read, expected, read, session, talk};
use kafka_codec_cli::traffic::without_proxy_header;

const BALANCER: &str = "10.0.0.1:50000";

/// Returns headers, each with the address that the client has after it.
fn headers() -> Vec<(Vec<u8>, &'static str)> {
    let binary = |command: u8, family: u8, fields: &[&[u8]]| {
        let fields = fields.concat();
        let len = (fields.len() as u16).to_be_bytes();
        [&b"\r\n\r\n\0\r\nQUIT\n"[..], &[command, family], &len, &fields].concat()
    };
    let (v4, ports) = ([192, 0, 2, 7, 10, 0, 0, 2], [0xa0, 0x28, 0x23, 0x84]);
    let v6 = |address: &str| address.parse::<std::net::Ipv6Addr>().unwrap().octets();
    let padding = [&[4, 0, 60][..], &[0; 60]].concat();
    vec![
        (b"PROXY TCP4 192.0.2.7 10.0.0.2 41000 9092\r\n".to_vec(), "192.0.2.7:41000"),
        (b"PROXY TCP6 2001:db8::7 fd00::2 41000 9092\r\n".to_vec(), "[2001:db8::7]:41000"),
        (b"PROXY UNKNOWN\r\n".to_vec(), BALANCER),
        (b"PROXY UNKNOWN ::7 ::2 41000 9092\r\n".to_vec(), BALANCER),
        (binary(0x21, 0x11, &[&v4, &ports]), "192.0.2.7:41000"),
        (binary(0x21, 0x11, &[&v4, &ports, &padding]), "192.0.2.7:41000"),
        (binary(0x21, 0x21, &[&v6("2001:db8::7"), &v6("::2"), &ports]), "[2001:db8::7]:41000"),
        (binary(0x21, 0x21, &[&v6("::ffff:192.0.2.7"), &v6("::2"), &ports]), "192.0.2.7:41000"),
        (binary(0x21, 0x31, &[&[b'/'; 216]]), BALANCER),
        (binary(0x20, 0, &[]), BALANCER),
        (binary(0x20, 0x11, &[&v4, &ports]), BALANCER),
    ]
}

fn open() -> Connection {
    Connection::open(BALANCER, "10.0.0.2:9092", [7, 9])
}

/// Reads a connection with its handshake and without, and with the broker's port given and not.
fn readings(connection: &Connection) -> impl Iterator<Item = Read> {
    [(0, &[][..]), (0, &[9_092]), (3, &[]), (3, &[9_092])].into_iter().map(|(start, ports)| {
        read(&wire::capture(&connection.segments[start..], Format::default()), ports, 1 << 20)
    })
}

#[test]
fn messages_follow_the_header_and_come_from_its_address() {
    let session = &session()[..2];
    let sent = expected(session);
    for (header, address) in headers() {
        for size in [1, 13, header.len(), 1_400] {
            let mut connection = open();
            let first = ([&header[..], &session[0].0].concat(), session[0].1.clone());
            talk(&mut connection, &[first], size);
            talk(&mut connection, &session[1..], 1_400);
            for read in readings(&connection) {
                assert_eq!((&read.messages, &read.notices), (&sent, &vec![]), "{header:?} {size}");
                assert!(read.addresses.iter().all(|found| found.to_string() == address));
                let ip = read.addresses[0].ip();
                assert!(read.summary.contains(&format!(" {ip} ")), "{}", read.summary);
            }
        }
    }
}

#[test]
fn a_health_check_is_no_other_protocol() {
    for (header, _) in headers() {
        let mut connection = open();
        connection.send(CLIENT, &header, 1_400);
        connection.close();
        for read in readings(&connection) {
            assert_eq!((read.lines.as_str(), read.totals), ("", Default::default()));
        }
    }
}

#[test]
fn other_protocols_can_follow_the_header() {
    let tls = b"\x16\x03\x01\x02\0\x01\0\x01\xfc\x03\x03";
    for (header, _) in headers() {
        for (after, counts) in [(&tls[..], (1, 0)), (b"POST / HTTP/1.1\r\n\r\n", (0, 1))] {
            for size in [header.len(), 1_400] {
                let mut connection = open();
                connection.send(CLIENT, &[&header, after].concat(), size);
                for read in readings(&connection) {
                    assert_eq!((read.totals.tls, read.totals.foreign), counts);
                }
            }
        }
    }
}

#[test]
fn a_header_that_is_cut_hides_no_messages() {
    let session = [session().remove(0)];
    let mut connection = open();
    connection.send(CLIENT, &headers()[5].0, 1_400);
    talk(&mut connection, &session, 1_400);
    let capture =
        wire::capture(&connection.segments, Format { snap_len: 128, ..Format::default() });
    assert_eq!(read(&capture, &[], 1 << 20).messages, expected(&session));
}

#[test]
fn only_complete_headers_have_a_length() {
    for (header, _) in headers() {
        assert_eq!(without_proxy_header(&[&header[..], b"\0\0\0\n"].concat()), b"\0\0\0\n");
        assert!((0..header.len()).all(|len| without_proxy_header(&header[..len]).len() == len));
    }
    for other in
        [&[b"PROXY ", &[b'a'; 200][..], b"\r\n"].concat()[..], b"\r\n\r\n\0\r\nQUIT\n\x31\0\0\0"]
    {
        assert_eq!(without_proxy_header(other), other);
    }
}
