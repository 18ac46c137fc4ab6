//! Runs the firmware in `topic_admin.rs` on this computer. This asks whether a topic would accept a setting, and changes nothing:
//!
//!     cargo run --example firmware --all-features -- BROKER TOPIC max.message.bytes=2000000 --validate-only
//!
//! Without `--validate-only`, it applies the setting. **AlterConfigs resets all other settings of the topic,** such as
//! `cleanup.policy` and `retention.ms`, which can delete records. IncrementalAlterConfigs changes only those that it names.
//!
//! With these arguments in place of the flag, it then acts as the leader of partition 0, and tells the controller that the ISR
//! contains only the leader. The controller refuses that unless all epochs are current. Try this only on a cluster for tests:
//!
//!     ... CONTROLLER TOPIC_ID LEADER_ID BROKER_EPOCH LEADER_EPOCH PARTITION_EPOCH
//!
//! `tools/benchmarks/size/src/bin/firmware.rs` runs the same code over a UART of a Cortex-M4.

mod topic_admin;

use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, ErrorCode};
use std::error::Error;
use std::net::TcpStream;
use std::time::Duration;
use topic_admin::{Broker, Partition, Topic, TopicAdmin};

const USAGE: &str = "usage: firmware BROKER TOPIC NAME=VALUE [--validate-only | CONTROLLER TOPIC_ID LEADER_ID BROKER_EPOCH LEADER_EPOCH PARTITION_EPOCH]";

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [broker, name, config, rest @ ..] = arguments.as_slice() else { return Err(USAGE.into()) };
    let (key, value) = config.split_once('=').ok_or(USAGE)?;
    let text = |text: &str| text.try_into().map_err(|_| format!("{text} has more than 32 bytes"));
    let mut topic = Topic {
        name: text(name)?,
        configs: [(text(key)?, text(value)?)].into(),
        ..Default::default()
    };
    let validate_only = rest == ["--validate-only"];
    let (controller, leader) = match rest {
        _ if rest.is_empty() || validate_only => (None, Broker::default()),
        [controller, topic_id, id, broker_epoch, leader_epoch, epoch] => {
            let leader = Broker { id: id.parse()?, epoch: broker_epoch.parse()? };
            let (leader_epoch, epoch) = (leader_epoch.parse()?, epoch.parse()?);
            topic.id = topic_id.parse()?;
            topic.partitions =
                [Partition { index: 0, leader_epoch, epoch, isr: [leader].into() }].into();
            (Some(controller), leader)
        }
        _ => return Err(USAGE.into()),
    };
    let admin = TopicAdmin { leader, topics: [topic].into(), validate_only };

    let (mut incoming, mut outgoing) = ([0; 64], [0; 256]);
    let mut kafka = Connection::new(open(broker)?, "admin", &mut incoming, &mut outgoing);
    let mut is_accepted = false;
    admin.alter_configs(&mut kafka, |verdict| match ErrorCode::check(verdict.error_code) {
        Ok(()) => {
            println!("{}: {}", verdict.topic, if validate_only { "valid" } else { "set" });
            is_accepted = true;
        }
        Err(code) => println!("{}: {code}: {}", verdict.topic, verdict.reason.kept),
    })?;
    if !is_accepted {
        return Err("the broker has not accepted the setting".into());
    }
    if let Some(controller) = controller {
        kafka.restart(open(controller)?);
        admin.alter_partitions(&mut kafka, |_, partition, broker| {
            println!("partition {partition}: broker {broker} is in sync");
        })?;
    }
    Ok(())
}

fn open(address: &str) -> std::io::Result<StdStream<TcpStream>> {
    let stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(30)))?;
    Ok(StdStream::new(stream))
}
