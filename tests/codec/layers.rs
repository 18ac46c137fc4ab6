//! Each module of the core uses only modules below it.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// The modules from the lowest layer to the highest. The documentation of each describes it.
const LAYERS: [&str; 20] = [
    "tuning",
    "linear_time",
    "schema",
    "error",
    "wire",
    "message",
    "pinned",
    "define",
    "api",
    "stream",
    "capture",
    "record",
    "frame",
    "session",
    "connection",
    "gateway",
    "exchange",
    "logging",
    "inspect",
    "arbitrary",
];

#[test]
fn modules_use_only_those_below() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut faults = Vec::new();
    for (level, layer) in LAYERS.iter().enumerate() {
        let mut used = BTreeSet::new();
        uses(&src.join(format!("{layer}.rs")), &mut used);
        uses(&src.join(layer), &mut used);
        for other in used {
            match LAYERS.iter().position(|layer| *layer == other) {
                Some(below) if below <= level => {}
                _ => faults.push(format!("{layer} uses {other}")),
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn all_modules_have_a_layer() {
    let root = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/src/lib.rs")).unwrap();
    let modules: BTreeSet<_> = root
        .lines()
        .filter_map(|line| line.trim_start_matches("pub ").strip_prefix("mod ")?.strip_suffix(';'))
        .map(str::to_owned)
        .collect();
    assert_eq!(modules, LAYERS.map(str::to_owned).into_iter().collect());
}

#[test]
fn architecture_lists_the_layers_from_the_highest() {
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/ARCHITECTURE.md")).unwrap();
    let rows = page.lines().skip_while(|line| !line.starts_with("| Module |")).skip(2);
    let listed: Vec<_> = rows.map_while(|row| row.split('`').nth(1)).collect();
    assert_eq!(listed, Vec::from_iter(LAYERS.into_iter().rev()));
}

/// Adds the modules that a file, or the files in a folder, refer to by `crate::`.
fn uses(path: &Path, used: &mut BTreeSet<String>) {
    // Unit tests may use all modules, both in a module `tests` and at the end of a file.
    if path.file_stem().is_some_and(|name| name == "tests") {
        return;
    }
    if path.is_dir() {
        for entry in fs::read_dir(path).unwrap() {
            uses(&entry.unwrap().path(), used);
        }
    } else if let Ok(text) = fs::read_to_string(path) {
        let code = text.split("#[cfg(test)]\nmod tests").next().unwrap_or_default();
        // `session` gives the connections their public paths, but does not use them.
        let is_use = |line: &&str| {
            !line.trim_start().starts_with("//") && !line.starts_with("pub use crate::connection::")
        };
        for line in code.lines().filter(is_use) {
            for name in line.split("crate::").skip(1) {
                let end =
                    name.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(name.len());
                let (name, rest) = name.split_at(end);
                // Only counts modules, not macros or types.
                if rest.starts_with("::") && name.starts_with(char::is_lowercase) {
                    used.insert(name.to_owned());
                }
            }
        }
    }
}
