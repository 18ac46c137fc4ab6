//! Bad arguments and bad callbacks are errors, and harm nothing.

use super::producing::{SCRAMS, secured};
use super::rig::*;
use crate::code::*;
use crate::commands::*;
use crate::flash::{Flash, kafka_sensor_erase};
use crate::handle::{Handle, STATE_SIZE};
use crate::modem::Modem;
use crate::open::{Config, kafka_sensor_open};
use crate::produce::*;
use crate::sasl::*;
use crate::status::*;
use core::ffi::{CStr, c_int};
use kafka_codec::ApiKey;
use kafka_sim::Mechanism;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ffi::CString;
use std::mem::zeroed;
use std::ptr::{self, null, null_mut};
use std::rc::Rc;

/// Calls each function that takes a sensor, with other arguments that are right.
fn call_all(rig: &Rig, sensor: *mut Handle) -> [c_int; 10] {
    let (name, modem) = (c"name".as_ptr(), rig.modem());
    unsafe {
        [
            kafka_sensor_set_sasl_plain(sensor, name, name),
            kafka_sensor_set_sasl_scram_sha256(sensor, name, name, Some(random), rig.context()),
            kafka_sensor_set_sasl_scram_sha512(sensor, name, name, Some(random), rig.context()),
            kafka_sensor_send(sensor, name.cast(), 4),
            kafka_sensor_send_at(sensor, name.cast(), 4, 0),
            kafka_sensor_flush(sensor, &modem, 1),
            kafka_sensor_subscribe(sensor, rig.block(2), SUBSCRIPTION, name, 0, 0),
            kafka_sensor_receive(sensor, &modem, 1, &mut zeroed()),
            kafka_sensor_confirm(sensor),
            kafka_sensor_get_status(sensor, &mut zeroed()),
        ]
    }
}

fn shifted<T>(value: &T) -> *mut T {
    ptr::from_ref(value).cast_mut().wrapping_byte_add(1)
}

#[test]
fn each_function_refuses_what_is_not_a_sensor() {
    let rig = Rig::new();
    assert_eq!(call_all(&rig, null_mut()), [NULL; 10]);
    assert_eq!(call_all(&rig, rig.block(0).cast()), [KAFKA_SENSOR_ERROR_NOT_A_SENSOR; 10]);
    let sensor = rig.boot(&config());
    assert_eq!(call_all(&rig, sensor.wrapping_byte_add(1)), [MISALIGNED; 10]);
    unsafe { rig.block(1).copy_from(rig.block(0), MEMORY) };
    assert_eq!(call_all(&rig, rig.block(1).cast()), [KAFKA_SENSOR_ERROR_NOT_A_SENSOR; 10]);
    assert_eq!((rig.send(b"1"), rig.flush(), rig.log().len()), (OK, OK, 1));
}

#[test]
fn a_failed_open_leaves_no_sensor_in_the_memory() {
    let rig = Rig::new();
    let old = rig.boot(&config());
    rig.chip.borrow_mut().fill(0x5a);
    assert_eq!(rig.open_with(&config(), &rig.flash()), KAFKA_SENSOR_ERROR_FOREIGN_DATA);
    assert!(rig.sensor.get().is_null());
    assert_eq!(call_all(&rig, old), [KAFKA_SENSOR_ERROR_NOT_A_SENSOR; 10]);
}

#[test]
fn no_callback_can_enter_its_sensor() {
    let (rig, names) = (secured(Mechanism::ScramSha256), Rc::new(RefCell::new(BTreeSet::new())));
    let (sensor, context, seen) = (rig.boot(&config()), rig.context(), names.clone());
    let (username, password) = (c"user".as_ptr(), c"sécret".as_ptr());
    assert_eq!(
        unsafe {
            kafka_sensor_set_sasl_scram_sha256(sensor, username, password, Some(random), context)
        },
        OK
    );
    rig.set_hook(move |name, result| {
        assert_eq!(call_all(Rig::of(context), sensor), [KAFKA_SENSOR_ERROR_IN_CALLBACK; 10]);
        seen.borrow_mut().insert(name.to_owned());
        result
    });
    rig.cluster.append("commands", 0, None, b"on");
    assert_eq!((rig.send(b"1"), rig.flush(), rig.subscribe(0, 0)), (OK, OK, OK));
    assert_eq!((rig.receive(), rig.confirm(), rig.receive()), (Ok("0 =on 0".into()), OK, Err(OK)));
    assert_eq!(rig.log(), ["1"]);
    let all = "close connect erase_flash now_ms random read read_flash sleep timeout unix_ms write write_flash";
    assert_eq!(Vec::from_iter(names.take()).join(" "), all);
}

