//! Keeps chosen fields of a message in containers of fixed capacity.
//!
//! [`capture!`](crate::capture!) declares which fields to keep, in containers of `heapless`. The message may
//! be larger than memory and come in chunks of any size. Other fields are skipped, but still checked. A
//! capture takes eight bytes in addition to the captured value and the [`Decoder`]. It never panics or
//! allocates. The recursion is as deep as the declared structures are nested.
//!
//! | Field | Is kept in |
//! |---|---|
//! | number, bool, uuid | the same type |
//! | string | [`String<N>`](heapless::String), [`TruncatedString<N>`], or its bytes in [`Vec<u8, N>`](heapless::Vec) |
//! | bytes, records | [`Vec<u8, N>`](heapless::Vec), [`TruncatedVec<u8, N>`] |
//! | array | [`Vec<T, N>`](heapless::Vec), [`TruncatedVec<T, N>`](TruncatedVec) |
//! | structure | a structure that `capture!` declares for it |
//! | nullable field | [`Option`] of the types above |
//! | `unknown_tagged_fields` | [`CapturedTaggedFields<N, BYTES>`](CapturedTaggedFields) |
//!
//! If a value is larger than its container, decoding fails with [`ErrorKind::CaptureOverflow`]. The error
//! contains the field, the capacity and the size needed. [`TruncatedVec`] and [`TruncatedString`] instead
//! keep what fits, and the total size.

mod array;
mod cursor;
mod keep;
mod tags;
mod text;
mod values;

pub use array::TruncatedVec;
#[doc(hidden)]
pub use cursor::Cursor;
pub use tags::CapturedTaggedFields;
pub use text::TruncatedString;

/// The crate whose containers keep the captured values, in the version that this crate uses.
pub use heapless;

use crate::error::{ErrorKind, Result};
use crate::message::{FieldType, Message};
use crate::schema::FieldId;
use crate::stream::{Decoder, Encoder};
use crate::wire::Mode;
use cursor::Cut;
use heapless::{LenType, VecView};

/// A type in which [`capture!`](crate::capture!) can keep a field of type `F`.
///
/// `F` is the type of the field in the message's own struct, with `'static` for its lifetime.
#[diagnostic::on_unimplemented(
    message = "a field of type `{F}` cannot be kept in this type",
    label = "cannot keep a `{F}`",
    note = "numbers, bool and Uuid are kept as they are, strings in `String<N>` or `TruncatedString<N>`, bytes and \
            records in `Vec<u8, N>` or `TruncatedVec<u8, N>`, arrays in `Vec<T, N>` or `TruncatedVec<T, N>`, structures in \
            one declared for them, nullable fields in `Option`, unknown tags in `CapturedTaggedFields<N, BYTES>`"
)]
pub trait CaptureField<F>: Sized {
    /// Returns the value for a message that lacks the field, whose default is `default`.
    #[doc(hidden)]
    fn absent(default: F) -> Self;

    /// Captures the value that the current event of the cursor belongs to. Returns `true` if the value is
    /// complete.
    ///
    /// Returns `false` if the input is used up, or after an error. After more input, the next call continues
    /// where this one stopped. Errors are stored in the cursor's decoder: a fault in the bytes, or
    /// [`ErrorKind::CaptureOverflow`].
    ///
    /// `level` is the nesting depth of the fields of this value, if it has any. Fields of the message have
    /// depth 0.
    #[doc(hidden)]
    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool;

    /// Captures several elements of an array in one step, if they are numbers. Callers then capture the
    /// remaining elements one by one.
    #[doc(hidden)]
    #[inline(always)]
    fn take_many<LenT: LenType>(_: &mut VecView<Self, LenT>, _: &mut Cursor<'_, '_>) {}

    /// Returns `true` if the value is the one that [`absent`](Self::absent) returns for `default`.
    #[doc(hidden)]
    fn is_absent(&self, default: F) -> bool;

    /// Encodes the value as `field`.
    ///
    /// # Errors
    /// The errors of the encoder.
    #[doc(hidden)]
    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()>;
}

/// A structure declared by [`capture!`](crate::capture!), which keeps fields of another structure.
pub trait Capture: CaptureField<Self::Of> {
    /// The structure whose fields are kept.
    type Of;

