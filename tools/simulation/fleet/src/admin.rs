//! Requests that do not go through the client under test.

pub(crate) mod log;
pub(crate) mod quota;
pub(crate) mod topic;

use crate::cluster::{Cluster, wait_for};
use kafka_codec::Message;
use kafka_codec::api::incremental_alter_configs::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse,
};
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::frame::{self, RequestHeader};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// A connection that sends only the requests that it is given, in the versions that it is given.
pub(crate) struct Socket {
    stream: TcpStream,
    frame: Vec<u8>,
}

impl Socket {
    pub(crate) fn open(address: &str) -> Self {
        let stream = connect(address).unwrap_or_else(|error| panic!("{address}: {error}"));
        Self { stream, frame: Vec::new() }
    }

    pub(crate) fn call<'r, 's, R: Message<'r>, A: Message<'s>>(
        &'s mut self,
        version: i16,
        request: &R,
    ) -> A {
        let header = RequestHeader::of(&R::SCHEMA, version, 0, Some("fleet"));
        self.frame.resize(frame::request_len(&header, request).expect("is valid"), 0);
        let bytes = frame::encode_request(&header, request, &mut self.frame).expect("fits");
        self.stream.write_all(bytes).expect("the broker takes a request");
        self.frame = read_frame(&mut self.stream).expect("the broker responds");
        let response = frame::decode_response(&A::SCHEMA, version, &self.frame[4..]);
        response.and_then(|response| response.decode()).expect("is a valid response")
    }
}

pub(crate) fn connect(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    Ok(stream)
}

/// Reads a response, with its size.
pub(crate) fn read_frame(stream: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut size = [0; 4];
    stream.read_exact(&mut size)?;
    let mut frame = vec![0; 4 + u32::from_be_bytes(size) as usize];
    frame[..4].copy_from_slice(&size);
    stream.read_exact(&mut frame[4..])?;
    Ok(frame)
}

/// Waits until each broker hands out producer ids, which a new one does not at first.
pub(crate) fn warm_up(cluster: &Cluster) {
    for broker in &cluster.brokers {
        let mut socket = Socket::open(&broker.address);
        wait_for("a producer id", || {
            let given: InitProducerIdResponse<'_> =
                socket.call(4, &InitProducerIdRequest::idempotent());
            (given.error_code == 0).then_some(())
        });
    }
}

/// The owner of a setting.
pub(crate) enum Resource<'a> {
    AllBrokers,
    Topic(&'a str),
}

pub(crate) fn configure(cluster: &Cluster, resource: Resource<'_>, name: &str, value: &str) {
    let (resource_type, resource_name) = match resource {
        Resource::AllBrokers => (4, ""),
        Resource::Topic(name) => (2, name),
    };
    let configs = [AlterableConfig { name, value: Some(value), ..Default::default() }];
    let configs = (&configs).into();
    let resources =
        [AlterConfigsResource { resource_type, resource_name, configs, ..Default::default() }];
    let request =
        IncrementalAlterConfigsRequest { resources: (&resources).into(), ..Default::default() };
    let mut socket = Socket::open(cluster.address());
    let response: IncrementalAlterConfigsResponse<'_> = socket.call(1, &request);
    assert!(response.responses.iter().all(|result| result.error_code == 0), "{response:?}");
}
