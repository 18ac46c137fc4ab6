//! A strategy for the values of a [`capture!`](crate::capture!) struct.
//!
//! The strategy generates the content of a message that has only the kept fields, and captures from it. It is composed
//! of one strategy for each field, so that proptest can shrink a field without changing the others.

use super::LONGEST;
use super::content::Content;
use super::strategy::encoded;
use crate::capture::Capture;
use crate::capture::bound::Bound;
use crate::message::{Message, Uuid};
use crate::schema::{FieldId, FieldSchema, Kind, StructSchema};
use crate::stream::{Encoder, Value};
use crate::wire::{Extent, MAX_TAGS};
use core::fmt::Debug;
use core::ops::RangeBounds;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::strategy::Union;
use std::vec::Vec;

/// Returns a strategy for values of a [`capture!`](crate::capture!) struct, each with a version that can encode it.
///
/// `C` is declared for a message, and implements `Debug`. Pass `..` for all versions of the message, or a range such as
/// `2..=2` for those that your program uses.
///
/// ```
/// use kafka_codec::api::heartbeat::HeartbeatRequest;
/// use kafka_codec::arbitrary;
/// use kafka_codec::capture::heapless::String;
/// use kafka_codec::capture::{Capture, MaxLen};
/// use proptest::prelude::*;
///
/// kafka_codec::capture! {
///     #[derive(Debug, PartialEq)]
///     struct Member: HeartbeatRequest {
///         group_id: String<8>,
///         group_instance_id: Option<String<16>>,
///     }
/// }
///
/// proptest! {
///     # /*
///     #[test]
///     # */
///     fn members_can_be_saved((version, member) in arbitrary::captures::<Member>(..)) {
///         let mut saved = [0; Member::MAX_LEN];
///         let len = member.encode(version, &mut saved)?;
///         prop_assert_eq!(Member::decode(version, &saved[..len])?, member);
///     }
/// }
/// # fn main() { members_can_be_saved() }
/// ```
///
/// Each value can be encoded in its version, and decoding it again gives an equal value. Empty containers, full
/// containers and nulls are all frequent. If a test fails, proptest looks for a smaller value with which it fails too.
///
/// - Fields that the version lacks have their defaults.
/// - No value is [truncated](crate::capture::TruncatedVec::is_truncated), and no `f64` is NaN.
/// - Records are one valid batch. They are always empty if their container is too small for a batch with one record.
/// - An array has up to 8 different structures, and other containers up to 16 different elements. Longer ones repeat them.
/// - The containers of the standard library get up to 8 structures, or up to 130 bytes or other elements.
///
/// # Panics
/// If the message has no version in `versions`.
pub fn captures<C>(versions: impl RangeBounds<i16>) -> impl Strategy<Value = (i16, C)>
where
    C: Capture<Of: Message<'static>> + Debug,
{
    let message = const { &C::Of::SCHEMA };
    let contents: Vec<_> = (message.versions.iter())
        .filter(|version| versions.contains(version))
        .map(|version| {
            let of =
                Strategies { version: version as u8, is_flexible: message.is_flexible(version) };
            (Just(version), of.structure(message.body, &C::__BOUND))
        })
        .collect();
    assert!(!contents.is_empty(), "the message has only the versions {}", message.versions);
    Union::new(contents).prop_map(move |(version, fields)| {
        let body = encoded(|buffer| {
            let mut encoder = Encoder::new(message, version, buffer)?;
            Content::put_fields(&fields, &mut encoder)?;
            encoder.finish()
        });
        #[expect(clippy::expect_used, reason = "a test that uses a broken strategy has to fail")]
        (version, C::decode(version, &body).expect("a generated message fits its capture"))
    })
}

/// The largest number of structures that are generated for an array. Longer arrays repeat them, since the time to
/// generate and shrink nested arrays is the product of their lengths.
const DISTINCT_STRUCTURES: usize = 8;
/// The largest number of characters, bytes or other elements that are generated for a container.
const DISTINCT_VALUES: usize = 16;

/// Builds the strategies for one version of a message.
#[derive(Clone, Copy)]
struct Strategies {
    version: u8,
    is_flexible: bool,
}

impl Strategies {
    /// Returns a strategy for the kept fields of a structure, in the order in which the encoder takes them.
    fn structure(self, of: &StructSchema, bound: &Bound) -> BoxedStrategy<Vec<(FieldId, Content)>> {
        let (mut fields, mut tagged) = (Vec::new(), Vec::new());
        for (row, index) in of.fields().iter().zip(0..) {
            let Some(kept) = bound.field(index) else { continue };
            let id = Just(of.field_id(index));
            if row.in_line(self.version) {
                fields.push((id, self.field(of, row, kept)));
            } else if self.is_flexible && row.versions().contains(self.version) {
                // An omitted structure could be captured with a null that this version cannot encode. The encoder writes
                // an empty value instead of such a default, and otherwise omits the structure itself.
                let default = match row.kind() {
                    Kind::Struct if !row.is_array() => Content::Struct(Vec::new()),
                    _ => Content::Omitted,
                };
                tagged.push((id, sometimes(default, self.field(of, row, kept))));
            }
        }
        if let Some(kept) = bound.field(FieldId::UNKNOWN).filter(|_| self.is_flexible) {
            let tags = unknown_tags(kept, MAX_TAGS - tagged.len() as u32);
            tagged.push((Just(of.field_id(FieldId::UNKNOWN)), tags));
        }
        fields.append(&mut tagged);
        fields.boxed()
    }

