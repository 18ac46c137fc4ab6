//! The answers of the site's decoder, as HTML.
//!
//! The page itself only passes on what somebody pastes or drops.

mod capture;

use crate::fault::{self, Fault};
use crate::markup::{Markup, Settings};
use crate::target::{self, Framed, Target};
use crate::traffic::{Packets, without_proxy_header};
use crate::{compressed, paste, records, text};
use askama::Template;
use capture::Capture;
use kafka_codec::inspect::{Framing, Json, api_name};
use kafka_codec::schema::Role;

/// The user's description of the bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Question<'q> {
    /// The kind of the bytes.
    pub kind: Kind,
    /// The API of a response, by name or key.
    pub api: &'q str,
    /// The version of a response.
    pub version: Option<i16>,
    /// The number of lines that are shown at once.
    pub longest: usize,
}

/// The kind of some bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Kind {
    /// A request, which says what it is.
    #[default]
    Request,
    /// A response.
    Response,
    /// Batches of records, one after another.
    Records,
}

/// Answers questions. Remembers the last capture.
#[derive(Debug, Default)]
pub struct Viewer {
    capture: Capture,
}

impl Viewer {
    /// Returns a viewer without a capture.
    pub const fn new() -> Self {
        Self { capture: Capture::NONE }
    }

    /// Returns what a pasted text means.
    ///
    /// # Errors
    /// If the text does not stand for bytes. The error says why.
    pub fn text(&self, question: Question<'_>, text: &str) -> Result<String, String> {
        match paste::parse(text) {
            Some(bytes) => Ok(answer(question, &bytes)),
            None => Err(unreadable(text)),
        }
    }

    /// Returns what a file means: the log of a topic, or messages as bytes or text. It may be compressed.
    pub fn file(&self, question: Question<'_>, bytes: &[u8]) -> String {
        let content = match compressed::content(bytes) {
            Ok(content) => content,
            Err(fault) => return problem(fault.to_owned()),
        };
        let bytes = content.as_deref().unwrap_or(bytes);
        match text::decode(bytes) {
            Some(text) if text.trim().is_empty() => problem("The file is empty.".into()),
            Some(text) => self.text(question, &text).unwrap_or_else(problem),
            None => {
                let pasted = text::decode_code_page(bytes).and_then(|text| paste::parse(&text));
                answer(question, pasted.as_deref().unwrap_or(bytes))
            }
        }
    }

    /// Reads captured traffic, which may be compressed. Returns `None` if the file is something else.
    ///
    /// The result is text with a line for each message and each notice about a connection. Its parts have tabs after them:
    /// marks, time, client, name and subject. The marks are `>` for a request, `<` for a response, `!` for an error, and
    /// `=` for a message that [`message`](Self::message) can show. The last line describes the rest of the capture.
    pub fn capture(&mut self, bytes: &[u8]) -> Option<&str> {
        let content = compressed::content(bytes).ok()?;
        let bytes = content.as_deref().unwrap_or(bytes);
        if !Packets::are_in(bytes) {
            return None;
        }
        self.capture = Capture::read(bytes);
        Some(self.capture.lines())
    }

    /// Returns a message of the last capture. Those with the mark `=` are counted from 0.
    pub fn message(&self, index: usize, longest: usize) -> String {
        let Some((subject, about)) = self.capture.message(index) else { return String::new() };
        Answer::of(&Framed { subject, framing: Framing::Size }, about, "x", longest).html()
    }
}

/// Says why a text does not stand for bytes.
fn unreadable(text: &str) -> String {
    match (paste::mistake(text), paste::stray(text)) {
        (Some(mistake), _) => format!("Not decoded, since {mistake}."),
        (None, Some((at, c))) => format!("Character {at}, “{c}”, is not hex."),
        (None, None) => "Each byte needs two digits.".to_owned(),
    }
}

