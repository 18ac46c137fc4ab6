//! The versions for which typed code is compiled.

use super::Context;
use crate::schema::{FieldSchema, Versions};
use core::marker::PhantomData;

/// The versions for which the code that reads or writes a message is compiled.
///
/// That code makes all decisions about the version through these functions. Their results are constants wherever
/// the versions of the set agree, so the compiler removes the other branches.
pub trait VersionSet {
    /// The versions in the set.
    const VERSIONS: Versions;
    /// The flexibility of the versions, if it is the same for all of them.
    const FLEXIBLE: Option<bool>;
    /// `true` if the message may have gaps.
    const HAS_GAPS: bool = false;
    /// `false` if strings that are only passed need not be UTF-8.
    const CHECKS_TEXT: bool = true;

    /// Returns `true` if the code for this set can handle `cx`. All other functions assume that it can.
    #[inline(always)]
    fn admits(cx: Context) -> bool {
        let Versions { first, last } = Self::VERSIONS;
        (first == last || Self::VERSIONS.contains(cx.version())) && Self::narrow(cx) == cx
    }

    /// Returns the context of a structure unchanged, but with constants for the parts that the set determines.
    #[inline(always)]
    fn narrow(cx: Context) -> Context {
        let Versions { first, last } = Self::VERSIONS;
        let cx = if first == last { cx.with_version(first) } else { cx };
        match Self::FLEXIBLE {
            Some(flexible) => cx.with_flexible(flexible),
            None => cx,
        }
    }

    /// Returns `true` if the version of `cx` is one of `versions`.
    #[inline(always)]
    fn is_in(cx: Context, versions: Versions) -> bool {
        let Versions { first, last } = Self::VERSIONS;
        if versions.first <= first && last <= versions.last {
            return true;
        }
        if versions.last < first || last < versions.first {
            return false;
        }
        versions.contains(cx.version())
    }

    /// Returns the context of the field `row`, in a structure with the context `cx`.
    #[inline(always)]
    fn of_field(cx: Context, row: &FieldSchema) -> Context {
        cx.field(Self::is_in(cx, row.nullable()), row.is_classic())
    }
}

/// The set for code that learns the version at run time.
#[derive(Clone, Copy)]
pub struct AnyVersion;

impl VersionSet for AnyVersion {
    const VERSIONS: Versions = Versions { first: 0, last: u8::MAX };
    const FLEXIBLE: Option<bool> = None;
}

/// The versions `V` of a message that may have [gaps](crate::pinned::gap()).
///
/// A gap is a [`Source`](crate::pinned::Source) only for this type. Name it to return a request with a gap from a
/// function, as in `impl Source<ProduceRequest<'a>, WithGaps<Pinned<ProduceRequest<'static>, 7>>>`.
pub struct WithGaps<V>(PhantomData<V>);

impl<V: VersionSet> VersionSet for WithGaps<V> {
    const VERSIONS: Versions = V::VERSIONS;
    const FLEXIBLE: Option<bool> = V::FLEXIBLE;
    const HAS_GAPS: bool = true;
}

/// The set for captures, which learn the version at run time. Like a `Decoder`, they pass any bytes as a string.
pub(crate) struct ForCapture;

impl VersionSet for ForCapture {
    const VERSIONS: Versions = AnyVersion::VERSIONS;
    const FLEXIBLE: Option<bool> = None;
    const CHECKS_TEXT: bool = false;
}
