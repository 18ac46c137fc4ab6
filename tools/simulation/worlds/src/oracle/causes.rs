//! Truth about the cause in the status of `kafka-sensor`: it names the obstacle, and invents none.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::site::Site;
use crate::world::World;
use crate::world::topic::Obstacle;
use kafka_codec::ErrorCode;
use kafka_sensor::Cause;

/// Checks that the world can have a cause.
pub fn check(world: &World, cause: Cause) -> Verdict {
    use Feature::*;
    let reasons: &[Feature] = match cause {
        // The timeout of `flush` can end any wait.
        Cause::Pending | Cause::TimedOut | Cause::Unreachable => return Ok(()),
        Cause::Disconnected => &[
            Faults,
            Doubts,
            Crashes,
            Unreplicated,
            Outages,
            Nat,
            BrokersRetire,
            BrokersMove,
            ClusterReplaced,
        ],
        Cause::Flash => &[TornFlash, FlashGlitches],
        Cause::Sasl | Cause::Malformed => &[Faults],
        Cause::Broker(ErrorCode::SaslAuthenticationFailed) => &[WrongPassword],
        Cause::Broker(ErrorCode::TopicAuthorizationFailed) => &[UnwritableTopic, AclChanges],
        Cause::Broker(ErrorCode::ClusterAuthorizationFailed) => &[ForbiddenIdempotence],
        Cause::Broker(_) => return Ok(()),
        _ => &[],
    };
    ensure!(
        world.features.any(reasons),
        format!("truth: the world gives no reason for {cause:?}"),
        ""
    );
    Ok(())
}

/// Returns the causes of the obstacles before a topic. The sensor names the one that it meets first.
pub fn obstacles(site: &Site<'_>, topic: usize) -> Vec<Cause> {
    let obstacles = [
        (site.suffers(&[Feature::WrongPassword]), ErrorCode::SaslAuthenticationFailed),
        (site.suffers(&[Feature::ForbiddenIdempotence]), ErrorCode::ClusterAuthorizationFailed),
        (site.obstacle(topic) == Some(Obstacle::Missing), ErrorCode::UnknownTopicOrPartition),
        (site.obstacle(topic) == Some(Obstacle::Unwritable), ErrorCode::TopicAuthorizationFailed),
    ];
    obstacles
        .into_iter()
        .filter(|(exists, _)| *exists)
        .map(|(_, code)| Cause::Broker(code))
        .collect()
}
