use super::rig::*;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::mem::zeroed;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq)]
enum When {
    Setup,
    Running,
    Always,
}

/// A call with a client, a string, and a pointer to zeros for all its other pointers.
type Call = fn(*mut Client, *const c_char, *mut u8) -> c_int;

extern "C" fn no_token(_: *mut c_void) -> *const c_char {
    null()
}

/// Returns a call of each function that takes a client, with the source of its arguments.
fn calls() -> Vec<(When, &'static str, &'static str, Call)> {
    macro_rules! calls { (|$text:ident, $pointer:ident| $($when:ident $function:ident($($argument:expr),*);)*) => {
        vec![$((When::$when, stringify!($function), stringify!($($argument),*), |kafka, $text, $pointer| {
            let _ = ($text, $pointer);
            unsafe { $function(kafka, $($argument),*) }
        })),*]
    } }
    let mut calls: Vec<(_, _, _, Call)> = calls! { |text, pointer|
        Setup kafka_edge_start();
        Setup kafka_edge_set_option(KAFKA_EDGE_OPTION_SEED, 1);
        Setup kafka_edge_set_client_id(text);
        Setup kafka_edge_set_group_id(text);
        Setup kafka_edge_set_device_id(pointer.cast(), 1);
        Setup kafka_edge_set_drop_oldest();
        Setup kafka_edge_set_producer_id_expiration(1, 1);
        Setup kafka_edge_set_sasl_oauthbearer(Some(no_token), null_mut(), [text, text].as_ptr(), 2);
        Setup kafka_edge_set_flash(pointer.cast());
        Setup kafka_edge_erase_store();
        Always kafka_edge_set_sasl_plain(text, text);
        Always kafka_edge_set_sasl_scram_sha256(text, text, pointer);
        Always kafka_edge_set_sasl_scram_sha512(text, text, pointer);
        Always kafka_edge_close();
        Running kafka_edge_process(&mut 0);
        Running kafka_edge_finish();
        Running kafka_edge_disconnect();
        Running kafka_edge_retry_now();
        Running kafka_edge_update_time(1_800_000_000_000);
        Running kafka_edge_update_brokers(text);
        Running kafka_edge_send_inherited();
        Running kafka_edge_discard_inherited();
        Running kafka_edge_discard_topic(text);
        Running kafka_edge_produce(&Record { topic: text, ..zeroed() }, null_mut());
        Running kafka_edge_check_delivery(pointer.cast());
        Running kafka_edge_check_stored(pointer.cast());
        Running kafka_edge_flush();
        Running kafka_edge_subscribe(text, 0);
        Running kafka_edge_subscribe_key(text, pointer.cast(), 1, 0);
        Running kafka_edge_subscribe_partitions(text, pointer.cast(), 1, 0);
        Running kafka_edge_consume(text, pointer.cast(), 8, &mut zeroed());
        Running kafka_edge_consume_rest(text, pointer.cast(), 8, &mut 0);
        Running kafka_edge_skip_rest(text);
        Running kafka_edge_commit(text);
        Running kafka_edge_commit_offset(text, 0, 0);
        Running kafka_edge_seek(text, 0, 0);
        Running kafka_edge_seek_time(text, 0, 0);
        Running kafka_edge_check_caught_up(text);
        Running kafka_edge_get_lag(text, pointer.cast());
        Running kafka_edge_leave_group();
        Running kafka_edge_get_count(KAFKA_EDGE_COUNT_TAKEN, pointer.cast());
        Running kafka_edge_get_promise(pointer.cast());
        Running kafka_edge_get_problem(0, pointer.cast(), null_mut());
        Running kafka_edge_format_status(pointer.cast(), 100);
        Running kafka_edge_format_problem(0, pointer.cast(), 100);
    };
    #[cfg(all(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
    calls.extend::<Vec<(_, _, _, Call)>>(calls! { |text, pointer|
        Setup kafka_edge_set_compression_gzip();
        Setup kafka_edge_set_compression_snappy();
        Setup kafka_edge_set_compression_lz4();
        Setup kafka_edge_set_compression_zstd();
    });
    calls.sort_by_key(|(_, name, ..)| *name);
    calls
}

