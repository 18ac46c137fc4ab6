//! Connections that have to work.

use crate::{address, anonymous, connector, deliver_at, deliver_to, host, identified, port, run};
use kafka_edge::{Event, Login, Options, Record, Start};

#[test]
fn both_versions_work_with_either_of_two_roots() {
    for listener in ["ec12", "ec13", "rsa12", "rsa13"] {
        assert_eq!(deliver_to(listener, anonymous()), Ok(()), "{listener}");
    }
    assert_eq!(deliver_to("ec13", anonymous().require_tls_1_3()), Ok(()));
}

#[test]
fn client_certificates_work_with_their_intermediate() {
    for listener in ["mutual12", "mutual13"] {
        for client in ["rsa-client", "ec-client"] {
            assert_eq!(deliver_to(listener, identified(client)), Ok(()), "{listener} {client}");
        }
    }
}

#[test]
fn late_names_long_names_and_ip_addresses_match() {
    let long = format!("b-1.{}test", "long-name.".repeat(10));
    for name in ["broker-20.test", &long, "127.0.0.1"] {
        let address = format!("{name}:{}", port("ec13"));
        let result = deliver_at(host::unix_ms(), Options::new(&address), connector(anonymous()));
        assert_eq!(result, Ok(()), "{name}");
    }
}

#[test]
fn sasl_works_over_tls() {
    let address = format!("SASL_{}", address("sasl"));
    let options =
        Options::new(&address).sasl(Login::scram_sha512("alice", "alice-secret", [7; 16]));
    assert_eq!(deliver_at(host::unix_ms(), options, connector(anonymous())), Ok(()));
}

#[test]
fn requests_and_responses_span_several_records() {
    let value: Vec<u8> = (0..40_000_u32).map(|index| (index % 251) as u8).collect();
    for listener in ["rsa12", "rsa13"] {
        let address = address(listener);
        let options = Options::new(&address).fetch_max_bytes(50_000);
        run(options, connector(anonymous()), async |kafka| {
            kafka.set_time(host::unix_ms());
            kafka.send(listener, Record::new(&value)).await.unwrap();
            assert_eq!(kafka.flush().await.delivered, 1);
            let mut buffer = vec![0; 50_000];
            let mut consumer = kafka.subscribe(listener, Start::Oldest).unwrap();
            loop {
                match consumer.poll(&mut buffer).await {
                    Event::Assigned { .. } => {}
                    Event::Record(record) => break assert!(record.value == value, "{listener}"),
                    _ => panic!("{listener}: not the whole record"),
                }
            }
        });
    }
}
