//! Trees of values, which are built from events and compared.

use anyhow::{Context as _, Result, bail};
use kafka_codec::schema::StructSchema;
use kafka_codec::{Decoder, Error, Event, EventKind};
use kafka_codec_cli::value::{NAN, Object, Value};
use kafka_codec_cli::{hex, json, names};
use serde_json::Value as Json;

/// Reads a complete message as a tree.
///
/// # Errors
/// The first fault. It is also an error if the decoder expects more bytes than there are.
pub(crate) fn read(decoder: &mut Decoder, bytes: &[u8]) -> Result<Option<Object>, Error> {
    let mut builder = Builder::default();
    let mut input = bytes;
    while let Some(event) = decoder.next(&mut input)? {
        builder.add(&event);
    }
    decoder.finish()?;
    Ok(builder.finish())
}

/// A structure or array that has not ended yet.
enum Open {
    Struct(Object),
    Array(Vec<Value>),
}

/// Builds the tree of a message from its events.
#[derive(Default)]
struct Builder {
    open: Vec<(u8, Open)>,
    /// The chunks so far of a string, bytes, records or a tagged field.
    part: Vec<u8>,
    done: Option<Object>,
}

impl Builder {
    /// Adds the next event. Ignores events that do not fit, which a decoder never returns.
    fn add(&mut self, event: &Event<'_, '_>) {
        let index = event.field().index();
        let value = match event.kind {
            EventKind::Struct(_) => {
                return self.open.push((index, Open::Struct(Object::default())));
            }
            EventKind::Array(..) => return self.open.push((index, Open::Array(Vec::new()))),
            EventKind::StructEnd(_) | EventKind::ArrayEnd(_) => match self.open.pop() {
                Some((_, Open::Array(array))) => Value::Array(array),
                Some((_, Open::Struct(object))) => Value::Struct(object),
                None => return,
            },
            EventKind::Null(_) => Value::Null,
            EventKind::Bool(_, value) => Value::Bool(value),
            EventKind::I8(_, n) => Value::Int(n.into()),
            EventKind::I16(_, n) => Value::Int(n.into()),
            EventKind::U16(_, n) => Value::Int(n.into()),
            EventKind::I32(_, n) => Value::Int(n.into()),
            EventKind::U32(_, n) => Value::Int(n.into()),
            EventKind::I64(_, n) => Value::Int(n),
            EventKind::F64(_, x) => Value::Float(x),
            EventKind::Uuid(_, uuid) => Value::Uuid(uuid.0),
            EventKind::Str(_, chunk)
            | EventKind::Bytes(_, chunk)
            | EventKind::Records(_, chunk)
            | EventKind::UnknownTaggedField(_, chunk) => {
                self.part.extend_from_slice(chunk.bytes);
                if !chunk.is_last() {
                    return;
                }
                let all = std::mem::take(&mut self.part);
                if let EventKind::UnknownTaggedField(tag, _) = event.kind {
                    if let Some((_, Open::Struct(object))) = self.open.last_mut() {
                        object.unknown_tagged_fields.push((tag, all));
                    }
                    return;
                }
                Value::Bytes(all)
            }
            EventKind::TaggedFields(_) | EventKind::Trailing(_) => return,
        };
        match (self.open.last_mut(), value) {
            (Some((_, Open::Struct(object))), value) => object.set(index, value),
            (Some((_, Open::Array(array))), value) => array.push(value),
            (None, Value::Struct(object)) => self.done = Some(object),
            (None, _) => {}
        }
    }

    /// Returns the message, or `None` if its last event has not been added.
    fn finish(self) -> Option<Object> {
        self.done
    }
}

/// Removes the unknown tagged fields, including those of inner structures.
pub(crate) fn drop_unknown_tags(object: &mut Object) {
    object.unknown_tagged_fields.clear();
    for value in object.fields.iter_mut().flat_map(|(_, value)| objects(value)) {
        drop_unknown_tags(value);
    }
}

/// Moves the unknown tagged fields of `from`, a tree of the same shape, to `to`.
pub(crate) fn move_unknown_tags(to: &mut Object, from: &mut Object) {
    to.unknown_tagged_fields.append(&mut from.unknown_tagged_fields);
    for ((_, to), (_, from)) in to.fields.iter_mut().zip(&mut from.fields) {
        for (to, from) in objects(to).zip(objects(from)) {
            move_unknown_tags(to, from);
        }
    }
}

/// Returns the structures that a value contains.
fn objects(value: &mut Value) -> impl Iterator<Item = &mut Object> {
    let values = match value {
        Value::Array(values) => values.as_mut_slice(),
        value => std::slice::from_mut(value),
    };
    values.iter_mut().filter_map(|value| match value {
        Value::Struct(object) => Some(object),
        _ => None,
    })
}

/// Replaces every NaN by the one that Java writes. Returns `true` if there was another one.
pub(crate) fn unify_nans(object: &mut Object) -> bool {
    object.fields.iter_mut().fold(false, |found, (_, value)| unify_nans_in(value) | found)
}

