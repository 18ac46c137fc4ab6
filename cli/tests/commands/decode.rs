use super::{data, frame, lines, run, sized, text, unhex};
use serde_json::Value as Json;
use test_support::seeds::stride;

const FORMS: [&str; 4] = ["tree", "json", "layout", "events"];

fn response<'a>(form: &'a str, key: &'a str, version: &'a str) -> Vec<&'a str> {
    vec!["decode", "--as", form, "--api", key, "--version", version, "--response"]
}

#[test]
fn captured_frames_decode_in_each_form() {
    for (index, line) in lines("captures.jsonl").iter().enumerate() {
        let (key, version) = (line["api_key"].to_string(), line["api_version"].to_string());
        let form = FORMS[index % FORMS.len()];
        let args = match text(line, "dir") {
            "request" => vec!["decode", "--as", form],
            _ => response(form, &key, &version),
        };
        let shown = run(&args, text(line, "hex").as_bytes());
        match line["trailing_bytes"].as_u64() {
            None => assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{key} v{version} {form}"),
            Some(n) => {
                assert_eq!(shown.code, Some(1));
                let left =
                    if n == 1 { "1 byte is left".into() } else { format!("{n} bytes are left") };
                assert!(shown.err.contains(&left), "{}", shown.err);
            }
        }
        assert!(shown.out.len() > 10, "{key} v{version} {form}");
    }
}

#[test]
fn bodies_give_the_json_of_javas_classes() {
    for line in
        lines("vectors.jsonl").iter().filter(|line| line["kafka"] == "4.4.0").step_by(stride(3))
    {
        let Some(expected) = line.get("json") else { continue };
        let (name, version) = (text(line, "message"), line["version"].to_string());
        let form = ["decode", "--as", "kafka-json", "--show-secrets"];
        let args = [&form[..], &["--body", name, "--version", &version]].concat();
        let shown = run(&args, text(line, "hex").as_bytes());
        assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{name} v{version}");
        let json: Json = serde_json::from_str(&shown.out).expect("JSON");
        assert_eq!(json, *expected, "{name} v{version}");
    }
}

#[test]
fn a_frame_may_come_in_any_form() {
    let (hex, _) = frame(3, "request");
    let expected = run(&["decode", "--as", "json"], hex.as_bytes()).out;
    assert!(expected.contains("\"topics\""));
    let spaced: String = hex.chars().enumerate().fold(String::new(), |mut text, (i, c)| {
        text.push_str(if i % 32 == 0 { "\n 0x" } else { "" });
        text.push_str(if i % 2 == 0 { " " } else { "" });
        text.push(c.to_ascii_uppercase());
        text
    });
    for input in [
        sized(&hex).into_bytes(),
        spaced.into_bytes(),
        unhex(&hex),
        unhex(&sized(&hex)),
        [b"PROXY TCP4 192.0.2.7 10.0.0.2 41000 9092\r\n", &unhex(&sized(&hex))[..]].concat(),
        format!("0x{}\r\n", sized(&hex)).into_bytes(),
    ] {
        let shown = run(&["decode", "--as", "json", "-"], &input);
        assert_eq!((&shown.out, shown.code), (&expected, Some(0)), "{input:?}");
    }
}

#[test]
fn lines_of_json_say_what_they_are() {
    let mut all = lines("captures.jsonl");
    all.retain(|line| line["api_key"] == 3 && line.get("trailing_bytes").is_none());
    assert!(all.iter().any(|line| line["dir"] == "response"));
    let text: Vec<String> = all.iter().map(Json::to_string).collect();
    let shown = run(&["decode", "--as", "tree"], text.join("\n").as_bytes());
    assert_eq!((shown.code, &*shown.err), (Some(0), ""));
    let messages = shown.out.lines().filter(|line| line.starts_with("Metadata"));
    assert_eq!(messages.count(), all.len());
}

#[test]
fn a_capture_is_for_another_command() {
    let path = data("librdkafka.pcap");
    let shown = run(&["decode", path.to_str().expect("UTF-8")], b"");
    assert!(shown.code == Some(1) && shown.err.contains("`pcap`"), "{}", shown.err);
}

#[test]
fn a_response_without_its_option_gets_a_hint() {
    let (hex, version) = frame(3, "response");
    let shown = run(&["decode"], hex.as_bytes());
    assert_eq!(shown.code, Some(1));
    let hint = format!(
        "hint: this is a response: decode it with `--response --api Metadata --version {version}`"
    );
    assert!(shown.err.contains(&hint), "{}", shown.err);
    // It can be read as a request with a few bytes after its end.
    let (hex, _) = frame(23, "response");
    let shown = run(&["decode"], hex.as_bytes());
    assert!(shown.err.contains("left after the end\nhint: if this is a response"), "{}", shown.err);
    let (hex, _) = frame(3, "request");
    let cut = run(&["decode"], &hex.as_bytes()[..hex.len() - 2]);
    assert_eq!(cut.code, Some(1));
    assert!(!cut.err.contains("hint"), "{}", cut.err);
}

