//! Callers that were written for the bounds of the releases, `Request` and `Message`, still compile and get the same types.

use super::server::Server;
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::session::Sent;
use kafka_codec::{ApiKey, AsyncConnection, Connection, Message, Request};

fn call<'a, 'r, Q: Request<'a>>(
    kafka: &'r mut Connection<'_, Server>,
    request: &Q,
) -> Q::Response<'r> {
    let _: Sent<Q::Response<'static>> = kafka.session_mut().submit(request).unwrap();
    let _: Sent<Q::Response<'static>> = kafka.send(request).unwrap();
    kafka.call(request).unwrap()
}

#[expect(dead_code, reason = "only has to compile")]
async fn call_async<'a, 'r, Q: Request<'a>, T>(
    kafka: &'r mut AsyncConnection<'_, T>,
    request: &Q,
) -> Q::Response<'r>
where
    T: embedded_io_async::Read + embedded_io_async::Write,
{
    let _: Sent<Q::Response<'static>> = kafka.send::<Q>(request).await.unwrap();
    kafka.call(request).await.unwrap()
}

fn len<'a, B: Message<'a>>(request: &B) -> usize {
    frame::request_len(&RequestHeader::of(&B::SCHEMA, 0, 0, None), request).unwrap()
}

#[test]
fn generic_callers_and_explicit_types_work() {
    let mut kafka = Server::new([(ApiKey::HEARTBEAT, 0..=4)]).connect();
    kafka.negotiate().unwrap();
    let boxed = Box::new(HeartbeatRequest::default());
    assert_eq!(call(&mut kafka, &*boxed), HeartbeatResponse::default());
    kafka.call::<HeartbeatRequest<'_>>(&boxed).unwrap();
    kafka.call::<HeartbeatRequest<'_>>(&Default::default()).unwrap();
    assert_eq!((kafka.io_mut().requests.len(), len(&*boxed)), (5, 22));
}
