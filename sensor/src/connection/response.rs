//! Reads responses of any size as field events, and keeps the few fields that matter.

use super::request::{API_VERSIONS, AUTHENTICATE, Api, HANDSHAKE, Versions};
use super::{Connection, Input, Reader, Step};
use crate::outbox::{Log, Outbox, RecordSet, Search};
use crate::party::MISSING_TOPIC;
use crate::status::Cause;
use crate::store::{TopicId, fingerprint};
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::fetch::{FetchResponse, PartitionData};
use kafka_codec::api::init_producer_id::InitProducerIdResponse;
use kafka_codec::api::list_offsets::{ListOffsetsPartitionResponse, ListOffsetsResponse};
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::produce::{
    BatchIndexAndErrorMessage, PartitionProduceResponse, ProduceResponse,
};
use kafka_codec::api::sasl_authenticate::SaslAuthenticateResponse;
use kafka_codec::api::sasl_handshake::SaslHandshakeResponse;
use kafka_codec::frame::FrameDecoder;
use kafka_codec::record::hash_key;
use kafka_codec::schema::MessageSchema;
use kafka_codec::session::client_rules::ClusterKind;
use kafka_codec::{ApiKey, Decoder, ErrorCode, EventKind, Message};

/// The size above which a frame is taken for another protocol. An alert of TLS or a reply of HTTP is far above it.
const MAX_FRAME_LEN: u32 = 100 << 20;
/// The error until a response names one. A response without the partition is no acknowledgement.
const NO_PARTITION: i16 = ErrorCode::UnknownServerError.code();

/// The position in a response.
pub(super) struct Framing {
    frame: FrameDecoder,
    has_correlation_id: bool,
    body: Option<Decoder>,
}

impl Framing {
    pub(super) fn new() -> Self {
        Self { frame: FrameDecoder::new(MAX_FRAME_LEN), has_correlation_id: false, body: None }
    }
}

/// The fields of a response, as far as it has arrived.
#[repr(C)] // For the same reason as `Store`.
pub(crate) struct Response {
    /// The API key, the broker or the partition that the next fields belong to.
    pub(super) subject: i32,
    min_version: i16,

    pub(super) error: i16,
    pub(super) throttle_ms: u32,
    pub(super) versions: Versions,
    /// An offset or a producer id.
    pub(super) number: i64,
    /// The timestamp that the broker names for the batch, or -1.
    pub(super) append_time: i64,
    pub(super) epoch: i16,
    pub(super) cluster_kind: ClusterKind,
    pub(super) cluster: u32,
    pub(super) topic_id: TopicId,
    /// The device's partition, and its leader if the topic has it.
    pub(super) partition: Option<u32>,
    pub(super) leader: Option<i32>,
    /// The broker that is next to be asked if the commands have a lower leader epoch than before.
    pub(super) witness: Option<i32>,
    pub(super) port: u16,
    /// The length of the host name or the challenge in the buffer.
    pub(super) text_len: usize,
    /// The records of the batch that the broker has named as invalid.
    pub(super) at_fault: RecordSet,
    pub(super) search: Search,
}

impl Response {
    #[inline(never)] // A new connection and each next response share it.
    pub(super) fn new() -> Self {
        Self {
            search: Search::new(),
            subject: -1,
            min_version: 0,
            error: NO_PARTITION,
            throttle_ms: 0,
            versions: Versions::UNSUPPORTED,
            number: -1,
            epoch: 0,
            append_time: -1,
            cluster: 0,
            cluster_kind: ClusterKind::default(),
            topic_id: TopicId::default(),
            partition: None,
            leader: None,
            witness: None,
            port: 0,
            text_len: 0,
            at_fault: RecordSet::default(),
        }
    }

    /// Returns `true` if a quota has made the broker leave the partition out of a Fetch response.
    pub(super) const fn is_withheld(&self) -> bool {
        self.throttle_ms > 0 && self.error == NO_PARTITION
    }

    /// Returns the log that a Metadata response names.
    pub(super) fn log(&self) -> Result<Log, Cause> {
        let partition = self.partition.filter(|_| self.leader.is_some());
        let partition = partition.ok_or(MISSING_TOPIC)?;
        Ok(Log { cluster: self.cluster, topic_id: self.topic_id, partition })
    }

