//! Truth about the cause in the status of `kafka-sensor`: it names the obstacle, and invents none.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::site::Site;
use crate::world::World;
use crate::world::topic::Obstacle;
use kafka_codec::ErrorCode;
use kafka_sensor::{Cause, Doubt, Status};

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
            ReplacedLeaders,
            Outages,
            Nat,
            BrokersRetire,
            BrokersMove,
            ClusterReplaced,
        ],
        Cause::Flash => &[TornFlash, FlashGlitches, Misreads, FalseErrors, BusyChip],
        Cause::Sasl | Cause::Malformed => &[Faults],
        Cause::Broker(ErrorCode::SaslAuthenticationFailed) => &[WrongPassword],
        Cause::Broker(ErrorCode::TopicAuthorizationFailed) => &[UnwritableTopic, AclChanges],
        Cause::Broker(ErrorCode::ClusterAuthorizationFailed) => &[ForbiddenIdempotence],
        Cause::Throttled => &[FetchQuota, ProduceQuota],
        Cause::Broker(ErrorCode::UnknownServerError) => &[Faults],
        Cause::Broker(ErrorCode::InvalidProducerIdMapping) => &[InvalidIds],
        Cause::Broker(_) | Cause::Refused(_) => return Ok(()),
        _ => &[],
    };
    ensure!(
        world.features.any(reasons),
        format!("truth: the world gives no reason for {cause:?}"),
        ""
    );
    Ok(())
}

/// Checks that the world can have a cause for commands that are not read.
pub fn check_commands(world: &World, cause: Cause) -> Verdict {
    use Feature::*;
    let reasons: &[Feature] = match cause {
        Cause::Broker(ErrorCode::TopicAuthorizationFailed) => &[UnreadableCommands, CommandAcls],
        Cause::Broker(ErrorCode::UnknownTopicOrPartition) => &[MissingCommands, CommandsRecreated],
        // A wake that has ended has a reason, and reading needs no producer id.
        Cause::Pending | Cause::Broker(ErrorCode::ClusterAuthorizationFailed) => &[],
        _ => return check(world, cause),
    };
    ensure!(
        world.features.any(reasons),
        format!("truth: the commands have no reason for {cause:?}"),
        ""
    );
    Ok(())
}

/// Checks the status of a sensor whose search a broker has just throttled. It names the quota, unless it has given up the search.
pub fn check_throttled(status: &Status) -> Verdict {
    ensure!(
        matches!(status.cause, None | Some(Cause::Throttled | Cause::Flash))
            || status.doubt == Some(Doubt::SearchLimit),
        "truth: the status does not name a quota",
        "{status:?}"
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
    existing(&obstacles)
}

/// Returns the causes of the obstacles before the commands, if the world has commands.
pub fn command_obstacles(world: &World, site: &Site<'_>) -> Vec<Cause> {
    let is_locked_out = world.commands.is_some() && site.suffers(&[Feature::WrongPassword]);
    existing(&[
        (is_locked_out, ErrorCode::SaslAuthenticationFailed),
        (site.suffers(&[Feature::MissingCommands]), ErrorCode::UnknownTopicOrPartition),
        (site.suffers(&[Feature::UnreadableCommands]), ErrorCode::TopicAuthorizationFailed),
    ])
}

fn existing(obstacles: &[(bool, ErrorCode)]) -> Vec<Cause> {
    obstacles.iter().filter(|(exists, _)| *exists).map(|(_, code)| Cause::Broker(*code)).collect()
}