/// A decoded message.
#[derive(Template, Default)]
#[template(path = "answer.html")]
struct Answer {
    /// The first part of the ids in it.
    id: String,
    /// Why nothing can be shown, or an empty string.
    problem: String,
    /// A description of the missing bytes, or an empty string.
    cut: String,
    fault: Option<Fault>,
    /// The responses that the bytes could be.
    responses: Vec<(&'static str, i16)>,
    markup: Option<Markup>,
    json: String,
}

/// A typical number of lines of a message.
const LINES_IN_MESSAGE: usize = 20;

/// Decodes one or more messages, one after another.
fn answer(question: Question<'_>, bytes: &[u8]) -> String {
    let Question { kind, api, version, longest } = question;
    if kind == Kind::Records || kind == Kind::Request && records::is_segment(bytes) {
        return Answer::of_records(bytes, longest).html();
    }
    let bytes = without_proxy_header(bytes);
    let is_response = kind == Kind::Response;
    let target = Target { api: is_response.then_some(api), version, is_response, body: None };
    let (mut html, mut rest) = (String::new(), bytes);
    for count in 0.. {
        let Some((first, after)) = split(target, rest) else { break };
        if count * LINES_IN_MESSAGE > longest {
            let more = "<button type=\"button\" class=\"more\">Show more</button>";
            return format!("{html}<p class=\"note\">{} more bytes. {more}", rest.len());
        }
        let id = format!("x{}.", bytes.len() - rest.len());
        html += &Answer::of(&first, "", &id, longest).html();
        rest = after;
    }
    let mut answer = match target::framed(target, rest) {
        Ok(framed) => Answer::of(&framed, "", "x", longest),
        Err(error) => Answer { problem: format!("{error:#}"), ..Answer::default() },
    };
    if !html.is_empty() {
        return html + &answer.html();
    }
    if !is_response && (answer.fault.is_some() || answer.markup.is_none()) {
        answer.responses = target::responses(bytes);
    }
    answer.html()
}

/// Splits off a valid message that others follow.
fn split<'b>(target: Target<'_>, bytes: &'b [u8]) -> Option<(Framed<'b>, &'b [u8])> {
    let size = u32::from_be_bytes(*bytes.first_chunk()?);
    let end = fault::SIZE.checked_add(size as usize).filter(|end| *end < bytes.len())?;
    let (first, after) = bytes.split_at_checked(end)?;
    let framed = target::framed(target, first).ok()?;
    let is_valid = framed.framing == Framing::Size && framed.subject.check().is_ok();
    is_valid.then_some((framed, after))
}

impl Answer {
    fn of(framed: &Framed<'_>, about: &str, id: &str, longest: usize) -> Self {
        let Framed { subject, .. } = framed;
        let (message, version) = (subject.message(), subject.version());
        let fault = fault::find(framed);
        let reference = match message.role {
            Role::Request => format!("{}.html#v{version}q", api_name(message)),
            Role::Response => format!("{}.html#v{version}r", api_name(message)),
            Role::Header | Role::Data => String::new(),
        };
        let settings = Settings {
            title: message.name().to_owned(),
            note: format!("version {version}, {} bytes{about}", subject.bytes().len()),
            reference,
            ..settings(id, longest, fault.clone())
        };
        Self {
            id: id.to_owned(),
            cut: fault::cut(framed).unwrap_or_default(),
            fault,
            markup: Some(Markup::message(settings, subject)),
            json: format!("{:#}", Json::new(*subject).unpacked(records::unpack)),
            ..Self::default()
        }
    }

    fn of_records(segment: &[u8], longest: usize) -> Self {
        let bytes = records::without_padding(segment);
        let settings = Settings {
            title: "Records".to_owned(),
            note: format!("{} bytes", bytes.len()),
            ..settings("x", longest, None)
        };
        Self {
            problem: records::fault(bytes, 0).unwrap_or_default(),
            markup: Some(Markup::batches(settings, bytes)),
            json: format!("{:#}", Json::of_log(records::log(bytes)).unpacked(records::unpack)),
            ..Self::default()
        }
    }

    fn html(&self) -> String {
        // Writing to a string does not fail.
        self.render().unwrap_or_default()
    }
}

/// Returns the answer if nothing can be shown.
fn problem(problem: String) -> String {
    Answer { problem, ..Answer::default() }.html()
}

