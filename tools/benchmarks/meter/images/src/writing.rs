//! The programs that write a message, and output its bytes. Like [those that read](crate::reading), they are macros for
//! [`describe!`](crate::describe).

/// Encodes the codec's struct of a message, in a version that is known only at run time.
#[macro_export]
macro_rules! encode {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Message, api::$($module)::+::*};

        $crate::count_writing!($name<'static>, $name $fields, |message, buffer| {
            message.encode(core::hint::black_box($version), buffer).ok()
        });
    };
}

/// Encodes the program's own data with `compose!` and iterators, in a pinned version.
#[macro_export]
macro_rules! compose {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Pinned, api::$($module)::+ as api};

        const PINNED: Pinned<api::$name<'_>, $version> = Pinned::NEWEST;

        $crate::plain!($name $fields);
        $crate::count_writing!($name, $name $fields, |data, buffer| {
            PINNED.encode($crate::compose!(@source data; $name $fields), buffer).ok()
        });
    };
    (@source $value:expr; [$($element:tt)+] or null) => {
        kafka_codec::pinned::Nullable($value.map(|array| $crate::compose!(@source array; [$($element)+])))
    };
    (@source $value:expr; [$($element:tt)+]) => {
        kafka_codec::pinned::from_iter($value.iter().map(|element| $crate::compose!(@source *element; $($element)+)))
    };
    (@source $value:expr; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        kafka_codec::compose!(api::$name {
            $( $field: $crate::compose!(@source $value.$field; $kind $(or $null)?), )+
        })
    };
    (@source $value:expr; $kind:ident $(or null)?) => { $value };
}

/// Encodes the program's own data field by field with an `Encoder`, in a version that is known only at run time.
#[macro_export]
macro_rules! encoder {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Encoder, Message, api::$($module)::+ as api};

        $crate::plain!($name $fields);
        $crate::count_writing!($name, $name $fields, |data, buffer| { write(data, buffer).ok() });

        fn write(data: &$name, buffer: &mut [u8]) -> kafka_codec::Result<usize> {
            let mut to = Encoder::new(&api::$name::SCHEMA, core::hint::black_box($version), buffer)?;
            $crate::encoder!(@fields to, data; $name $fields);
            to.finish()
        }
    };
    (@fields $to:ident, $value:expr; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $( $crate::encoder!(@put $to, api::$name::$field, $value.$field; $kind $(or $null)?)?; )+
    };
    (@put $to:ident, $field:expr, $value:expr; $kind:tt or null) => {
        match $value {
            Some(value) => $crate::encoder!(@put $to, $field, value; $kind),
            None => $to.put_null($field),
        }
    };
    (@put $to:ident, $field:expr, $value:expr; [$name:ident $fields:tt]) => {
        $to.each($field, $value, |to, element| {
            $crate::encoder!(@fields to, element; $name $fields);
            Ok(())
        })
    };
    (@put $to:ident, $field:expr, $value:expr; [$number:ident]) => { $to.put_all($field, $value.iter().copied()) };
    (@put $to:ident, $field:expr, $value:expr; $kind:ident) => { $to.put($field, $value) };
}

/// Writes the same bytes from the program's own data without the codec, with a [`Writer`](crate::Writer).
#[macro_export]
macro_rules! by_hand {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        use kafka_codec::{Message, api::$($module)::+ as api};

        const IS_FLEXIBLE: bool = api::$name::SCHEMA.is_flexible($version);

        $crate::plain!($name $fields);
        $crate::count_writing!($name, $name $fields, |data, buffer| {
            let capacity = buffer.len();
            let mut to = $crate::Writer::<IS_FLEXIBLE> { rest: buffer };
            $crate::by_hand!(@write to, data; $name $fields);
            Some(capacity - to.rest.len())
        });
    };
    (@write $to:ident, $value:expr; $kind:tt or null) => {
        match $value {
            Some(value) => { $crate::by_hand!(@write $to, value; $kind); }
            None => $crate::by_hand!(@null $to; $kind),
        }
    };
    (@write $to:ident, $value:expr; [$($element:tt)+]) => {
        $to.length(Some($value.len()))?;
        for element in $value {
            $crate::by_hand!(@write $to, *element; $($element)+);
        }
    };
    (@write $to:ident, $value:expr; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $( $crate::by_hand!(@write $to, $value.$field; $kind $(or $null)?); )+
        $to.no_tagged_fields()?;
    };
    (@write $to:ident, $value:expr; str) => { $to.string($value)? };
    (@write $to:ident, $value:expr; uuid) => { $to.uuid(&$value.0)? };
    (@write $to:ident, $value:expr; records) => { $to.bytes($value.0)? };
    (@write $to:ident, $value:expr; bool) => { $to.fixed([u8::from($value)])? };
    (@write $to:ident, $value:expr; $number:ident) => { $to.fixed($value.to_be_bytes())? };
    (@null $to:ident; str) => { $to.string_length(None)? };
    (@null $to:ident; $kind:tt) => { $to.length(None)? };
}

