//! Consumers that cannot read, and say so.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::Login;
use kafka_sim::{Effect, Fault};

const NO_READ: &str = "Problem(Refused(TopicAuthorizationFailed))";
const NO_GROUP: &str = "Problem(Refused(GroupAuthorizationFailed))";

/// Polls for ten minutes, and returns the events that are not about the assignment.
fn news(site: &Site, consumer: &mut Consumer<'_>) -> Vec<String> {
    let mut events = Vec::new();
    site.within(600, || {
        events.extend(try_poll(consumer));
        None::<()>
    });
    events.retain(|event| !event.starts_with("assigned") && event != "Lost");
    events
}

fn site_with_user() -> Site {
    let users = vec![("gate".into(), "secret".into())];
    let cluster = Cluster::new(Settings { users, ..Settings::default() });
    cluster.create_topic("jobs", 1);
    let site = Site { cluster, devices: RefCell::default() };
    site.append(1);
    site
}

#[test]
fn a_wrong_password_wakes_a_waiting_poll_once_and_the_client_keeps_trying() {
    let site = site_with_user();
    let options = Options::new("localhost:9092,localhost:9093,localhost:9094");
    let kafka = site.start(options.sasl(Login::plain("gate", "public")));
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    let event = site.run_within(10, async { format!("{:?}", jobs.poll(&mut [0; 100]).await) });
    assert_eq!(event.unwrap(), "Problem(Authentication(SaslAuthenticationFailed))");
    assert_eq!(news(&site, &mut jobs), [""; 0]);

    // An outage does not end the problem.
    site.cluster.set_online(false);
    assert_eq!(news(&site, &mut jobs), [""; 0]);
    site.cluster.set_online(true);
    assert_eq!(news(&site, &mut jobs), [""; 0]);

    kafka.set_login(Login::plain("gate", "secret"));
    assert_eq!(news(&site, &mut jobs), ["0:0"]);
}

#[test]
fn a_forbidden_group_is_reported_once_each_time() {
    for site in sites(1) {
        site.cluster.set_group_allowed("workers", false);
        let mut jobs = site.join(MEMBER);
        for offset in 0..2 {
            site.cluster.set_group_allowed("workers", false);
            assert_eq!(news(&site, &mut jobs), [NO_GROUP]);
            site.append(1);
            site.cluster.set_group_allowed("workers", true);
            assert_eq!(news(&site, &mut jobs), [format!("0:{offset}")]);
            site.commit(&mut jobs).unwrap();
        }
    }
}

#[test]
fn a_commit_to_a_group_that_has_become_forbidden_fails_before_the_session_ends() {
    for site in sites(1) {
        site.append(1);
        let mut jobs = site.join(MEMBER);
        site.poll(&mut jobs, 2);
        site.cluster.set_group_allowed("workers", false);
        site.work(10);
        let refusal = Cause::Refused(ErrorCode::GroupAuthorizationFailed);
        assert_eq!(site.within(5, || jobs.try_commit()), Some(Err(refusal)));
        assert_eq!(site.poll(&mut jobs, 1), NO_GROUP);
    }
}

#[test]
fn a_topic_without_read_is_reported_once_each_time_for_all_its_partitions() {
    for (options, may_describe) in [(ALONE, true), (ALONE, false), (MEMBER, true), (MEMBER, false)]
    {
        for site in sites(6) {
            site.cluster.set_writable("jobs", may_describe);
            site.cluster.set_readable("jobs", false);
            let mut jobs = site.join(options);
            for offset in 0..2 {
                site.cluster.set_readable("jobs", false);
                assert_eq!(news(&site, &mut jobs), [NO_READ]);
                site.cluster.append("jobs", 0, None, b"job");
                site.cluster.set_readable("jobs", true);
                assert_eq!(news(&site, &mut jobs), [format!("0:{offset}")]);
            }
        }
    }
}

#[test]
fn each_of_many_topics_gets_only_its_own_problem() {
    let site = Site::new(Release::V4_4, 1);
    let device =
        Device::new(&site.cluster, Box::leak(Box::new(Memory::<8192, 24, 48>::new())), ALONE);
    let kafka = device.kafka;
    site.devices.borrow_mut().push((device, None));
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    let mut others = Vec::from_iter((0..20).map(|number| {
        let topic = format!("t{number}");
        site.cluster.create_topic(&topic, 2);
        site.cluster.set_readable(&topic, false);
        site.cluster.set_writable(&topic, number % 2 == 0);
        (kafka.subscribe(&topic, Start::Oldest).unwrap(), topic, 0)
    }));
    site.within(120, || {
        for (consumer, topic, problems) in &mut others {
            if try_poll(consumer).is_some_and(|event| event == NO_READ) {
                *problems += 1;
                assert_eq!(kafka.status().problem.unwrap().topic(), Some(topic.as_str()));
            }
        }
        None::<()>
    });
    assert_eq!(Vec::from_iter(others.iter().map(|other| other.2)), [1; 20]);
    site.append(1);
    assert_eq!(news(&site, &mut jobs), ["0:0"]);
}

