//! Fills in the missing fields of a request whose default in Kafka does not do what the user wants.

use anyhow::{Result, ensure};
use kafka_codec::ApiKey;
use serde_json::{Map, Value as Json};

/// Fills in the body of a request. `now` is the present time in milliseconds since 1970. A body of the wrong shape is left to
/// the parser, which names the fault.
///
/// # Errors
/// If the request could create a topic, and this version cannot prevent that.
pub(super) fn fill_in(api_key: ApiKey, version: i16, now: u64, body: &mut Json) -> Result<()> {
    let Some(fields) = body.as_object_mut() else { return Ok(()) };
    if let (ApiKey::METADATA, 1..) | (ApiKey::OFFSET_FETCH, 2..=7) = (api_key, version) {
        // Null asks for all topics. This list has no preset, and Kafka's default is an empty one.
        fields.entry("topics").or_insert(Json::Null);
    }
    match api_key {
        ApiKey::METADATA => forbid_creation(version, fields)?,
        ApiKey::PRODUCE => set_timestamps(now, fields),
        _ => {}
    }
    Ok(())
}

/// Keeps a Metadata request from creating topics, unless the user has allowed that.
fn forbid_creation(version: i16, request: &mut Map<String, Json>) -> Result<()> {
    const FIELD: &str = "allowAutoTopicCreation";
    /// The first version with that field. Older ones always allow it.
    const SINCE: i16 = 4;
    let is_forbidden = *request.entry(FIELD).or_insert(false.into()) == false;
    if is_forbidden && version < SINCE {
        ensure!(
            objects(request, "topics").next().is_none(),
            "in version {version} of Metadata, the broker can create a topic whose name is misspelt\n\
             help: use version {SINCE} or newer, leave out `topics` to list all, or set `{FIELD}` to `true`"
        );
        request.remove(FIELD);
    }
    Ok(())
}

/// Sets the missing timestamps in a Produce request. Batches in base64 stay as they are.
fn set_timestamps(now: u64, request: &mut Map<String, Json>) {
    let partitions = objects(request, "topicData").flat_map(|it| objects(it, "partitionData"));
    for record in partitions.flat_map(|partition| objects(partition, "records")) {
        if !record.contains_key("base64") && record.get("timestamp").is_none_or(Json::is_null) {
            record.insert("timestamp".to_owned(), now.into());
        }
    }
}

/// Returns the objects in the array `name` of `parent`.
fn objects<'j>(
    parent: &'j mut Map<String, Json>,
    name: &'static str,
) -> impl Iterator<Item = &'j mut Map<String, Json>> {
    let elements = parent.get_mut(name).and_then(Json::as_array_mut);
    elements.into_iter().flatten().filter_map(Json::as_object_mut)
}
