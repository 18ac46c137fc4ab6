//! Keeps the late fields of a decoded struct, which has no members for them.
//!
//! Late fields lie anywhere between the others. So if one is set, the struct's `unknown_tagged_fields` has the bytes of the
//! whole structure. They have been checked, so no read fails here.

use super::{EncodedFields, Form, TaggedField, TaggedFields};
use crate::message::FieldType;
use crate::schema::{FieldId, StructSchema};
use crate::wire::{AllVersions, Context, Reader};

/// The bytes of a whole structure, in which a late field is set.
#[derive(Clone, Copy)]
pub struct Whole<'t, 'a> {
    encoded: &'t EncodedFields<'a>,
    search: &'static Search,
}

/// The functions that search a whole structure. As pointers, they stay out of programs that only encode.
pub(super) struct Search {
    value: for<'s> fn(&EncodedFields<'s>, u8) -> Option<(&'s [u8], Context)>,
    unknown: for<'s> fn(&EncodedFields<'s>) -> EncodedFields<'s>,
}

impl<'t, 'a> Whole<'t, 'a> {
    /// Returns the `unknown_tagged_fields` that keep the structure between two readers. Its tags from `FIRST_LATE` on are
    /// late.
    #[inline]
    pub fn keep<const FIRST_LATE: u32>(
        start: Reader<'a>,
        end: &Reader<'a>,
        cx: Context,
        of: &'static StructSchema,
    ) -> TaggedFields<'a> {
        const SEARCH: Search = Search { value, unknown };
        // A tagged structure is compared with its default even after an error.
        if end.has_failed() {
            return TaggedFields::None;
        }
        let form = const { &Form { next: first_tag::<FIRST_LATE>, whole: Some(&SEARCH) } };
        TaggedFields::Encoded(EncodedFields { bytes: end.since(start), of, form, cx: cx.trusted() })
    }

    /// Returns the structure that `tags` keep, unless the program has taken them from another type than `of`.
    #[inline(always)]
    pub fn of(tags: &'t TaggedFields<'a>, of: &StructSchema) -> Option<Self> {
        match tags {
            TaggedFields::Encoded(encoded) if encoded.of.id == of.id => {
                Some(Self { encoded, search: encoded.form.whole? })
            }
            _ => None,
        }
    }

    /// Reads a late field into `value`, if the bytes have it.
    #[inline(always)]
    pub fn read<T: FieldType<'a>>(self, field: FieldId, value: &mut T) {
        if let Some((bytes, cx)) = (self.search.value)(self.encoded, field.index()) {
            *value = T::read::<AllVersions>(&mut Reader::new(bytes), cx, field);
        }
    }

    /// Returns the tagged fields that are neither members nor late.
    #[inline(always)]
    pub fn unknown(self) -> TaggedFields<'a> {
        TaggedFields::Encoded((self.search.unknown)(self.encoded))
    }
}

/// Returns the bytes that begin with the value of the late field at `index`, and the context of this value.
fn value<'s>(whole: &EncodedFields<'s>, index: u8) -> Option<(&'s [u8], Context)> {
    let row = whole.of.row(index).filter(|row| row.versions().contains(whole.cx.version()))?;
    let bytes = if row.tag().is_some() {
        // If a tag occurs twice, Java keeps the last value.
        TaggedFields::Encoded(*whole).iter().filter(|field| row.has_tag(field.tag)).last()?.data
    } else {
        skip_to(whole, index).rest()
    };
    Some((bytes, whole.cx.of(row)))
}

/// Returns the tagged fields of a whole structure, in the form that skips all known ones.
fn unknown<'s>(whole: &EncodedFields<'s>) -> EncodedFields<'s> {
    let mut reader = skip_to(whole, FieldId::UNKNOWN);
    // In a version that is not flexible, there is no count, and no byte is left.
    let _count = reader.uvarint(whole.cx);
    EncodedFields { bytes: reader.rest(), form: Form::SOME_KNOWN, ..*whole }
}

/// Returns a reader after the untagged fields that precede `index`.
fn skip_to<'s>(whole: &EncodedFields<'s>, index: u8) -> Reader<'s> {
    let EncodedFields { bytes, of, cx, .. } = *whole;
    let mut reader = Reader::new(bytes);
    for row in of.fields.iter().take(index.into()).filter(|row| row.in_line(cx.version())) {
        let skipped = reader.skip_value(of, row, cx.of(row));
        debug_assert!(skipped.is_some());
    }
    reader
}

/// Narrows a whole structure to its tagged fields, and takes the first one that is no member.
fn first_tag<'s, const FIRST_LATE: u32>(fields: &mut EncodedFields<'s>) -> Option<TaggedField<'s>> {
    let form = const { &Form { next: next_tag::<FIRST_LATE>, whole: None } };
    *fields = EncodedFields { form, ..unknown(fields) };
    next_tag::<FIRST_LATE>(fields)
}

/// Takes the next tagged field that is no member. Programs have known a late tag as an unknown one, so it is still listed.
fn next_tag<'s, const FIRST_LATE: u32>(fields: &mut EncodedFields<'s>) -> Option<TaggedField<'s>> {
    let EncodedFields { bytes, of, cx, .. } = *fields;
    let mut section = Reader::new(bytes);
    loop {
        let tag = section.uvarint(cx).ok()?;
        let size = section.uvarint(cx).ok()?;
        let start = section;
        if let Some((_, row)) = of.tagged(tag) {
            section.skip_value(of, row, cx.of(row))?;
            if tag < FIRST_LATE {
                continue;
            }
        } else {
            section.take(size as usize).ok()?;
        }
        fields.bytes = section.rest();
        return Some(TaggedField { tag, data: section.since(start) });
    }
}