fn settings(id: &str, longest: usize, fault: Option<Fault>) -> Settings {
    let (id, longest) = (id.to_owned(), Some(longest));
    Settings { id, longest, fault, has_values: true, ..Settings::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEARTBEAT: &str = "0000002b000c000400000019000762696c6c696e6700087265706f727473000000070b636f6e73756d65722d310000";
    const QUESTION: Question<'_> =
        Question { kind: Kind::Request, api: "", version: None, longest: 1_000 };

    fn answer(question: Question<'_>, text: &str) -> String {
        Viewer::default().text(question, text).expect("bytes")
    }

    #[test]
    fn messages_and_their_faults_are_shown() {
        let html = answer(QUESTION, HEARTBEAT);
        assert!(html.contains("HeartbeatRequest <small>version 4, 47 bytes"), "{html}");
        assert!(html.contains("&#34;reports&#34;") && !html.contains("class=\"fault\""), "{html}");
        assert!(html.contains("<a href=\"Heartbeat.html#v4q.groupId\">GroupId"), "{html}");
        let html = answer(QUESTION, &HEARTBEAT.replace("0087265", "0887265"));
        assert!(html.contains("<a href=\"#x16\">byte 0x16</a>"), "{html}");
        assert!(html.contains("<li id=\"x16\" class=\"rest bad\">"), "{html}");
        assert!(html.contains("class=\"bad\" href=\"#x16\">88</a>"), "{html}");
    }

    #[test]
    fn messages_may_follow_each_other() {
        let html = answer(QUESTION, &HEARTBEAT.repeat(3));
        assert_eq!(html.matches("HeartbeatRequest <small>version 4, 47 bytes").count(), 3);
        assert!(!html.contains("class=\"fault\""), "{html}");
        assert!(html.contains("id=\"x0.16\"") && html.contains("id=\"x47.16\""), "{html}");
        let html = answer(Question { longest: 20, ..QUESTION }, &HEARTBEAT.repeat(9));
        assert_eq!(html.matches("HeartbeatRequest <small>").count(), 2);
        assert!(html.contains("329 more bytes"), "{html}");
        let html = answer(QUESTION, &format!("{HEARTBEAT}00"));
        assert!(html.contains("HeartbeatRequest") && html.contains("class=\"fault\""), "{html}");
    }

    #[test]
    fn missing_bytes_are_counted() {
        let html = answer(QUESTION, &HEARTBEAT[..30]);
        assert!(html.contains("the size says 43 bytes, but only 11 follow"), "{html}");
        assert!(!html.contains("Stopped at"), "{html}");
    }

    #[test]
    fn responses_are_guessed() {
        let response = "000000190000000000001b00";
        assert!(answer(QUESTION, response).contains("data-api=\"Heartbeat\" data-version=\"4\""));
        let question =
            Question { kind: Kind::Response, api: "heartbeat", version: Some(4), ..QUESTION };
        let html = answer(question, response);
        assert!(html.contains("<a href=\"errors.html#REBALANCE_IN_PROGRESS\">27"), "{html}");
    }

    #[test]
    fn a_refusal_of_api_versions_is_read_in_version_0() {
        let [oldest, asked] = [0, 4].map(|version| {
            let question = Question {
                kind: Kind::Response,
                api: "ApiVersions",
                version: Some(version),
                ..QUESTION
            };
            answer(question, "0000001000000001002300000001001200000003")
        });
        assert!(
            asked.contains("<small>version 0") && asked.contains("UNSUPPORTED_VERSION"),
            "{asked}"
        );
        assert_eq!(asked, oldest);
    }

    #[test]
    fn lines_are_left_out() {
        let html = answer(Question { longest: 5, ..QUESTION }, HEARTBEAT);
        assert!(html.contains("9 more lines") && !html.contains("client_id"), "{html}");
    }

    #[test]
    fn files_are_read_as_they_were_saved() {
        let file = |bytes: &[u8]| Viewer::new().file(QUESTION, bytes);
        let text = format!("\u{feff}{HEARTBEAT}\r\n");
        let utf_16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &utf_16, &gzip(&utf_16)] {
            assert_eq!(file(bytes), answer(QUESTION, HEARTBEAT));
        }
        let frame = paste::parse(HEARTBEAT).expect("hex");
        assert_eq!(file(&[b"PROXY UNKNOWN\r\n", &frame[..]].concat()), file(&frame));
        assert!(file(b"").contains("The file is empty."));
        assert!(file(b"00 0g").contains("is not hex"));
        assert!(file(&gzip(&utf_16)[..20]).contains("damaged, incomplete"));
    }

    #[test]
    fn a_preallocated_segment_is_read() {
        let record = serde_json::json!({"value": "20.5"});
        let segment = records::parse(&[record]).expect("a batch");
        let html = Viewer::new().file(QUESTION, &[&segment[..], &[0; 1_000]].concat());
        assert!(html.contains("20.5") && !html.contains("class=\"fault\""), "{html}");
        let html = Viewer::new().file(QUESTION, &[0; 1_000]);
        assert!(
            html.contains("Records <small>0 bytes") && !html.contains("class=\"fault\""),
            "{html}"
        );
    }

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        use kafka_codec::record::{Compress as _, Compression};
        let mut file = vec![0; 1_000];
        let len = Compression::Gzip.compress(bytes, &mut file).expect("enough room");
        file[..len].to_vec()
    }

    #[test]
    fn unreadable_text_is_explained() {
        let error = |text| Viewer::default().text(QUESTION, text).expect_err(text);
        assert_eq!(error("00 0g"), "Character 5, “g”, is not hex.");
        assert_eq!(error("0"), "Each byte needs two digits.");
    }
}