    /// Encodes the kept fields into the structure that `encoder` is writing.
    ///
    /// # Errors
    /// The errors of the encoder.
    #[doc(hidden)]
    fn put_fields(&self, encoder: &mut Encoder<'_>) -> Result<()>;

    /// Captures from a complete message of this version, without its header.
    ///
    /// # Errors
    /// - [`ErrorKind::UnsupportedVersion`] if this crate does not support the version.
    /// - [`ErrorKind::CaptureOverflow`] if a value is larger than its container.
    /// - [`ErrorKind::InvalidUtf8`] if a string that is kept in a `String` is not UTF-8. A `Vec<u8, N>` can
    ///   keep such a string.
    /// - Otherwise, the first error in the bytes.
    fn decode(version: i16, body: &[u8]) -> Result<Self>
    where
        Self::Of: Message<'static>,
    {
        Self::decode_with_mode(Mode::default(), version, body)
    }

    /// Captures from a complete message of this version, and decodes it in this mode. In [`Mode::Strict`],
    /// bytes after the end of the message are an error.
    ///
    /// # Errors
    /// The errors of [`decode`](Self::decode).
    fn decode_with_mode(mode: Mode, version: i16, body: &[u8]) -> Result<Self>
    where
        Self::Of: Message<'static>,
    {
        let mut decoder = Self::decoder_with_mode(mode, version, body.len())?;
        decoder.push(body)?;
        decoder.finish()
    }

    /// Returns a decoder that captures from a message of `len` bytes, which may come in chunks.
    ///
    /// # Errors
    /// The errors of [`Decoder::new`].
    fn decoder(version: i16, len: usize) -> Result<CaptureDecoder<Self>>
    where
        Self::Of: Message<'static>,
    {
        Self::decoder_with_mode(Mode::default(), version, len)
    }

    /// Returns a decoder that captures from a message of `len` bytes, and decodes it in this mode.
    ///
    /// # Errors
    /// The errors of [`Decoder::new`].
    fn decoder_with_mode(mode: Mode, version: i16, len: usize) -> Result<CaptureDecoder<Self>>
    where
        Self::Of: Message<'static>,
    {
        let decoder = Decoder::with_mode(mode, &Self::Of::SCHEMA, version, len)?;
        Ok(CaptureDecoder { decoder, cut: Cut::EMPTY, kept: Self::absent(Self::Of::DEFAULT) })
    }

    /// Encodes the captured fields as a message at the start of `buffer`, and returns its length. All other
    /// fields have their defaults.
    ///
    /// # Errors
    /// - [`ErrorKind::UnsupportedVersion`] if this crate does not support the version.
    /// - [`ErrorKind::BufferTooSmall`] if `buffer` is too small. The error contains a sufficient size.
    /// - Another kind, such as [`ErrorKind::NotInVersion`], if this version cannot hold a captured value.
    fn encode(&self, version: i16, buffer: &mut [u8]) -> Result<usize>
    where
        Self::Of: Message<'static>,
    {
        let mut encoder = Encoder::new(&Self::Of::SCHEMA, version, buffer)?;
        self.put_fields(&mut encoder)?;
        encoder.finish()
    }
}

/// Captures fields of a message that comes in chunks. [`Capture::decoder`] creates it. `C` is a structure
/// that [`capture!`](crate::capture!) has declared.
#[derive(Clone)]
pub struct CaptureDecoder<C> {
    decoder: Decoder,
    cut: Cut,
    kept: C,
}

impl<C: Capture> CaptureDecoder<C> {
    /// Reads the next chunk of the message.
    ///
    /// # Errors
    /// Returns the first error. Each later call returns the same error.
    ///
    /// - [`ErrorKind::CaptureOverflow`] if a value is larger than its container.
    /// - [`ErrorKind::TrailingBytes`] if all chunks together are longer than the message.
    /// - Otherwise, an error in the bytes.
    pub fn push(&mut self, mut piece: &[u8]) -> Result<()> {
        if self.advance(&mut piece) && !piece.is_empty() {
            let remaining = piece.len() as u32;
            let at = self.decoder.offset();
            self.decoder.refuse(ErrorKind::TrailingBytes { remaining }, at);
        }
        self.decoder.error().map_or(Ok(()), Err)
    }

