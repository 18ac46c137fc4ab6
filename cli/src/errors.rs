//! `errors`: what the error codes of brokers mean, and what to do.

use crate::terminal::{Color, Screen, print};
use anyhow::{Result, bail};
use kafka_codec::{ErrorCode, Remedy};
use kafka_codec_cli::names::did_you_mean;
use std::process::ExitCode;

/// Explain the error codes of brokers
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Code (`6`) or name (`NOT_LEADER_OR_FOLLOWER`) [default: lists all]
    #[arg(allow_negative_numbers = true)]
    error: Option<String>,
}

/// Runs the command.
///
/// # Errors
/// If there is no such error.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    print(&Screen::new(Color::Never).wrap(text(args)?))
}

fn text(args: &Args) -> Result<String> {
    let Some(name) = &args.error else {
        return Ok(all().map(|error| line(error) + "\n").collect());
    };
    let letters = |name: &str| name.replace(['_', '-', ' '], "").to_lowercase();
    let is_it = |error: &ErrorCode| {
        name.parse() == Ok(error.code()) || names(*error).any(|own| letters(own) == letters(name))
    };
    let Some(error) = all().find(is_it) else {
        match did_you_mean(name, all().flat_map(names).map(str::to_owned)) {
            None => bail!("no error is called {name}; `errors` lists them"),
            Some(hint) => bail!("no error is called {name}; {hint}"),
        }
    };
    let (about, advice) = (error.meaning(), advice(error));
    let alias =
        name_in_kip_179(error).map(|name| format!(" KIP-179 calls it {name}.")).unwrap_or_default();
    Ok(format!("{error}\n\n{about}{alias}\n\nWhat a client should do: {advice}\n"))
}

/// Returns the names by which an error can be looked up.
fn names(error: ErrorCode) -> impl Iterator<Item = &'static str> {
    [error.name()].into_iter().chain(name_in_kip_179(error))
}

/// Returns the name that KIP-179 proposed for an error, if Kafka chose another.
fn name_in_kip_179(error: ErrorCode) -> Option<&'static str> {
    (error == ErrorCode::ReassignmentInProgress).then_some("PARTITION_REASSIGNMENT_IN_PROGRESS")
}

/// Returns all errors by their codes.
pub(crate) fn all() -> impl Iterator<Item = ErrorCode> {
    let is_known = |error: &ErrorCode| !matches!(error, ErrorCode::Unknown(_));
    (-1..=i16::MAX).map(ErrorCode::from_code).filter(is_known)
}

/// Returns the code, the name and the meaning of an error.
pub(crate) fn line(error: ErrorCode) -> String {
    format!("{:>4} {}: {}", error.code(), error.name(), error.meaning())
}

/// Returns what a client should do.
pub(crate) const fn advice(error: ErrorCode) -> &'static str {
    match error {
        ErrorCode::UnknownServerError => {
            "look into the broker's log, which names the cause. An idempotent producer can send \
             the same batch again, with the same sequence number."
        }
        ErrorCode::UnknownTopicOrPartition => {
            "ask with a Metadata request which broker leads the partition, and send the same \
             request there. If the error stays, check the name of the topic, whether it was \
             deleted, and the permissions of the client."
        }
        ErrorCode::UnknownTopicId | ErrorCode::InconsistentTopicId => {
            "ask with a Metadata request for the id of the topic. A topic that was deleted and \
             created again has a new id. If the error stays, check the permissions of the client."
        }
        ErrorCode::CoordinatorNotAvailable | ErrorCode::NotCoordinator => {
            "ask with FindCoordinator which broker is responsible for the group or transaction, \
             and send the same request there."
        }
        ErrorCode::NotController => {
            "ask with a Metadata request which broker is the controller, and send the same \
             request there."
        }
        ErrorCode::RebootstrapRequired => {
            "forget all known brokers, and ask one of the bootstrap servers for the metadata."
        }
        ErrorCode::UnsupportedVersion => {
            "ask with ApiVersions which versions the broker supports, and use one of them."
        }
        ErrorCode::InvalidProducerEpoch => {
            "get a new epoch with InitProducerId, since the broker refuses the old one for ever."
        }
        ErrorCode::TransactionAbortable => "abort the transaction, and begin a new one.",
        ErrorCode::ThrottlingQuotaExceeded => {
            "wait for the throttle time in the response, and send the same request again."
        }
        ErrorCode::FetchSessionIdNotFound
        | ErrorCode::InvalidFetchSessionEpoch
        | ErrorCode::FetchSessionTopicIdError
        | ErrorCode::ShareSessionNotFound
        | ErrorCode::InvalidShareSessionEpoch => {
            "begin a new session, with a request that names all partitions."
        }
        ErrorCode::MemberIdRequired => "join the group again, with the member id in the response.",
        ErrorCode::StaleMemberEpoch => {
            "send a heartbeat, and then the same request again with the epoch from its response."
        }
        ErrorCode::UnknownSubscriptionId => {
            "ask for the subscription again, with GetTelemetrySubscriptions."
        }
        ErrorCode::ReassignmentInProgress => {
            "wait until ListPartitionReassignments no longer lists the reassignment, and send the \
             same request again."
        }
        ErrorCode::NonEmptyGroup | ErrorCode::GroupSubscribedToTopic => {
            "wait until the group's consumers have left, and send the same request again."
        }
        ErrorCode::GroupMaxSizeReached => "wait until a member has left, and join the group again.",
        ErrorCode::DuplicateBrokerRegistration => {
            "wait until the session of the broker's previous process has expired, and register \
             again. If the error stays, two brokers have the same id."
        }
        ErrorCode::NewLeaderElected => by_remedy(Remedy::Nothing),
        _ => by_remedy(error.remedy()),
    }
}

