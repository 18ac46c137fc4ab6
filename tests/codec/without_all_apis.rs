//! The tests of the calls and of the reader again, for a codec without the feature `all-apis`.
//!
//! `./check.sh features` runs them, since the codec's dev-dependency on itself turns the feature on for `cargo test`.

mod calls;
mod partition_reader;
mod stride;

use kafka_codec::ApiKey;
use kafka_codec::session::throttle_field;
use stride::stride;

#[test]
fn of_all_apis_only_the_basic_ones_have_a_throttle_field() {
    let found = Vec::from_iter((0..200).filter(|key| throttle_field(ApiKey(*key)).is_some()));
    // The other two of the 18 APIs are those of SASL, whose responses have no throttle time.
    assert_eq!(found, [0, 1, 2, 3, 8, 9, 10, 11, 12, 13, 14, 18, 22, 23, 61, 68]);
}
