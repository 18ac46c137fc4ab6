//! The example programs.

use crate::{address, path};
use std::{env, path::Path, process::Command};

/// Runs a program, and returns its output or its error.
fn run(program: &str, listener: &str, files: &[&str]) -> Result<String, String> {
    let program = Path::new(&env::var_os("EXAMPLES_DIR").expect("run.sh")).join(program);
    let mut command = Command::new("timeout");
    command.arg("120").arg(program).arg(address(listener)).args(files.iter().map(|it| path(it)));
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

#[test]
fn programs_deliver() {
    for program in ["connect", "steps"] {
        for listener in ["mutual12", "mutual13"] {
            let output =
                run(program, listener, &["roots.pem", "rsa-client.chain", "rsa-client.key"]);
            assert!(output.unwrap().starts_with("1 taken, 1 delivered"), "{program} {listener}");
        }
    }
}

#[test]
fn programs_name_the_cause() {
    for program in ["connect", "steps"] {
        for (listener, cause) in [
            ("expired", "has expired"),
            ("plaintext", "may be plaintext"),
            ("mutual12", "requires a client certificate"),
            ("mutual13", "requires a client certificate"),
        ] {
            let error = run(program, listener, &["roots.pem"]).unwrap_err();
            assert!(error.contains(cause), "{program} {listener}: {error}");
        }
    }
}
