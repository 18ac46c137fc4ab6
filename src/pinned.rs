//! Messages in versions that are chosen at compile time.
//!
//! [`Message`] takes the version as an argument, so a program contains the code for all versions. With [`Pinned`],
//! it contains only the code for the versions that it names, which is smaller and faster. The structs and the
//! bytes are the same.
//!
//! ```
//! use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
//! use kafka_codec::{Pinned, compose, pinned};
//!
//! const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;
//!
//! # fn main() -> kafka_codec::Result<()> {
//! let positions = [(0, 1_200), (3, 87)];
//! let partitions = positions.iter().map(|&(index, offset)| FetchPartition::new(index, offset));
//! let request = compose!(FetchRequest {
//!     max_wait_ms: 500,
//!     min_bytes: 1,
//!     topics: [compose!(FetchTopic { topic: "readings", partitions: pinned::from_iter(partitions) })],
//! });
//! let mut buffer = [0; 128];
//! let len = FETCH.encode(request, &mut buffer)?;
//!
//! let decoded = FETCH.decode(&buffer[..len])?;
//! for topic in FETCH.iter(decoded.topics)? {
//!     assert_eq!((topic.topic, topic.partitions.len()), ("readings", 2));
//! }
//! # Ok(())
//! # }
//! ```
//!
//! [`Pinned::encode`] takes a reference to an ordinary struct, or the result of [`compose!`](crate::compose!), whose
//! fields can also be iterators or records that are built in place. [`Source`] lists the possibilities.
//! [`Pinned::encode_request`] writes a whole frame.
//!
//! Prefer `compose!` in firmware, since it generates no checks for the fields that you leave out. With an ordinary
//! struct, encoding checks every field, for example that a field which the version lacks has its default. The compiler
//! removes these checks only if it can see that the fields have their defaults, and for that the struct has to be built
//! in the function that encodes it.

// `compose` has the macro. `source`, `borrowed` and `gap` have the values that its fields can have, and
// `tagged` writes them as tagged fields. `defaults` lets the macro refuse to leave out required fields.

mod borrowed;
mod compose;
#[doc(hidden)]
pub mod defaults;
mod gap;
mod source;
mod tagged;

pub use crate::wire::WithGaps;
#[doc(hidden)]
pub use compose::Override;
pub use compose::{Changed, Composed};
pub use gap::{Gap, gap};
#[doc(hidden)]
pub use source::SourceOf;
pub use source::{
    ArrayWriter, FromFn, FromIter, InPlace, Nullable, Source, StrBytes, from_fn, from_iter,
    in_place,
};
#[doc(hidden)]
pub use tagged::Suits;
pub(crate) use tagged::write_tag;

use crate::error::{Error, ErrorKind, Result};
use crate::message::{self, Array, FieldType, Message};
use crate::schema::{FieldId, Versions};
use crate::wire::{Context, Mode, VersionSet, WriteStatus, Writer};
use core::fmt;
use core::marker::PhantomData;

/// A version of the message `M` that is known at compile time to be in `FIRST..=LAST`.
///
/// The [module](self) has an example with one version. With a range, the program selects one of its versions at run
/// time. The code then tests the version only for the fields that differ within the range:
///
/// ```
/// use kafka_codec::Pinned;
/// use kafka_codec::api::heartbeat::HeartbeatRequest;
/// use kafka_codec::schema::Versions;
///
/// type Heartbeat = Pinned<HeartbeatRequest<'static>, 0, 3>;
///
/// let of_broker = Versions { first: 2, last: 4 };
/// let heartbeat = Heartbeat::negotiate(of_broker).expect("a common version");
/// assert_eq!(heartbeat.version(), 3);
///
/// let request = HeartbeatRequest { group_id: "pumps", ..Default::default() };
/// assert_eq!(heartbeat.encode(&request, &mut [0; 32]), Ok(15));
/// ```
///
/// A version that the message lacks does not compile:
///
/// ```compile_fail,E0080
/// # use kafka_codec::{Pinned, api::heartbeat::HeartbeatRequest};
/// const HEARTBEAT: Pinned<HeartbeatRequest<'_>, 99> = Pinned::NEWEST;
/// ```
///
/// Neither does an empty range:
///
/// ```compile_fail,E0080
/// # use kafka_codec::{Pinned, api::heartbeat::HeartbeatRequest};
/// let heartbeat = Pinned::<HeartbeatRequest<'_>, 3, 2>::new(3);
/// ```
///
/// Each range has code of its own, so name one range for a message and use it throughout the program.
#[derive(Clone, Copy, PartialEq)]
pub struct Pinned<M, const FIRST: u8, const LAST: u8 = FIRST> {
    version: u8,
    message: PhantomData<M>,
}

