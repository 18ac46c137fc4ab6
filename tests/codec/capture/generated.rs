//! The values from `arbitrary::captures` are all usable, cover their containers, and shrink.

use heapless::{String, Vec};
use kafka_codec::Message;
use kafka_codec::api::alter_configs::*;
use kafka_codec::api::produce::*;
use kafka_codec::arbitrary::captures;
use kafka_codec::capture::{Capture, CapturedTaggedFields, TruncatedVec};
use kafka_codec::record::{Batch, Batches};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngAlgorithm, TestError, TestRng, TestRunner};
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::RangeBounds;

kafka_codec::capture! {
    #[derive(Debug, PartialEq)]
    struct Settings: AlterConfigsRequest {
        resources: Vec<Resource, 2>,
        unknown_tagged_fields: CapturedTaggedFields<2, 10>,
    }
    #[derive(Debug, PartialEq)]
    struct Resource: AlterConfigsResource {
        resource_type: i8,
        configs: TruncatedVec<Setting, 20>,
    }
    #[derive(Debug, PartialEq)]
    struct Setting: AlterableConfig {
        name: String<16>,
        value: Option<String<200>>,
    }
}

/// Returns `count` values. They are the same in each run.
pub(super) fn sample<C>(
    versions: impl RangeBounds<i16>,
    count: usize,
) -> impl Iterator<Item = (i16, C)>
where
    C: Capture<Of: Message<'static>> + Debug,
{
    let (mut runner, strategy) = (TestRunner::deterministic(), captures::<C>(versions));
    (0..count).map(move |_| strategy.new_tree(&mut runner).unwrap().current())
}

#[test]
fn values_are_empty_full_and_null_in_all_versions() {
    let mut seen = BTreeSet::new();
    for (version, settings) in sample::<Settings>(.., 300) {
        let tags = &settings.unknown_tagged_fields;
        let tag_bytes = tags.iter().map(|tag| tag.data.len()).sum();
        seen.extend([
            ("version", Some(version as usize)),
            ("resources", Some(settings.resources.len())),
        ]);
        seen.extend([("tags", Some(tags.len())), ("tag bytes", Some(tag_bytes))]);
        for Resource { configs, .. } in &settings.resources {
            assert!(!configs.is_truncated());
            seen.insert(("configs", Some(configs.kept.len())));
            for Setting { name, value } in &configs.kept {
                seen.extend([
                    ("name", Some(name.len())),
                    ("value", value.as_deref().map(str::len)),
                ]);
            }
        }
    }
    let largest = [("version", 2), ("resources", 2), ("tags", 2), ("tag bytes", 10)];
    for (what, max) in largest.into_iter().chain([("configs", 20), ("name", 16), ("value", 200)]) {
        assert!(seen.contains(&(what, Some(0))) && seen.contains(&(what, Some(max))), "{what}");
    }
    assert!(seen.contains(&("value", None)));
}

#[test]
fn only_the_chosen_versions_occur() {
    let versions: BTreeSet<_> = sample::<Settings>(1..9, 20).map(|(version, _)| version).collect();
    assert_eq!(versions, [1, 2].into());
}

#[test]
#[should_panic(expected = "the message has only the versions 0-2")]
fn a_range_without_versions_is_refused() {
    let _ = captures::<Settings>(3..);
}

#[test]
fn a_failure_shrinks_to_the_smallest_value() {
    for seed in 0..5 {
        let config = Config { failure_persistence: None, ..Config::default() };
        let mut runner =
            TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]));
        let outcome = runner.run(&captures::<Settings>(..), |(_, settings)| {
            let mut all = settings.resources.iter().flat_map(|resource| &resource.configs.kept);
            prop_assert!(all.all(|setting| setting.name.len() < 5));
            Ok(())
        });
        let Err(TestError::Fail(_, (_, settings))) = outcome else { panic!("no failure") };
        let [Resource { configs, .. }] = &settings.resources[..] else { panic!("{settings:?}") };
        let [Setting { name, value: None }] = &configs.kept[..] else { panic!("{settings:?}") };
        assert!(name.len() < 9 && settings.unknown_tagged_fields.is_empty(), "{settings:?}");
    }
}

#[test]
fn records_are_valid_batches_that_can_fill_their_container() {
    kafka_codec::capture! {
        #[derive(Debug)]
        struct Produce: ProduceRequest { topic_data: Vec<Topic, 1> }
        #[derive(Debug)]
        struct Topic: TopicProduceData { partition_data: Vec<Partition, 4> }
        #[derive(Debug)]
        struct Partition: PartitionProduceData { records: Option<Vec<u8, 126>> }
    }
    let topics = sample::<Produce>(.., 200).flat_map(|(_, produce)| produce.topic_data);
    let mut sizes = BTreeSet::new();
    for records in topics.flat_map(|topic| topic.partition_data).filter_map(|data| data.records) {
        sizes.insert(records.len());
        for batch in Batches::new(&records) {
            let Ok(Batch::Records(batch)) = batch else { panic!("not a batch") };
            batch.verify_crc().unwrap();
            assert!(batch.records().unwrap().map(Result::unwrap).count() > 0);
        }
    }
    assert!(sizes.contains(&0) && sizes.contains(&126), "{sizes:?}");
}

#[test]
#[cfg(feature = "std")]
fn containers_of_std_are_filled_too() {
    kafka_codec::capture! {
        #[derive(Debug, PartialEq)]
        struct Growing: AlterConfigsRequest { resources: std::vec::Vec<Named> }
        #[derive(Debug, PartialEq)]
        struct Named: AlterConfigsResource { resource_name: std::string::String, configs: Vec<Setting, 1> }
    }
    let (mut counts, mut lengths) = (BTreeSet::new(), BTreeSet::new());
    for (version, growing) in sample::<Growing>(.., 100) {
        counts.insert(growing.resources.len());
        lengths.extend(growing.resources.iter().map(|named| named.resource_name.len()));
        let mut body = [0; 4_000];
        let len = growing.encode(version, &mut body).unwrap();
        assert_eq!(Growing::decode(version, &body[..len]), Ok(growing));
    }
    assert_eq!(counts, (0..=8).collect());
    assert_eq!((lengths.first(), lengths.last()), (Some(&0), Some(&130)));
}
