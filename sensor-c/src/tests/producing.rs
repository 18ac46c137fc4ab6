//! Records, settings, logins and the status.

use super::rig::*;
use crate::code::*;
use crate::flash::kafka_sensor_erase;
use crate::handle::{Handle, STATE_SIZE};
use crate::modem::Modem;
use crate::open::{Config, kafka_sensor_open};
use crate::produce::*;
use crate::sasl::*;
use crate::status::*;
use core::ffi::{c_char, c_int, c_void};
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sim::{Effect, Fault, Mechanism, Service, Settings};
use std::cell::{Cell, RefCell};
use std::ptr;
use std::rc::Rc;
use std::time::Duration;

#[test]
fn records_survive_a_restart_and_arrive_once() {
    let rig = Rig::new();
    rig.boot(&config());
    rig.cluster.set_online(false);
    assert_eq!(rig.send(b"1"), OK);
    assert_eq!(rig.status().cause, KAFKA_SENSOR_ERROR_PENDING);
    assert_eq!(rig.flush(), KAFKA_SENSOR_ERROR_UNREACHABLE);
    assert_eq!((rig.status().waiting, rig.status().cause), (1, KAFKA_SENSOR_ERROR_UNREACHABLE));

    rig.cluster.set_online(true);
    rig.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))]);
    let sensor = rig.boot(&config());
    assert_eq!(unsafe { kafka_sensor_send(sensor, ptr::null(), 0) }, OK);
    assert_eq!(rig.flush(), OK);
    assert_eq!(rig.log(), ["1", ""]);
    assert_eq!(rig.cluster.records("readings", 0, 0)[0].key.as_deref(), Some(&b"boiler-7"[..]));
    let Status { waiting, delivered, uncertain, cause, .. } = rig.status();
    assert_eq!((waiting, delivered, uncertain, cause), (0, 2, 0, OK));
}

#[test]
fn a_record_has_its_own_time_or_that_of_the_clock_or_none() {
    let rig = Rig::new();
    let (sensor, start) = (rig.boot(&config()), rig.cluster.timestamp());
    let without_clock = Modem { unix_ms: None, ..rig.modem() };
    for (unix_ms, modem) in [(start - 5_000, rig.modem()), (0, rig.modem()), (-7, without_clock)] {
        assert_eq!(unsafe { kafka_sensor_send_at(sensor, ptr::null(), 0, unix_ms) }, OK);
        assert_eq!(unsafe { kafka_sensor_flush(sensor, &modem, MINUTE) }, OK);
    }
    let times: Vec<_> =
        rig.cluster.records("readings", 0, 0).iter().map(|record| record.timestamp).collect();
    assert_eq!((times[0], times[2]), (start - 5_000, -1));
    assert!((start..=rig.cluster.timestamp()).contains(&times[1]));
}

#[test]
fn a_buffer_of_512_bytes_takes_304_less_the_key() {
    let rig = Rig::new();
    rig.boot(&config());
    assert_eq!(
        (rig.send(&[b'x'; 296]), rig.send(&[b'x'; 297])),
        (OK, KAFKA_SENSOR_ERROR_TOO_LARGE)
    );
    assert_eq!((rig.flush(), rig.log().len()), (OK, 1));
}

#[test]
fn a_full_store_refuses_records_or_drops_the_oldest() {
    for (drop_oldest, last) in [(false, KAFKA_SENSOR_ERROR_FULL), (true, OK)] {
        let rig = Rig::new();
        rig.boot(&Config { drop_oldest, ..config() });
        let results: Vec<_> = (0..100).map(|_| rig.send(&[0; 200])).collect();
        assert_eq!((results[99], rig.status().dropped > 0), (last, drop_oldest));
    }
}