impl<M: Message<'static>, const FIRST: u8, const LAST: u8> Pinned<M, FIRST, LAST> {
    /// The versions from `FIRST` to `LAST`.
    pub const VERSIONS: Versions = {
        assert!(FIRST <= LAST, "the range of versions is empty");
        let all = M::SCHEMA.versions;
        assert!(all.contains(FIRST) && all.contains(LAST), "the message lacks this version");
        Versions { first: FIRST, last: LAST }
    };

    /// The version `LAST`.
    pub const NEWEST: Self = Self { version: Self::VERSIONS.last, message: PhantomData };

    /// Selects a version of the range.
    ///
    /// # Errors
    /// [`ErrorKind::UnsupportedVersion`] if `version` is outside the range.
    #[inline]
    pub const fn new(version: i16) -> Result<Self> {
        if version < FIRST as i16 || version > LAST as i16 {
            return Err(Error::new(ErrorKind::UnsupportedVersion { version }, 0));
        }
        Ok(Self { version: version as u8, ..Self::NEWEST })
    }

    /// Selects the newest version of the range that is also in `supported`, such as the result of
    /// [`ApiVersions::get`](crate::session::ApiVersions::get). Returns `None` if there is none.
    #[inline]
    pub const fn negotiate(supported: Versions) -> Option<Self> {
        let common = supported.and(Self::VERSIONS);
        if common.is_empty() { None } else { Some(Self { version: common.last, ..Self::NEWEST }) }
    }

    /// Returns the selected version.
    #[inline(always)]
    pub const fn version(self) -> i16 {
        (if FIRST == LAST { FIRST } else { self.version }) as i16
    }

    /// Encodes a message to the start of `buffer`, and returns its length in bytes.
    ///
    /// `message` is a reference to the struct, or the result of [`compose!`](crate::compose!).
    ///
    /// # Errors
    /// The errors of [`Message::encode`].
    #[inline(always)]
    pub fn encode<'a>(
        self,
        mut message: impl Source<M::With<'a>, Self>,
        buffer: &mut [u8],
    ) -> Result<usize> {
        let room = WriteStatus::of(buffer);
        let mut writer = Writer::new(buffer, &room);
        message.write_value(&mut writer, self.context(Mode::Strict), FieldId::NONE);
        writer.finish()
    }

    /// Decodes a message, as [`Message::decode`] does. Read its arrays with [`iter`](Self::iter).
    ///
    /// # Errors
    /// The errors of [`Message::decode`].
    #[inline]
    pub fn decode(self, body: &[u8]) -> Result<M::With<'_>> {
        self.decode_with_mode(Mode::default(), body)
    }

    /// Decodes a message in this mode, as [`Message::decode_with_mode`] does.
    ///
    /// # Errors
    /// The errors of [`Message::decode`].
    pub fn decode_with_mode(self, mode: Mode, body: &[u8]) -> Result<M::With<'_>> {
        message::decode::<Self, _>(self.context(mode), body)
    }

    /// Decodes the message at the start of `body`, such as a header. Returns the message and the bytes after it.
    ///
    /// # Errors
    /// The errors of [`Message::decode`].
    pub fn decode_prefix(self, mode: Mode, body: &[u8]) -> Result<(M::With<'_>, &[u8])> {
        message::decode_prefix::<Self, _>(self.context(mode), body)
    }

    /// Iterates over an array of a decoded message, at any depth.
    ///
    /// [`Array::iter`] returns the same elements, but links the code that reads them in all versions.
    ///
    /// # Errors
    /// [`ErrorKind::UnsupportedVersion`] if the array was decoded in a version outside the range.
    #[inline(always)]
    pub fn iter<'a, T: FieldType<'a>>(
        self,
        array: Array<'a, T>,
    ) -> Result<impl ExactSizeIterator<Item = T>> {
        array.iter_in::<Self>()
    }

    #[inline(always)]
    pub(crate) fn context(self, mode: Mode) -> Context {
        Self::narrow(Context::new(self.version, M::SCHEMA.is_flexible(self.version()), mode))
    }
}

impl<M: Message<'static>, const FIRST: u8, const LAST: u8> VersionSet for Pinned<M, FIRST, LAST> {
    const VERSIONS: Versions = Versions { first: FIRST, last: LAST };
    const FLEXIBLE: Option<bool> = {
        let first = M::SCHEMA.is_flexible(FIRST as i16);
        if first == M::SCHEMA.is_flexible(LAST as i16) { Some(first) } else { None }
    };
}

impl<M, const FIRST: u8, const LAST: u8> fmt::Debug for Pinned<M, FIRST, LAST> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Pinned({} of {FIRST}..={LAST})", self.version)
    }
}