    /// Reads the next bytes of the message from the start of `input`, and removes them from `input`. Bytes
    /// after the end of the message stay there.
    ///
    /// # Errors
    /// The errors of [`push`](Self::push).
    pub fn push_from(&mut self, input: &mut &[u8]) -> Result<()> {
        self.advance(input);
        self.decoder.error().map_or(Ok(()), Err)
    }

    /// Returns `true` if the message is complete, and `false` if more input is needed.
    pub fn is_done(&self) -> bool {
        self.decoder.is_done()
    }

    /// Reads from `input` and captures. Returns `true` if the message is complete, and `false` if the input
    /// is used up or the decoder has an error.
    #[inline(never)]
    fn advance(&mut self, input: &mut &[u8]) -> bool {
        let mut cursor = Cursor::new(&mut self.decoder, input, &mut self.cut);
        if !cursor.is_done() {
            if !self.kept.take(&mut cursor, 0) {
                return false;
            }
            cursor.finish();
        }
        self.decoder.is_done()
    }

    /// Returns a reference to the captured value if the message is complete.
    ///
    /// Unlike [`finish`](Self::finish), this does not move the value, which would take as much stack again.
    pub fn captured(&self) -> Option<&C> {
        self.decoder.is_done().then_some(&self.kept)
    }

    /// Returns the captured value of the complete message.
    ///
    /// # Errors
    /// The error that ended the capture, or [`ErrorKind::Truncated`] if the message is not complete.
    pub fn finish(self) -> Result<C> {
        self.decoder.finish().map(|()| self.kept)
    }

