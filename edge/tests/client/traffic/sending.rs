//! Devices that send records.

use super::*;
use kafka_edge::Login;

#[test]
fn keys() {
    let mut run = Run::new(&cluster(3), OPTIONS);
    for (key, value) in [("cellar", "20.5"), ("attic", "21.5"), ("cellar", "20.6")] {
        run.send_to("readings", Record::keyed(key.as_bytes(), value.as_bytes()));
    }
    run.work(5 * SECOND);
    for (key, value) in [("kitchen", "22.5"), ("attic", "21.6")] {
        run.send_to("readings", Record::keyed(key.as_bytes(), value.as_bytes()));
    }
    run.work(5 * SECOND);
    check("readings_with_keys", &[&run]);
}

#[test]
fn two_topics() {
    let cluster = cluster(1);
    cluster.create_topic("alarms", 1);
    let mut run = Run::new(&cluster, OPTIONS);
    for value in ["20.5", "99.5"] {
        run.send(value);
        run.send_to("alarms", Record::new(b"hot"));
        run.work(3 * SECOND);
    }
    check("readings_and_alarms", &[&run]);
}

#[test]
fn more_partitions_than_places() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", 5);
    let mut run = Run::with_memory::<4096, 2, 0>(&cluster, OPTIONS);
    for (partition, value) in [(0, "a"), (1, "b"), (2, "c"), (0, "d"), (4, "e")] {
        let record = Record { partition: Some(partition), ..Record::new(value.as_bytes()) };
        run.send_to("readings", record);
        run.work(SECOND);
    }
    check("more_partitions_than_places", &[&run]);
}

#[test]
fn records_that_are_too_large() {
    let cluster = cluster(1);
    cluster.configure_topic("readings", "max.message.bytes", "120");
    let mut run = Run::new(&cluster, OPTIONS);
    let long = "z".repeat(60);
    for value in ["aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc", "dddddddddd", &long, "eeeeeeeeee"] {
        run.send(value);
    }
    run.work(SECOND);
    ["ffffffffff", "gggggggggg"].iter().for_each(|value| run.send(value));
    run.work(SECOND);
    check("a_record_that_is_too_large", &[&run]);
}

/// Its parts have waited long enough.
#[test]
fn a_batch_that_is_too_large() {
    let cluster = cluster(1);
    cluster.configure_topic("readings", "max.message.bytes", "300");
    let mut run = Run::new(&cluster, OPTIONS.linger(2 * SECOND));
    for letter in ["a", "b", "c", "d", "e", "f", "g", "h"] {
        run.send(&letter.repeat(60));
    }
    run.work(3 * SECOND);
    check("a_batch_that_is_too_large", &[&run]);
}

#[test]
fn a_record_that_is_invalid() {
    let cluster = cluster(1);
    cluster.configure_topic("readings", "cleanup.policy", "compact");
    let mut run = Run::new(&cluster, OPTIONS);
    for (key, value) in [(Some(b"cellar"), b"20.5"), (None, b"20.6"), (Some(b"cellar"), b"20.7")] {
        let key = key.map(|key| &key[..]);
        run.send_to("readings", Record { key, partition: Some(0), ..Record::new(value) });
    }
    run.work(SECOND);
    for value in [b"20.8", b"20.9"] {
        run.send_to("readings", Record { partition: Some(0), ..Record::keyed(b"cellar", value) });
    }
    run.work(SECOND);
    check("a_record_without_the_key_that_it_needs", &[&run]);
}

#[test]
fn a_clock_that_is_wrong() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.device.steps.set_time(UPTIME, cluster.timestamp() + 7_200_000);
    run.send("20.5");
    run.work(10 * SECOND);
    check("a_clock_that_is_wrong", &[&run]);
}

#[test]
fn a_topic_with_the_time_of_brokers() {
    let cluster = cluster(1);
    cluster.configure_topic("readings", "message.timestamp.type", "LogAppendTime");
    let mut run = Run::new(&cluster, OPTIONS);
    for value in ["20.5", "20.6"] {
        run.send(value);
        run.work(SECOND);
    }
    check("a_topic_with_the_time_of_brokers", &[&run]);
}

