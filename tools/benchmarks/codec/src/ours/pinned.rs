//! Typed messages whose version is pinned at compile time.

use super::{CODEC, length};
use crate::case::{Case, Cases};
use crate::samples;
use crate::visit::Visit;
use kafka_codec::{Message, Pinned};
use std::hint::black_box;

pub(super) fn add(all: &mut Vec<Case>) {
    let body = samples::metadata(10);
    typed::<_, { samples::METADATA as u8 }>(
        all,
        "metadata",
        body,
        |body, pinned| visit_metadata!(body; pinned),
    );
    let body = samples::api_versions(60);
    typed::<_, { samples::API_VERSIONS as u8 }>(
        all,
        "api-versions",
        body,
        |body, pinned| visit_api_versions!(body; pinned),
    );
    let body = samples::produce(samples::batch(0, 1, 100));
    typed::<_, { samples::PRODUCE as u8 }>(
        all,
        "produce",
        body,
        |body, pinned| visit_produce!(body, length; pinned),
    );
    let body = samples::find_coordinator();
    typed::<_, { samples::FIND_COORDINATOR as u8 }>(
        all,
        "find-coordinator",
        body,
        |body, pinned| visit_find_coordinator!(body; pinned),
    );
    let body = samples::subscription();
    typed::<_, { samples::SUBSCRIPTION as u8 }>(
        all,
        "subscription",
        body,
        |body, pinned| visit_subscription!(body; pinned),
    );
}

fn typed<M: Message<'static, With<'static> = M> + 'static, const VERSION: u8>(
    all: &mut Vec<Case>,
    message: &'static str,
    body: M,
    visit: fn(&M, Pinned<M, VERSION>) -> u64,
) {
    let pinned = Pinned::<M, VERSION>::NEWEST;
    let bytes: &'static [u8] = samples::bytes(&body, pinned.version()).leak();
    let mut buffer = vec![0_u8; bytes.len()];
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add("visit-pinned", move || {
        pinned.decode(black_box(bytes)).map_or(0, |body| visit(&body, pinned))
    });
    cases.add("encode-pinned", move || {
        pinned.encode(black_box(&body), black_box(&mut buffer)).map_or(0, |len| len as u64)
    });
}