fn call_with(call: Call, kafka: *mut Client) -> c_int {
    call(kafka, READINGS.as_ptr(), [0_u64; 32].as_mut_ptr().cast())
}

#[test]
#[cfg(all(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
fn the_table_has_each_function_of_the_header() {
    let lines = include_str!("../../include/kafka_edge.h").lines();
    let declared = lines.filter_map(|line| {
        Some(line.strip_prefix("int ")?.split_once("(struct kafka_edge *kafka")?.0)
    });
    assert_eq!(BTreeSet::from_iter(declared), calls().iter().map(|(_, name, ..)| *name).collect());
}

#[test]
fn only_a_client_at_its_own_address_is_accepted() {
    let cluster = cluster(1);
    let (device, closed) = (Device::started(&cluster), Device::started(&cluster));
    ok(unsafe { kafka_edge_close(closed.kafka) });
    let (mut copy, mut blank) = (device.memory.clone(), [0_u64]);
    for (_, name, _, call) in calls() {
        assert_eq!(call_with(call, null_mut()), KAFKA_EDGE_ERROR_NULL, "{name}");
        assert_eq!(
            call_with(call, device.kafka.wrapping_byte_add(1)),
            KAFKA_EDGE_ERROR_MISALIGNED,
            "{name}"
        );
        for kafka in [closed.kafka, copy.as_mut_ptr().cast(), blank.as_mut_ptr().cast()] {
            assert_eq!(call_with(call, kafka), KAFKA_EDGE_ERROR_NOT_A_CLIENT, "{name}");
        }
    }
}

#[test]
fn calls_out_of_order_fail_and_change_nothing() {
    let cluster = cluster(1);
    let device = Device::new(&Board::new(&cluster));
    let refuses = |kafka, wrong| {
        for (_, name, _, call) in calls().into_iter().filter(|(when, ..)| *when == wrong) {
            assert_eq!(call_with(call, kafka), KAFKA_EDGE_ERROR_CALL_ORDER, "{name}");
        }
    };
    refuses(device.kafka, When::Running);
    let device = device.start();
    refuses(device.kafka, When::Setup);
    device.produce(b"20.5");
    device.flush();
    assert_eq!(cluster.values("readings", 0), [b"20.5"]);
}

#[test]
fn null_pointers_and_invalid_utf8_are_errors() {
    let cluster = cluster(1);
    for (when, name, arguments, call) in calls() {
        let result = |text, pointer| {
            let mut device = Device::new(&Board::new(&cluster));
            if when == When::Running {
                device = device.start();
                device.subscribe(0);
            }
            call(device.kafka, text, pointer)
        };
        let mut zeros = [0_u64; 32];
        if arguments.contains("text") {
            assert_eq!(result(null(), zeros.as_mut_ptr().cast()), KAFKA_EDGE_ERROR_NULL, "{name}");
            assert_eq!(
                result(c"\xb0C".as_ptr(), zeros.as_mut_ptr().cast()),
                KAFKA_EDGE_ERROR_UTF8,
                "{name}"
            );
        }
        if arguments.contains("pointer") {
            assert_eq!(result(READINGS.as_ptr(), null_mut()), KAFKA_EDGE_ERROR_NULL, "{name}");
        }
    }
}

#[test]
fn no_callback_can_enter_its_client() {
    let cluster = cluster(1);
    let device = Device::new(&Board::new(&cluster)).with_flash();
    let (kafka, seen) = (device.kafka, Rc::new(RefCell::new(BTreeSet::new())));
    let enter = |seen: &Rc<RefCell<BTreeSet<String>>>| {
        let seen = Rc::clone(seen);
        move |callback: &str| {
            if seen.borrow_mut().insert(callback.into()) {
                for (_, name, _, call) in calls() {
                    assert_eq!(
                        call_with(call, kafka),
                        KAFKA_EDGE_ERROR_IN_CALLBACK,
                        "{name} in {callback}"
                    );
                }
            }
            None
        }
    };
    device.board.intercept(enter(&seen));
    let (time, in_clock) = (Rc::clone(&cluster), enter(&seen));
    set_clock(move || in_clock("clock").map_or(time.now().as_millis() as u64, |_: c_int| 0));
    let device = device.start();
    device.produce(b"20.5");
    device.flush();
    ok(unsafe { kafka_edge_close(kafka) });
    assert_eq!(
        Vec::from_iter(seen.take()),
        ["clock", "close", "erase", "open", "read", "receive", "send", "write"]
    );
    assert_eq!(cluster.values("readings", 0), [b"20.5"]);
}