#[test]
fn open_checks_its_pointers_and_the_size_of_the_memory() {
    let rig = Rig::new();
    let (out, memory, config, flash) = (rig.sensor.as_ptr(), rig.block(0), &config(), &rig.flash());
    unsafe {
        assert_eq!(kafka_sensor_open(null_mut(), memory, MEMORY, config, flash), NULL);
        assert_eq!(kafka_sensor_open(out, null_mut(), MEMORY, config, flash), NULL);
        assert_eq!(kafka_sensor_open(out, memory, MEMORY, null(), flash), NULL);
        assert_eq!(kafka_sensor_open(out, memory, MEMORY, config, null()), NULL);
        assert_eq!(kafka_sensor_open(out.byte_add(1), memory, MEMORY, config, flash), MISALIGNED);
        assert_eq!(kafka_sensor_open(out, memory.byte_add(4), MEMORY, config, flash), MISALIGNED);
        assert_eq!(kafka_sensor_open(out, memory, MEMORY, shifted(config), flash), MISALIGNED);
        assert_eq!(kafka_sensor_open(out, memory, MEMORY, config, shifted(flash)), MISALIGNED);
        for size in [usize::MAX, (1 << 30) + 1] {
            assert_eq!(kafka_sensor_open(out, memory, size, config, flash), ARGUMENT);
        }
        // The buffer needs 208 bytes and the key.
        for size in [0, 8, STATE_SIZE - 1, STATE_SIZE, STATE_SIZE + 215, STATE_SIZE + 216] {
            let expected = if size == STATE_SIZE + 216 { OK } else { KAFKA_SENSOR_ERROR_MEMORY };
            assert_eq!(kafka_sensor_open(out, memory, size, config, flash), expected);
            assert_eq!(*memory.cast::<u8>().add(size), 0xa5);
        }
    }
}

#[test]
fn open_checks_each_setting() {
    let (rig, id) = (Rig::new(), c"id".as_ptr().cast());
    for (config, error) in [
        (Config { bootstrap: null(), ..config() }, NULL),
        (Config { topic: null(), ..config() }, NULL),
        (Config { key: null(), ..config() }, NULL),
        (Config { device_id_size: 2, ..config() }, NULL),
        (Config { key_size: 0, ..config() }, ARGUMENT),
        (Config { key_size: usize::MAX, ..config() }, ARGUMENT),
        (Config { device_id: id, ..config() }, ARGUMENT),
        (Config { partition: 1, ..config() }, ARGUMENT),
        (Config { partition: u32::MAX, has_partition: true, ..config() }, ARGUMENT),
        (Config { bootstrap: c"\xff:9092".as_ptr(), ..config() }, UTF8),
        (Config { bootstrap: c"".as_ptr(), ..config() }, KAFKA_SENSOR_ERROR_BOOTSTRAP),
        (
            Config { bootstrap: c"SSL://kafka:9093".as_ptr(), ..config() },
            KAFKA_SENSOR_ERROR_BOOTSTRAP,
        ),
        (Config { topic: c"a b".as_ptr(), ..config() }, KAFKA_SENSOR_ERROR_TOPIC_NAME),
    ] {
        rig.sensor.set(rig.block(0).cast());
        assert_eq!(rig.open_with(&config, &rig.flash()), error);
        assert!(rig.sensor.get().is_null());
    }
    assert!(rig.chip.borrow().iter().all(|byte| *byte == 0xff));
}

