//! Builds the largest value of a capture by filling its containers, without computing any size.

use heapless::{LenType, String, Vec};
use kafka_codec::Uuid;
use kafka_codec::capture::{TruncatedString, TruncatedVec};

/// A type with a largest value.
pub(super) trait Full {
    /// Returns the largest value that this version can encode.
    fn full(version: u8) -> Self;
}

/// Declares structs as `capture!` does, and implements [`Full`] for them.
macro_rules! filled { ($(
    struct $name:ident: $($of:ident)::+ { $($field:ident: $ty:ty),* $(,)? }
)+) => { $(
    kafka_codec::capture! {
        #[derive(Debug, PartialEq)]
        pub(super) struct $name: $($of)::+ { $($field: $ty),* }
    }

    #[allow(unused_variables, reason = "not every declaration has fields")]
    impl $crate::capture::max_len::full::Full for $name {
        fn full(version: u8) -> Self {
            type Of = $($of)::+<'static>;
            let rows = kafka_codec::define::support::body::<Of>().fields();
            Self { $($field: match rows.get(usize::from(kafka_codec::__captured!(Of, $field).index())) {
                Some(row) if !row.versions().contains(version) => {
                    kafka_codec::capture::CaptureField::absent(Of::default().$field)
                }
                _ => $crate::capture::max_len::full::Full::full(version),
            }),* }
        }
    }
)+ } }
pub(super) use filled;

// No field has one of these as its default, so tagged fields are written.
macro_rules! plain { ($($t:ty = $value:expr),*) => { $(
    impl Full for $t {
        fn full(_: u8) -> Self {
            $value
        }
    }
)* } }
plain!(u8 = b'x', i8 = 111, i16 = 111, u16 = 111, i32 = 111, u32 = 111, i64 = 111);
plain!(bool = true, f64 = 1.5, Uuid = Uuid([7; 16]));

impl<T: Full> Full for Option<T> {
    fn full(version: u8) -> Self {
        Some(T::full(version))
    }
}

impl<const N: usize, L: LenType> Full for String<N, L> {
    fn full(_: u8) -> Self {
        "x".repeat(N.min(i16::MAX as usize)).parse().unwrap()
    }
}

impl<const N: usize> Full for TruncatedString<N> {
    fn full(version: u8) -> Self {
        Self { kept: Full::full(version), total: N as u32 }
    }
}

impl<T: Full, const N: usize, L: LenType> Full for Vec<T, N, L> {
    fn full(version: u8) -> Self {
        (0..N).map(|_| T::full(version)).collect()
    }
}

impl<T: Full, const N: usize> Full for TruncatedVec<T, N> {
    fn full(version: u8) -> Self {
        Self { kept: Full::full(version), total: N as u32 }
    }
}
