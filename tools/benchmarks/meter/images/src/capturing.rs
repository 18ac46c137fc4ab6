//! The programs that read and write the structs of `capture!`.
//!
//! A struct that is read has the constant `VERSION`, and a method `sum` that adds up its values.

/// Captures a `$type` from a whole message.
#[macro_export]
macro_rules! capture_whole {
    ($type:ty) => {
        use kafka_codec::capture::Capture;

        $crate::entry!(|body| $crate::count_sum(|| {
            let captured = <$type>::decode(core::hint::black_box(<$type>::VERSION), body).ok()?;
            Some(captured.sum())
        }));
    };
}

/// Captures a `$type` from a message that comes in chunks. The last two bytes of the input are the size of a chunk.
#[macro_export]
macro_rules! capture_chunks {
    ($type:ty) => {
        use kafka_codec::capture::Capture;

        $crate::entry!(|input| {
            let (body, size) = input.split_last_chunk()?;
            let size = core::num::NonZero::new(usize::from(u16::from_le_bytes(*size)))?;
            $crate::count_sum(|| {
                let version = core::hint::black_box(<$type>::VERSION);
                let mut decoder = <$type>::decoder(version, body.len()).ok()?;
                for chunk in body.chunks(size.get()) {
                    decoder.push(chunk).ok()?;
                }
                Some(decoder.captured()?.sum())
            })
        });
    };
}

/// Captures all fields of a message that comes in chunks. This is a macro for [`describe!`](crate::describe).
#[macro_export]
macro_rules! capture_all {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::api::$($module)::+ as api;

        $crate::captured!($name $fields);
        $crate::capture_chunks!($name);

        impl $name {
            const VERSION: i16 = $version;

            #[inline(always)]
            fn sum(&self) -> $crate::interface::Sum {
                let mut sum = $crate::interface::Sum::default();
                $crate::capture_all!(@add sum, self; $name $fields);
                sum
            }
        }
    };
    (@add $sum:ident, $value:expr; $kind:tt or null) => {
        if let Some(value) = $value {
            $crate::capture_all!(@add $sum, value; $kind);
        }
    };
    (@add $sum:ident, $value:expr; [$($element:tt)+]) => {
        for element in $value {
            $crate::capture_all!(@add $sum, element; $($element)+);
        }
    };
    (@add $sum:ident, $value:expr; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $( $crate::capture_all!(@add $sum, &$value.$field; $kind $(or $null)?); )+
    };
    (@add $sum:ident, $value:expr; str) => { $sum.bytes($value) };
    (@add $sum:ident, $value:expr; uuid) => { $sum.bytes($value.0) };
    (@add $sum:ident, $value:expr; records) => { $sum.bytes($value) };
    (@add $sum:ident, $value:expr; $number:ident) => { $sum.number(*$value as i32) };
}

/// Encodes a captured struct with all fields, in a pinned version. This is a macro for [`describe!`](crate::describe).
#[macro_export]
macro_rules! capture_write {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Pinned, api::$($module)::+ as api};

        const PINNED: Pinned<api::$name<'_>, $version> = Pinned::NEWEST;

        $crate::captured!($name $fields);
        $crate::count_writing!(
            &'static $name,
            // The struct is filled in place, since a move would link a `memcpy` that the writer does not need.
            |from| {
                let data = from.allocate::<$name>(1)?.first_mut()?.write(Default::default());
                $crate::capture_write!(@load from, data; $name $fields);
                &*data
            },
            |data, buffer| { PINNED.encode(*data, buffer).ok() }
        );
    };
    (@load $from:ident, $place:expr; $kind:tt or null) => {
        if $from.number()? != 0 {
            let value = $place.insert(Default::default());
            $crate::capture_write!(@load $from, value; $kind);
        }
    };
    (@load $from:ident, $place:expr; [$($element:tt)+]) => {
        for _ in 0..$from.number()? {
            let element = $crate::Loader::append($place)?;
            $crate::capture_write!(@load $from, element; $($element)+);
        }
    };
    (@load $from:ident, $place:expr; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $( $crate::capture_write!(@load $from, &mut $place.$field; $kind $(or $null)?); )+
    };
    (@load $from:ident, $place:expr; str) => { $from.copy_string($place)? };
    (@load $from:ident, $place:expr; records) => { $from.copy_bytes($place)? };
    // A copy of the array would link `memmove`.
    (@load $from:ident, $place:expr; uuid) => {
        $place.0 = core::hint::black_box(u128::from_ne_bytes(*$from.bytes()?.first_chunk()?)).to_ne_bytes()
    };
    (@load $from:ident, $place:expr; $kind:ident) => { *$place = $crate::count_writing!(@load $from; $kind) };
}

/// Declares structs with `capture!` that keep all fields of a message. They have the names of the codec's structs, which must
/// be in the module `api`.
#[macro_export]
macro_rules! captured {
    ($name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        kafka_codec::capture! {
            #[derive(Default)]
            struct $name: api::$name {
                $( $field: $crate::captured!(@type $name.$field; $kind $(or $null)?), )+
            }
        }
        $( $crate::captured!($kind); )+
    };
    ([$($element:tt)+]) => { $crate::captured!($($element)+); };
    ($kind:ident) => {};
    (@type $of:ident.$field:ident; $kind:tt or null) => { Option<$crate::captured!(@type $of.$field; $kind)> };
    (@type $of:ident.$field:ident; [$element:ident $($fields:tt)?]) => {
        kafka_codec::capture::heapless::Vec<
            $crate::captured!(@type $of.$field; $element),
            { $crate::capacity!($of.$field: array) },
        >
    };
    (@type $of:ident.$field:ident; str) => {
        kafka_codec::capture::heapless::String<{ $crate::capacity!($of.$field: str) }>
    };
    (@type $of:ident.$field:ident; records) => {
        kafka_codec::capture::heapless::Vec<u8, { $crate::capacity!($of.$field: records) }>
    };
    (@type $of:ident.$field:ident; uuid) => { kafka_codec::Uuid };
    (@type $of:ident.$field:ident; $name:ident) => { $name };
}

/// Returns the capacity of a field in the structs of [`captured!`](crate::captured), which is enough for the meter's sample.
#[macro_export]
macro_rules! capacity {
    (MetadataResponse.topics: array) => {
        10
    };
    (MetadataResponseTopic.partitions: array) => {
        5
    };
    (AlterConfigsRequest.resources: array) => {
        2
    };
    (AlterConfigsResource.configs: array) => {
        6
    };
    (AlterableConfig.value: str) => {
        192
    };
    (ProduceRequest.topic_data: array) => {
        2
    };
    (PartitionProduceData.records: records) => {
        640
    };
    (FetchResponse.responses: array) => {
        2
    };
    (DescribeConfigsResponse.results: array) => {
        2
    };
    (DescribeConfigsResult.configs: array) => {
        16
    };
    (DescribeConfigsResourceResult.synonyms: array) => {
        1
    };
    (ApiVersionsResponse.api_keys: array) => {
        64
    };
    ($of:ident.member_id: str) => {
        64
    };
    ($of:ident.$field:ident: array) => {
        4
    };
    ($of:ident.$field:ident: str) => {
        40
    };
    ($of:ident.$field:ident: records) => {
        1_024
    };
}
