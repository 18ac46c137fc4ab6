//! A scan has the fields and the errors of the decoder, for any chunks.

#![allow(clippy::indexing_slicing, clippy::unwrap_used, reason = "tests may panic")]

use super::compare::{RESPONSES, compare_scan};
use super::{Scan, outline};
use crate::api::produce::{PartitionProduceResponse, ProduceResponse};
use crate::arbitrary;
use fastrand::Rng;
use std::vec;
use std::vec::Vec;

/// Returns the index of a response, a valid body, and the sizes of chunks.
fn draw(rng: &mut Rng) -> (u8, Vec<u8>, Vec<u8>) {
    let response = rng.u8(..RESPONSES.len() as u8);
    let (message, version, _) = RESPONSES[usize::from(response)];
    let mut choices = vec![0; rng.usize(..400)];
    rng.fill(&mut choices);
    let mut body = vec![0; 1 << 20];
    let len = arbitrary::body(message, version, &choices, &mut body).unwrap();
    body.truncate(len);
    let sizes = (0..rng.usize(..4)).map(|_| rng.u8(..) >> rng.u8(..8)).collect();
    (response, body, sizes)
}

#[test]
fn valid_responses_have_the_fields_of_the_decoder() {
    for seed in 0..2_000 {
        let (response, mut body, sizes) = draw(&mut Rng::with_seed(seed));
        assert!(compare_scan(response, &body, &sizes), "seed {seed}");
        body.extend(b"trailing");
        assert!(compare_scan(response, &body, &sizes), "seed {seed}");
    }
}

#[test]
fn only_the_wanted_field_is_returned_for_each_split() {
    let offset = PartitionProduceResponse::base_offset.id();
    let steps =
        outline!(ProduceResponse<'_>, 7, only & [PartitionProduceResponse::base_offset.id()]);
    let partition = |offset: i64| [&[0xa5; 6][..], &offset.to_be_bytes(), &[0xa5; 16]].concat();
    let topic = b"\0\0\0\x01\0\x03abc\0\0\0\x02";
    let body = [&topic[..], &partition(-2), &partition(0x80 << 32 | 0x80), &[0xa5; 4]].concat();
    for split in 0..=body.len() {
        let (mut scan, mut found) = (Scan::new(steps), Vec::new());
        for (mut chunk, end) in [(&body[..split], split), (&body[split..], body.len())] {
            let beyond = (body.len() - end) as u32;
            while let Some(field) = scan.next(&mut chunk, end as u32, beyond).unwrap() {
                found.push((field, scan.value()));
            }
            assert!(chunk.is_empty() && scan.is_done() == (beyond == 0), "split at {split}");
        }
        assert_eq!(found, [(offset, -2), (offset, 0x80 << 32 | 0x80)], "split at {split}");
    }
}

#[test]
fn each_truncation_has_the_error_of_the_decoder() {
    for seed in 0..200 {
        let (response, body, sizes) = draw(&mut Rng::with_seed(seed));
        for len in 0..body.len().min(400) {
            assert!(!compare_scan(response, &body[..len], &sizes), "seed {seed}");
        }
    }
}

#[test]
fn damaged_responses_have_the_fields_and_errors_of_the_decoder() {
    let refused = (0..5_000).filter(|seed| {
        let rng = &mut Rng::with_seed(*seed);
        let (response, mut body, sizes) = draw(rng);
        for _ in 0..rng.usize(1..4) {
            let at = rng.usize(..body.len());
            let byte = [0, 1, 0x7f, 0x80, 0xff, rng.u8(..)][rng.usize(..6)];
            body[at..].iter_mut().take(rng.usize(1..5)).for_each(|place| *place = byte);
        }
        !compare_scan(response, &body, &sizes)
    });
    assert!((500..4_500).contains(&refused.count()));
}