    /// Returns `true` if Metadata has named a leader for the partition.
    pub(super) fn has_leader(&self) -> bool {
        self.leader.is_some_and(|leader| leader >= 0)
    }
}

impl Connection {
    /// Reads a part of the response to `step`. Returns `None` at its end or at a refusal of SASL, or else what to do instead.
    /// There is a `reader` if the response is for it.
    pub(super) fn decode<F: NorFlash>(
        &mut self,
        step: Step,
        outbox: &mut Outbox<'_, F>,
        mut reader: Option<&mut (dyn Reader + '_)>,
        input: &mut &[u8],
        buffer: &mut [u8],
    ) -> Result<Option<Input>, Cause> {
        let (schema, version) = self.schema(step, outbox, reader.as_deref());
        let (framing, response) = (&mut self.framing, &mut self.response);
        let malformed = |_| Cause::Malformed;
        if !framing.has_correlation_id {
            match framing.frame.front(input).map_err(malformed)? {
                None => return Ok(Some(Input::Incomplete)),
                Some(id) if id == self.received => framing.has_correlation_id = true,
                Some(_) => return Err(Cause::Malformed),
            }
        }
        let decoder = match &mut framing.body {
            Some(decoder) => decoder,
            None => {
                let header_version = schema.header_version(version).ok_or(Cause::Malformed)?;
                let Some(len) = framing.frame.header(input, header_version).map_err(malformed)?
                else {
                    return Ok(Some(Input::Incomplete));
                };
                framing.body.insert(Decoder::new(schema, version, len).map_err(malformed)?)
            }
        };
        let old_leader = match &reader {
            Some(reader) => reader.route().node_id,
            None => outbox.store.route().node_id,
        };
        while let Some(event) = decoder.next(input).map_err(malformed)? {
            use EventKind::*;
            // A field is a number that is unique only within its message.
            match (step, event.kind) {
                (Step::Versions, I16(ApiVersion::api_key, key)) => response.subject = key.into(),
                (Step::Versions, I16(ApiVersion::min_version, min)) => response.min_version = min,
                (Step::Versions, I16(ApiVersion::max_version, max)) => {
                    response.versions.offer(
                        ApiKey(response.subject as i16),
                        response.min_version,
                        max,
                    );
                }

                (
                    Step::Metadata,
                    I32(
                        MetadataResponseBroker::node_id
                        | MetadataResponsePartition::partition_index,
                        id,
                    ),
                ) => {
                    response.subject = id;
                }
                (
                    Step::Metadata,
                    Str(MetadataResponseBroker::host, _) | I32(MetadataResponseBroker::port, _),
                ) if response.subject != old_leader => {}
                (Step::Metadata, Str(MetadataResponseBroker::host, chunk))
                | (Step::Authenticate, Bytes(SaslAuthenticateResponse::auth_bytes, chunk)) => {
                    let start = if chunk.is_first { 0 } else { response.text_len };
                    response.text_len = start + chunk.bytes.len();
                    let text =
                        buffer.get_mut(start..response.text_len).ok_or(Cause::BufferTooSmall)?;
                    text.iter_mut().zip(chunk.bytes).for_each(|(to, from)| *to = *from);
                }
                (Step::Metadata, I32(MetadataResponseBroker::port, port)) => {
                    response.port = port as u16
                }
                (Step::Metadata, Str(MetadataResponse::cluster_id, chunk)) => {
                    response.cluster = fingerprint(response.cluster, chunk.bytes);
                    response.cluster_kind.read_cluster_id(chunk.bytes);
                }
                (Step::Metadata, Uuid(MetadataResponseTopic::topic_id, id)) => {
                    response.topic_id.bytes = id.0
                }
                (Step::Metadata, Array(field, count))
                    if field == MetadataResponseTopic::partitions =>
                {
                    let kept = outbox
                        .partition_in(response.cluster, &response.topic_id)
                        .filter(|index| *index < count);
                    let hashed = (hash_key(outbox.config.key) as u32).checked_rem(count);
                    response.partition =
                        outbox.config.partition.or(kept).or(hashed).filter(|index| *index < count);
                }
                (Step::Metadata, I32(MetadataResponsePartition::leader_id, leader))
                    if response.partition == Some(response.subject as u32) =>
                {
                    response.leader = Some(leader)
                }

                (Step::Fetch, Records(PartitionData::records, chunk)) => {
                    let is_within_limit = outbox.scan(&mut response.search, chunk.bytes);
                    if !is_within_limit && !chunk.is_last() {
                        return Ok(Some(Input::Leave));
                    }
                }

                (Step::Produce, I32(BatchIndexAndErrorMessage::batch_index, index)) => {
                    response.at_fault.insert(index as u32)
                }
                (Step::Produce, I64(PartitionProduceResponse::log_append_time_ms, time)) => {
                    response.append_time = time
                }

                (Step::ProducerId, I16(InitProducerIdResponse::producer_epoch, epoch)) => {
                    response.epoch = epoch
                }
                (Step::ProducerId, I64(InitProducerIdResponse::producer_id, number))
                | (
                    Step::HighWatermark | Step::LogEnd | Step::LogStart,
                    I64(ListOffsetsPartitionResponse::offset, number),
                )
                | (Step::Produce, I64(PartitionProduceResponse::base_offset, number)) => {
                    response.number = number
                }

                (Step::Handshake, I16(SaslHandshakeResponse::error_code, code))
                | (Step::Authenticate, I16(SaslAuthenticateResponse::error_code, code)) => {
                    response.error = code;
                    // A refusal ends the connection, and a fault in a later field must not hide it.
                    if code != 0 {
                        return Ok(None);
                    }
                }

                // A code of 0 for a whole Fetch must not replace `NO_PARTITION`, since the partition may still be missing.
                (Step::Versions, I16(ApiVersionsResponse::error_code, code))
                | (Step::Metadata, I16(MetadataResponseTopic::error_code, code))
                | (Step::ProducerId, I16(InitProducerIdResponse::error_code, code))
                | (
                    Step::HighWatermark | Step::LogEnd | Step::LogStart,
                    I16(ListOffsetsPartitionResponse::error_code, code),
                )
                | (Step::Fetch | Step::Commands, I16(FetchResponse::error_code, code @ 1..))
                | (Step::Fetch, I16(PartitionData::error_code, code))
                | (Step::Produce, I16(PartitionProduceResponse::error_code, code)) => {
                    response.error = code
                }

                (Step::Metadata, I32(MetadataResponse::throttle_time_ms, millis))
                | (Step::ProducerId, I32(InitProducerIdResponse::throttle_time_ms, millis))
                | (
                    Step::HighWatermark | Step::LogEnd | Step::LogStart,
                    I32(ListOffsetsResponse::throttle_time_ms, millis),
                )
                | (Step::Fetch | Step::Commands, I32(FetchResponse::throttle_time_ms, millis))
                | (Step::Produce, I32(ProduceResponse::throttle_time_ms, millis)) => {
                    response.throttle_ms = millis.max(0) as u32
                }
                _ => {}
            }
            if reader
                .as_mut()
                .is_some_and(|reader| !reader.handle(step, &event.kind, response, buffer))
            {
                return Ok(Some(Input::Leave));
            }
        }
        Ok((!decoder.is_done()).then_some(Input::Incomplete))
    }

    fn schema<F: NorFlash>(
        &self,
        step: Step,
        outbox: &Outbox<'_, F>,
        reader: Option<&dyn Reader>,
    ) -> (&'static MessageSchema, i16) {
        let version = |api| self.version(api).into();
        match step {
            Step::Versions => (&ApiVersionsResponse::SCHEMA, API_VERSIONS.version()),
            Step::Handshake => (&SaslHandshakeResponse::SCHEMA, HANDSHAKE.version()),
            Step::Authenticate => (&SaslAuthenticateResponse::SCHEMA, AUTHENTICATE.version()),
            Step::Metadata => (&MetadataResponse::SCHEMA, version(Api::Metadata)),
            Step::ProducerId => (&InitProducerIdResponse::SCHEMA, version(Api::InitProducerId)),
            Step::HighWatermark | Step::LogEnd | Step::LogStart => {
                (&ListOffsetsResponse::SCHEMA, version(Api::ListOffsets))
            }
            Step::Fetch | Step::Commands => {
                let for_commands = reader.map(|reader| reader.fetch_version(self).into());
                (&FetchResponse::SCHEMA, for_commands.unwrap_or_else(|| self.search_version()))
            }
            Step::Produce => (&ProduceResponse::SCHEMA, self.produce_version(outbox).into()),
        }
    }
}