    fn field(self, of: &StructSchema, row: &FieldSchema, bound: &Bound) -> BoxedStrategy<Content> {
        let content = if row.is_array() {
            let (distinct, unbounded) = match row.kind() {
                Kind::Struct => (DISTINCT_STRUCTURES, DISTINCT_STRUCTURES),
                _ => (DISTINCT_VALUES, LONGEST),
            };
            let limit = Extent::of(row.kind(), true).limit() as usize;
            let capacity = bound.capacity().unwrap_or(unbounded).min(limit);
            let element = self.value(of, row, bound.element());
            sequence(element, distinct, capacity).prop_map(Content::Array).boxed()
        } else {
            self.value(of, row, bound)
        };
        if row.nullable().contains(self.version) {
            sometimes(Content::Null, content)
        } else {
            content
        }
    }

    /// Returns a strategy for a value that is not null, or for one element of an array.
    fn value(self, of: &StructSchema, row: &FieldSchema, bound: &Bound) -> BoxedStrategy<Content> {
        let capacity = capacity(bound, Extent::of(row.kind(), false).limit());
        let bytes = || sequence(any::<u8>(), DISTINCT_VALUES, capacity);
        match row.kind() {
            Kind::Bool => fixed(any::<bool>(), Value::Bool),
            Kind::I8 => fixed(number(i8::MIN, i8::MAX), Value::I8),
            Kind::I16 => fixed(number(i16::MIN, i16::MAX), Value::I16),
            Kind::U16 => fixed(number(u16::MIN, u16::MAX), Value::U16),
            Kind::I32 => fixed(number(i32::MIN, i32::MAX), Value::I32),
            Kind::U32 => fixed(number(u32::MIN, u32::MAX), Value::U32),
            Kind::I64 => fixed(number(i64::MIN, i64::MAX), Value::I64),
            // Proptest leaves out NaN, which would make a value differ from itself.
            Kind::F64 => fixed(any::<f64>(), Value::F64),
            Kind::Uuid => fixed(number(0, u128::MAX), |id| Value::Uuid(Uuid(id.to_be_bytes()))),
            Kind::Str => sequence(any::<char>(), DISTINCT_VALUES, capacity)
                .prop_map(move |characters| Content::text(&characters, capacity))
                .boxed(),
            Kind::Bytes => bytes().prop_map(Content::Payload).boxed(),
            Kind::Records => {
                (bytes(), 0..4_usize).prop_map(|(bytes, more)| Content::batch(&bytes, more)).boxed()
            }
            Kind::Struct => {
                let child = of.child(row).unwrap_or(&StructSchema::EMPTY);
                self.structure(child, bound).prop_map(Content::Struct).boxed()
            }
        }
    }
}

/// Returns a strategy for at most `limit` unknown tagged fields.
fn unknown_tags(bound: &Bound, limit: u32) -> BoxedStrategy<Content> {
    let count = capacity(bound, limit);
    // The schema's own tags are below 32, and each field needs a larger tag than the one before.
    let first = prop_oneof![32..128_u32, 128..=u32::MAX - MAX_TAGS];
    let bytes = capacity(bound.element(), Extent::BYTES.limit());
    (first, length(count), sequence(any::<u8>(), DISTINCT_VALUES, bytes))
        .prop_map(|(first, count, bytes)| Content::UnknownTags { first, count, bytes })
        .boxed()
}

/// Returns the capacity of a container, or `limit` if that is lower, since the encoder refuses longer values.
fn capacity(bound: &Bound, limit: u32) -> usize {
    bound.capacity().unwrap_or(LONGEST).min(limit as usize)
}

/// Returns a strategy for up to `capacity` elements. It generates up to `distinct` of them, and repeats those.
fn sequence<S>(element: S, distinct: usize, capacity: usize) -> impl Strategy<Value = Vec<S::Value>>
where
    S: Strategy<Value: Clone>,
{
    let elements = vec(element, capacity.min(1)..=capacity.min(distinct));
    // Proptest shrinks the elements first. That leaves those that make the test fail, so the length can shrink further.
    (elements, length(capacity))
        .prop_map(|(elements, len)| elements.into_iter().cycle().take(len).collect())
}

/// Returns a strategy for a length up to `capacity`, which is often 0 or `capacity`.
fn length(capacity: usize) -> impl Strategy<Value = usize> {
    // Clamping a wider range favors both ends, and still lets proptest shrink by bisection.
    let margin = capacity / 4;
    (0..=capacity + 2 * margin).prop_map(move |len| len.saturating_sub(margin).min(capacity))
}

/// Returns a strategy for a small number, a limit, or any number of its type.
fn number<T>(min: T, max: T) -> impl Strategy<Value = T>
where
    T: Arbitrary + TryFrom<i8> + Copy,
{
    let small = (-1..=100_i8).prop_map(move |small| T::try_from(small).unwrap_or(max));
    prop_oneof![4 => small, 2 => any::<T>(), 1 => Just(max), 1 => Just(min)]
}

fn fixed<S: Strategy + 'static>(
    values: S,
    wrap: fn(S::Value) -> Value<'static>,
) -> BoxedStrategy<Content> {
    values.prop_map(move |value| Content::Fixed(wrap(value))).boxed()
}

/// Returns a strategy that gives `simplest` in one of four cases, and shrinks to it.
fn sometimes(simplest: Content, other: BoxedStrategy<Content>) -> BoxedStrategy<Content> {
    prop_oneof![1 => Just(simplest), 3 => other].boxed()
}