#[test]
fn init_checks_its_arguments_and_leaves_no_stale_client() {
    let board = Board::new(&cluster(1));
    let (good, mut memory) = (board.transport(), vec![0_u64; 4_096]);
    let (start, brokers) = (memory.as_mut_ptr().cast::<c_void>(), c"localhost".as_ptr());
    let init = |memory, size, brokers, transport: *const Transport, clock| {
        let mut kafka = start.cast();
        let code = unsafe { kafka_edge_init(&mut kafka, memory, size, brokers, transport, clock) };
        assert_eq!(kafka.is_null(), code < 0);
        code
    };
    ok(init(start, 32_768, brokers, &good, Some(clock)));
    assert_eq!(
        init(start.wrapping_byte_add(4), 30_000, brokers, &good, Some(clock)),
        KAFKA_EDGE_ERROR_MISALIGNED
    );
    assert_eq!(init(start, usize::MAX, brokers, &good, Some(clock)), KAFKA_EDGE_ERROR_ARGUMENT);
    assert_eq!(init(start, 32_768, c"\xb0".as_ptr(), &good, Some(clock)), KAFKA_EDGE_ERROR_UTF8);
    let mut nulls = vec![
        init(null_mut(), 32_768, brokers, &good, Some(clock)),
        init(start, 32_768, null(), &good, Some(clock)),
        init(start, 32_768, brokers, null(), Some(clock)),
        init(start, 32_768, brokers, &good, None),
        unsafe { kafka_edge_init(null_mut(), start, 32_768, brokers, &good, Some(clock)) },
    ];
    for transport in [
        Transport { open: None, ..good },
        Transport { send: None, ..good },
        Transport { receive: None, ..good },
        Transport { close: None, ..good },
    ] {
        nulls.push(init(start, 32_768, brokers, &transport, Some(clock)));
    }
    assert_eq!(nulls, [KAFKA_EDGE_ERROR_NULL; 9]);
}

#[test]
fn memory_of_any_size_is_refused_or_works_within_its_bounds() {
    const GUARD: u8 = 0x5a;
    let cluster = cluster(1);
    let (board, mut works) = (Board::new(&cluster), Vec::new());
    for size in (0..26_000).step_by(97) {
        board.flash.borrow_mut().fill(0xff);
        let (mut kafka, mut memory) = (null_mut(), vec![u64::from_ne_bytes([GUARD; 8]); 4_096]);
        let (start, transport) = (memory.as_mut_ptr().cast(), board.transport());
        let mut code = unsafe {
            kafka_edge_init(&mut kafka, start, size, c"localhost".as_ptr(), &transport, Some(clock))
        };
        let device = Device { kafka, board: Rc::clone(&board), memory, wakes: 0.into() };
        if code == KAFKA_EDGE_OK {
            unsafe { kafka_edge_set_flash(kafka, &board.flash()) };
            code = unsafe { kafka_edge_start(kafka) };
        }
        if code == KAFKA_EDGE_OK {
            device.produce(b"20.5");
            device.flush();
        } else {
            assert_eq!(code, KAFKA_EDGE_ERROR_MEMORY, "{size}");
        }
        works.push(code == KAFKA_EDGE_OK);
        assert!(
            device
                .memory
                .iter()
                .flat_map(|word| word.to_ne_bytes())
                .skip(size)
                .all(|byte| byte == GUARD)
        );
    }
    assert!(works.is_sorted() && works.contains(&true) && works.contains(&false));
    assert_eq!(cluster.values("readings", 0).len(), works.iter().filter(|works| **works).count());
}