#[test]
fn a_flash_that_does_not_suit_is_left_untouched() {
    const GEOMETRY: c_int = KAFKA_SENSOR_ERROR_FLASH_GEOMETRY;
    let rig = Rig::new();
    rig.chip.borrow_mut().fill(0x5a);
    for (flash, error) in [
        (Flash { read: None, ..rig.flash() }, NULL),
        (Flash { write: None, ..rig.flash() }, NULL),
        (Flash { erase: None, ..rig.flash() }, NULL),
        (Flash { page_size: 0, ..rig.flash() }, GEOMETRY),
        (Flash { page_size: 8192, ..rig.flash() }, GEOMETRY),
        (Flash { word_size: 0, ..rig.flash() }, GEOMETRY),
        (Flash { word_size: 16, ..rig.flash() }, GEOMETRY),
        (Flash { size: 0, ..rig.flash() }, GEOMETRY),
        (Flash { size: 0x4400, ..rig.flash() }, GEOMETRY),
    ] {
        assert_eq!(
            (rig.open_with(&config(), &flash), unsafe { kafka_sensor_erase(&flash) }),
            (error, error)
        );
    }
    assert_eq!(rig.open_with(&config(), &Flash { size: 0x3000, ..rig.flash() }), GEOMETRY);
    assert_eq!(
        unsafe { (kafka_sensor_erase(null()), kafka_sensor_erase(shifted(&rig.flash()))) },
        (NULL, MISALIGNED)
    );
    assert!(rig.chip.borrow().iter().all(|byte| *byte == 0x5a));
}

#[test]
fn the_other_functions_check_their_pointers() {
    let rig = Rig::new();
    let (sensor, name, modem) = (rig.boot(&config()), c"name".as_ptr(), rig.modem());
    unsafe {
        for (bad, error) in [(null(), NULL), (c"\xff".as_ptr(), UTF8)] {
            for (username, password) in [(bad, name), (name, bad)] {
                assert_eq!(kafka_sensor_set_sasl_plain(sensor, username, password), error);
                for (_, set_scram) in SCRAMS {
                    assert_eq!(
                        set_scram(sensor, username, password, Some(random), null_mut()),
                        error
                    );
                }
            }
        }
        for (_, set_scram) in SCRAMS {
            assert_eq!(set_scram(sensor, name, name, None, null_mut()), NULL);
        }
        let (key, size) = (rig.block(1), KAFKA_SENSOR_SCRAM_KEY_SIZE);
        assert_eq!(kafka_sensor_keep_scram_key(sensor, null_mut(), size), NULL);
        assert_eq!(kafka_sensor_keep_scram_key(sensor, key, size - 1), ARGUMENT);
        assert_eq!(kafka_sensor_keep_scram_key(sensor, sensor.cast(), size), ARGUMENT);
        assert_eq!(kafka_sensor_send(sensor, null(), 1), NULL);
        assert_eq!(kafka_sensor_send(sensor, name.cast(), usize::MAX), ARGUMENT);
        assert_eq!(kafka_sensor_get_status(sensor, null_mut()), NULL);
        assert_eq!(kafka_sensor_get_status(sensor, shifted(&zeroed())), MISALIGNED);
        assert_eq!(rig.subscribe(0, 0), OK);
        assert_eq!(kafka_sensor_receive(sensor, &modem, 1, null_mut()), NULL);
        assert_eq!(kafka_sensor_receive(sensor, &modem, 1, shifted(&zeroed())), MISALIGNED);
        for (modem, error) in [
            (null(), NULL),
            (shifted(&modem).cast_const(), MISALIGNED),
            (&Modem { connect: None, ..modem }, NULL),
            (&Modem { write: None, ..modem }, NULL),
            (&Modem { read: None, ..modem }, NULL),
            (&Modem { close: None, ..modem }, NULL),
            (&Modem { sleep: None, ..modem }, NULL),
            (&Modem { now_ms: None, ..modem }, NULL),
        ] {
            assert_eq!(kafka_sensor_flush(sensor, modem, 1), error);
            assert_eq!(kafka_sensor_receive(sensor, modem, 1, &mut zeroed()), error);
        }
    }
    assert_eq!((rig.send(b"1"), rig.receive(), rig.log().len()), (OK, Err(OK), 1));
}

