//! Compares our definitions with a release of Kafka: `kafka-codec-drift 4.4.0`.
//!
//! Prints each difference that is not in the list of intended ones. The exit code is 1 if there are
//! any. With `--intended`, also prints the intended differences with their reasons.
//!
//! Maven downloads the jars of the release. The tool reads their schema files, and asks their classes for error codes,
//! header versions and constants.
//!
//! `kafka-codec-drift 4.5.0 FOLDER...` reads the JSON files in the folders instead, such as
//! `clients/src/main/resources/common/message` of Kafka's source, and needs neither Maven nor Java. It compares only those
//! messages, and no error codes or constants. Headers are compared where a file has `headerVersions`. Keep each response
//! with its request, which says whether a version is unstable.
//!
//! # The lines to paste
//!
//! | Change in Kafka | Output |
//! |---|---|
//! | A message's versions, or which are current, unstable, flexible or have another header | The whole `#[api(..)]` or `#[message(..)]`, which replaces ours. For a request, it has the `max_negotiated` that keeps connections at their version |
//! | A new field | Its line, and the field before it |
//! | A field that newer versions lack | Its `versions(..)` |
//! | An untagged field that widens or becomes nullable | Its `versions(..)`, and a successor such as `port_v14`. Keep that name, by which the tool pairs both with Kafka's field |
//! | A new message or structure | Its definition |
//!
//! The tool treats every existing definition as released. It shows a renamed field as one new and one missing field,
//! which belong in `RENAMED` instead. It advises a successor only for a version that our message lacks, so paste all lines
//! of a message before you run it again.
//!
//! # Adopting a release
//! CONTRIBUTING.md has the steps for the definitions. These steps follow:
//!
//! 1. Add each intended difference to `intended/list.rs` with its reason, or to `RENAMED` there if only a name has
//!    changed. An entry that no longer applies is an error.
//! 2. For a new enumeration, add a type to the codec's `src/api/constants/`, its Java class to `constants/classes.rs`
//!    here, and its fields to `tests/codec/constants.rs`. List a new constant as intended for the older releases, and a
//!    constant that no class defines with its source.
//! 3. Reword the descriptions that the tool reports for sharing eight words in a row with Kafka's texts. If it reports
//!    that a request is served by controllers, add "Only controllers serve this API." to the request's description.
//! 4. If the tool stops at a new property of the schema files, find out what it means for the encoding, and add it to
//!    `kafka.rs`. A new `entityType` needs a variant in the codec's `src/schema/annotation.rs`.
//! 5. Set `NEWEST` in `compare.rs` to the release's number. Add the release to the intended differences that still
//!    apply, and to `part_drift` in `tools/scripts/parts.sh`, and use it in `part_oracle` there. Update the counts
//!    in `tests/codec/definitions.rs` and `tools/conformance/verify/tests/messages/`.

mod compare;
mod constants;
mod facts;
mod intended;
mod kafka;
mod release;
mod set;
mod sketch;
mod texts;

use anyhow::{Context, Result};
use compare::{Comparison, NEWEST, series};
use intended::{INTENDED, RENAMED, Sorted};
use release::Release;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, iter};

const USAGE: &str = "usage: kafka-codec-drift [--intended] VERSION [FOLDER]...\n\
    VERSION is that of kafka-clients, such as 4.4.0. Schema files in folders replace its download.";

fn main() -> ExitCode {
    match run() {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::from(2)
        }
    }
}

/// Returns `true` if there are only intended differences.
fn run() -> Result<bool> {
    let (options, arguments): (Vec<_>, Vec<_>) =
        env::args().skip(1).partition(|arg| arg.starts_with('-'));
    let shows_intended = options == ["--intended"];
    let ([version, folders @ ..], true) = (&arguments[..], shows_intended || options.is_empty())
    else {
        anyhow::bail!(USAGE);
    };
    series(version).context(USAGE)?;
    let release = match folders {
        [] => Release::fetch(version)?,
        _ => Release::from_folders(version, folders)?,
    };
    let comparison = compare::compare(&release, &constants::read(&sources())?, RENAMED);
    let mut sorted = intended::sort(&comparison, version, INTENDED, RENAMED);
    if release.is_partial {
        // An entry may be about a part of the release that the folders lack.
        sorted.stale.clear();
    }
    let shared = texts::shared(&sources(), &release.texts)?;

    if shows_intended {
        for (difference, reason) in &sorted.intended {
            println!("intended: {} ({reason})", difference.show(version));
        }
    }
    print_unintended(&sorted, version);
    for stale in &sorted.stale {
        println!("intended, but not so in {version}: {stale}");
    }
    for shared in &shared {
        println!("src/{}: shares \"{}\" with {}", shared.place, shared.words, shared.file);
    }
    println!("{}", summary(version, &comparison, &sorted, shared.len()));
    Ok(sorted.unintended.is_empty() && sorted.stale.is_empty() && shared.is_empty())
}

/// Returns the directory `src` of kafka-codec.
fn sources() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../src")
}

/// Prints the differences, starting with those that have a text to add to our definitions.
fn print_unintended(sorted: &Sorted, version: &str) {
    let (new, other): (Vec<_>, Vec<_>) = sorted.unintended.iter().partition(|d| d.new.is_some());
    let is_unknown = series(version) > Some(NEWEST);
    let head = |title: &str, of: &[_]| match of {
        [] => None,
        _ => is_unknown.then(|| format!("{title} in {version}:")),
    };
    let lines = |of: Vec<&compare::Difference>| -> Vec<String> {
        let lines = of.into_iter().flat_map(|difference| {
            let sketch = difference.new.iter().flat_map(|sketch| sketch.lines());
            let sketch = sketch.map(|line| format!("    {line}"));
            iter::once(difference.show(version).to_string()).chain(sketch)
        });
        lines.collect()
    };
    let (new_head, other_head) = (head("New", &new), head("Changed", &other));
    let all = new_head.into_iter().chain(lines(new)).chain(other_head).chain(lines(other));
    all.for_each(|line| println!("{line}"));
}

fn summary(version: &str, comparison: &Comparison, sorted: &Sorted, shared: usize) -> String {
    let Comparison { messages, versions, fields, errors, constants, renamed, .. } = comparison;
    let counts = [
        (*messages, "messages"),
        (*versions, "versions of messages"),
        (*fields, "fields"),
        (*errors, "error codes"),
        (*constants, "constants"),
    ];
    let compared: Vec<String> = counts.iter().map(|(n, of)| format!("{n} {of}")).collect();
    let faults = [
        (sorted.unintended.len(), "unintended"),
        (sorted.stale.len(), "out of date on the list"),
        (shared, "texts shared"),
    ];
    let faults = faults.iter().filter(|(n, _)| *n > 0).map(|(n, of)| format!("{n} {of}"));
    let intended = format!("{} intended and {} renamed", sorted.intended.len(), renamed.len());
    let results: Vec<String> = iter::once(intended).chain(faults).collect();
    format!("{version}: compared {}; differences: {}", compared.join(", "), results.join(", "))
}
