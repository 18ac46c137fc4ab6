//! Nested messages need little stack, even without optimization.

use kafka_codec::Pinned;
use kafka_codec::api::offset_fetch::OffsetFetchResponse;
use std::thread;

#[test]
fn three_levels_of_arrays_fit_a_small_stack() {
    let encode = || {
        let pinned = Pinned::<OffsetFetchResponse<'_>, 8>::NEWEST;
        pinned.encode(OffsetFetchResponse::default(), &mut [0; 16])
    };
    let thread = thread::Builder::new().stack_size(64 << 10).spawn(encode).unwrap();
    assert_eq!(thread.join().unwrap(), Ok(6));
}
