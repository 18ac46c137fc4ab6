//! `Config`, `Fate` and `Report`, which stand for `Options`, `Outcome` and `Status`.

use super::*;
use embedded_io_async::ErrorKind;
use kafka_codec::{ApiKey, ErrorCode, FieldId};
use kafka_edge::{
    Compression, Config, Fate, Group, Limit, Line, Login, Options, Outcome, Reason, Record, Report,
    Trouble,
};

#[test]
fn a_config_converts_into_the_same_options() {
    let describe = |options: Options<'_>| format!("{options:?}");
    assert_eq!(describe(Config::new("broker:9092").into()), describe(Options::new("broker:9092")));
    assert_eq!(format!("{:?}", Config::new("").group), format!("{:?}", Group::NONE));

    let login = Login::plain("sensor", "secret");
    let config = Config {
        brokers: "broker:9092",
        client_id: "boiler",
        login,
        linger: 7 * SECOND,
        batch: 300,
        inbox: 400,
        group: Group::new("heaters"),
        compression: Compression::LZ4,
        seed: 5,
    };
    let options = Options::new("broker:9092")
        .client_id("boiler")
        .sasl(login)
        .linger(7 * SECOND)
        .batch_size(300)
        .fetch_max_bytes(400)
        .group_id("heaters")
        .compression(Compression::LZ4)
        .seed(5);
    assert_eq!(describe(config.into()), describe(options));
}

#[test]
fn a_task_is_woken_by_a_change_of_the_report_and_by_the_fate_of_a_record() {
    let site = Site::new(Release::V4_4, 1);
    site.cluster.configure_topic("jobs", "max.message.bytes", "200");
    let kafka = site.start(ALONE);
    let [short, long] =
        [4, 250].map(|len| kafka.try_send("jobs", Record::new(&vec![7; len])).unwrap());
    let seen = kafka.report();
    assert_eq!(kafka.try_fate(short), None);
    assert_ne!(site.run_within(20, kafka.changed(seen)).unwrap(), seen);
    assert_eq!(site.run_within(20, kafka.fate(long)), Some(Fate::Refused(Reason::TooLarge)));
    assert_eq!(kafka.try_fate(short), Some(Fate::Delivered));

    let report = kafka.report();
    assert_eq!(report, Report::from(&kafka.status()));
    assert_eq!((report.taken, report.delivered, report.refused, report.waiting()), (2, 1, 1, 0));
    assert_eq!(report.trouble, Some(Trouble::Refused(ErrorCode::MessageTooLarge)));
}

#[test]
fn an_unknown_outcome_is_never_called_delivered() {
    assert_eq!(Fate::from(Outcome::Unknown), Fate::Refused(Reason::Invalid));
}

#[test]
fn a_report_shows_the_counts_and_the_trouble() {
    let mut memory: Memory<2048> = Memory::new();
    let (kafka, runner) = kafka_edge::new(&mut memory, Config::new("broker:9092"));
    let (mut steps, mut send) = (runner.into_steps(), [0; 100]);
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    assert_eq!(steps.poll(SECOND, &[], &mut send).line, Line::Open { host: "broker", port: 9092 });
    assert_eq!(steps.poll(31 * SECOND, &[], &mut send).line, Line::Close);
    assert_eq!(kafka.report().to_string(), "1 taken, 0 delivered: no broker has answered in time");
}

#[test]
fn a_trouble_summarizes_its_cause() {
    let (kind, error) = (ErrorKind::NotConnected, ErrorCode::SaslAuthenticationFailed);
    let too_small = kafka_codec::ErrorKind::BufferTooSmall { need: 100 };
    for (cause, trouble) in [
        (Cause::Unreachable(kind), Trouble::Unreachable(kind)),
        (Cause::InvalidAddress, Trouble::Address),
        (Cause::TimedOut, Trouble::NoAnswer),
        (Cause::Disconnected, Trouble::Disconnected),
        (Cause::Refused(error), Trouble::Refused(error)),
        (Cause::SessionExpired, Trouble::Refused(ErrorCode::UnknownMemberId)),
        (Cause::Authentication(error), Trouble::Login(error)),
        (Cause::Undecodable(ApiKey::FETCH, FieldId::NONE), Trouble::Unsupported),
        (Cause::Limit(Limit::TopicNames), Trouble::Partitions),
        (Cause::Limit(Limit::Topics), Trouble::Partitions),
        (Cause::Unreadable(too_small), Trouble::Unreadable(too_small)),
        (Cause::Limit(Limit::RequestBuffer), Trouble::Memory),
        (Cause::Limit(Limit::Settings), Trouble::Memory),
        (Cause::StoreFailed, Trouble::Store),
    ] {
        assert_eq!(Trouble::from(cause), trouble, "{cause:?}");
    }
}
