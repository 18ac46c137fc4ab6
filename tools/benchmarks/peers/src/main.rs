//! Measures kafka-codec and its peers on the same bytes in one process:
//!
//!     cargo peers
//!
//! Each peer is used in the fastest way that its documentation shows. It decodes from `Bytes` if
//! that avoids copies, and from a slice otherwise. It encodes the values that it has decoded from
//! the same bytes, into a buffer that is reused.
//!
//! kafrust-protocol has its own program, in the folder `kafrust`.

/// Implements the sum for types that only one peer has.
macro_rules! visit_own { ($($t:ty: |$sum:ident, $value:ident| $add:expr;)*) => {
    trait VisitOwn {
        fn visit(&self, sum: &mut Sum);
    }
    $( impl VisitOwn for $t {
        #[inline(always)]
        fn visit(&self, $sum: &mut Sum) {
            let $value = self;
            $add
        }
    } )*
} }

mod crc;
mod kacrab;
mod kafka_protocol;
mod kafka_wire;
mod krabka_borrowed;
mod krabka_owned;
mod nisshi;
mod odradek;
mod partitionline;
mod stock;

use kafka_codec_benches::case::Case;
use kafka_codec_benches::shapes::Sample;
use std::process::ExitCode;

fn main() -> ExitCode {
    kafka_codec_benches::main(cases, stock::cases)
}

fn cases(batches: &[Sample]) -> Vec<Case> {
    let mut cases = Vec::new();
    kafka_protocol::add(&mut cases, batches);
    krabka_owned::add(&mut cases, batches);
    krabka_borrowed::add(&mut cases, batches);
    kafka_wire::add(&mut cases);
    odradek::add(&mut cases, batches);
    kacrab::add(&mut cases, batches);
    partitionline::add(&mut cases, batches);
    nisshi::add(&mut cases, batches);
    crc::add(&mut cases);
    cases
}
