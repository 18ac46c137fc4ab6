//! Subscriptions, commands and confirmations.

use super::producing::secured;
use super::rig::*;
use crate::code::*;
use crate::commands::*;
use crate::produce::kafka_sensor_reset;
use crate::sasl::*;
use kafka_codec::ErrorCode;
use kafka_sim::Mechanism;

#[test]
fn only_unconfirmed_commands_come_again_after_a_restart() {
    let rig = Rig::new();
    rig.cluster.append("commands", 0, None, b"other");
    rig.cluster.append("commands", 1, Some(b"valve"), b"open");
    rig.cluster.append("commands", 1, None, b"");
    rig.boot(&config());
    assert_eq!((rig.subscribe(1, 0), rig.send(b"1")), (OK, OK));
    assert_eq!((rig.receive(), rig.confirm()), (Ok("0 valve=open 0".into()), OK));
    assert_eq!(rig.receive(), Ok("1 = 0".into()));

    rig.boot(&config());
    assert_eq!(rig.subscribe(1, 0), OK);
    assert_eq!((rig.receive(), rig.send(b"reply"), rig.confirm()), (Ok("1 = 0".into()), OK, OK));
    assert_eq!((rig.receive(), rig.receive()), (Err(OK), Err(OK)));
    assert_eq!(rig.log(), ["1", "reply"]);
}

#[test]
fn a_new_store_can_start_after_the_newest_command_and_a_reset_keeps_the_offset() {
    let rig = Rig::new();
    rig.cluster.append("commands", 0, None, b"old");
    let sensor = rig.boot(&config());
    let start_at_newest = || unsafe { kafka_sensor_start_at_newest(sensor) };
    assert_eq!(start_at_newest(), KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED);
    assert_eq!((rig.subscribe(0, 0), start_at_newest(), rig.receive()), (OK, OK, Err(OK)));

    rig.cluster.append("commands", 0, None, b"reset");
    assert_eq!((rig.receive(), rig.send(b"1")), (Ok("1 =reset 0".into()), OK));
    assert_eq!((unsafe { kafka_sensor_reset(sensor) }, rig.confirm()), (OK, OK));
    assert_eq!(rig.receive(), Err(OK));
    rig.boot(&config());
    assert_eq!((rig.subscribe(0, 0), rig.receive()), (OK, Err(OK)));
    assert_eq!((rig.status().dropped, rig.log().len()), (1, 0));
}

#[test]
fn a_command_takes_13_bytes_besides_its_key_and_value() {
    let rig = Rig::new();
    let value = "x".repeat(SUBSCRIPTION - SUBSCRIPTION_SIZE - 13);
    rig.cluster.append("commands", 0, None, format!("{value}x").as_bytes());
    rig.cluster.append("commands", 0, None, value.as_bytes());
    rig.boot(&config());
    assert_eq!(rig.subscribe(0, 0), OK);
    assert_eq!(rig.receive(), Ok(format!("0 = {KAFKA_SENSOR_SKIP_TOO_LARGE}")));
    assert_eq!(rig.receive(), Ok(format!("1 ={value} 0")));
}

#[test]
fn a_batch_above_the_limit_is_skipped() {
    let rig = Rig::new();
    rig.cluster.append("commands", 0, None, &[b'x'; 40]);
    rig.boot(&config());
    assert_eq!(rig.subscribe(0, 80), OK);
    assert_eq!(
        (rig.receive(), rig.confirm()),
        (Ok(format!("0 = {KAFKA_SENSOR_SKIP_TOO_LARGE}")), OK)
    );
    assert_eq!(rig.receive(), Err(OK));
}

#[test]
fn the_status_says_why_commands_are_not_read() {
    let rig = Rig::new();
    rig.cluster.set_readable("commands", false);
    rig.boot(&config());
    assert_eq!((rig.subscribe(0, 0), rig.receive()), (OK, Err(KAFKA_SENSOR_ERROR_BROKER)));
    let (status, denied) = (rig.status(), i32::from(ErrorCode::TopicAuthorizationFailed.code()));
    assert_eq!((status.cause, status.detail), (KAFKA_SENSOR_ERROR_BROKER, denied));
    rig.cluster.set_readable("commands", true);
    assert_eq!((rig.receive(), rig.status().cause), (Err(OK), OK));
}

#[test]
fn a_flush_closes_the_connection_before_the_end_of_the_commands() {
    let rig = Rig::new();
    rig.cluster.append("commands", 0, None, b"1");
    rig.cluster.append("commands", 0, None, b"2");
    rig.boot(&config());
    assert_eq!((rig.subscribe(0, 0), rig.receive(), rig.confirm()), (OK, Ok("0 =1 0".into()), OK));
    assert!(rig.stream.borrow().is_some());
    assert_eq!((rig.flush(), rig.receive()), (OK, Ok("1 =2 0".into())));
}

#[test]
fn a_second_subscription_can_begin_while_the_connection_is_open() {
    let rig = Rig::new();
    rig.cluster.append("commands", 0, None, b"old");
    rig.cluster.append("commands", 0, None, b"old");
    rig.cluster.append("commands", 1, None, b"new");
    rig.boot(&config());
    assert_eq!(
        (rig.subscribe(0, 0), rig.receive(), rig.confirm()),
        (OK, Ok("0 =old 0".into()), OK)
    );
    assert_eq!(
        (rig.subscribe(1, 0), rig.receive(), rig.receive()),
        (OK, Ok("0 =new 0".into()), Err(OK))
    );
}

#[test]
fn a_login_with_scram_lasts_for_all_commands_of_a_wake() {
    let rig = secured(Mechanism::ScramSha256);
    (0..3).for_each(|_| rig.cluster.append("commands", 0, None, &[b'x'; 40]));
    let (sensor, username, password) = (rig.boot(&config()), c"user".as_ptr(), c"sécret".as_ptr());
    assert_eq!(
        unsafe {
            kafka_sensor_set_sasl_scram_sha256(
                sensor,
                username,
                password,
                Some(random),
                rig.context(),
            )
        },
        OK
    );
    assert_eq!(rig.subscribe(0, 0), OK);
    for offset in 0..3 {
        assert_eq!(
            (rig.receive(), rig.send(b"reply")),
            (Ok(format!("{offset} ={} 0", "x".repeat(40))), OK)
        );
    }
    assert_eq!((rig.receive(), rig.log().len()), (Err(OK), 3));
}
