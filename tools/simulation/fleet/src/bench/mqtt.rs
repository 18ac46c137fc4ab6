//! The same wake with MQTT 3.1.1.

use crate::bench::table::{Budget, Table};
use crate::device::modem::Cost;
use crate::device::reading;
use crate::device::socket::Meter;
use crate::device::tls::Security;
use mqtt_proto::v3::{Connack, Connect, ConnectReturnCode, Packet, Publish};
use mqtt_proto::{Pid, QosPid};
use std::io::{Read, Write};

/// `ports` are those of mosquitto on loopback, without and with a password.
pub(super) fn measure(table: &mut Table, ports: [u16; 2]) {
    for (level, qos) in [(1, QosPid::Level1(Pid::default())), (2, QosPid::Level2(Pid::default()))] {
        for (port, has_password) in ports.into_iter().zip([false, true]) {
            let name = format!("MQTT QoS {level}{}", if has_password { ", password" } else { "" });
            table.wake(&name, &wake(port, None, qos, has_password, false), Budget::None);
        }
        let name = format!("MQTT QoS {level}, PUBLISH sent with CONNECT");
        table.wake(&name, &wake(ports[0], None, qos, false, true), Budget::None);
    }
}

/// Returns the cost of QoS 1 with a password.
pub(super) fn over_tls(port: u16, security: Security) -> Cost {
    wake(port, Some(security), QosPid::Level1(Pid::default()), true, false)
}

fn wake(
    port: u16,
    security: Option<Security>,
    qos: QosPid,
    has_password: bool,
    is_pipelined: bool,
) -> Cost {
    let connect_packet = Packet::Connect(Connect {
        username: has_password.then(|| "alice".into()),
        password: has_password.then(|| "alice-secret".into()),
        // The same length as the Kafka client's default id.
        ..Connect::new("kafka-edge".into(), 60)
    });
    let topic = "readings".try_into().expect("is a valid name");
    let publish = Packet::Publish(Publish::new(qos, topic, reading(0, 0).into()));
    let pid = Pid::default();
    let accepted = Packet::Connack(Connack::new(false, ConnectReturnCode::Accepted));
    let mut exchanges = vec![(connect_packet, accepted)];
    match qos {
        QosPid::Level2(_) => exchanges
            .extend([(publish, Packet::Pubrec(pid)), (Packet::Pubrel(pid), Packet::Pubcomp(pid))]),
        _ => exchanges.push((publish, Packet::Puback(pid))),
    }

    let meter = Meter::default();
    let mut stream = match security {
        Some(security) => security.open(&meter, "localhost", port),
        None => Box::new(meter.open("127.0.0.1", port).expect("mosquitto runs")),
    };
    let (first, rest) = exchanges.split_at(1 + usize::from(is_pipelined));
    for round_trip in [first].into_iter().chain(rest.chunks(1)) {
        for (request, _) in round_trip {
            let bytes = request.encode().expect("is valid");
            stream.write_all(bytes.as_ref()).expect("mosquitto takes a packet");
        }
        for (_, expected) in round_trip {
            let mut bytes = vec![0; expected.encode_len().expect("is valid")];
            stream.read_exact(&mut bytes).expect("mosquitto responds");
            assert_eq!(Packet::decode(&bytes).expect("is a packet").as_ref(), Some(expected));
        }
    }
    meter.cost()
}