fn unify_nans_in(value: &mut Value) -> bool {
    match value {
        Value::Float(x) if x.is_nan() => {
            let is_other = x.to_bits() != NAN.to_bits();
            *x = NAN;
            is_other
        }
        Value::Array(values) => values.iter_mut().fold(false, |found, v| unify_nans_in(v) | found),
        Value::Struct(object) => unify_nans(object),
        _ => false,
    }
}

/// Returns the first difference between two trees: its path, such as `topics[2].name`, and both values.
pub(crate) fn difference(
    of: &'static StructSchema,
    left: &Object,
    right: &Object,
) -> Option<(String, String, String)> {
    let mut path = String::new();
    let (left, right) = object_difference(of, left, right, &mut path)?;
    Some((path, left, right))
}

type Sides = Option<(String, String)>;

fn object_difference(
    of: &'static StructSchema,
    a: &Object,
    b: &Object,
    path: &mut String,
) -> Sides {
    let start = path.len();
    for (index, field) in of.fields().iter().enumerate() {
        let index = index as u8;
        if start > 0 {
            path.push('.');
        }
        path.push_str(&names::json_name(of, index));
        match (a.get(index), b.get(index)) {
            (None, None) => {}
            (Some(a), Some(b)) => {
                if let Some(sides) = value_difference(of.child(field), a, b, path) {
                    return Some(sides);
                }
            }
            (a, b) => return Some((show(a), show(b))),
        }
        path.truncate(start);
    }
    if a.unknown_tagged_fields != b.unknown_tagged_fields {
        path.push_str(if start > 0 { ".unknownTags" } else { "unknownTags" });
        return Some((
            format!("{:?}", a.unknown_tagged_fields),
            format!("{:?}", b.unknown_tagged_fields),
        ));
    }
    None
}

fn value_difference(
    of: Option<&'static StructSchema>,
    a: &Value,
    b: &Value,
    path: &mut String,
) -> Sides {
    match (a, b, of) {
        (Value::Struct(a), Value::Struct(b), Some(of)) => object_difference(of, a, b, path),
        (Value::Array(x), Value::Array(y), _) if x.len() == y.len() => {
            let start = path.len();
            for (index, (a, b)) in x.iter().zip(y).enumerate() {
                path.push_str(&format!("[{index}]"));
                if let Some(sides) = value_difference(of, a, b, path) {
                    return Some(sides);
                }
                path.truncate(start);
            }
            None
        }
        _ if a == b => None,
        _ => Some((show(Some(a)), show(Some(b)))),
    }
}

fn show(value: Option<&Value>) -> String {
    match value {
        None => "nothing".into(),
        Some(Value::Null) => "null".into(),
        Some(Value::Bool(value)) => value.to_string(),
        Some(Value::Int(n)) => n.to_string(),
        Some(Value::Float(x)) => format!("{x:?} (bits {:016x})", x.to_bits()),
        Some(Value::Uuid(bytes)) => hex::print(bytes),
        Some(Value::Bytes(bytes)) => match std::str::from_utf8(bytes) {
            Ok(text) if bytes.len() <= 80 => format!("{text:?}"),
            _ => format!("{} bytes", bytes.len()),
        },
        Some(Value::Array(array)) => format!("{} elements", array.len()),
        Some(Value::Struct(_)) => "a structure".into(),
    }
}

/// Checks that a message has the unknown tagged fields that a line lists. Each has a `tag`, `hex`, and the
/// path `at` of its structure. Tagged fields below the root may be missing from the list.
///
/// # Errors
/// The tagged field that differs.
pub(crate) fn check_unknown_tags(
    of: &'static StructSchema,
    version: u8,
    root: &Object,
    json: &Json,
) -> Result<()> {
    let mut of_root = 0;
    for (json, (tag, data)) in
        json.as_array().into_iter().flatten().zip(json::unknown_tagged_fields(json)?)
    {
        let at = json.get("at").and_then(Json::as_str).unwrap_or_default();
        of_root += usize::from(at.is_empty());
        let object =
            object_at(of, version, root, at).with_context(|| format!("{at}: no such structure"))?;
        if !object.unknown_tagged_fields.contains(&(tag, data)) {
            bail!("{at}: tag {tag} is not there, or is another");
        }
    }
    match root.unknown_tagged_fields.len() {
        n if n == of_root => Ok(()),
        n => bail!("{n} of the root, not {of_root}"),
    }
}

/// Returns the object at a path such as `topics[0].partitions[1]`. The path of the root is empty.
fn object_at<'o>(
    of: &'static StructSchema,
    version: u8,
    root: &'o Object,
    path: &str,
) -> Option<&'o Object> {
    let (mut of, mut object) = (of, root);
    for step in path.split('.').filter(|step| !step.is_empty()) {
        let (name, index) = match step.split_once('[') {
            Some((name, index)) => (name, Some(index.strip_suffix(']')?.parse::<usize>().ok()?)),
            None => (step, None),
        };
        let (at, field) = names::field_by_json_name(of, name, version)?;
        of = of.child(field)?;
        object = match (object.get(at)?, index) {
            (Value::Struct(object), None) => object,
            (Value::Array(array), Some(index)) => match array.get(index)? {
                Value::Struct(object) => object,
                _ => return None,
            },
            _ => return None,
        };
    }
    Some(object)
}
