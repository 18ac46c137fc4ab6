//! Flattens one version of a schema to the steps of a [`Scan`](super::Scan), at compile time.

use crate::schema::{FieldId, Kind, MessageSchema, StructSchema};
use crate::wire::Extent;

/// Returns the steps that read `$message` in `$version`. A message that a scan cannot read does not compile.
/// A scan returns all fields, or [only](Outline::only) the `$wanted` ones.
macro_rules! outline {
    ($message:ty, $version:expr $(, only $wanted:expr)?) => {{
        use $crate::stream::Outline;
        const ALL: Outline = Outline::of(&<$message as $crate::Message<'_>>::SCHEMA, $version)$(.only($wanted))?;
        const { &ALL.steps::<{ ALL.len }>() }
    }};
}
pub(crate) use outline;

/// The deepest nesting of arrays of structures or strings.
pub(super) const DEPTH: usize = 3;

/// The steps of a message. Programs contain only the first `len`.
pub(crate) struct Outline {
    steps: [Step; 32],
    pub(crate) len: usize,
}

/// A number, length or count to read, or the end of an array's element.
#[derive(Clone, Copy)]
pub(crate) struct Step {
    pub(super) field: FieldId,
    /// The number of bytes to read.
    pub(super) size: u8,
    /// The rules for a length or count.
    pub(super) extent: Extent,
    pub(super) is_nullable: bool,
    pub(super) then: Then,
    /// `true` if a scan returns the field. It checks the others too.
    pub(super) is_wanted: bool,
}

/// The action after a step's bytes have been read.
#[derive(Clone, Copy)]
pub(super) enum Then {
    /// The bytes were the field's value.
    Nothing,
    /// They were the number of items that follow, each of which has `unit` bytes.
    Payload { unit: u8 },
    /// They were the count of an array. The scan continues at the step `end`, which is the array's `Repeat`.
    Array { depth: u8, end: u8 },
    /// If the array has another element, the scan continues at the step `first`.
    Repeat { depth: u8, first: u8 },
}

#[expect(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::expect_used,
    reason = "only evaluated at compile time"
)]
impl Outline {
    const UNUSED: Step = Step {
        field: FieldId::NONE,
        size: 0,
        extent: Extent::STRING,
        is_nullable: false,
        then: Then::Nothing,
        is_wanted: false,
    };

    pub(crate) const fn of(message: &MessageSchema, version: u8) -> Self {
        assert!(message.versions.contains(version) && !message.is_flexible(version as i16));
        let mut outline = Self { steps: [Self::UNUSED; _], len: 0 };
        outline.add(message.body, version, 0);
        outline
    }

    /// Lets a scan return only the `wanted` numbers, which have to be in the order of the message.
    // After a wanted string, a caller could not tell its payload from that of a field that the scan has passed.
    pub(crate) const fn only(mut self, mut wanted: &[FieldId]) -> Self {
        let mut at = 0;
        while at < self.len {
            let step = &mut self.steps[at];
            step.is_wanted = matches!(wanted, [next, ..] if next.bits() == step.field.bits());
            if step.is_wanted {
                assert!(matches!(step.then, Then::Nothing), "only numbers can be chosen");
                wanted = wanted.split_at(1).1;
            }
            at += 1;
        }
        assert!(wanted.is_empty(), "name fields of this version, in their order");
        self
    }

    pub(crate) const fn steps<const LEN: usize>(&self) -> [Step; LEN] {
        *self.steps.first_chunk().expect("`LEN` is `len`")
    }

    /// Adds the fields of a structure that is within `depth` arrays.
    const fn add(&mut self, of: &StructSchema, version: u8, depth: u8) {
        let mut index = 0;
        while index < of.fields.len() {
            let (row, field, at) = (&of.fields[index], of.field_id(index as u8), self.len);
            index += 1;
            if !row.in_line(version) {
                continue;
            }
            self.len += 1;
            let (size, then) = match (row.kind(), row.is_array(), of.const_child(row)) {
                (_, true, Some(element)) => {
                    self.add(element, version, depth + 1);
                    (4, self.end_array(at, depth))
                }
                (Kind::Str, true, _) => {
                    let then = Then::Payload { unit: 1 };
                    self.steps[self.len] =
                        Step { field, size: 2, then, is_wanted: true, ..Self::UNUSED };
                    self.len += 1;
                    (4, self.end_array(at, depth))
                }
                (Kind::Str, false, _) => (2, Then::Payload { unit: 1 }),
                (Kind::Bytes | Kind::Records, false, _) => (4, Then::Payload { unit: 1 }),
                (Kind::I32, true, _) => (4, Then::Payload { unit: 4 }),
                (kind @ (Kind::Bool | Kind::I16 | Kind::I32 | Kind::I64), false, _) => {
                    (kind.size(), Then::Nothing)
                }
                _ => panic!("a scan cannot read this type of field"),
            };
            let extent = Extent::of(row.kind(), row.is_array());
            let is_nullable = row.nullable().contains(version);
            self.steps[at] = Step { field, size, extent, is_nullable, then, is_wanted: true };
        }
    }

    /// Ends the array that begins at the step `at`, and returns the action of that step.
    const fn end_array(&mut self, at: usize, depth: u8) -> Then {
        assert!((depth as usize) < DEPTH, "a scan cannot read arrays that are nested so deeply");
        let end = self.len;
        self.steps[end].then = Then::Repeat { depth, first: at as u8 + 1 };
        self.len += 1;
        Then::Array { depth, end: end as u8 }
    }
}
