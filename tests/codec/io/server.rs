//! A server on the other end of a transport, which lists the APIs that a test chooses and records all requests.

use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::sasl_handshake::SaslHandshakeResponse;
use kafka_codec::frame::{self, Frame, RequestHeader};
use kafka_codec::schema::ApiSchema;
use kafka_codec::{ApiKey, Array, Connection, Result, encode_to_vec};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::ops::RangeInclusive;

/// Writes the response to a request, and returns the size of its frame.
type Respond = fn(&Frame<'_, RequestHeader<'_>>, &mut [u8]) -> Result<usize>;

pub(super) struct Server {
    apis: Vec<ApiVersion<'static>>,
    /// Finds the APIs that Kafka does not have.
    pub(super) find: fn(ApiKey) -> Option<ApiSchema>,
    pub(super) respond: Respond,
    /// The key, the version and the body of each request other than ApiVersions.
    pub(super) requests: Vec<(ApiKey, i16, Vec<u8>)>,
    pub(super) negotiations: usize,
    inbox: Vec<u8>,
    outbox: VecDeque<u8>,
}

impl Server {
    /// Returns a server whose responses have only defaults.
    pub(super) fn new(apis: impl IntoIterator<Item = (ApiKey, RangeInclusive<i16>)>) -> Self {
        Self {
            apis: apis
                .into_iter()
                .map(|(api_key, versions)| ApiVersion::new(api_key, versions))
                .collect(),
            find: |_| None,
            respond: |request, buffer| Ok(request.respond_with(buffer, |_| Ok(()))?.len()),
            requests: Vec::new(),
            negotiations: 0,
            inbox: Vec::new(),
            outbox: VecDeque::new(),
        }
    }

    /// Returns a connection with an incoming buffer of 64 bytes.
    pub(super) fn connect(self) -> Connection<'static, Self> {
        Connection::new(self, "test", vec![0; 64].leak(), vec![0; 1_024].leak())
    }

    fn serve(&mut self, frame: &[u8]) {
        let find = |api_key| (self.find)(api_key).or(kafka_codec::api::find_api(api_key));
        let request = frame::decode_request_with(frame, find).expect("is a request");
        let api_key = ApiKey(request.header.request_api_key);
        let response = encode_to_vec(|buffer| match api_key {
            ApiKey::API_VERSIONS => {
                let response =
                    ApiVersionsResponse { api_keys: Array::from(&self.apis), ..Default::default() };
                Ok(request.respond(&response, buffer)?.len())
            }
            ApiKey::SASL_HANDSHAKE => {
                Ok(request.respond(&SaslHandshakeResponse::default(), buffer)?.len())
            }
            _ => (self.respond)(&request, buffer),
        });
        self.outbox.extend(response.expect("is a response"));
        match api_key {
            ApiKey::API_VERSIONS => self.negotiations += 1,
            _ => self.requests.push((api_key, request.version, request.body.to_vec())),
        }
    }
}

impl embedded_io::ErrorType for Server {
    type Error = Infallible;
}

impl embedded_io::Read for Server {
    fn read(&mut self, buffer: &mut [u8]) -> std::result::Result<usize, Infallible> {
        Ok(std::io::Read::read(&mut self.outbox, buffer).unwrap())
    }
}

impl embedded_io::Write for Server {
    fn write(&mut self, bytes: &[u8]) -> std::result::Result<usize, Infallible> {
        let inbox = [std::mem::take(&mut self.inbox).as_slice(), bytes].concat();
        let mut rest = inbox.as_slice();
        while let Some(frame) = frame::next(&mut rest, 1 << 20).expect("has a size") {
            self.serve(frame);
        }
        self.inbox = rest.to_vec();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::result::Result<(), Infallible> {
        Ok(())
    }
}

/// Returns the kind of an error that is not one of the transport.
pub(super) fn kind<T>(
    result: kafka_codec::session::io::Result<T, Infallible>,
) -> Option<kafka_codec::ErrorKind> {
    result.err().map(|kafka_codec::session::io::Error::Kafka(error)| error.kind)
}
