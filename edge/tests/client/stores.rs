//! `FileStore` on real files.

mod file;
mod host;
mod model;

use core::ops::ControlFlow;
use kafka_edge::Store;
use model::now;

/// Checks what is the same for all stores. `store` is empty.
fn check_limits(mut store: impl Store) {
    let longest = store.longest();
    let mut buffer = vec![0; longest];
    assert_eq!(now(store.load_value(1, &mut buffer)).unwrap(), 0);
    now(store.save_deferred(1, &vec![7; longest])).unwrap();
    assert!(now(store.save_deferred(1, &vec![8; longest + 1])).is_err());
    assert_eq!(now(store.load_value(1, &mut buffer)).unwrap(), longest);
    assert!(buffer.iter().all(|byte| *byte == 7));
    // A value that does not fit is not read in part.
    assert_eq!(now(store.load_value(1, &mut buffer[1..])).unwrap(), longest);
    now(store.save_deferred(1, &[])).unwrap();
    assert_eq!(now(store.load_value(1, &mut buffer)).unwrap(), 0);

    let sizes = [0, longest, 3];
    for size in sizes {
        let fill = |buffer: &mut [u8]| {
            buffer[..size].fill(9);
            size
        };
        now(store.push_numbered(0, fill)).unwrap();
    }
    for end in 1..=sizes.len() {
        let mut seen = Vec::new();
        let each = |entry: &[u8]| {
            assert!(entry.iter().all(|byte| *byte == 9));
            seen.push(entry.len());
            if seen.len() == end { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        now(store.read_from(0, each)).unwrap();
        assert_eq!(seen, sizes[..end]);
    }
    now(store.forget_before(1, |_| false)).unwrap();
    now(store.read_from(0, |_| panic!("all entries are forgotten"))).unwrap();
}
