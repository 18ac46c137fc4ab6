//! The programs that read a message, and output the sum of its values.
//!
//! Each program is a macro for [`describe!`](crate::describe). An image therefore compiles only its own program, as
//! single-purpose firmware does.

/// Reads a message as structs. The last byte of the input is its version.
#[macro_export]
macro_rules! structs {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Message, api::$($module)::+::$name};

        $crate::entry!(|input| $crate::count_sum(|| {
            let (version, body) = input.split_last()?;
            let message = $name::decode((*version).into(), body).ok()?;
            let mut sum = $crate::interface::Sum::default();
            $crate::add_field!(sum, any, message; $name $fields);
            Some(sum)
        }));
    };
}

/// Reads a message as structs, in a pinned version.
#[macro_export]
macro_rules! pinned {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Pinned, api::$($module)::+::$name};

        const PINNED: Pinned<$name<'_>, $version> = Pinned::NEWEST;

        $crate::entry!(|body| $crate::count_sum(|| {
            let message = PINNED.decode(body).ok()?;
            let mut sum = $crate::interface::Sum::default();
            $crate::add_field!(sum, PINNED, message; $name $fields);
            Some(sum)
        }));
    };
}

/// Adds a value of a decoded message to `$sum`. `$versions` is `any`, or the `Pinned` that iterates over arrays.
#[macro_export]
macro_rules! add_field {
    ($sum:ident, $versions:ident, $value:expr; $kind:tt or null) => {
        if let Some(value) = $value {
            $crate::add_field!($sum, $versions, value; $kind);
        }
    };
    ($sum:ident, any, $value:expr; [$($element:tt)+]) => {
        for element in $value.iter() {
            $crate::add_field!($sum, any, element; $($element)+);
        }
    };
    ($sum:ident, $pinned:ident, $value:expr; [$($element:tt)+]) => {
        for element in $pinned.iter($value).ok()? {
            $crate::add_field!($sum, $pinned, element; $($element)+);
        }
    };
    ($sum:ident, $versions:ident, $value:expr;
        $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }
    ) => {
        $( $crate::add_field!($sum, $versions, $value.$field; $kind $(or $null)?); )+
    };
    ($sum:ident, $versions:ident, $value:expr; str) => { $sum.bytes($value) };
    ($sum:ident, $versions:ident, $value:expr; uuid) => { $sum.bytes($value.0) };
    ($sum:ident, $versions:ident, $value:expr; records) => { $sum.bytes($value.0) };
    ($sum:ident, $versions:ident, $value:expr; $number:ident) => { $sum.number($value as i32) };
}

/// Reads a message as events.
#[macro_export]
macro_rules! events {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use core::hint::black_box;
        use kafka_codec::{Decoder, EventKind, Message, api::$($module)::+::$name};

        $crate::entry!(|body| $crate::count_sum(|| {
            let mut decoder = Decoder::new(&$name::SCHEMA, black_box($version), body.len()).ok()?;
            let (mut rest, mut sum) = (&*body, $crate::interface::Sum::default());
            while let Some(event) = decoder.next(&mut rest).ok()? {
                match event.kind {
                    EventKind::Bool(_, value) => sum.number(value),
                    EventKind::I8(_, value) => sum.number(value),
                    EventKind::I16(_, value) => sum.number(value),
                    EventKind::I32(_, value) => sum.number(value),
                    EventKind::I64(_, value) => sum.number(value as i32),
                    EventKind::Uuid(_, value) => sum.bytes(value.0),
                    EventKind::Str(_, chunk) | EventKind::Records(_, chunk) => sum.bytes(chunk.bytes),
                    _ => {}
                }
            }
            decoder.finish().ok()?;
            Some(sum)
        }));
    };
}

/// Reads the values of a message with postcard, in one pass and without containers.
#[macro_export]
macro_rules! postcard {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use serde::Deserialize;
        use $crate::interface::Sum;

        $crate::entry!(|input| $crate::count_sum(|| read(input).ok()));

        fn read(input: &[u8]) -> postcard::Result<Sum> {
            let (mut from, mut sum) = (postcard::Deserializer::from_bytes(input), Sum::default());
            $crate::postcard!(@add sum, from; $name $fields);
            Ok(sum)
        }
    };
    // The tag of an `Option` has the bytes of a `bool`.
    (@add $sum:ident, $from:ident; $kind:tt or null) => {
        if bool::deserialize(&mut $from)? {
            $crate::postcard!(@add $sum, $from; $kind);
        }
    };
    (@add $sum:ident, $from:ident; [$($element:tt)+]) => {
        for _ in 0..usize::deserialize(&mut $from)? {
            $crate::postcard!(@add $sum, $from; $($element)+);
        }
    };
    (@add $sum:ident, $from:ident; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $( $crate::postcard!(@add $sum, $from; $kind $(or $null)?); )+
    };
    (@add $sum:ident, $from:ident; str) => { $sum.bytes(<&str>::deserialize(&mut $from)?) };
    (@add $sum:ident, $from:ident; uuid) => { $sum.bytes(<&[u8]>::deserialize(&mut $from)?) };
    (@add $sum:ident, $from:ident; records) => { $sum.bytes(<&[u8]>::deserialize(&mut $from)?) };
    (@add $sum:ident, $from:ident; $number:ident) => {
        $sum.number($number::deserialize(&mut $from)? as i32)
    };
}

/// Reads the values of a message with minicbor, in one pass and without containers.
#[macro_export]
macro_rules! minicbor {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use $crate::interface::Sum;

        $crate::entry!(|input| $crate::count_sum(|| read(input).ok()));

        fn read(input: &[u8]) -> Result<Sum, minicbor::decode::Error> {
            let (mut from, mut sum) = (minicbor::Decoder::new(input), Sum::default());
            $crate::minicbor!(@add sum, from; $name $fields);
            Ok(sum)
        }
    };
    (@add $sum:ident, $from:ident; $kind:tt or null) => {
        if $from.datatype()? == minicbor::data::Type::Null {
            $from.null()?;
        } else {
            $crate::minicbor!(@add $sum, $from; $kind);
        }
    };
    (@add $sum:ident, $from:ident; [$($element:tt)+]) => {
        for _ in 0..$from.array()?.unwrap_or(0) {
            $crate::minicbor!(@add $sum, $from; $($element)+);
        }
    };
    // Each struct is an array of its fields.
    (@add $sum:ident, $from:ident; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $from.array()?;
        $( $crate::minicbor!(@add $sum, $from; $kind $(or $null)?); )+
    };
    (@add $sum:ident, $from:ident; str) => { $sum.bytes($from.str()?) };
    (@add $sum:ident, $from:ident; uuid) => { $sum.bytes($from.bytes()?) };
    (@add $sum:ident, $from:ident; records) => { $sum.bytes($from.bytes()?) };
    (@add $sum:ident, $from:ident; $number:ident) => { $sum.number($from.$number()? as i32) };
}
