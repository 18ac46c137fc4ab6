//! A service that polls up to 500 records, appends them to a file, and commits. However it ends, no record is missed.
//!
//! `archive --bootstrap HOST:PORT[,..] --topic T --group G --output FILE [--session-timeout-ms N]`

use kafka_edge::{Event, Options, Start, host::Client};
use std::{error::Error, fs::File, io::Write, time::Duration};

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = pico_args::Arguments::from_env();
    let mut text = |name| arguments.value_from_str::<_, String>(name);
    let (brokers, topic, group) = (text("--bootstrap")?, text("--topic")?, text("--group")?);
    let mut file = File::options().create(true).append(true).open(text("--output")?)?;
    let session = arguments.opt_value_from_str("--session-timeout-ms")?.unwrap_or(45_000);

    let options = Options::new(&brokers).group_id(&group);
    let kafka = Client::builder(options.session_timeout(Duration::from_millis(session))).start();
    let mut records = kafka.subscribe(&topic, Start::Oldest)?;
    loop {
        let mut lines = Vec::new();
        for _ in 0..500 {
            match records.poll_timeout(Duration::from_millis(100)) {
                Some(Event::Record(record)) => lines.extend([record.value, b"\n"].concat()),
                // The group waits for the commit of a revoked partition's records until the next poll.
                Some(Event::Revoked { .. }) | None => break,
                Some(Event::Long { value_len, .. }) => {
                    Err(format!("a record has {value_len} bytes"))?
                }
                Some(Event::Error(cause)) => Err(cause)?,
                Some(other) => eprintln!("{other:?}"),
            }
        }
        file.write_all(&lines).and_then(|()| file.sync_data())?;
        // After an error, the records come again. Without new records, a commit sends no request.
        records.commit().unwrap_or_else(|cause| eprintln!("{cause}"));
    }
}
