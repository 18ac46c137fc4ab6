//! Finds words that our descriptions share with Kafka's own texts, since we write our own.
//!
//! Only reads the comments and string literals of the source. Uses no other module.

use anyhow::{Context, Result};
use std::collections::HashMap;
use std::fs;
use std::path::Path;

/// The number of consecutive words that cannot be a coincidence.
const RUN: usize = 8;

/// Consecutive words that Kafka's texts also contain.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Shared {
    /// Our file and line.
    pub(crate) place: String,
    /// The shared words.
    pub(crate) words: String,
    /// The file of Kafka.
    pub(crate) file: String,
}

/// Returns the words that our sources share with `texts`, which are texts of Kafka with their
/// files.
///
/// # Errors
/// If the sources cannot be read.
pub(crate) fn shared(sources: &Path, texts: &[(String, String)]) -> Result<Vec<Shared>> {
    let mut runs = HashMap::<Vec<String>, &str>::new();
    for (file, text) in texts {
        for run in words(text).windows(RUN) {
            runs.entry(run.to_vec()).or_insert(file);
        }
    }
    let mut found = vec![];
    search(sources, sources, &runs, &mut found)?;
    Ok(found)
}

fn search(
    root: &Path,
    path: &Path,
    runs: &HashMap<Vec<String>, &str>,
    found: &mut Vec<Shared>,
) -> Result<()> {
    if path.is_dir() {
        let entries = fs::read_dir(path)?.map(|entry| entry.map(|entry| entry.path()));
        let mut entries: Vec<_> = entries.collect::<Result<_, _>>()?;
        entries.sort();
        return entries.iter().try_for_each(|entry| search(root, entry, runs, found));
    }
    if path.extension().is_none_or(|extension| extension != "rs") {
        return Ok(());
    }
    let source = fs::read_to_string(path).with_context(|| path.display().to_string())?;
    let name = path.strip_prefix(root).unwrap_or(path).display().to_string();
    for (line, text) in own_texts(&source) {
        let words = words(&text);
        let shared = words.windows(RUN).find_map(|run| Some((run, runs.get(run)?)));
        if let Some((run, file)) = shared {
            let place = format!("{name}:{line}");
            found.push(Shared { place, words: run.join(" "), file: (*file).to_owned() });
        }
    }
    Ok(())
}

/// Returns the comments, each with the number of its first line, and the string literals.
fn own_texts(source: &str) -> Vec<(usize, String)> {
    let (mut texts, mut was_comment) = (Vec::<(usize, String)>::new(), false);
    for (number, line) in (1..).zip(source.lines()) {
        let comment = line.trim_start().strip_prefix("//");
        match (comment, texts.last_mut()) {
            (Some(comment), Some((_, last))) if was_comment => {
                last.push(' ');
                last.push_str(comment);
            }
            (Some(comment), _) => texts.push((number, comment.into())),
            (None, _) => {
                let literals = line.split('"').skip(1).step_by(2);
                texts.extend(literals.map(|literal| (number, literal.into())));
            }
        }
        was_comment = comment.is_some();
    }
    texts
}

/// Returns the words of a text without punctuation.
fn words(text: &str) -> Vec<String> {
    let is_word = |c: char| c.is_alphanumeric() || c == '\'';
    let words = text.split(|c| !is_word(c)).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_of_eight_words_is_found_over_line_breaks() {
        let theirs =
            [("A.json".to_owned(), "One two, three four five six seven eight nine.".into())];
        let path =
            std::env::temp_dir().join(format!("kafka-codec-drift-texts-{}", std::process::id()));
        fs::create_dir_all(path.join("sub")).expect("a directory");
        let source = "//! Text.\n\nfn f() {\n    /// Two-three\n    /// FOUR; five six seven\n    \
            /// eight nine!\n    let x = \"one two three four five six seven\";\n}\n";
        fs::write(path.join("sub/a.rs"), source).expect("a file");
        let found = shared(&path, &theirs).expect("sources");
        fs::remove_dir_all(&path).expect("the directory");
        let words = "two three four five six seven eight nine".into();
        assert_eq!(found, [Shared { place: "sub/a.rs:4".into(), words, file: "A.json".into() }]);
    }
}
