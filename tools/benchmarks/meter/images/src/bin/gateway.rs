//! Passes a Produce request and its response through a gateway with a filter. The flash stands in for the client's socket, and
//! has the request. The input is as long as the request, and the output is the response.
#![no_std]
#![no_main]

use board::{Flash, Socket};
use embedded_io::{Read, Write};
use embedded_storage::nor_flash::ReadNorFlash;
use kafka_codec::api::{fetch::FetchRequest, metadata::MetadataRequest, produce::ProduceRequest};
use kafka_codec::gateway::Gateway;
use kafka_codec::schema::ApiSchema;
use kafka_codec::{ApiKey, Request};

board::entry!(|input| {
    let mut buffer = [0; 4_096];
    let mut gateway = Gateway::new(find, "gateway.plant.example", &mut buffer)
        .only_topics(&|topic| !topic.starts_with("__"));
    board::count(|| {
        Flash.read(0, gateway.requests.space().get_mut(..input.len())?).ok()?;
        gateway.requests.received(input.len());
        advance(&mut gateway)?;
        while !gateway.requests.output().is_empty() {
            let len = Socket.write(gateway.requests.output()).ok()?;
            gateway.requests.sent(len);
            advance(&mut gateway)?;
        }

        let len = Socket.read(gateway.responses.space()).ok()?;
        gateway.responses.received(len);
        advance(&mut gateway)?;
        while let bytes @ [_, ..] = gateway.responses.output() {
            board::output(bytes);
            let len = bytes.len();
            gateway.responses.sent(len);
            advance(&mut gateway)?;
        }
        Some(())
    })
});

fn find(key: ApiKey) -> Option<ApiSchema> {
    let apis = [ProduceRequest::API, FetchRequest::API, MetadataRequest::API];
    apis.into_iter().find(|api| api.request.api_key == key)
}

/// Lets the gateway work, and shortens the timeout of each Produce request.
fn advance(gateway: &mut Gateway<'_>) -> Option<()> {
    let shorten = |timeout: i32| timeout.min(5_000).into();
    let result = gateway.advance(
        |_, _, _| Some(19_000),
        |event| Ok(event.get(ProduceRequest::timeout_ms).map(shorten)),
    );
    result.ok().map(drop)
}
