//! Which types implement `defmt::Format`. `tests/defmt` checks what they log.
#![cfg(feature = "defmt")]

use core::marker::PhantomData;
use defmt::{Format, Formatter};
use kafka_codec::Array;
use kafka_codec::api::kip_179::replica_status::ReplicaStatusResponse;
use kafka_codec::define::{since, versions};

const FIRST: u8 = 0;

kafka_codec::message! {
    /// A message whose program implements `Format`.
    #[message(Data, versions = 0..=1)]
    pub struct Route<'a> {
        /// The stops, in order.
        pub stops: Array<'a, Stop<'a>> = since(FIRST),
    }
}

kafka_codec::structure! {
    /// A structure without `Format`, whose versions and default are expressions.
    pub struct Stop<'a> {
        /// The wait in minutes.
        pub minutes: i32 = versions(FIRST, FIRST + 1).default(2 * 30),
    }
}

impl Format for Route<'_> {
    fn format(&self, _: Formatter<'_>) {}
}

/// Tells if `T` implements `Format`: the inherent constant hides that of the trait, but only where it exists.
struct Probe<T>(PhantomData<T>);

impl<T: Format> Probe<T> {
    const HAS_FORMAT: bool = true;
}

trait Fallback {
    const HAS_FORMAT: bool = false;
}

impl<T> Fallback for Probe<T> {}

// A message can implement `Format` only if its structures do.
#[test]
fn every_message_implements_format() {
    macro_rules! each { ($($key:literal, $role:ident, $body:path;)*) => {
        [$((stringify!($body), Probe::<$body>::HAS_FORMAT)),*]
    } }
    let unregistered = ("KIP-179", Probe::<ReplicaStatusResponse<'_>>::HAS_FORMAT);
    for (name, has_format) in kafka_codec::for_each_message!(each).into_iter().chain([unregistered])
    {
        assert!(has_format, "{name}");
    }
}

#[test]
fn structures_of_programs_have_only_their_own_format() {
    assert_eq!([Probe::<Route<'_>>::HAS_FORMAT, Probe::<Stop<'_>>::HAS_FORMAT], [true, false]);
    assert_eq!(Stop::default().minutes, 60);
}