const fn by_remedy(remedy: Remedy) -> &'static str {
    match remedy {
        Remedy::Nothing => "nothing, since the broker has done what the request asks for.",
        Remedy::Repeat => {
            "send the same request again, the first time at once. An idempotent producer keeps \
             the sequence number of the batch."
        }
        Remedy::Wait => "wait, for example for half a second, and send the same request again.",
        Remedy::Locate => {
            "ask with a Metadata request which broker leads the partition, and send the same \
             request there."
        }
        Remedy::Settle => {
            "ask with DescribeProducers for the last sequence number of this producer, and go on \
             after it. With a new producer id, records whose response was lost may be stored \
             twice."
        }
        Remedy::Split => "send the records in smaller batches.",
        Remedy::Seek => {
            "ask with ListOffsets for an offset that the partition has, and go on from there."
        }
        Remedy::Rejoin => "join the group again.",
        _ => {
            "give up: the same request fails again unless the request, the permissions, the \
             configuration or the state of the cluster change."
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn explained(name: &str) -> String {
        text(&Args { error: Some(name.into()) }).expect(name)
    }

    #[test]
    fn errors_are_found_by_code_and_name() {
        let expected = "NOT_LEADER_OR_FOLLOWER (6)\n\nThe broker is not the leader";
        for name in ["6", "NOT_LEADER_OR_FOLLOWER", "NotLeaderOrFollower", "not-leader-or-follower"]
        {
            assert!(explained(name).starts_with(expected), "{}", explained(name));
        }
        assert!(explained("3").contains("check the name of the topic"));
        assert!(explained("100").contains("has a new id"));
        assert!(explained("-1").starts_with("UNKNOWN_SERVER_ERROR (-1)\n"));
        let error = text(&Args { error: Some("NOT_LEADER".into()) }).expect_err("none");
        assert!(error.to_string().contains("did you mean NOT_LEADER_OR_FOLLOWER"), "{error}");
    }

    #[test]
    fn the_name_in_kip_179_finds_the_code_that_kafka_gave_it() {
        for name in ["PARTITION_REASSIGNMENT_IN_PROGRESS", "PartitionReassignmentInProgress"] {
            let text = explained(name);
            assert!(text.starts_with("REASSIGNMENT_IN_PROGRESS (60)\n"), "{text}");
            assert!(
                text.contains("KIP-179 calls it PARTITION_REASSIGNMENT_IN_PROGRESS."),
                "{text}"
            );
        }
        assert!(!explained("85").contains("KIP-179"));
    }

    #[test]
    fn errors_that_pass_with_time_advise_another_attempt() {
        for name in [
            "REASSIGNMENT_IN_PROGRESS",
            "NON_EMPTY_GROUP",
            "GROUP_SUBSCRIBED_TO_TOPIC",
            "GROUP_MAX_SIZE_REACHED",
            "DUPLICATE_BROKER_REGISTRATION",
        ] {
            assert!(explained(name).contains("should do: wait until "), "{}", explained(name));
        }
        assert!(explained("INVALID_CONFIG").contains("should do: give up"));
    }

    #[test]
    fn all_errors_have_a_line() {
        let all = text(&Args { error: None }).expect("a list");
        assert!(all.lines().count() > 130);
        assert!(all.lines().all(|line| line.ends_with('.')), "{all}");
    }
}
