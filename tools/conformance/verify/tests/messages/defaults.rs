//! Definitions and typed messages have the same defaults.

use kafka_codec::{Encoder, Message};

/// Checks that the typed default and an empty message from the encoder have the same bytes, which
/// decode to the default.
fn check_defaults<B: Message<'static>>() -> usize {
    let message = &B::SCHEMA;
    for version in message.versions.iter() {
        let at = format!("{} v{version}", message.name());
        let (mut typed, empty) = ([0xa5; 512], Box::leak(Box::new([0xa5; 512])));
        let encoder = Encoder::new(message, version, &mut empty[..]).expect(&at);
        let len = encoder.finish().expect(&at);
        assert_eq!(B::default().encode(version, &mut typed), Ok(len), "{at}");
        assert_eq!(typed, *empty, "{at}");
        assert_eq!(B::default().encoded_len(version), Ok(len), "{at}");
        assert_eq!(B::decode(version, &empty[..len]).expect(&at), B::default(), "{at}");
    }
    message.versions.iter().count()
}

#[test]
fn defaults_of_tables_are_those_of_types() {
    let mut checked = 0;
    macro_rules! check { ($($key:literal, $role:ident, $body:path;)*) => {
        $( checked += check_defaults::<$body>(); )*
    } }
    kafka_codec::for_each_message!(check);
    assert_eq!(checked, 789);
}
