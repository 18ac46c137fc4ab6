//! Reads our named constants from their source files.
//!
//! The crate has no table of its constants, and a table here could miss one. Uses no other module.

mod classes;

pub(crate) use classes::{CLASSES, Class};

use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::path::Path;
use std::{fmt, fs};

/// Constants by their path, such as `AclOperation::READ`.
pub(crate) type Constants = BTreeMap<String, Number>;

/// The value of a constant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Number {
    /// The number.
    pub(crate) value: i64,
    /// The width of its signed type in bits.
    pub(crate) bits: u8,
}

/// Writes the number as a literal of Rust, such as `3_i8`.
impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_i{}", self.value, self.bits)
    }
}

/// Returns the constants of `api::constants`. `sources` is the directory `src` of kafka-codec.
///
/// # Errors
/// If a file cannot be read, or defines a constant in another form than `pub const NAME: i8 = 1;`.
pub(crate) fn read(sources: &Path) -> Result<Constants> {
    let mut paths = vec![sources.join("api/constants.rs")];
    for entry in fs::read_dir(sources.join("api/constants"))? {
        paths.push(entry?.path());
    }
    let mut constants = Constants::new();
    for path in paths {
        let name = || path.display().to_string();
        constants.extend(parse(&fs::read_to_string(&path).with_context(name)?).with_context(name)?);
    }
    Ok(constants)
}

fn parse(source: &str) -> Result<Constants> {
    let (mut constants, mut owner) = (Constants::new(), None);
    for line in source.lines().filter(|line| !line.trim_start().starts_with("//")) {
        if let Some(name) = line.strip_prefix("impl ").and_then(|rest| rest.strip_suffix(" {")) {
            owner = Some(name);
        } else if line == "}" {
            owner = None;
        } else if line.split_whitespace().any(|word| word == "const") {
            let found = owner.zip(constant(line));
            let (owner, (name, number)) = found.with_context(|| format!("cannot read: {line}"))?;
            constants.insert(format!("{owner}::{name}"), number);
        }
    }
    Ok(constants)
}

fn constant(line: &str) -> Option<(&str, Number)> {
    let (name, rest) = line.trim().strip_prefix("pub const ")?.split_once(": i")?;
    let (bits, value) = rest.strip_suffix(';')?.split_once(" = ")?;
    Some((name, Number { value: value.parse().ok()?, bits: bits.parse().ok()? }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::api::constants::{Acks, ConfigResource, ListOffsetsTimestamp};

    #[test]
    fn sources_give_the_values_that_the_compiler_sees() {
        let found = read(&crate::sources()).expect("sources");
        for (path, value, bits) in [
            ("ConfigResource::TOPIC", ConfigResource::TOPIC.into(), 8),
            ("Acks::ALL", Acks::ALL.into(), 16),
            ("ListOffsetsTimestamp::EARLIEST", ListOffsetsTimestamp::EARLIEST, 64),
        ] {
            assert_eq!(found.get(path), Some(&Number { value, bits }), "{path}");
        }
    }

    #[test]
    fn constant_in_another_form_is_an_error() {
        for source in [
            "impl A {\n    pub const B: i8 = 1 << 2;\n}",
            "impl A {\n    pub const B: u8 = 1;\n}",
            "impl A {\n    pub const B: i8 =\n        1;\n}",
            "impl A {\n}\npub const B: i8 = 1;",
        ] {
            let error = parse(source).expect_err(source).to_string();
            assert!(error.starts_with("cannot read: "), "{error}");
        }
    }
}