#[test]
fn a_rebalance_does_not_bring_a_problem_again() {
    for site in sites(2) {
        site.cluster.set_readable("jobs", false);
        let mut jobs = site.join(MEMBER);
        assert_eq!(news(&site, &mut jobs), [NO_READ]);
        let _second = site.join(MEMBER);
        assert_eq!(news(&site, &mut jobs), [""; 0]);
    }
}

#[test]
fn a_topic_whose_offsets_the_group_hides_is_no_problem_of_the_others() {
    let site = Site::new(Release::V3_9, 1);
    site.cluster.create_topic("reports", 1);
    let kafka = site.start(MEMBER);
    let [mut jobs, mut reports] =
        ["jobs", "reports"].map(|topic| kafka.subscribe(topic, Start::Oldest).unwrap());
    // The leader of the group has to know the topic.
    site.wait(|| reports.partitions().next());
    site.cluster.set_readable("reports", false);
    site.cluster.set_writable("reports", false);
    site.append(1);
    assert_eq!(news(&site, &mut jobs), ["0:0"]);
    assert_eq!(news(&site, &mut reports), [NO_READ]);
}

#[test]
fn a_login_that_has_timed_out_is_not_reported() {
    let site = site_with_user();
    site.cluster
        .plan([Fault::at(ApiKey::SASL_HANDSHAKE, Effect::Refuse(ErrorCode::RequestTimedOut))]);
    let mut jobs = site.join(ALONE.sasl(Login::plain("gate", "secret")));
    assert_eq!(news(&site, &mut jobs), ["0:0"]);
}

#[test]
fn a_second_problem_is_reported_beside_the_first() {
    for site in sites(1) {
        site.cluster.set_group_allowed("workers", false);
        let mut jobs = site.join(MEMBER);
        assert_eq!(news(&site, &mut jobs), [NO_GROUP]);
        site.cluster.set_readable("jobs", false);
        site.cluster.set_group_allowed("workers", true);
        assert_eq!(news(&site, &mut jobs), [NO_READ]);
    }
}

#[test]
fn a_problem_that_is_over_before_the_poll_is_not_reported() {
    let site = Site::new(Release::V4_4, 2);
    site.cluster.set_readable("jobs", false);
    let mut jobs = site.join(ALONE);
    site.work(30);
    site.cluster.set_readable("jobs", true);
    site.work(100);
    assert_eq!(news(&site, &mut jobs), [""; 0]);
}

#[test]
fn an_outage_a_missing_topic_and_a_refused_producer_are_only_in_the_status() {
    let site = Site::new(Release::V4_4, 1);
    let kafka = site.start(ALONE);
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    site.cluster.set_writable("jobs", false);
    kafka.try_send("jobs", kafka_edge::Record::new(b"job")).unwrap();
    assert_eq!(news(&site, &mut jobs), [""; 0]);
    assert_eq!(causes(kafka), [Cause::Refused(ErrorCode::TopicAuthorizationFailed)]);

    site.cluster.set_online(false);
    assert_eq!(news(&site, &mut jobs), [""; 0]);
    assert!(matches!(causes(kafka)[..], [Cause::Unreachable(_), ..]));

    let cluster = Cluster::new(Settings { creates_topics: false, ..Settings::default() });
    let site = Site { cluster, devices: RefCell::default() };
    let kafka = site.start(ALONE);
    assert_eq!(news(&site, &mut kafka.subscribe("jobs", Start::Oldest).unwrap()), [""; 0]);
    assert_eq!(causes(kafka), [Cause::Refused(ErrorCode::UnknownTopicOrPartition)]);
}

#[test]
fn settings_that_cannot_work_are_reported() {
    let site = Site::new(Release::V4_4, 1);
    let mut jobs = site.join(Options::new("SSL://localhost:9092"));
    assert_eq!(news(&site, &mut jobs), ["Problem(TlsRequired)"]);
}
