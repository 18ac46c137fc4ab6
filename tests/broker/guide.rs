//! The calls work with each mechanism, and they and the examples read past many aborted transactions.

use super::clients::{built, example, limited};
use super::topic::{Topic, Transaction};
use super::{brokers, environment, logins};
use kafka_codec::record::Record;

/// Runs `tests/guide`, and returns what it prints.
fn guide(arguments: &[&str]) -> String {
    let output = limited(built("kafka-codec-guide")).args(arguments).output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn the_guide_works_with_each_mechanism() {
    let (broker, token) = (environment("KAFKA_CODEC_SASL"), logins::token(600));
    for mechanism in ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"] {
        let topic = format!("calls-{mechanism}");
        Topic::create(&topic, &[1], &[]);
        let password = if mechanism == "OAUTHBEARER" { &token } else { "alice-secret" };
        let printed = guide(&[&broker, &topic, mechanism, "alice", password]);
        assert_eq!(printed, "reading\nonce\npicture\n".repeat(2));
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn records_around_nine_aborted_transactions_arrive() {
    let (name, broker) = ("crashed-job", &brokers()[0]);
    let topic = &mut Topic::create(name, &[1], &[]);
    let begin = |topic: &mut Topic, id: &str, value: &str| {
        Transaction::begin(
            id,
            topic,
            &[Record { value: Some(value.as_bytes()), ..Record::default() }],
        )
    };
    begin(topic, "survivor", "before").end(topic, true);
    let job: Vec<_> = (0..9).map(|task| begin(topic, &format!("task {task}"), "aborted")).collect();
    begin(topic, "survivor", "during").end(topic, true);
    job.into_iter().for_each(|task| task.end(topic, false));
    begin(topic, "survivor", "after").end(topic, true);

    assert_eq!(guide(&[broker, name]), "before\nduring\nafter\nreading\nonce\npicture\n".repeat(2));
    for consumer in ["read_records", "consume_in_pieces"] {
        assert_eq!(
            example(consumer, broker, &[name, "0", "3"], ""),
            "0 before\n11 during\n22 after\n"
        );
        // From this offset, the first fetch makes no progress.
        assert_eq!(example(consumer, broker, &[name, "11", "2"], ""), "11 during\n22 after\n");
    }
    let path = format!("{}/during", env!("CARGO_TARGET_TMPDIR"));
    assert_eq!(
        example("upload", broker, &[name, &path, "--download", "1"], ""),
        "partition 0 offset 11\n"
    );
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn readers_do_not_create_a_misspelt_topic() {
    // Each would find a topic that the previous one had created.
    for program in ["kafka-codec-guide", "examples/consume_in_pieces", "examples/read_records"] {
        let output = limited(built(program)).args([&brokers()[0], "mispelt"]).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(error.contains("UNKNOWN_TOPIC"), "{program}: {error}");
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn the_update_skips_an_aborted_image_and_installs_the_next() {
    let (name, broker) = ("updates", &brokers()[0]);
    let topic = &mut Topic::create(name, &[1], &[]);
    let withdrawn = Record { value: Some(b"withdrawn"), ..Record::default() };
    Transaction::begin("release", topic, &[withdrawn]).end(topic, false);
    let [file, dfu] =
        ["update", "dfu"].map(|name| format!("{}/{name}", env!("CARGO_TARGET_TMPDIR")));
    let mut image = vec![0; 900_001];
    fastrand::Rng::with_seed(1).fill(&mut image);
    std::fs::write(&file, &image).unwrap();
    example("upload", broker, &[name, &file], "");

    let printed = example("firmware_update", broker, &[name, "0", &dfu], "");
    assert_eq!(printed, "marked for boot, next offset 3\n");
    assert!(std::fs::read(dfu).unwrap().starts_with(&image));
}

/// With an end beyond the transaction, the program would wait for it. With the first offset 0, its fetch would fail.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn find_offset_begins_after_deleted_records_and_ends_before_an_open_transaction() {
    let (name, broker) = ("ends", &brokers()[0]);
    let topic = &mut Topic::create(name, &[1], &[]);
    let record =
        |value: &'static str| Record { value: Some(value.as_bytes()), ..Record::default() };
    topic.append(&[record("deleted"), record("kept")]);
    assert_eq!(topic.delete_records(1, 5_000), Ok(()));
    let transaction = Transaction::begin("ends", topic, &[record("open"); 3]);
    assert_eq!(guide(&[broker, name]), "kept\n".repeat(2));
    transaction.end(topic, false);
}
