//! The header in the repository.

use crate::code::text_of;
use std::fs;

const DIR: &str = env!("CARGO_MANIFEST_DIR");

fn header() -> String {
    fs::read_to_string(format!("{DIR}/include/kafka_edge.h")).unwrap().replace("\r\n", "\n")
}

#[test]
fn the_header_is_what_cbindgen_generates() {
    let config = cbindgen::Config::from_file(format!("{DIR}/cbindgen.toml")).unwrap();
    let builder =
        cbindgen::Builder::new().with_config(config).with_src(format!("{DIR}/src/lib.rs"));
    let mut generated = Vec::new();
    builder.generate().unwrap().write(&mut generated);
    if std::env::var_os("UPDATE").is_some() {
        fs::write(format!("{DIR}/include/kafka_edge.h"), &generated).unwrap();
    }
    assert!(header().as_bytes() == generated, "run UPDATE=1 cargo test -p kafka-edge-c header");
}

#[test]
fn each_function_says_who_owns_what_and_which_threads_may_call_it() {
    let header = header();
    let (_, functions) = header.split_once("extern \"C\" {").unwrap();
    let functions: Vec<_> = functions.split("/**").skip(1).collect();
    assert!(functions.len() > 40);
    for function in functions {
        assert_eq!(function.split_once("*/").unwrap().1.matches(");").count(), 1, "{function}");
        assert!(
            function.contains(" * Ownership: ") && function.contains(" * Threads: "),
            "{function}"
        );
    }
}

#[test]
fn each_error_has_its_own_number_and_text() {
    let header = header();
    let errors = header.lines().filter_map(|line| line.strip_prefix("#define KAFKA_EDGE_ERROR_"));
    let mut texts = vec![text_of(i32::MIN)];
    for error in errors {
        let code = error.split_once(' ').unwrap().1.trim_matches(['(', ')']).parse().unwrap();
        assert!(code < 0 && !texts.contains(&text_of(code)), "{error}");
        texts.push(text_of(code));
    }
    assert!(texts.len() > 50);
}