/// Declares the program's own structs for a message, which hold slices and only the fields of one version.
#[macro_export]
macro_rules! plain {
    ($name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        #[derive(Default)]
        struct $name {
            $( $field: $crate::plain!(@type $kind $(or $null)?), )+
        }
        $( $crate::plain!($kind); )+
    };
    ([$($element:tt)+]) => { $crate::plain!($($element)+); };
    ($kind:ident) => {};
    (@type $kind:tt or null) => { Option<$crate::plain!(@type $kind)> };
    (@type [$element:ident $($fields:tt)?]) => { &'static [$crate::plain!(@type $element)] };
    (@type str) => { &'static str };
    (@type uuid) => { kafka_codec::Uuid };
    (@type records) => { kafka_codec::Records<'static> };
    (@type $name:ident) => { $name };
}

/// Defines an entry point that loads a `$type` from the input, counts the instructions of `$write`, and outputs the bytes.
/// `$write` returns their number. The second argument is the description of the message, or code that loads the value.
#[macro_export]
macro_rules! count_writing {
    ($type:ty, $name:ident $fields:tt, |$data:ident, $buffer:ident| $write:block) => {
        $crate::count_writing!(
            $type,
            |from| { $crate::count_writing!(@load from; $name $fields) },
            |$data, $buffer| $write
        );
    };
    ($type:ty, |$from:ident| $load:block, |$data:ident, $buffer:ident| $write:block) => {
        $crate::entry!(|input| {
            let ($data, $buffer) = &mut load(input)?;
            let ($data, $buffer) = (&*$data, &mut **$buffer);
            let len = $crate::count(|| $write)?;
            $buffer.get(..len).map($crate::output)
        });

        // The meter does not count this section as flash.
        #[unsafe(link_section = ".setup")]
        #[inline(never)]
        #[allow(clippy::needless_update, reason = "only the structs of the codec have further fields")]
        fn load(input: &'static mut [u8]) -> Option<($type, &'static mut [u8])> {
            let mut $from = $crate::Loader::new(input)?;
            let data = $load;
            Some((data, $from.into_free_memory()))
        }
    };
    (@load $from:ident; $kind:tt or null) => {
        if $from.number()? == 0 { None } else { Some($crate::count_writing!(@load $from; $kind)) }
    };
    (@load $from:ident; [$($element:tt)+]) => {{
        let slots = $from.array()?;
        for slot in &mut *slots {
            slot.write($crate::count_writing!(@load $from; $($element)+));
        }
        // SAFETY: The loop has written all slots.
        unsafe { slots.assume_init_ref() }.into()
    }};
    (@load $from:ident; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        $name {
            $( $field: $crate::count_writing!(@load $from; $kind $(or $null)?), )+
            ..Default::default()
        }
    };
    (@load $from:ident; str) => { $from.string()? };
    (@load $from:ident; uuid) => { kafka_codec::Uuid(*$from.bytes()?.first_chunk()?) };
    (@load $from:ident; records) => { kafka_codec::Records($from.bytes()?) };
    (@load $from:ident; bool) => { $from.number()? != 0 };
    (@load $from:ident; $number:ident) => { $from.number()? as $number };
}
