//! Late fields: those that Kafka has added to a struct after its release.
//!
//! A definition with late fields yields two structs. One has all fields, the schema and the code. It can grow, since no
//! program can name it. The released struct is a view of it without the late fields.
//!
//! Take a message to which version 2 has added `zone`:
//!
//! ```text
//! message! {
//!     #[message(Data, versions = 0..=1, flexible = 1..)]
//!     #[latest(versions = 0..=2, flexible = 1..)]
//!     pub struct Broker<'a> {
//!         pub host: &'a str = since(0),
//!         late zone: &'a str = since(2),
//!     }
//! }
//! ```
//!
//! In outline, the macro generates the following. `View` is the outer `Broker`, and `All` the inner one. Both have the same
//! name, since the ids of fields derive from it.
//!
//! ```text
//! pub struct Broker<'a> { pub host: &'a str, pub unknown_tagged_fields: TaggedFields<'a> }
//!
//! const _: () = {
//!     // An ordinary structure, with its schema and its code. The block hides its name.
//!     pub struct Broker<'a> { pub host: &'a str, pub zone: &'a str, pub unknown_tagged_fields: TaggedFields<'a> }
//!
//!     impl View {
//!         pub const host = All::host;    // The handles for events and `compose!` include the late field.
//!         pub const zone = All::zone;
//!         pub fn all(&self) -> All       // Copies `host`, and reads `zone` from the kept bytes, if there are any.
//!     }
//!
//!     impl FieldType for View {
//!         fn read(..)            // Reads an `All`. If `zone` is set, keeps the struct's bytes in `unknown_tagged_fields`.
//!         fn write_fields(..)    // Writes `self.all()`, so a decoded `zone` is not lost.
//!     }
//! };
//! ```

// `view` generates both structs, and this file has the functions that they call.

mod view;

use crate::error::ErrorKind;
use crate::message::{FieldType, Overrides, TagWriter, TaggedFields, Whole, Writing};
use crate::schema::{FieldId, FieldSchema, MessageSchema, StructSchema};
use crate::wire::{At, Context, VersionSet, Writer};

/// The facts about the late fields of a structure.
pub struct Late {
    /// The id and the fields of the structure. This is a copy, since the compiler cannot read a `static` of another crate.
    of: StructSchema,
    /// The fields before the first late tag, which include all tagged members.
    before_tags: StructSchema,
    /// The lowest tag of a late field, or `u32::MAX`.
    pub first_tag: u32,
    /// The first version with a late field.
    since: u8,
}

impl Late {
    /// Collects the facts about the view `S`.
    ///
    /// # Panics
    /// At compile time, if a tagged member follows a late tag.
    pub const fn of<S: FieldType<'static>>() -> Self {
        let of = S::TYPE.structure();
        let (mut before_tags, mut first_tag, mut since) = (of.fields, u32::MAX, u8::MAX);
        let (mut rest, mut precedes_member) = (of.fields, false);
        while let [before @ .., row] = rest {
            let is_late = of.field_id(before.len() as u8).is_among(S::__LATE);
            if is_late && row.versions().first < since {
                since = row.versions().first;
            }
            match row.tag() {
                Some(tag) if is_late => {
                    assert!(!precedes_member, "a late tag is higher than the tags of all members");
                    before_tags = before;
                    first_tag = tag as u32;
                }
                Some(_) => precedes_member = true,
                None => {}
            }
            rest = before;
        }
        Self {
            of: of.with_fields(of.fields),
            before_tags: of.with_fields(before_tags),
            first_tag,
            since,
        }
    }

    /// Returns `true` if one of the versions `V` can have a late field.
    pub const fn is_in<V: VersionSet>(&self) -> bool {
        self.since <= V::VERSIONS.last
    }

    /// Returns `true` for a tagged field.
    #[inline(always)]
    pub fn is_tagged(&self, field: FieldId) -> bool {
        self.of.row(field.index()).is_some_and(|row| row.tag().is_some())
    }

    /// Returns `true` if `value` is not the default of `field`.
    #[inline(always)]
    pub fn is_set<'a>(&self, field: FieldId, value: &impl FieldType<'a>) -> bool {
        self.of.row(field.index()).is_some_and(|row| !value.is_default(row))
    }

    /// Returns the bytes that a decoded view has kept, if one of its late fields is set.
    #[inline(always)]
    pub fn whole<'t, 'a>(&self, tags: &'t TaggedFields<'a>) -> Option<Whole<'t, 'a>> {
        Whole::of(tags, &self.of)
    }

    /// Fails if a late field is set. Pinned versions without late fields call this, and so link no code to read them.
    #[inline(always)]
    pub fn refuse(&self, tags: &TaggedFields<'_>, writer: &Writer<'_>, at: FieldId) {
        if self.whole(tags).is_some() {
            writer.fail(ErrorKind::NotInVersion, at);
        }
    }

    /// Fails if the version would drop the value of a late field, and the context forbids that.
    #[inline(always)]
    pub fn check_kept<'a, V: VersionSet>(
        &self,
        field: FieldId,
        value: &impl FieldType<'a>,
        overrides: &impl Overrides<V>,
        writer: &Writer<'_>,
        cx: Context,
    ) {
        if let Some(row) = self.of.row(field.index())
            && row.is_ignorable()
            && cx.keeps_late()
            && !V::is_in(cx, row.versions())
            && (!value.is_default(row) || overrides.is_set(field.index(), row))
        {
            writer.fail(ErrorKind::NotInVersion, field);
        }
    }

    /// Wraps `overrides`, so that a program can go on writing a late tag as an unknown one.
    #[inline(always)]
    pub fn accepting_tags<'o, O>(&'static self, overrides: &'o mut O) -> AcceptingTags<'o, O> {
        AcceptingTags { overrides, reserved: &self.before_tags }
    }
}

/// The overrides that [`Late::accepting_tags`] returns.
pub struct AcceptingTags<'o, O> {
    overrides: &'o mut O,
    reserved: &'static StructSchema,
}

impl<V, O: Overrides<V>> Overrides<V> for AcceptingTags<'_, O> {
    #[inline(always)]
    fn write(&mut self, index: u8, fields: &mut Writing<'_, '_>) -> bool {
        self.overrides.write(index, fields)
    }

    #[inline(always)]
    fn write_tag(
        &mut self,
        writer: &mut Writer<'_>,
        tags: &mut TagWriter<'_, '_>,
        at: At,
        of: &'static StructSchema,
    ) {
        self.overrides.write_tag(writer, tags, at, of);
    }

    #[inline(always)]
    fn is_set(&self, index: u8, row: &FieldSchema) -> bool {
        self.overrides.is_set(index, row)
    }

    #[inline(always)]
    fn reserved(&self, _: &'static StructSchema) -> &'static StructSchema {
        self.reserved
    }
}

/// Returns `latest`, which extends the schema `released`.
///
/// # Panics
/// At compile time, if `latest` lacks a released version, or encodes one in another way.
pub const fn extend(released: &MessageSchema, latest: MessageSchema) -> MessageSchema {
    let mut version = released.versions.first as i16;
    while version <= released.versions.last as i16 {
        assert!(
            latest.version(version).is_some(),
            "`#[latest]` has to include the released versions"
        );
        assert!(
            latest.is_flexible(version) == released.is_flexible(version),
            "`#[latest]` has to repeat `flexible` for the released versions"
        );
        if let (Some(old), Some(new)) =
            (released.header_version(version), latest.header_version(version))
        {
            assert!(
                old == new || released.unstable.contains(version as u8),
                "`#[latest]` has to repeat `header` for the released versions"
            );
        }
        version += 1;
    }
    latest
}
