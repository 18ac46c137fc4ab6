//! The versions that clients and servers use of a message that has grown.

use super::*;
use kafka_codec::frame::RequestIds;
use kafka_codec::session::{BufferedSession, Session};
use kafka_codec::{AsMessage, Result};

/// Returns a session with a broker that has all versions.
fn session([incoming, outgoing]: &mut [[u8; 128]; 2]) -> BufferedSession<'_, 4> {
    let mut session = Session::new(128);
    session.versions_mut().set(SiteRequest::SCHEMA.api_key, 0, 5);
    BufferedSession::new(session, None, incoming, outgoing)
}

fn chosen_version<'a>(request: &impl AsMessage<'a, Message: Request<'a>>) -> Result<i16> {
    let mut buffers = [[0xa5; 128]; 2];
    let mut kafka = session(&mut buffers);
    let _sent = kafka.submit(request)?;
    Ok(RequestIds::of(&kafka.unsent()[4..])?.api_version)
}

#[test]
fn sessions_choose_a_released_version() {
    assert_eq!(chosen_version(&SiteRequest::default()), Ok(2));
    assert_eq!(
        chosen_version(&compose!(SiteRequest {
            owner: "me",
            nodes: [compose!(Node { zone: "" })]
        })),
        Ok(2)
    );
}

#[test]
fn sessions_do_not_drop_an_ignorable_late_field() {
    let composed = compose!(SiteRequest { nodes: [compose!(Node { zone: "east" })] });
    let bytes = encode_to_vec(|out| V4.encode(composed.clone(), out)).unwrap();
    let decoded = SiteRequest::decode(4, &bytes).unwrap();
    let node = decoded.nodes.get(0).unwrap();
    let mut all = SiteRequest::default().all();
    all.leader = node;
    for (result, field) in [
        (chosen_version(&composed), Node::zone.id()),
        (chosen_version(&decoded), Node::zone.id()),
        (chosen_version(&Zones::decode(4, &bytes).unwrap()), Node::zone.id()),
        (chosen_version(&compose!(SiteRequest { nodes: [node.all()] })), Node::zone.id()),
        (chosen_version(&compose!(SiteRequest { leader: &node.all() })), SiteRequest::leader.id()),
        (chosen_version(&all), SiteRequest::leader.id()),
    ] {
        assert_eq!(
            result.map_err(|error| (error.kind, error.field)),
            Err((ErrorKind::NotInVersion, field))
        );
    }
}

#[test]
fn a_client_and_a_server_can_ask_for_a_later_version() {
    let mut buffers = [[0xa5; 128]; 2];
    let mut kafka = session(&mut buffers);
    let sent = kafka.submit_pinned(V4, SiteRequest::decode(4, GROWN).unwrap()).unwrap();
    let request = kafka.unsent().to_vec();
    kafka.sent(request.len());

    let refused = frame::decode_request_with(&request[4..], |_| Some(SiteRequest::API));
    assert_eq!(refused.unwrap_err().kind, ErrorKind::UnsupportedVersion { version: 4 });
    let request =
        frame::decode_request_with(&request[4..], |_| Some(SiteRequest::LATEST_API)).unwrap();
    assert_eq!(request.body, GROWN);

    let mut response = SiteResponse::default().all();
    response.error_message = "no";
    let len = request.respond(&response, kafka.space()).unwrap().len();
    kafka.received(len);
    assert_eq!(kafka.receive(sent).unwrap().unwrap().all().error_message, "no");
}