/// Several batches are in flight when something goes wrong.
#[test]
fn faults_between_batches() {
    for (name, effect) in [
        ("a_new_leader_between_batches", Effect::MoveLeaders),
        ("a_lost_answer_between_batches", Effect::CutResponse(0)),
        ("another_client_with_the_same_id", Effect::Refuse(ErrorCode::InvalidProducerEpoch)),
        ("a_broker_that_has_forgotten", Effect::Refuse(ErrorCode::UnknownProducerId)),
    ] {
        let cluster = cluster(1);
        cluster.plan([Fault { skip: 3, ..Fault::at(ApiKey::PRODUCE, effect) }]);
        let mut run = Run::new(&cluster, OPTIONS.batch_size(75).linger(Duration::ZERO));
        run.device.steps.set_time(UPTIME, cluster.timestamp());
        for number in 0..12 {
            run.device.kafka.try_send("readings", Record::new(&[b'a' + number])).unwrap();
        }
        run.work(20 * SECOND);
        check(name, &[&run]);
    }
}

#[test]
fn logins() {
    let users = vec![("sensor-7".into(), "secret".into())];
    let cluster = Cluster::new(Settings { users, ..Settings::default() });
    cluster.create_topic("readings", 1);
    let options = OPTIONS.sasl(Login::plain("sensor-7", "old"));
    let mut run = Run::new(&cluster, options);
    run.send("20.5");
    run.work(200 * SECOND);
    run.device.kafka.set_login(Login::plain("sensor-7", "secret"));
    run.note("- has the new password");
    run.work(SECOND);
    check("an_old_password", &[&run]);
}

/// The client remembers the addresses of only four of them.
#[test]
fn six_brokers() {
    let cluster = Cluster::new(Settings { brokers: 6, replicas: 1, ..Settings::default() });
    cluster.create_topic("readings", 6);
    let mut run = Run::new(&cluster, OPTIONS);
    for partition in 0..6 {
        let record = Record { partition: Some(partition), ..Record::new(b"20.5") };
        run.send_to("readings", record);
    }
    run.work(10 * SECOND);
    check("six_brokers", &[&run]);
}

/// After 20 minutes, brokers do not know any more what the device has sent, and it has to look for its records.
#[test]
fn a_long_loss_of_power() {
    for (name, deleted) in [("a_long_loss_of_power", 0), ("a_long_loss_of_power_and_records", 3)] {
        let cluster = cluster(1);
        let mut run = Run::new(&cluster, OPTIONS);
        run.store = Some(Disk::default());
        for value in ["20.5", "20.6"] {
            run.send(value);
            run.work(SECOND);
        }
        send_unacknowledged(&cluster, &mut run, "20.7");
        cluster.advance(1_200 * SECOND);
        cluster.delete_records("readings", 0, deleted);
        let mut again = run.restart();
        again.send("20.8");
        again.work(SECOND);
        check(name, &[&run, &again]);
    }
}

/// Sends a record that the broker stores, without a response so far.
fn send_unacknowledged(cluster: &Cluster, run: &mut Run, value: &str) {
    cluster.plan([Fault { lasts: 2 * SECOND, ..Fault::at(ApiKey::PRODUCE, Effect::Delay) }]);
    run.send(value);
    run.work(SECOND);
}

/// The device looks for its records among those of others, which are more than one answer can contain.
#[test]
fn a_long_loss_of_power_with_other_devices() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.send("20.5");
    run.work(SECOND);
    let mut other = Run::new(&cluster, OPTIONS);
    for _ in 0..100 {
        other.send(&"x".repeat(800));
        other.work(SECOND / 100);
    }
    send_unacknowledged(&cluster, &mut run, "20.6");
    cluster.advance(1_200 * SECOND);
    let mut again = run.restart();
    again.send("20.7");
    again.work(SECOND);
    check("a_long_loss_of_power_with_other_devices", &[&again]);
}

/// The device has to wait until it is known whether its last record survives.
#[test]
fn a_slow_replica() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.send("20.5");
    run.work(SECOND);
    cluster.strike(2, Effect::Lag, Duration::from_millis(1_200));
    run.send("20.6");
    run.work(SECOND);
    let mut again = run.restart();
    again.work(SECOND);
    check("a_loss_of_power_with_a_slow_replica", &[&run, &again]);
}
