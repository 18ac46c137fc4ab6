//! The values of a message, from which the meter derives the inputs of the peers and the expected sums.

use crate::interface::{FREE_MEMORY, Sum};

/// A message, or a part of it.
pub(crate) enum Value {
    Bool(bool),
    I8(i8),
    /// A wider number. No format here encodes it differently for different widths.
    Number(i64),
    Str(String),
    /// A UUID or records.
    Bytes(Vec<u8>),
    Nullable(Option<Box<Value>>),
    Array(Vec<Value>),
    Struct(Vec<(&'static str, Value)>),
}

/// Turns the description of a message into a function from its struct to its version and its [`Value`].
#[macro_export]
macro_rules! version_and_value {
    ($($module:ident)::+, $version:literal, $name:ident $fields:tt) => {
        |message: &kafka_codec::api::$($module)::+::$name<'_>| {
            ($version, $crate::version_and_value!(@of message; $name $fields))
        }
    };
    (@of $value:expr; $kind:tt or null) => {
        Value::Nullable($value.map(|value| Box::new($crate::version_and_value!(@of value; $kind))))
    };
    (@of $value:expr; [$($element:tt)+]) => {
        Value::Array($value.iter().map(|element| $crate::version_and_value!(@of element; $($element)+)).collect())
    };
    (@of $value:expr; $name:ident { $($field:ident: $kind:tt $(or $null:ident)?,)+ }) => {
        Value::Struct(vec![
            $( (stringify!($field), $crate::version_and_value!(@of $value.$field; $kind $(or $null)?)), )+
        ])
    };
    (@of $value:expr; str) => { Value::Str($value.into()) };
    (@of $value:expr; uuid) => { Value::Bytes($value.0.into()) };
    (@of $value:expr; records) => { Value::Bytes($value.0.into()) };
    (@of $value:expr; bool) => { Value::Bool($value) };
    (@of $value:expr; i8) => { Value::I8($value) };
    (@of $value:expr; $number:ident) => { Value::Number($value.into()) };
}

impl Value {
    /// Returns the sum of all values, as an image outputs it.
    pub(crate) fn sum(&self) -> [u8; 4] {
        self.sum_of(&[""])
    }

    /// Returns the sum of the values at these paths, such as `topics.name`.
    pub(crate) fn sum_of(&self, paths: &[&str]) -> [u8; 4] {
        let mut sum = Sum::default();
        paths.iter().for_each(|path| self.add(path, &mut sum));
        sum.0.to_le_bytes()
    }

    fn add(&self, path: &str, sum: &mut Sum) {
        match self {
            Self::Bool(value) => sum.number(*value),
            Self::I8(value) => sum.number(*value),
            Self::Number(value) => sum.number(*value as i32),
            Self::Str(text) => sum.bytes(text),
            Self::Bytes(bytes) => sum.bytes(bytes),
            Self::Nullable(value) => value.iter().for_each(|value| value.add(path, sum)),
            Self::Array(elements) => elements.iter().for_each(|element| element.add(path, sum)),
            Self::Struct(fields) => {
                let (first, rest) = path.split_once('.').unwrap_or((path, ""));
                let selected = fields.iter().filter(|(name, _)| first.is_empty() || *name == first);
                selected.for_each(|(_, value)| value.add(rest, sum));
            }
        }
    }

    /// Returns the value in postcard's format.
    pub(crate) fn postcard(&self) -> Vec<u8> {
        let head = match self {
            Self::Bool(value) => postcard::to_allocvec(value),
            Self::I8(value) => postcard::to_allocvec(value),
            Self::Number(value) => postcard::to_allocvec(value),
            Self::Str(text) => postcard::to_allocvec(text),
            Self::Bytes(bytes) => postcard::to_allocvec(bytes),
            Self::Nullable(value) => postcard::to_allocvec(&value.is_some()),
            Self::Array(elements) => postcard::to_allocvec(&elements.len()),
            Self::Struct(_) => Ok(Vec::new()),
        };
        self.append_parts(head.expect("a vector grows"), Self::postcard)
    }

    /// Returns the value as CBOR, with each struct as an array of its fields.
    pub(crate) fn cbor(&self) -> Vec<u8> {
        let mut head = minicbor::Encoder::new(Vec::new());
        let result = match self {
            Self::Bool(value) => head.bool(*value),
            Self::I8(value) => head.i8(*value),
            Self::Number(value) => head.i64(*value),
            Self::Str(text) => head.str(text),
            Self::Bytes(bytes) => head.bytes(bytes),
            Self::Nullable(None) => head.null(),
            Self::Nullable(Some(_)) => Ok(&mut head),
            Self::Array(elements) => head.array(elements.len() as u64),
            Self::Struct(fields) => head.array(fields.len() as u64),
        };
        result.expect("a vector grows");
        self.append_parts(head.into_writer(), Self::cbor)
    }

    /// Returns the input from which the `Loader` of an image builds the value.
    pub(crate) fn loader_input(&self) -> Vec<u8> {
        [vec![0xa5; FREE_MEMORY], self.loadable()].concat()
    }

    fn loadable(&self) -> Vec<u8> {
        let number = |number: i64| number.to_le_bytes().to_vec();
        let bytes = |bytes: &[u8]| [&number(bytes.len() as i64), bytes].concat();
        let head = match self {
            Self::Bool(value) => number((*value).into()),
            Self::I8(value) => number((*value).into()),
            Self::Number(value) => number(*value),
            Self::Str(text) => bytes(text.as_bytes()),
            Self::Bytes(value) => bytes(value),
            Self::Nullable(value) => number(value.is_some().into()),
            Self::Array(elements) => number(elements.len() as i64),
            Self::Struct(_) => Vec::new(),
        };
        self.append_parts(head, Self::loadable)
    }

    /// Appends the encodings of the values within this one to `head`.
    fn append_parts(&self, mut head: Vec<u8>, encode: fn(&Self) -> Vec<u8>) -> Vec<u8> {
        match self {
            Self::Nullable(Some(value)) => head.extend(encode(value)),
            Self::Array(elements) => head.extend(elements.iter().flat_map(encode)),
            Self::Struct(fields) => head.extend(fields.iter().flat_map(|(_, value)| encode(value))),
            _ => {}
        }
        head
    }
}
