//! The header in the repository.

use crate::code::text_of;
use crate::commands::SUBSCRIPTION_SIZE;
use crate::handle::STATE_SIZE;
use kafka_sensor::{Doubt, Skip};
use std::fs;

const DIR: &str = env!("CARGO_MANIFEST_DIR");

fn header() -> String {
    fs::read_to_string(format!("{DIR}/include/kafka_sensor.h")).unwrap().replace("\r\n", "\n")
}

/// Returns the macros whose names begin with `prefix`, without it, and their values without parentheses.
fn macros(prefix: &str) -> Vec<(String, String)> {
    let header = header();
    let lines = header.lines().filter_map(|line| {
        line.strip_prefix("#define KAFKA_SENSOR_")?.strip_prefix(prefix)?.split_once(' ')
    });
    lines.map(|(name, value)| (name.to_owned(), value.replace(['(', ')'], ""))).collect()
}

#[test]
fn the_header_is_what_cbindgen_generates() {
    let config = cbindgen::Config::from_file(format!("{DIR}/cbindgen.toml")).unwrap();
    let builder =
        cbindgen::Builder::new().with_config(config).with_src(format!("{DIR}/src/lib.rs"));
    let mut generated = Vec::new();
    builder.generate().unwrap().write(&mut generated);
    if std::env::var_os("UPDATE").is_some() {
        fs::write(format!("{DIR}/include/kafka_sensor.h"), &generated).unwrap();
    }
    assert!(header().as_bytes() == generated, "run UPDATE=1 cargo test -p kafka-sensor-c header");
}

#[test]
fn each_function_says_who_owns_what() {
    let header = header();
    let functions: Vec<_> =
        header.split_once("extern \"C\" {").unwrap().1.split("/**").skip(1).collect();
    assert_eq!(functions.len(), 16);
    for function in functions {
        assert!(function.contains(" * Ownership: "), "{function}");
    }
}

#[test]
fn each_error_has_its_own_number_and_text() {
    let mut texts = vec![text_of(i32::MIN)];
    for (name, value) in macros("ERROR_") {
        let code = value.parse().unwrap();
        assert!(code < 0 && !texts.contains(&text_of(code)), "{name}");
        texts.push(text_of(code));
    }
    assert!(texts.len() > 25);
}

#[test]
fn the_sizes_of_memory_are_those_of_the_library() {
    for (prefix, size) in [("STATE_SIZE", STATE_SIZE), ("SUBSCRIPTION_SIZE", SUBSCRIPTION_SIZE)] {
        let formula = macros(prefix).remove(0).1;
        let (bytes, pointers) =
            formula.strip_suffix(" * sizeofvoid *").unwrap().split_once(" + ").unwrap();
        let (bytes, pointers): (usize, usize) = (bytes.parse().unwrap(), pointers.parse().unwrap());
        assert_eq!(bytes + pointers * size_of::<usize>(), size);
        assert!(bytes.is_multiple_of(8) && pointers.is_multiple_of(2));
    }
}

#[test]
fn doubts_and_skips_have_the_numbers_of_their_variants() {
    macro_rules! assert_numbers { ($prefix:literal, $enum:ident: $($variant:ident)*) => {
        let variants = [$((stringify!($variant).to_uppercase(), ($enum::$variant as u8).to_string())),*];
        let macros: Vec<_> = macros($prefix).into_iter().map(|(name, value)| (name.replace('_', ""), value)).collect();
        assert_eq!(macros, variants);
    } }
    assert_numbers!("SKIP_", Skip: TooLarge Compressed Corrupt Tombstone Deleted Recreated Truncated);
    assert_numbers!("DOUBT_", Doubt: SearchLimit Unreadable LogGap TargetChanged BatchBroken OutOfSequence Inherited StateLost OldBroker);
}
