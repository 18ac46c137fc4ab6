//! `show --full` names the keys of arrays, the errors of a response, and what its sizes include.

use super::run;

fn page(api: &str) -> String {
    run(&["show", "--full", api], b"").out
}

#[test]
fn arrays_name_the_key_of_their_elements() {
    let row = |args: &[&str], field: &str| {
        let page = run(&[&["show", "--full"], args].concat(), b"").out;
        page.lines().find(|line| line.contains(&format!("+-- {field} "))).expect(&page).to_owned()
    };
    let resources = row(&["AlterConfigs"], "Resources");
    assert!(
        resources.ends_with("names a resource twice. Keyed by ResourceType and ResourceName."),
        "{resources}"
    );
    assert!(row(&["AlterConfigs"], "Configs").ends_with(". Keyed by Name."));
    assert!(!row(&["AlterConfigs"], "Responses").contains("Keyed"));
    // The key has only the fields of the version.
    assert!(row(&["Produce", "--version", "12"], "TopicData").ends_with(" Keyed by Name."));
    assert!(row(&["Produce", "--version", "13"], "TopicData").ends_with(" Keyed by TopicId."));
}

#[test]
fn pages_name_errors_that_can_be_looked_up() {
    for (api, errors) in [
        ("AlterPartition", &["INELIGIBLE_REPLICA", "NEW_LEADER_ELECTED", "UNKNOWN_TOPIC_ID"][..]),
        ("AlterTopics", &["PARTITION_REASSIGNMENT_IN_PROGRESS"]),
        (
            "ReplicaStatus",
            &[
                "CLUSTER_AUTHORIZATION_FAILED",
                "INVALID_TOPIC_EXCEPTION",
                "INVALID_PARTITIONS",
                "UNKNOWN_MEMBER_ID",
                "UNKNOWN_TOPIC_OR_PARTITION",
            ],
        ),
    ] {
        let page = page(api);
        for error in errors {
            assert!(page.contains(error), "{api} lacks {error}");
            assert_eq!(run(&["errors", error], b"").code, Some(0), "{error}");
        }
    }
    assert!(page("AlterTopics").contains("Only one reassignment can run at a time."));
}

#[test]
fn only_examples_with_a_frame_mention_its_size() {
    for (args, has_frame) in [
        (&["AlterPartition"][..], true),
        (&["AlterTopics", "--key", "1000"], true),
        (&["AlterTopics"], false),
        (&["RequestHeader"], false),
        (&["OffsetCommitKey"], false),
    ] {
        let page = run(&[&["show", "--full"], args].concat(), b"").out;
        assert_eq!(page.contains("four bytes of the size"), has_frame, "{page}");
        assert_eq!(page.contains("without a frame"), !has_frame, "{page}");
    }
}