#[test]
fn a_failed_subscription_leaves_none() {
    const NONE: c_int = KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED;
    let rig = Rig::new();
    let (sensor, memory, topic) = (rig.boot(&config()), rig.block(2), c"commands".as_ptr());
    assert_eq!((rig.receive(), rig.confirm()), (Err(NONE), NONE));
    for (memory, size, topic, partition, error) in [
        (null_mut(), SUBSCRIPTION, topic, 0, NULL),
        (memory.wrapping_byte_add(4), SUBSCRIPTION, topic, 0, MISALIGNED),
        (memory, usize::MAX, topic, 0, ARGUMENT),
        (memory, SUBSCRIPTION_SIZE - 1, topic, 0, KAFKA_SENSOR_ERROR_MEMORY),
        (memory, SUBSCRIPTION_SIZE + 13, topic, 0, KAFKA_SENSOR_ERROR_MEMORY),
        (memory, SUBSCRIPTION, null(), 0, NULL),
        (memory, SUBSCRIPTION, c"\xff".as_ptr(), 0, UTF8),
        (memory, SUBSCRIPTION, c"".as_ptr(), 0, KAFKA_SENSOR_ERROR_TOPIC_NAME),
        (memory, SUBSCRIPTION, topic, u32::MAX, ARGUMENT),
        // These overlap the sensor's memory.
        (rig.block(0), SUBSCRIPTION, topic, 0, ARGUMENT),
        (rig.block(0).wrapping_byte_add(MEMORY - 8), SUBSCRIPTION, topic, 0, ARGUMENT),
        (rig.block(0).wrapping_byte_sub(SUBSCRIPTION - 8), SUBSCRIPTION, topic, 0, ARGUMENT),
    ] {
        assert_eq!(rig.subscribe(0, 0), OK);
        assert_eq!(
            unsafe { kafka_sensor_subscribe(sensor, memory, size, topic, partition, 0) },
            error
        );
        assert_eq!((rig.receive(), rig.confirm()), (Err(NONE), NONE));
    }
    let adjacent = rig.block(0).wrapping_byte_add(MEMORY);
    assert_eq!(unsafe { kafka_sensor_subscribe(sensor, adjacent, SUBSCRIPTION, topic, 0, 0) }, OK);
    assert_eq!(rig.receive(), Err(OK));
}

#[test]
fn a_count_that_cannot_be_true_ends_the_connection() {
    for (callback, count) in [
        ("read", 129),
        ("read", c_int::MAX),
        ("read", c_int::MIN),
        ("write", 513),
        ("write", 0),
        ("write", c_int::MIN),
    ] {
        let rig = Rig::new();
        rig.boot(&config());
        rig.set_hook(move |name, result| if name == callback { count } else { result });
        assert_eq!(
            (rig.send(b"1"), rig.flush()),
            (OK, KAFKA_SENSOR_ERROR_DISCONNECTED),
            "{callback} {count}"
        );
        rig.set_hook(|_, result| result);
        assert_eq!((rig.flush(), rig.log().len()), (OK, 1));
    }
}

#[test]
fn a_host_name_is_never_cut_short() {
    for (len, result) in [(253, OK), (254, KAFKA_SENSOR_ERROR_UNREACHABLE)] {
        let rig = Rig::new();
        rig.cluster.add_alias(&format!("{}:9092", "h".repeat(253)));
        let bootstrap = CString::new(format!("{}:9092", "h".repeat(len))).unwrap();
        rig.boot(&Config { bootstrap: bootstrap.as_ptr(), ..config() });
        assert_eq!((rig.send(b"1"), rig.flush()), (OK, result));
        assert_eq!(rig.cluster.requests(ApiKey::METADATA) > 0, result == OK);
    }
}

#[test]
fn any_code_has_a_text() {
    let text = |code| unsafe { CStr::from_ptr(kafka_sensor_code_text(code)) };
    assert_eq!(text(KAFKA_SENSOR_ERROR_FULL), c"the store is full");
    assert_eq!([c_int::MIN, 3, 65_536].map(text), [c"unknown code"; 3]);
}
