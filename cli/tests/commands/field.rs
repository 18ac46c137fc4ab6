//! The names of logged field ids.

use super::run;
use kafka_codec::FieldId;
use kafka_codec::api::fetch::PartitionData;

#[test]
fn each_logged_form_is_named() {
    let message = "AlterConfigsResourceResponse.error_message\n";
    let none = "No field: the error is about a whole message, a frame or the connection.\n";
    for (id, expected) in [
        ("826721281", message),
        ("3146c4.1", message),
        ("FieldId(826721281)", message),
        (" FieldId(3146C4.1)\n", message),
        ("3146c4.255", "AlterConfigsResourceResponse.tagged_fields\n"),
        // Its index has two decimal digits.
        (&format!("{:?}", PartitionData::records), "PartitionData.records\n"),
        ("0", none),
        (&format!("{:?}", FieldId::NONE), none),
    ] {
        let shown = run(&["field", id], b"");
        assert_eq!((shown.code, &*shown.out, &*shown.err), (Some(0), expected, ""), "{id}");
    }
}

#[test]
fn other_ids_fail_with_their_cause() {
    let invalid = [
        "",
        "-1",
        "+826721281",
        "3146c4",
        "3146c4.",
        ".1",
        "3146c4.a",
        "3146c4.1.1",
        "FieldId(0",
        "é",
    ];
    let others = [
        // Without their excess bits, these three would be the id of a field.
        ("3146c4.1025", "the index 1025 does not fit in 8 bits"),
        ("13146c4.1", "the structure 13146c4 does not fit in 24 bits"),
        ("5121688577", "the id 5121688577 does not fit in 32 bits"),
        ("3146c4.256", "the index 256 does not fit in 8 bits"),
        ("1000000.0", "the structure 1000000 does not fit in 24 bits"),
        ("3146c4.4", "no field has the id 3146c4.4 in release"),
        ("0.1", "no field has the id 0.1 in release"),
        ("4294967295", "no field has the id 4294967295 in release"),
    ];
    for (id, cause) in invalid.map(|id| (id, "is not a field id")).into_iter().chain(others) {
        let shown = run(&["field", id], b"");
        assert_eq!((shown.code, &*shown.out), (Some(1), ""), "{id}");
        assert!(shown.err.contains(cause), "{}", shown.err);
    }
}