#[test]
fn the_partition_can_be_chosen() {
    for partition in [0, 1] {
        let rig = Rig::new();
        rig.boot(&Config {
            topic: c"commands".as_ptr(),
            partition,
            has_partition: true,
            ..config()
        });
        assert_eq!((rig.send(b"1"), rig.flush()), (OK, OK));
        assert_eq!(rig.cluster.values("commands", partition as i32), [b"1"]);
    }
}

#[test]
fn another_device_id_makes_the_waiting_records_uncertain() {
    let rig = Rig::new();
    rig.boot(&config());
    assert_eq!(rig.send(b"1"), OK);
    rig.boot(&Config { device_id: c"serial".as_ptr().cast(), device_id_size: 6, ..config() });
    assert_eq!(rig.flush(), OK);
    assert_eq!((rig.status().uncertain, rig.status().doubt), (1, KAFKA_SENSOR_DOUBT_INHERITED));
}

#[test]
fn connecting_gets_the_request_timeout() {
    for (request_timeout_ms, expected) in [(0, 30_000), (1_234, 1_234)] {
        let (rig, seen) = (Rig::new(), Rc::new(Cell::new(0)));
        let timeout = seen.clone();
        rig.set_hook(move |name, result| {
            timeout.update(|last| if name == "timeout" { result } else { last });
            result
        });
        rig.boot(&Config { request_timeout_ms, ..config() });
        assert_eq!((rig.send(b"1"), rig.flush(), seen.get()), (OK, OK, expected));
    }
}

#[test]
fn the_search_follows_the_expiration_and_its_limit() {
    for (producer_id_expiration_ms, max_search_bytes, searches, doubt) in [
        (0, 0, true, 0),
        (86_400_000, 0, false, 0),
        (0, 100, true, KAFKA_SENSOR_DOUBT_SEARCH_LIMIT),
    ] {
        let (rig, config) =
            (Rig::new(), Config { producer_id_expiration_ms, max_search_bytes, ..config() });
        let sensor = rig.boot(&config);
        assert_eq!((rig.send(b"1"), rig.flush(), rig.send(b"2")), (OK, OK, OK));
        (0..20).for_each(|_| rig.cluster.append("readings", 0, None, b"other"));
        rig.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))]);
        assert!(unsafe { kafka_sensor_flush(sensor, &rig.modem(), 100) } < 0);
        rig.cluster.advance(Duration::from_secs(3_600));
        rig.boot(&config);
        assert_eq!(rig.flush(), OK);
        assert_eq!(
            (rig.cluster.requests(ApiKey::FETCH) > 0, rig.status().doubt),
            (searches, doubt)
        );
    }
}

#[test]
fn the_status_has_the_codes_of_kafka() {
    let rig = Rig::new();
    rig.cluster.configure_topic("readings", "max.message.bytes", "200");
    rig.boot(&config());
    assert_eq!((rig.send(&[0; 200]), rig.flush()), (OK, KAFKA_SENSOR_ERROR_REFUSED));
    assert_eq!(
        (rig.status().refused, rig.status().refusal),
        (1, i32::from(ErrorCode::MessageTooLarge.code()))
    );

    rig.cluster.set_writable("readings", false);
    assert_eq!((rig.send(b"1"), rig.flush()), (OK, KAFKA_SENSOR_ERROR_BROKER));
    assert_eq!(rig.status().detail, i32::from(ErrorCode::TopicAuthorizationFailed.code()));

    let rig = Rig::new();
    rig.cluster.disable_api(ApiKey::INIT_PRODUCER_ID);
    rig.boot(&config());
    assert_eq!((rig.send(b"1"), rig.flush()), (OK, KAFKA_SENSOR_ERROR_UNSUPPORTED_API));
    assert_eq!(rig.status().detail, 22);
}

#[test]
fn foreign_data_stays_until_it_is_erased() {
    let rig = Rig::new();
    rig.chip.borrow_mut().fill(0x5a);
    assert_eq!(rig.open_with(&config(), &rig.flash()), KAFKA_SENSOR_ERROR_FOREIGN_DATA);
    assert!(rig.chip.borrow().iter().all(|byte| *byte == 0x5a));
    assert_eq!(unsafe { kafka_sensor_erase(&rig.flash()) }, OK);
    assert_eq!(rig.open_with(&config(), &rig.flash()), OK);
}

