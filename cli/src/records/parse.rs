//! Reads records from JSON, in the form in which they are printed in messages.

use crate::{json, write};
use anyhow::{Context as _, Result, bail, ensure};
use kafka_codec::record::{
    BatchBuilder, BatchOptions, Compression, Headers, LegacyBuilder, LegacyMessage, LegacyOptions,
    Record, RecordBatch, RecordBatchMut, RecordHeader, TimestampType,
};
use serde::Deserialize;
use serde_json::Value as Json;
use std::mem::take;
use std::ops::Deref;

/// Encodes batches from an array of records. A record with the member `batch` begins a new batch. An element with the
/// member `base64` stands for its bytes.
///
/// # Errors
/// If an element has an unknown member or a value that does not fit.
pub fn parse(elements: &[Json]) -> Result<Vec<u8>> {
    let (mut parser, mut bytes) = (Parser::default(), Vec::new());
    for json in elements {
        bytes.extend(parser.add(json)?);
    }
    bytes.extend(parser.end_batch()?);
    Ok(bytes)
}

/// Encodes batches as [`parse`] does, from one element after another.
#[derive(Default)]
pub struct Parser {
    /// The number of elements so far.
    count: u64,
    /// The properties of the batch that has begun.
    properties: Properties,
    /// The records of that batch.
    records: Vec<Element>,
}

impl Parser {
    /// Adds an element. Returns the bytes that are complete, which are none until a batch ends.
    ///
    /// # Errors
    /// If the element has an unknown member or a value that does not fit, or ends a batch that cannot be encoded.
    pub fn add(&mut self, json: &Json) -> Result<Vec<u8>> {
        let index = self.count;
        self.count += 1;
        let place = || format!("[{index}]");
        if json.get("base64").is_some() {
            let raw = json::payload(json).with_context(place)?;
            return Ok([self.end_batch()?, raw].concat());
        }
        let mut record = Element::deserialize(json).with_context(place)?;
        let mut bytes = Vec::new();
        if let Some(properties) = record.batch.take() {
            bytes = self.end_batch()?;
            self.properties = *properties;
        }
        self.records.push(record);
        Ok(bytes)
    }

