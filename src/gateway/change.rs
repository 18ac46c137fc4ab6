//! The changes that the parts of a gateway decide on.

use crate::schema::FieldId;

/// A change of the open bytes of a pipe, which end with those of an event.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Change {
    /// The bytes pass.
    None,
    /// The bytes stay open, since a later event decides on them.
    Undecided,
    /// A `bool` or an `i8` becomes this byte.
    Byte(u8),
    /// A UUID becomes zero.
    Zero,
    /// An `i16` is lowered to this value.
    AtMost(i16),
    /// The `i16` with which the open bytes begin, such as the error code before the name of a topic, becomes this value.
    Leading(i16),
    /// A string becomes null. The open bytes are its length and its first chunk.
    Null,
    /// The error code before a name of this length becomes 0, and the name becomes that of a placeholder.
    Disguise(usize),
    /// The array that begins has this number of elements, of which some may be left out.
    Count(u32),
    /// The current entry of an ApiVersions response is left out. If it has to stay, its minimum version becomes -1.
    LeaveOutApi,
    /// The current topic of a list, whose name has this length, is left out. If it has to stay, it becomes a placeholder.
    LeaveOutTopic(usize),
    /// A host and a port become the gateway's host and this port.
    Address(u16),
    /// The array that begins loses its elements.
    Empty(FieldId),
    /// The array loses its elements, unless that can add zeros after the end of the message, which some clients reject.
    EmptyIfHarmless(FieldId),
    /// The tagged array that begins is removed, and padding takes its place among the tagged fields.
    RemoveTagged(FieldId),
    /// The open bytes are removed. They are the end of an array or element, or a further chunk of a string.
    Remove,
    /// The message has this number of tagged fields, to which the padding adds one.
    CountPadding(u32),
    /// The message ends before this number of trailing bytes, and its padding begins.
    Pad(usize),
}

/// Returns the text of `len` bytes that ends `back` bytes before the end of `open`, or `None` if it is not UTF-8.
pub(super) fn text_before(open: &[u8], len: usize, back: usize) -> Option<&str> {
    let end = open.len().checked_sub(back)?;
    core::str::from_utf8(open.get(end.checked_sub(len)?..end)?).ok()
}