#[test]
fn any_other_result_than_zero_is_a_failure_of_the_flash() {
    for failure in [1, -1] {
        let rig = Rig::new();
        rig.boot(&config());
        rig.set_hook(move |_, _| failure);
        assert_eq!(rig.send(b"1"), KAFKA_SENSOR_ERROR_FLASH);
        assert_eq!(unsafe { kafka_sensor_erase(&rig.flash()) }, KAFKA_SENSOR_ERROR_FLASH);
        assert_eq!(rig.open_with(&config(), &rig.flash()), KAFKA_SENSOR_ERROR_FLASH);
    }
}

pub(super) fn secured(mechanism: Mechanism) -> Box<Rig> {
    let rig = Rig::with(Settings {
        users: vec![("user".into(), "sécret".into())],
        ..Settings::default()
    });
    rig.cluster.enable_sasl_mechanism(mechanism);
    rig
}

#[test]
fn a_wrong_password_can_be_corrected() {
    let rig = secured(Mechanism::Plain);
    let sensor = rig.boot(&config());
    assert_eq!(rig.send(b"1"), OK);
    assert_eq!(
        unsafe { kafka_sensor_set_sasl_plain(sensor, c"user".as_ptr(), c"wrong".as_ptr()) },
        OK
    );
    assert_eq!(rig.flush(), KAFKA_SENSOR_ERROR_BROKER);
    assert_eq!(rig.status().detail, i32::from(ErrorCode::SaslAuthenticationFailed.code()));
    assert_eq!(
        unsafe { kafka_sensor_set_sasl_plain(sensor, c"user".as_ptr(), c"sécret".as_ptr()) },
        OK
    );
    assert_eq!((rig.flush(), rig.log().len()), (OK, 1));
}

type SetScram = unsafe extern "C" fn(
    *mut Handle,
    *const c_char,
    *const c_char,
    RandomCallback,
    *mut c_void,
) -> c_int;

pub(super) const SCRAMS: [(Mechanism, SetScram); 2] = [
    (Mechanism::ScramSha256, kafka_sensor_set_sasl_scram_sha256),
    (Mechanism::ScramSha512, kafka_sensor_set_sasl_scram_sha512),
];

/// Opens the sensor with a buffer of `len` bytes, and gives it the credentials that [`secured`] accepts.
fn boot_with_scram(rig: &Rig, len: usize, set_scram: SetScram) {
    let (size, username, password) = (STATE_SIZE + len, c"user".as_ptr(), c"sécret".as_ptr());
    unsafe {
        assert_eq!(
            kafka_sensor_open(rig.sensor.as_ptr(), rig.block(0), size, &config(), &rig.flash()),
            OK
        );
        assert_eq!(
            set_scram(rig.sensor.get(), username, password, Some(random), rig.context()),
            OK
        );
    }
}

#[test]
fn each_function_for_scram_uses_its_own_hash() {
    for (enabled, _) in SCRAMS {
        for (mechanism, set_scram) in SCRAMS {
            let rig = secured(enabled);
            boot_with_scram(&rig, 512, set_scram);
            let expected = if mechanism == enabled {
                (OK, 0)
            } else {
                (KAFKA_SENSOR_ERROR_BROKER, ErrorCode::UnsupportedSaslMechanism.code().into())
            };
            assert_eq!(rig.send(b"1"), OK);
            assert_eq!((rig.flush(), rig.status().detail), expected);
        }
    }
}