    /// Returns the bytes of the batch that has begun, if there is one.
    ///
    /// # Errors
    /// If its records do not fit its properties.
    pub fn end_batch(&mut self) -> Result<Vec<u8>> {
        let (properties, records) = (take(&mut self.properties), take(&mut self.records));
        if records.is_empty() { Ok(Vec::new()) } else { batch(&properties, &records) }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Element {
    /// If it is missing, the record follows the last one.
    offset: Option<i64>,
    timestamp: Option<i64>,
    key: Option<Payload>,
    value: Option<Payload>,
    #[serde(default)]
    headers: Vec<Header>,
    batch: Option<Box<Properties>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    key: Payload,
    value: Option<Payload>,
}

/// The bytes of a key or value.
#[derive(Deserialize)]
#[serde(try_from = "Json")]
struct Payload(Vec<u8>);

impl Deref for Payload {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl TryFrom<Json> for Payload {
    type Error = anyhow::Error;

    fn try_from(json: Json) -> Result<Self> {
        match json {
            Json::String(text) => Ok(Self(text.into())),
            json => json::payload(&json).map(Self),
        }
    }
}

/// The properties of a batch that do not follow from its records.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
struct Properties {
    magic: Option<i8>,
    base_offset: Option<i64>,
    last_offset: Option<i64>,
    partition_leader_epoch: Option<i32>,
    producer_id: Option<i64>,
    producer_epoch: Option<i16>,
    base_sequence: Option<i32>,
    compression: Option<String>,
    is_transactional: bool,
    is_control: bool,
    log_append_time: Option<i64>,
    delete_horizon: Option<i64>,
}

impl Properties {
    fn compression(&self) -> Result<Compression> {
        let Some(name) = &self.compression else { return Ok(Compression::None) };
        let codec = (0..=4).map(Compression::from_id).find(|codec| codec.to_string() == *name);
        codec.with_context(|| format!("compression: {name} is not known"))
    }
}

fn batch(properties: &Properties, elements: &[Element]) -> Result<Vec<u8>> {
    let headers: Vec<Vec<RecordHeader<'_>>> = elements.iter().map(headers).collect();
    let mut next = properties.base_offset.unwrap_or(0);
    let records: Vec<Record<'_>> = elements
        .iter()
        .zip(&headers)
        .map(|(element, headers)| {
            let offset = element.offset.unwrap_or(next);
            next = offset.saturating_add(1);
            Record {
                offset,
                timestamp: element.timestamp.unwrap_or(-1),
                key: element.key.as_deref(),
                value: element.value.as_deref(),
                headers: Headers::Items(headers),
                ..Record::default()
            }
        })
        .collect();
    match properties.magic {
        None | Some(2) => new_batch(properties, &records),
        Some(magic @ (0 | 1)) => messages(magic, properties, &records),
        Some(magic) => bail!("magic: there is no format {magic}"),
    }
}

fn headers(element: &Element) -> Vec<RecordHeader<'_>> {
    let headers = element.headers.iter();
    headers.map(|Header { key, value }| RecordHeader { key, value: value.as_deref() }).collect()
}

fn new_batch(properties: &Properties, records: &[Record<'_>]) -> Result<Vec<u8>> {
    let default = BatchOptions::default();
    let first = records.first().map_or(0, |record| record.offset);
    let options = BatchOptions {
        base_offset: properties.base_offset.unwrap_or(first),
        partition_leader_epoch: properties
            .partition_leader_epoch
            .unwrap_or(default.partition_leader_epoch),
        producer_id: properties.producer_id.unwrap_or(default.producer_id),
        producer_epoch: properties.producer_epoch.unwrap_or(default.producer_epoch),
        base_sequence: properties.base_sequence.unwrap_or(default.base_sequence),
        transactional: properties.is_transactional,
        control: properties.is_control,
        log_append_time: properties.log_append_time,
        delete_horizon: properties.delete_horizon,
    };
    let mut plain = write::to_vec(1 << 12, |buffer| {
        let mut builder = BatchBuilder::new(buffer, options)?;
        records.iter().try_for_each(|record| builder.append_with_offset(record))?;
        Ok(builder.finish())
    })?;
    if let Some(last) = properties.last_offset {
        ensure!(
            last >= RecordBatch::decode(&plain)?.last_offset(),
            "lastOffset: a record comes after {last}"
        );
        let delta = last.checked_sub(options.base_offset).and_then(|delta| delta.try_into().ok());
        let delta = delta.context("lastOffset: too far from the base offset")?;
        RecordBatchMut::decode(&mut plain)?.set_last_offset_delta(delta).update_crc();
    }
    match properties.compression()? {
        Compression::None => Ok(plain),
        codec => {
            let batch = RecordBatch::decode(&plain)?.without_crc_checks();
            Ok(write::to_vec(plain.len(), |buffer| batch.compress_into(codec, buffer))?)
        }
    }
}

/// Encodes messages of magic 0 or 1.
fn messages(magic: i8, properties: &Properties, records: &[Record<'_>]) -> Result<Vec<u8>> {
    ensure!(properties.last_offset.is_none(), "lastOffset: only with magic 2");
    let codec = properties.compression()?;
    let is_packed = codec != Compression::None;
    let (Some(first), Some(last)) = (records.first(), records.last()) else { return Ok(vec![]) };
    let timestamp_type = match properties.log_append_time {
        Some(_) => TimestampType::LogAppendTime,
        None => TimestampType::CreateTime,
    };
    ensure!(!is_packed || properties.log_append_time.is_none(), "logAppendTime: not if compressed");
    let options = LegacyOptions { magic, base_offset: first.offset, timestamp_type };
    // In compressed messages of magic 1, offsets are relative.
    let base = if is_packed && magic == 1 { first.offset } else { 0 };
    let plain = write::to_vec(1 << 12, |buffer| {
        let mut builder = LegacyBuilder::new(buffer, options)?;
        for record in records {
            builder.append_with_offset(&Record { offset: record.offset - base, ..*record })?;
        }
        Ok(builder.finish())
    })?;
    if !is_packed {
        return Ok(plain);
    }
    Ok(write::to_vec(plain.len() + 64, |buffer| {
        LegacyMessage::compress_messages(&plain, last.offset, codec, buffer)
    })?)
}