#[test]
fn missing_bytes_are_counted() {
    let hex = sized(&frame(3, "request").0);
    let len = hex.len() / 2;
    for cut in 16..len {
        let shown = run(&["decode"], &hex.as_bytes()[..cut * 2]);
        let says = format!(
            "the size says {} bytes, but only {} follow: {} are missing\n",
            len - 4,
            cut - 4,
            len - cut
        );
        assert!(shown.err.starts_with(&says), "{}", shown.err);
        assert!(!shown.err.contains("hint"), "{}", shown.err);
    }
    // The message is complete, but the size is wrong.
    let shown = run(&["decode"], format!("000000ff{}", &hex[8..]).as_bytes());
    assert_eq!(shown.err.lines().count(), 1, "{}", shown.err);
}

#[test]
fn a_file_is_read() {
    let (hex, version) = frame(3, "response");
    let file = std::env::temp_dir().join(format!("kafka-codec-decode-{}", std::process::id()));
    std::fs::write(&file, unhex(&sized(&hex))).expect("a file");
    let mut args = response("json", "Metadata", &version);
    args.push(file.to_str().expect("UTF-8"));
    let shown = run(&args, b"");
    std::fs::remove_file(&file).expect("the file");
    assert_eq!(shown.out, run(&response("json", "3", &version), hex.as_bytes()).out);
    assert_eq!(shown.code, Some(0));
}

#[test]
fn what_is_cut_off_shows_what_was_understood() {
    let (hex, version) = frame(3, "response");
    let len = hex.len() / 2;
    let whole = run(&response("events", "3", &version), hex.as_bytes()).out;
    for cut in (1..len).step_by(stride(5)) {
        // Truncates the frame without a size, and the frame after its original size.
        for (input, base) in
            [(hex[..cut * 2].to_string(), 0), (sized(&hex)[..8 + cut * 2].into(), 4)]
        {
            let shown = run(&response("events", "3", &version), input.as_bytes());
            assert_eq!(shown.code, Some(1), "{cut}");
            let offset = shown.err.split("byte 0x").nth(1).and_then(|rest| rest.get(..4));
            let offset = usize::from_str_radix(offset.expect("an offset"), 16).expect("hex");
            assert!(offset <= base + cut, "{} at {cut}", shown.err);
            assert!(
                shown.err.contains(", field ") || shown.err.contains("Header"),
                "{}",
                shown.err
            );
            if base == 0 {
                assert!(whole.starts_with(&shown.out), "{cut}: {}", shown.out);
            }
        }
    }
}

#[test]
fn faults_name_their_field_with_its_path() {
    let fault = |body: &str, version: &str, hex: &str| {
        let args = ["decode", "--as", "json", "--body", body, "--version", version];
        let shown = run(&args, hex.as_bytes());
        assert_eq!(shown.code, Some(1), "{hex}");
        shown.err.trim().to_string()
    };
    // Topics of a Metadata request: the name of the third runs past the end.
    let id = "00".repeat(16);
    let hex = format!("04 {id} 0261 00 {id} 0262 00 {id} 7f6361");
    assert_eq!(
        fault("MetadataRequest", "12", &hex),
        "MetadataRequest v12, byte 0x0037, field topics[2].name: length 126 runs past the end (2 \
         bytes remain)"
    );
    // The second element of an array of strings.
    assert_eq!(
        fault("DescribeGroupsRequest", "0", "00000003 000161 ffff 000163"),
        "DescribeGroupsRequest v0, byte 0x0007, field groups[1]: null is not allowed in this version"
    );
    // An invalid bool, tagged fields out of order, and trailing bytes.
    assert_eq!(
        fault("MetadataRequest", "12", "00 02 00 00"),
        "MetadataRequest v12, byte 0x0001, field allowAutoTopicCreation: bool is 2, neither 0 nor 1"
    );
    assert_eq!(
        fault("MetadataRequest", "12", "00 00 00 02 0500 0500"),
        "MetadataRequest v12, byte 0x0006, field tagged_fields: tag 5 is not above the one before \
         it"
    );
    assert_eq!(
        fault("MetadataRequest", "12", "00 00 00 00 ffff"),
        "MetadataRequest v12, byte 0x0004: 2 bytes are left after the end"
    );
    // A structure that is a field, and one inside of a tagged field.
    assert_eq!(
        fault("DescribeTopicPartitionsRequest", "0", "01 00000000 01 0261"),
        "DescribeTopicPartitionsRequest v0, byte 0x0008, field cursor.partitionIndex: input ends too early: needs 4 \
         bytes (0 remain)"
    );
    assert_eq!(
        fault("VoteResponse", "1", "0000 01 01 00 04 02 000000"),
        "VoteResponse v1, byte 0x0007, field nodeEndpoints[0].nodeId: input ends too early: needs 4 bytes (3 remain)"
    );
}

