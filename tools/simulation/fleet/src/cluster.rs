//! A cluster that `tools/scripts/cluster` has started, and the Java programs that look at it.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

const TOOLS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scripts");

pub(crate) struct Cluster {
    dir: String,
    /// The brokers, from id 1 on.
    pub(crate) brokers: Vec<Broker>,
}

pub(crate) struct Broker {
    pub(crate) dir: PathBuf,
    pub(crate) address: String,
    /// The address for clients that log in.
    pub(crate) sasl_address: String,
    listeners: String,
}

impl Cluster {
    pub(crate) fn open(dir: &str) -> Self {
        let brokers = Vec::from_iter((1..).map_while(|id| Broker::open(format!("{dir}/{id}"))));
        assert!(!brokers.is_empty(), "{dir} holds no cluster");
        Self { dir: dir.into(), brokers }
    }

    /// Returns the address of the first broker.
    pub(crate) fn address(&self) -> &str {
        &self.brokers[0].address
    }

    /// Replaces the cluster with an empty one that has the same addresses and another id.
    pub(crate) fn replace(&self) {
        output(Command::new(format!("{TOOLS}/cluster")).args(["replace", &self.dir]));
    }

    /// Reads topics with Kafka's Java consumer. Returns the partition and the value of each record, in order within a partition.
    pub(crate) fn dump(&self, topics: &[&str]) -> Vec<(i32, String)> {
        let classes = output(Command::new(format!("{TOOLS}/cluster")).args(["classpath", "4.4.0"]));
        let mut java = Command::new("java");
        java.args(["-XX:TieredStopAtLevel=1", "-cp", classes.trim()]);
        let lines = output(java.arg(format!("{TOOLS}/Dump.java")).arg(self.address()).args(topics));
        let parse = |line: &str| {
            let (partition, value) = line.split_once('\t')?;
            Some((partition.parse().ok()?, value.into()))
        };
        lines.lines().map(|line| parse(line).unwrap_or_else(|| panic!("Dump: {line}"))).collect()
    }
}

impl Broker {
    fn open(dir: String) -> Option<Self> {
        let settings = fs::read_to_string(format!("{dir}/server.properties")).ok()?;
        // The last of several lines counts.
        let listeners =
            settings.lines().rev().find_map(|line| line.strip_prefix("advertised.listeners="))?;
        let address = find_address(listeners, "PLAINTEXT")?;
        let sasl_address = find_address(listeners, "SASL_PLAINTEXT")?;
        Some(Self { dir: dir.into(), address, sasl_address, listeners: listeners.into() })
    }

    /// Returns the advertised address of a listener.
    pub(crate) fn listener(&self, name: &str) -> String {
        find_address(&self.listeners, name).unwrap_or_else(|| panic!("no listener {name}"))
    }

    /// Returns the bytes of all objects that survive a full garbage collection.
    pub(crate) fn live_heap(&self) -> i64 {
        let pid = fs::read_to_string(self.dir.join("pid")).expect("the broker runs");
        let histogram = output(Command::new("jcmd").args([pid.trim(), "GC.class_histogram"]));
        let total = histogram.lines().find(|line| line.starts_with("Total"));
        let bytes = total.and_then(|line| line.split_whitespace().last()?.parse().ok());
        bytes.expect("the histogram has a total")
    }
}

fn find_address(listeners: &str, name: &str) -> Option<String> {
    listeners
        .split(',')
        .find_map(|entry| Some(entry.strip_prefix(name)?.strip_prefix("://")?.into()))
}

fn output(command: &mut Command) -> String {
    let name = command.get_program().display().to_string();
    let output = command.stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|error| panic!("{name}: {error}"));
    assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into()
}

pub(crate) fn unix_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("is after 1970").as_millis() as i64
}

/// Repeats `poll` until it returns something, for at most a minute.
pub(crate) fn wait_for<T>(event: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let end = Instant::now() + Duration::from_secs(60);
    loop {
        if let Some(result) = poll() {
            return result;
        }
        assert!(Instant::now() < end, "still waiting for {event}");
        std::thread::sleep(Duration::from_millis(50));
    }
}
