//! A connection sends a full capture from an outgoing buffer of `MAX_FRAME_LEN` bytes plus the client id.

use super::CLIENT_ID;
use super::full::Full;
use super::kafka::Settings;
use kafka_codec::api::alter_configs::AlterConfigsResponse;
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::capture::MaxLen;
use kafka_codec::frame::{ResponseHeader, SIZE, encode_response};
use kafka_codec::session::io::Error;
use kafka_codec::{ApiKey, Connection};
use std::convert::Infallible;

/// Responds to ApiVersions, and to AlterConfigs in one version.
#[derive(Default)]
struct Broker {
    version: i16,
    /// The size of each frame that has arrived.
    sizes: Vec<usize>,
    responses: Vec<u8>,
}

impl embedded_io::ErrorType for Broker {
    type Error = Infallible;
}

impl embedded_io::Write for Broker {
    fn write(&mut self, frame: &[u8]) -> Result<usize, Infallible> {
        let [k0, k1, v0, v1, i0, i1, i2, i3, ..] = frame[SIZE.end..] else {
            panic!("a part of a frame")
        };
        let correlation_id = i32::from_be_bytes([i0, i1, i2, i3]);
        let header = ResponseHeader { correlation_id, ..Default::default() };
        let (version, mut buffer) = (i16::from_be_bytes([v0, v1]), [0; 64]);
        let response = if i16::from_be_bytes([k0, k1]) == ApiKey::API_VERSIONS.0 {
            let api_key = ApiKey::ALTER_CONFIGS.0;
            let apis = [ApiVersion { api_key, max_version: self.version, ..Default::default() }];
            let body = ApiVersionsResponse { api_keys: (&apis).into(), ..Default::default() };
            encode_response(version, &header, &body, &mut buffer)
        } else {
            encode_response(version, &header, &AlterConfigsResponse::default(), &mut buffer)
        };
        self.responses.extend(response.unwrap());
        self.sizes.push(frame.len());
        Ok(frame.len())
    }

    fn flush(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}

impl embedded_io::Read for Broker {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Infallible> {
        let len = buffer.len().min(self.responses.len());
        buffer[..len].copy_from_slice(self.responses.drain(..len).as_slice());
        Ok(len)
    }
}

/// Negotiates, sends two full requests without waiting, and calls with a third. Returns the sizes of the frames.
fn exchange(version: i16, outgoing: &mut [u8]) -> Result<Vec<usize>, Error<Infallible>> {
    let (broker, mut incoming) = (Broker { version, ..Broker::default() }, [0; 64]);
    let mut kafka = Connection::new(broker, CLIENT_ID, &mut incoming, outgoing);
    let settings = Settings::full(version as u8);
    let _first = kafka.send(&settings)?;
    let _second = kafka.send(&settings)?;
    kafka.call(&settings)?;
    Ok(kafka.into_parts().0.sizes)
}

#[test]
fn the_outgoing_buffer_needs_the_frame_and_the_client_id() {
    let mut outgoing = [0; Settings::MAX_FRAME_LEN + CLIENT_ID.len()];
    let mut filled = 0;
    for version in 0..=2 {
        let sizes = exchange(version, &mut outgoing).unwrap();
        assert_eq!(sizes.len(), 4);
        if sizes[1..] == [outgoing.len(); 3] {
            assert!(exchange(version, &mut outgoing[1..]).is_err());
            filled += 1;
        }
    }
    assert!(filled > 0);
}

/// The documentation of `MaxLen` promises this size.
#[test]
fn negotiation_needs_less_than_64_bytes_and_the_client_id() {
    let sizes = exchange(2, &mut [0; 2_000]).unwrap();
    assert!(sizes[0] < 64 + CLIENT_ID.len(), "{sizes:?}");
}
