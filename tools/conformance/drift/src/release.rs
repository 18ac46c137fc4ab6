//! Reads the schema files, error codes, header versions and constants of a Kafka release.
//!
//! Maven fetches kafka-clients, kafka-metadata, kafka-server, the coordinators of groups and transactions, and their
//! dependencies. A small Java program then reads the jars and calls their classes. Nothing else is downloaded.
//! Uses `constants` and `kafka`.

use crate::constants::{CLASSES, Number};
use crate::kafka::Schema;
use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, process};

/// A released version of kafka-clients.
#[derive(Default)]
pub(crate) struct Release {
    /// The version, such as `4.4.0`.
    pub(crate) version: String,
    /// All messages, by name.
    pub(crate) schemas: BTreeMap<String, Schema>,
    /// All error codes.
    pub(crate) errors: BTreeMap<i16, KafkaError>,
    /// The header versions of request and response, by API key and version.
    pub(crate) headers: BTreeMap<(i16, i16), (i16, i16)>,
    /// The numbers that the classes in `CLASSES` define, by class and member.
    pub(crate) constants: BTreeMap<String, BTreeMap<String, Number>>,
    /// The comments, descriptions and error messages, each with its file.
    pub(crate) texts: Vec<(String, String)>,
}

/// An error code.
pub(crate) struct KafkaError {
    /// The name, such as `NOT_LEADER_OR_FOLLOWER`.
    pub(crate) name: String,
    /// `true` if its exception is a `RetriableException`.
    pub(crate) is_retriable: bool,
}

impl Release {
    /// Fetches a version with Maven.
    ///
    /// # Errors
    /// If Maven does not find the version, or the jar has unexpected contents.
    pub(crate) fn fetch(version: &str) -> Result<Self> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || ".-".contains(c);
        ensure!(version.starts_with(|c: char| c.is_ascii_digit()), "{version}: no version");
        ensure!(version.chars().all(is_plain), "{version}: no version");
        let directory = Directory::new()?;
        export(version, &directory.0)?;
        Self::read(version, &directory.0)
    }

    /// Reads the files that `Export.java` has written.
    fn read(version: &str, directory: &Path) -> Result<Self> {
        let mut release = Self { version: version.to_owned(), ..Self::default() };
        for entry in fs::read_dir(directory.join("schemas"))? {
            let path = entry?.path();
            let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let text = fs::read_to_string(&path)?;
            let (schema, texts) = Schema::parse(&text).with_context(|| file.clone())?;
            if is_undefined_record(&schema.name) {
                continue;
            }
            release.texts.extend(texts.into_iter().map(|text| (file.clone(), text)));
            release.schemas.insert(schema.name.clone(), schema);
        }
        for line in fs::read_to_string(directory.join("errors.tsv"))?.lines() {
            let [code, name, is_retriable, message] = columns(line)?;
            let error = KafkaError { name: name.into(), is_retriable: is_retriable.parse()? };
            release.errors.insert(code.parse()?, error);
            release.texts.push(("Errors.java".into(), message.into()));
        }
        for line in fs::read_to_string(directory.join("headers.tsv"))?.lines() {
            let [key, version, request, response] = columns(line)?;
            let headers = (request.parse()?, response.parse()?);
            release.headers.insert((key.parse()?, version.parse()?), headers);
        }
        for line in fs::read_to_string(directory.join("constants.tsv"))?.lines() {
            let [class, member, bits, value] = columns(line)?;
            let number = Number { value: value.parse()?, bits: bits.parse()? };
            release.constants.entry(class.into()).or_default().insert(member.into(), number);
        }
        ensure!(!release.schemas.is_empty(), "the jar of {version} holds no schema files");
        Ok(release)
    }
}

/// Returns `true` for the records of share groups and streams groups in `__consumer_offsets`, which are not defined here.
fn is_undefined_record(name: &str) -> bool {
    ["ShareGroup", "StreamsGroup"].iter().any(|group| name.starts_with(group))
        && (name.ends_with("Key") || name.ends_with("Value"))
}

fn columns<const N: usize>(line: &str) -> Result<[&str; N]> {
    let columns: Vec<&str> = line.split('\t').collect();
    columns.try_into().ok().with_context(|| format!("not {N} columns: {line}"))
}

/// Runs the Java program that writes the contents of a version to a directory.
fn export(version: &str, directory: &Path) -> Result<()> {
    let (pom, java) = (directory.join("pom.xml"), directory.join("Export.java"));
    fs::write(&pom, include_str!("../java/pom.xml"))?;
    fs::write(&java, include_str!("../java/Export.java"))?;
    let class_path = directory.join("class-path");
    run(Command::new("mvn")
        .args(["--quiet", "--batch-mode", "--file"])
        .arg(&pom)
        .arg(format!("-Dkafka.version={version}"))
        .arg("dependency:build-classpath")
        .arg(format!("-Dmdep.outputFile={}", class_path.display())))
    .with_context(|| format!("no kafka-clients {version} through Maven"))?;
    let class_path = fs::read_to_string(class_path)?;
    let classes = CLASSES.iter().map(|class| class.name);
    run(Command::new("java")
        .args(["-cp", class_path.trim()])
        .arg(&java)
        .arg(directory)
        .args(classes))
    .with_context(|| format!("kafka-clients {version} could not be read"))
}

fn run(command: &mut Command) -> Result<()> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command.output().with_context(|| format!("{program} does not run"))?;
    if !output.status.success() {
        let said = [output.stdout, output.stderr].concat();
        bail!("{program}: {}\n{}", output.status, String::from_utf8_lossy(&said).trim());
    }
    Ok(())
}

/// A directory that is removed at the end of the run.
struct Directory(PathBuf);

impl Directory {
    fn new() -> Result<Self> {
        let path = env::temp_dir().join(format!("kafka-codec-drift-{}", process::id()));
        fs::create_dir_all(&path).with_context(|| path.display().to_string())?;
        Ok(Self(path))
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // It does no harm if the directory remains.
        let _ = fs::remove_dir_all(&self.0);
    }
}
