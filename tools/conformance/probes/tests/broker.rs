//! Checks the recorded answers, with the brokers that `tools/conformance/broker` starts.

use kafka_codec_probes::compare;
use std::time::Duration;

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn brokers_answer_as_recorded() {
    let environment = |name: &str| std::env::var(name).expect("run tools/conformance/broker");
    let brokers = environment("KAFKA_CODEC_BROKERS");
    let (one, two) = brokers.split_once(' ').expect("two addresses");
    let addresses = [one.into(), two.into(), environment("KAFKA_CODEC_SASL")];
    let patience = Duration::from_secs(10);
    let difference = compare(addresses, patience, &environment("KAFKA_CODEC_VERSION"));
    assert!(difference.is_empty(), "{difference}");
}
