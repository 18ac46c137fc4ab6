//! Runs the README's first program on a simulated broker.

use crate::broker::Broker;
use std::cell::RefCell;

thread_local! {
    static PRINTED: RefCell<Vec<String>> = RefCell::default();
}

/// Keeps the lines that the program prints.
macro_rules! println {
    ($($argument:tt)*) => {
        PRINTED.with_borrow_mut(|lines| lines.push(format!($($argument)*)))
    };
}

include!(concat!(env!("OUT_DIR"), "/readme.rs"));

#[test]
fn each_run_stores_a_record_and_prints_only_that_one() {
    let broker = Broker::start();
    broker.cluster(|cluster| cluster.create_topic("readings", 1));
    for _ in 0..2 {
        run(&broker.address).unwrap();
        assert_eq!(PRINTED.take(), ["21.5"]);
    }
    assert_eq!(broker.cluster(|cluster| cluster.values("readings", 0)), [b"21.5"; 2]);
}
