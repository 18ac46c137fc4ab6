//! The commands on a terminal, and the examples in the README, which come from one.

use super::call::broker;
use super::data;
use std::env;
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs a line of the shell in `tests/data`, on a terminal with this number of columns. Returns all that it prints.
fn run_on_terminal(columns: usize, line: &str) -> String {
    let binaries = Path::new(env!("CARGO_BIN_EXE_kafka-codec")).parent().expect("a directory");
    let path = env::var("PATH").expect("a path");
    let output = Command::new("script")
        .args(["-qec", &format!("stty cols {columns} rows 50; {line}"), "/dev/null"])
        .env("PATH", format!("{}:{path}", binaries.display()))
        .envs([("NO_COLOR", "1"), ("PAGER", "cat"), ("SHELL", "/bin/sh")])
        .current_dir(data(""))
        .stdin(Stdio::null())
        .output()
        .expect("`script` of util-linux");
    String::from_utf8(output.stdout).expect("UTF-8").replace('\r', "")
}

#[test]
fn no_line_wraps() {
    let metadata = super::frame(3, "response");
    let decode = format!(
        "echo {} | kafka-codec decode --response --api Metadata --version {}",
        metadata.0, metadata.1
    );
    for line in [
        "kafka-codec show Metadata",
        &decode,
        "kafka-codec pcap librdkafka.pcap",
        "kafka-codec pcap --as tree librdkafka.pcap",
        "kafka-codec pcap rebalance.pcap",
        "kafka-codec apis",
        "kafka-codec errors",
        "kafka-codec diff Fetch --from 4 --to 17",
    ] {
        for columns in [60, 80, 120] {
            let shown = run_on_terminal(columns, line);
            assert!(shown.lines().count() > 20, "{line}: {shown}");
            for row in shown.lines() {
                assert!(row.chars().count() <= columns, "{line}: {row}");
            }
        }
    }
}

/// The README has the output of a terminal with 80 columns. A line `...` stands for lines that it leaves out.
#[test]
fn examples_in_the_readme_are_real() {
    let readme = include_str!("../../README.md");
    let address = broker(&[]);
    let blocks = readme.split("```console\n").skip(1).filter_map(|text| text.split("```").next());
    let commands = |block: &'static str| block.strip_prefix("$ ").expect("a command").split("\n$ ");
    let examples: Vec<_> = blocks.flat_map(commands).collect();
    assert!(examples.len() > 8);
    for example in examples {
        // The command goes on in lines that are indented.
        let is_output = |(index, line): &(usize, &str)| *index > 0 && !line.starts_with("    ");
        let start = example.lines().enumerate().find(is_output).expect("output").0;
        let lines: Vec<&str> = example.lines().collect();
        let (command, expected) = lines.split_at(start);
        let command = command.join("\n");
        let shown = run_on_terminal(80, &command.replace("localhost:9092", &address));
        assert!(!shown.contains("warning: set"), "{command}\n{shown}");
        let mut rest = shown.as_str();
        for (index, part) in expected.split(|line| *line == "...").enumerate() {
            let part: String = part.iter().map(|line| format!("{line}\n")).collect();
            let at = rest.find(&part).filter(|at| index > 0 || *at == 0);
            let at = at.unwrap_or_else(|| panic!("{command}\n{shown}\nhas no\n{part}"));
            rest = &rest[at + part.len()..];
        }
        assert!(
            rest.is_empty() || expected.last() == Some(&"..."),
            "{command} also prints\n{rest}"
        );
    }
}
