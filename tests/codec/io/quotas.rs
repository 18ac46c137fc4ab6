//! A connection's `throttle_time_ms` is that of the last response, however the program reads it.

use super::server::Server;
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::produce::{ProduceRequest, ProduceResponse};
use kafka_codec::session::throttle_field;
use kafka_codec::{ApiKey, Connection, Message};

kafka_codec::capture! {
    struct Code: HeartbeatResponse { error_code: i16 }
    struct Time: HeartbeatResponse { throttle_time_ms: i32 }
    #[derive(Default)]
    struct Nothing: ProduceResponse {}
}

type Kafka = Connection<'static, Server>;

/// Heartbeat has the time in its first field, and Produce in its last.
const WAYS: [fn(&mut Kafka); 6] = [
    |kafka| _ = kafka.call(&HeartbeatRequest::default()).unwrap(),
    |kafka| _ = kafka.call_owned(&HeartbeatRequest::default()).unwrap(),
    |kafka| {
        let sent = kafka.send(&HeartbeatRequest::default()).unwrap();
        super::walk(kafka, sent, |_| Ok(())).unwrap();
    },
    |kafka| {
        let sent = kafka.send(&HeartbeatRequest::default()).unwrap();
        assert_eq!(kafka.capture::<Code>(sent).unwrap().error_code, 0);
    },
    |kafka| {
        let sent = kafka.send(&HeartbeatRequest::default()).unwrap();
        let time_ms = kafka.capture::<Time>(sent).unwrap().throttle_time_ms;
        assert_eq!(time_ms as u32, kafka.throttle_time_ms());
    },
    |kafka| {
        let sent = kafka.send(&ProduceRequest { acks: -1, ..Default::default() }).unwrap();
        kafka.capture_into(sent, &mut Nothing::default()).unwrap();
    },
];

fn throttled() -> Kafka {
    let mut server = Server::new([(ApiKey::HEARTBEAT, 0..=4), (ApiKey::PRODUCE, 3..=12)]);
    server.respond = |request, buffer| {
        let field = throttle_field(ApiKey(request.header.request_api_key)).unwrap();
        let frame = request.respond_with(buffer, |response| match request.version {
            0 => Ok(()),
            _ => response.put(field, 77),
        });
        Ok(frame?.len())
    };
    server.connect()
}

#[test]
fn each_way_to_read_sets_the_time() {
    for (number, read) in WAYS.into_iter().enumerate() {
        let kafka = &mut throttled();
        read(kafka);
        assert_eq!(kafka.throttle_time_ms(), 77, "{number}");
    }
}

#[test]
fn a_response_without_the_field_ends_the_time() {
    for (number, read) in WAYS[..5].iter().enumerate() {
        let kafka = &mut throttled();
        WAYS[0](kafka);
        kafka.versions_mut().set(HeartbeatRequest::SCHEMA.api_key, 0, 0);
        read(kafka);
        assert_eq!(kafka.throttle_time_ms(), 0, "{number}");
    }
}
