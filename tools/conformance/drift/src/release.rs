//! Reads the schema files, error codes, header versions and constants of a Kafka release.
//!
//! Maven fetches kafka-clients, kafka-metadata, kafka-server, the coordinators of groups and transactions, and their
//! dependencies. A small Java program then reads the jars and calls their classes. Nothing else is downloaded.
//! Uses `constants`, `kafka` and `set`.

use crate::constants::{CLASSES, Number};
use crate::kafka::Schema;
use crate::set::Set;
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
    /// `true` if only some schema files are known, and none of the classes.
    pub(crate) is_partial: bool,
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

    /// Reads the schema files in `folders` as a part of the release `version`.
    ///
    /// # Errors
    /// If a folder has no schema file, or one that cannot be read.
    pub(crate) fn from_folders(version: &str, folders: &[impl AsRef<Path>]) -> Result<Self> {
        let mut release = Self { version: version.to_owned(), is_partial: true, ..Self::default() };
        for folder in folders.iter().map(AsRef::as_ref) {
            release.read_schemas(folder).with_context(|| folder.display().to_string())?;
        }
        Ok(release)
    }

    /// Returns the unstable versions of a message. Those of a response are in the schema of its request.
    pub(crate) fn unstable(&self, schema: &Schema) -> Set {
        let request = schema.name.strip_suffix("Response").map(|name| format!("{name}Request"));
        let request = request.and_then(|name| self.schemas.get(&name));
        match request.unwrap_or(schema).latest_version_unstable {
            true => Set::from(schema.valid_versions.0).highest(),
            false => Set::default(),
        }
    }

    /// Returns the header for a version of a request or response, if its schema or the classes name one.
    pub(crate) fn header_version(&self, schema: &Schema, version: i16) -> Option<i16> {
        schema.header_version(version).or_else(|| {
            let (request, response) = *self.headers.get(&(schema.api_key?, version))?;
            match schema.role.as_str() {
                "request" => Some(request),
                "response" => Some(response),
                _ => None,
            }
        })
    }

    /// Reads the files that `Export.java` has written.
    fn read(version: &str, directory: &Path) -> Result<Self> {
        let mut release = Self { version: version.to_owned(), ..Self::default() };
        release.read_schemas(&directory.join("schemas"))?;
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
        Ok(release)
    }

    fn read_schemas(&mut self, folder: &Path) -> Result<()> {
        let paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
        let mut paths: Vec<PathBuf> = paths.collect::<Result<_>>()?;
        paths.retain(|path| path.extension().is_some_and(|extension| extension == "json"));
        ensure!(!paths.is_empty(), "found no schema files of {}", self.version);
        for path in paths {
            let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let text = fs::read_to_string(&path)?;
            let (schema, texts) = Schema::parse(&text).with_context(|| file.clone())?;
            if is_undefined_record(&schema.name) {
                continue;
            }
            self.texts.extend(texts.into_iter().map(|text| (file.clone(), text)));
            self.schemas.insert(schema.name.clone(), schema);
        }
        Ok(())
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