#[test]
fn a_kept_key_is_derived_again_only_after_damage() {
    for (mechanism, set_scram) in SCRAMS {
        let (rig, sleeps) = (secured(mechanism), Rc::new(RefCell::new(0)));
        let counter = sleeps.clone();
        rig.set_hook(move |name, result| {
            *counter.borrow_mut() += u32::from(name == "sleep");
            result
        });
        let mut retained = [0xa5_u8; KAFKA_SENSOR_SCRAM_KEY_SIZE + 2];
        for (damage, derives) in [(0, true), (0, false), (1, true), (0, false)] {
            retained[9] ^= damage;
            boot_with_scram(&rig, 512, set_scram);
            let key = retained[1..].as_mut_ptr().cast();
            assert_eq!(
                unsafe {
                    kafka_sensor_keep_scram_key(rig.sensor.get(), key, KAFKA_SENSOR_SCRAM_KEY_SIZE)
                },
                OK
            );
            assert_eq!((rig.send(b"1"), rig.flush()), (OK, OK));
            // The sensor sleeps after each of the 64 steps of a derivation.
            assert_eq!(sleeps.take() / 64, u32::from(derives));
        }
        assert!(matches!(retained, [0xa5, .., 0xa5]));
        assert_eq!(rig.log().len(), 4);
    }
}

#[test]
fn scram_needs_new_random_bytes_for_each_connection() {
    for (mechanism, set_scram) in SCRAMS {
        let (rig, calls) = (secured(mechanism), Rc::new(RefCell::new(Vec::new())));
        boot_with_scram(&rig, 512, set_scram);
        rig.set_hook(|name, result| if name == "random" { 1 } else { result });
        assert_eq!((rig.send(b"1"), rig.flush()), (OK, KAFKA_SENSOR_ERROR_SASL));

        let seen = calls.clone();
        rig.set_hook(move |name, result| {
            seen.borrow_mut()
                .extend(["connect", "random"].into_iter().filter(|wanted| *wanted == name));
            result
        });
        rig.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutRequest)]);
        assert_eq!((rig.flush(), rig.log().len()), (OK, 1));
        let calls = calls.take();
        assert!(
            calls.len() >= 4 && calls.chunks(2).all(|pair| pair == ["connect", "random"]),
            "{calls:?}"
        );
    }
}

#[test]
fn scram_on_redpanda_fails_at_once_with_512_bytes_and_works_with_640() {
    for (mechanism, set_scram) in SCRAMS {
        let rig = secured(mechanism);
        rig.cluster.imitate(Service::Redpanda);
        boot_with_scram(&rig, 512, set_scram);
        assert_eq!((rig.send(b"1"), rig.flush()), (OK, KAFKA_SENSOR_ERROR_MEMORY));
        assert_eq!((rig.status().waiting, rig.status().cause), (1, KAFKA_SENSOR_ERROR_MEMORY));
        assert_eq!(rig.cluster.requests(ApiKey::SASL_AUTHENTICATE), 1);
        assert!(rig.cluster.now() < Duration::from_millis(100));

        boot_with_scram(&rig, 640, set_scram);
        rig.cluster.append("commands", 0, None, b"on");
        assert_eq!((rig.flush(), rig.subscribe(0, 0)), (OK, OK));
        assert_eq!((rig.log(), rig.status().uncertain), (vec!["1".into()], 0));
        assert_eq!(rig.receive(), Ok("0 =on 0".into()));
    }
    assert!(text_of(KAFKA_SENSOR_ERROR_MEMORY).to_string_lossy().contains("640"));
}

#[test]
fn an_expired_throttle_does_not_return_when_the_count_wraps() {
    let rig = Rig::new();
    rig.boot(&config());
    rig.cluster.set_produce_quota(Some(1));
    assert_eq!((rig.send(b"1"), rig.flush()), (OK, OK));
    rig.cluster.set_produce_quota(None);
    for _ in 0..2 {
        rig.cluster.advance(Duration::from_millis(1 << 31));
        let start = rig.cluster.now();
        assert_eq!((rig.send(b"2"), rig.flush()), (OK, OK));
        assert!(rig.cluster.now() - start < Duration::from_secs(1));
    }
}
