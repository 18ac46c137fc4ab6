//! Truth about problems: the status names the world's obstacles, and invents none.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Oracle;
use crate::site::Site;
use crate::world::World;
use crate::world::topic::Obstacle;
use kafka_edge::{Cause, ErrorCode, Kafka, Limit, Problem, StoreFault};

/// Checks that the world can have the cause of each problem.
pub fn check_causes(world: &World, kafka: Kafka<'_>) -> Verdict {
    use Feature::*;
    if world.has(TlsScheme) {
        return Ok(());
    }
    for problem in kafka.problems() {
        let reasons: &[Feature] = match problem.cause() {
            Cause::Authentication(ErrorCode::SaslAuthenticationFailed) => &[WrongPassword],
            Cause::Authentication(_) => &[Faults],
            Cause::ClusterReplaced => &[ClusterReplaced],
            Cause::TopicRecreated => &[TopicRecreated],
            Cause::LogTruncated => &[TopicRecreated, UncleanElections],
            Cause::Refused(ErrorCode::TopicAuthorizationFailed) => {
                &[UnwritableTopic, UnreadableTopic, WriteOnly, AclChanges]
            }
            Cause::Refused(ErrorCode::GroupAuthorizationFailed) => &[ForbiddenGroup],
            Cause::Refused(ErrorCode::MessageTooLarge) => &[Oversized],
            Cause::Refused(ErrorCode::InvalidTimestamp) => &[FutureTimestamps],
            Cause::Refused(ErrorCode::InvalidRecord) => &[MissingKeys],
            Cause::Refused(ErrorCode::InvalidProducerIdMapping) => &[InvalidIds],
            Cause::RecordsLost => &[Damage],
            Cause::ClockNotSet => &[UnsetClock],
            Cause::Unreachable(_) | Cause::Disconnected => &[
                Doubts,
                FullStore,
                Faults,
                Crashes,
                Outages,
                Nat,
                DeadBootstrap,
                BrokersRetire,
                BrokersMove,
                ClusterReplaced,
                EventHubs,
            ],
            // Partitions take turns in the producer's slots.
            Cause::Limit(Limit::ProducerPartitions) => &[Partitions, TopicGrows],
            Cause::Limit(_)
            | Cause::InvalidAddress
            | Cause::UnsupportedApi
            | Cause::Tls(..)
            | Cause::Unreadable(_) => &[],
            // docs/clients/delivery.md#other-faults: new offsets wait while records have the room.
            Cause::Store(StoreFault::NoRoomForValues) if world.has(Consumer) => &[FullStore],
            Cause::StoreFailed | Cause::Store(_) | Cause::StateLost | Cause::InheritedRecords => {
                &[]
            }
            _ => continue,
        };
        ensure!(
            world.features.any(reasons),
            format!("truth: the world gives no reason for {:?}", problem.cause()),
            "{problem}"
        );
    }
    Ok(())
}

/// Returns the topics for which the status says that a rebalance waits.
pub fn holdups(world: &World, kafka: Kafka<'_>) -> Vec<usize> {
    let holdups = kafka.problems().filter(|problem| problem.cause() == Cause::RebalanceHeldUp);
    let topic_of = |problem: Problem| {
        let topic = world.topics.iter().position(|topic| problem.topic() == Some(&topic.name));
        topic.expect("the problem names a topic of the program")
    };
    holdups.map(topic_of).collect()
}

/// Returns an obstacle that holds up work, and that no problem names.
pub fn unnamed_obstacle(
    world: &World,
    site: &Site<'_>,
    oracle: &Oracle<'_>,
    kafka: Kafka<'_>,
) -> Option<String> {
    use Feature::*;
    let names = |cause, topic: Option<&str>| {
        kafka.problems().any(|problem| {
            problem.cause() == cause && (topic.is_none() || problem.topic() == topic)
        })
    };
    let (produces, consumes) = (oracle.waiting().next().is_some(), world.has(Consumer));
    let global = [
        (TlsScheme, produces || consumes, None),
        (
            WrongPassword,
            produces || consumes,
            Some(Cause::Authentication(ErrorCode::SaslAuthenticationFailed)),
        ),
        (
            ForbiddenIdempotence,
            produces,
            Some(Cause::Refused(ErrorCode::ClusterAuthorizationFailed)),
        ),
        (ForbiddenGroup, consumes, Some(Cause::Refused(ErrorCode::GroupAuthorizationFailed))),
    ];
    // The client may never get to the obstacles behind the first of these.
    if let Some((feature, _, cause)) =
        global.into_iter().find(|(feature, matters, _)| *matters && world.has(*feature))
    {
        let is_named = cause.map_or(kafka.problems().next().is_some(), |cause| names(cause, None));
        let may_be_hidden = feature == ForbiddenIdempotence
            && oracle.waiting().all(|draft| site.obstacle(draft.topic).is_some());
        return (!is_named && !may_be_hidden).then(|| format!("{feature:?}"));
    }
    world.topics.iter().enumerate().find_map(|(topic, spec)| {
        let obstacle = site.obstacle(topic)?;
        let has_records = oracle.waiting().any(|draft| draft.topic == topic);
        let error = match obstacle {
            Obstacle::Missing if has_records || spec.is_consumed => {
                ErrorCode::UnknownTopicOrPartition
            }
            Obstacle::Unwritable if has_records => ErrorCode::TopicAuthorizationFailed,
            Obstacle::Unreadable => ErrorCode::TopicAuthorizationFailed,
            _ => return None,
        };
        (!names(Cause::Refused(error), Some(&spec.name))).then(|| format!("{obstacle:?}Topic"))
    })
}

/// Returns the counts and all problems in one line.
pub fn describe(kafka: Kafka<'_>) -> String {
    let kafka_edge::Status {
        taken,
        stored,
        delivered,
        refused,
        dropped,
        lost,
        uncertain,
        promise,
        is_store_full,
        ..
    } = kafka.status();
    let full = if is_store_full { ", full" } else { "" };
    let problems: String = kafka.problems().map(|problem| format!(" [{problem}]")).collect();
    format!(
        "{taken} taken, {stored} stored, {delivered} delivered, {refused} refused ({dropped} dropped, {lost} lost), \
         {uncertain} uncertain, {promise:?}{full}{problems}"
    )
}