#[test]
fn garbage_is_refused_in_words() {
    for (input, says) in [
        (&b"hello world"[..], "not hex: 'h' at character 1"),
        (b"0003 0005 0z", "not hex: 'z' at character 12"),
        (b"12:00:00 WARN bytes: 0003", "Remove what is not part of the bytes"),
        (b"0", "each byte needs two digits"),
        (b"00 1 02", "each byte needs two digits"),
        (br#"{"hex": "00", "at": NaN}"#, "not JSON: expected value at line 1 column 21"),
        (b"[B@1b6d3586", "only names an array"),
        (br#"{"groupId": "a"}"#, "use the command `encode`"),
        (b"0003 0063 00000000 0000", "version 99"),
        (b"7fff 0000 00000000 0000", "requestApiKey: 32767"),
        (b"0003", "needs 2 bytes"),
        (b"", "standard input is empty"),
        (b"\xff\xfe\r\0\n\0", "standard input is empty"),
        (b"\xff\xff\xff\xff\xff\xff\xff\xff\xff", "is not known"),
    ] {
        let shown = run(&["decode"], input);
        assert_eq!(shown.code, Some(1), "{input:?}");
        assert!(shown.err.contains(says), "{input:?}: {}", shown.err);
    }
}

#[test]
fn options_that_do_not_fit_are_refused() {
    let (hex, version) = frame(3, "response");
    let refused = |args: &[&str]| {
        let shown = run(args, hex.as_bytes());
        assert_ne!(shown.code, Some(0), "{args:?}");
        assert!(!shown.err.is_empty(), "{args:?}");
    };
    refused(&["decode", "--response"]);
    refused(&["decode", "--response", "--version", &version]);
    refused(&["decode", "--api", "Metadata"]);
    refused(&["decode", "--body", "MetadataResponse"]);
    refused(&["decode", "--api", "NoSuchApi", "--version", "0", "--response"]);
    refused(&["decode", "--api", "Metadata", "--version", "99", "--response"]);
    refused(&["decode", "--as", "xml"]);
    refused(&["decode", "no/such/file"]);
    let (request, _) = frame(3, "request");
    let shown = run(&["decode", "--api", "Fetch", "--version", "1"], request.as_bytes());
    assert_eq!(shown.code, Some(1));
    assert!(shown.err.contains("MetadataRequest"), "{}", shown.err);
}

#[test]
fn packets_of_tcpdump_are_separate_messages() {
    let (hex, _) = frame(3, "request");
    let rows = |text: &str| {
        let words = text.as_bytes().chunks(32).enumerate();
        let row = |(index, row): (usize, &[u8])| {
            format!("\t0x{:04x}:  {}\n", index * 16, String::from_utf8_lossy(row))
        };
        words.map(row).collect::<String>()
    };
    let packet =
        format!("20:16:22.46 IP a.1 > b.9092: Flags [P.], length 9\n{}", rows(&sized(&hex)));
    let expected = run(&["decode", "--as", "json"], hex.as_bytes()).out;
    let shown = run(&["decode", "--as", "json"], [&*packet, &packet].concat().as_bytes());
    assert_eq!((shown.out, shown.err), (expected.repeat(2), String::new()));
}

#[test]
fn a_refusal_of_api_versions_is_read_in_version_0() {
    let frame = "0000001000000001002300000001001200000003";
    for form in FORMS {
        let line = |version| {
            format!(r#"{{"dir":"response","api_key":18,"api_version":{version},"hex":"{frame}"}}"#)
        };
        let [oldest, asked] = ["0", "4"].map(|version| {
            let body =
                ["decode", "--as", form, "--body", "ApiVersionsResponse", "--version", version];
            [
                run(&response(form, "ApiVersions", version), frame.as_bytes()),
                run(&response(form, "ApiVersions", version), &unhex(&frame[8..])),
                run(&body, &frame.as_bytes()[16..]),
                run(&["decode", "--as", form], line(version).as_bytes()),
            ]
        });
        for (oldest, asked) in oldest.iter().zip(asked) {
            assert_eq!((asked.code, &*asked.err, &asked.out), (Some(0), "", &oldest.out));
        }
    }
}

#[test]
fn a_client_id_need_not_be_utf8() {
    let request = "00000017 000c 0000 00000007 00026de9 000167 00000001 00026d31";
    for form in ["tree", "json", "layout", "events"] {
        let shown = run(&["decode", "--as", form], request.as_bytes());
        assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{form}");
        assert!(form == "layout" || shown.out.contains("m1"), "{}", shown.out);
    }
    let shown = run(&["decode"], request.replace("00026d31", "00036d31").as_bytes());
    assert!(shown.err.starts_with("HeartbeatRequest v0, byte 0x0017"), "{}", shown.err);
}