    /// Returns the number of bytes of the message that have not been read.
    pub const fn remaining(&self) -> usize {
        self.decoder.remaining() as usize
    }
}

/// Declares structures that keep chosen fields of a message and of the structures in it.
///
/// Each declared structure names the original structure after the colon. Its fields have the names of the
/// original fields, and types that [can keep](mod@crate::capture) them. The trait [`Capture`] captures and
/// encodes messages. A field that does not exist or has another type does not compile.
///
/// ```
/// use kafka_codec::api::metadata::*;
/// use kafka_codec::capture::heapless::String;
/// use kafka_codec::capture::{Capture, TruncatedVec};
/// use kafka_codec::Message;
///
/// kafka_codec::capture! {
///     /// The brokers of a cluster.
///     #[derive(Debug)]
///     pub struct Cluster: MetadataResponse {
///         /// The first four brokers.
///         pub brokers: TruncatedVec<Node, 4>,
///         pub cluster_id: Option<String<36>>,
///     }
///     #[derive(Debug)]
///     pub struct Node: MetadataResponseBroker {
///         pub host: String<64>,
///         pub port: i32,
///     }
/// }
///
/// # fn main() -> kafka_codec::Result<()> {
/// let brokers = [MetadataResponseBroker { host: "kafka-1", port: 9092, ..Default::default() }];
/// let response = MetadataResponse { brokers: (&brokers).into(), ..Default::default() };
/// let mut body = [0; 64];
/// let len = response.encode(12, &mut body)?;
///
/// let mut capturing = Cluster::decoder(12, len)?;
/// for chunk in body[..len].chunks(5) {
///     capturing.push(chunk)?;
/// }
/// let cluster = capturing.finish()?;
/// assert_eq!(cluster.brokers.kept[0].host, "kafka-1");
/// assert_eq!(cluster.brokers.total, 1);
/// # Ok(())
/// # }
/// ```
///
/// A field that does not exist is an error:
///
/// ```compile_fail,E0599
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub controler_id: i32,
///     }
/// }
/// # fn main() {}
/// ```
///
/// So is a type that does not fit. Fields that may be null need an `Option`:
///
/// ```compile_fail,E0277
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub controller_id: i64,
///     }
/// }
/// # fn main() {}
/// ```
/// ```compile_fail,E0277
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub cluster_id: heapless::String<36>,
///     }
/// }
/// # fn main() {}
/// ```
///
/// A structure can only be kept in a structure that is declared for it:
///
/// ```compile_fail,E0277
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub brokers: heapless::Vec<Topic, 4>,
///     }
///     pub struct Topic: MetadataResponseTopic {
///         pub error_code: i16,
///     }
/// }
/// # fn main() {}
/// ```
#[macro_export]
macro_rules! capture {
    ($(
        $(#[$attr:meta])*
        $vis:vis struct $name:ident: $($of:ident)::+ {
            $( $(#[$field_attr:meta])* $field_vis:vis $field:ident: $ty:ty ),* $(,)?
        }
    )+) => { $(
        $(#[$attr])*
        $vis struct $name {
            $( $(#[$field_attr])* $field_vis $field: $ty, )*
        }

        const _: () = {
            use $crate::capture::macro_support::{self as __support, Keeping as _};

            type __Of = $($of)::+<'static>;
            const __DEFAULT: __Of = <__Of as $crate::define::FieldType<'static>>::DEFAULT;
            /// A set of the fields that are kept, with one bit for each field.
            const __WANTED: u64 = 0 $( | __support::bit($crate::__captured!(__Of, $field).index()) )*;

            // Binds each field's default to the name that the user wrote, so that the compiler reports a
            // wrong type at that name, and only once for all four functions.
            #[allow(unused_variables, unused_mut, reason = "not every declaration has fields")]
            impl $crate::capture::CaptureField<__Of> for $name {
                fn absent(default: __Of) -> Self {
                    let __Of { $( $field, )* .. } = default;
                    Self { $( $field: $field.__absent::<$ty>(), )* }
                }

                fn take(
                    &mut self,
                    cursor: &mut $crate::capture::Cursor<'_, '_>,
                    level: u8,
                ) -> bool {
                    if cursor.begins_again(level) {
                        *self = Self::absent(__DEFAULT);
                    }
                    let __Of { $( $field, )* .. } = __DEFAULT;
                    let mut index = cursor.field(level, __WANTED);
                    loop {
                        let is_whole = $(
                            if index == const { $crate::__captured!(__Of, $field).index() } {
                                $field.__take::<$ty>(&mut self.$field, cursor, level + 1)
                            } else
                        )* {
                            false
                        };
                        if !is_whole {
                            return index == __support::END;
                        }
                        index = cursor.next_field(level, __WANTED);
                    }
                }

                fn is_absent(&self, default: __Of) -> bool {
                    let __Of { $( $field, )* .. } = default;
                    true $( && $field.__is_absent::<$ty>(&self.$field) )*
                }

                fn put(
                    &self,
                    encoder: &mut $crate::Encoder<'_>,
                    field: $crate::schema::FieldId,
                ) -> $crate::Result<()> {
                    encoder.begin_struct(field)?;
                    <Self as $crate::capture::Capture>::put_fields(self, encoder)?;
                    encoder.end_struct()
                }
            }

            #[allow(unused_variables, unused_mut, reason = "not every declaration has fields")]
            impl $crate::capture::Capture for $name {
                type Of = __Of;

                fn put_fields(
                    &self,
                    encoder: &mut $crate::Encoder<'_>,
                ) -> $crate::Result<()> {
                    let __Of { $( $field, )* .. } = __DEFAULT;
                    let of = __support::structure::<__Of>();
                    // Fields are written in the order of the message, not of the declaration.
                    let mut left = __WANTED;
                    while let Some(index) = __support::take_next(&mut left, of) {
                        $(
                            if index == const { $crate::__captured!(__Of, $field).index() } {
                                let id = $crate::__captured!(__Of, $field);
                                $field.__put::<$ty>(&self.$field, encoder, of, id)?;
                            } else
                        )* {}
                    }
                    Ok(())
                }
            }
        };
    )+ };
    ($($other:tt)*) => {
        compile_error!(
            "expected `struct Name: Message { field: Type }`, where `Message` is the type of a message or \
             structure without its lifetime"
        );
    };
}

/// Returns the id of a field. `unknown_tagged_fields` is not in the schema, so it is a special case.
#[doc(hidden)]
#[macro_export]
macro_rules! __captured {
    ($of:ident, unknown_tagged_fields) => {
        $crate::capture::macro_support::unknown_tagged_fields::<$of>()
    };
    ($of:ident, $field:ident) => {
        <$of>::$field.id()
    };
}

/// The items that code made by [`capture!`](crate::capture!) uses.
#[doc(hidden)]
pub mod macro_support {
    pub use super::cursor::{END, bit};
    pub use super::keep::{Keeping, structure, take_next, unknown_tagged_fields};
}
