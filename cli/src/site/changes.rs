//! The changes between the versions of an API.

use super::page::first_sentence;
use kafka_codec::inspect::FieldName;
use kafka_codec::schema::{MessageSchema, StructSchema};
use kafka_codec_cli::names::json_name;

/// The changes of a message in one version, compared with the version before it.
pub(super) struct Changes {
    /// `Request`, `Response`, or `Both` if both have changed in the same way.
    pub(super) message: &'static str,
    pub(super) groups: Vec<Group>,
    /// The numbers of the proposals that explain the changes.
    pub(super) kips: Vec<String>,
}

/// Fields that have changed in the same way.
#[derive(PartialEq)]
pub(super) struct Group {
    /// The change, such as `New:`. It comes before the fields. Names are in backticks.
    pub(super) change: String,
    pub(super) fields: Vec<Field>,
}

/// A field of a message.
pub(super) struct Field {
    pub(super) name: String,
    /// The address of the field, in the last version that has it.
    pub(super) link: String,
}

/// Returns the changes of both messages in a version. Leaves out messages without changes, such as those of the first one.
pub(super) fn changes(
    request: &MessageSchema,
    response: &MessageSchema,
    version: u8,
) -> Vec<Changes> {
    if version <= request.versions.first {
        return Vec::new();
    }
    let texts = [request, response].map(|message| first_sentence(message.body.description()).1);
    let of = |message: &'static str, schema: &MessageSchema, side| {
        let changes = Changes { message, groups: Vec::new(), kips: Vec::new() };
        let mut found = Found { version, side, texts, changes };
        if schema.flexible_since == version {
            found.changes.kips.push("482".to_owned());
            found.changes.groups.push(Group::new("Flexible encoding"));
        }
        found.fields(schema.body, "");
        found.changes
    };
    let [request, response] = [of("Request", request, 'q'), of("Response", response, 'r')];
    if !request.groups.is_empty()
        && request.groups == response.groups
        && request.kips == response.kips
    {
        return vec![Changes { message: "Both", ..request }];
    }
    [request, response].into_iter().filter(|changes| !changes.groups.is_empty()).collect()
}

impl Group {
    fn new(change: &str) -> Self {
        Self { change: change.to_owned(), fields: Vec::new() }
    }
}

/// Compares names, since the other message has the same field at another address.
impl PartialEq for Field {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

struct Found {
    version: u8,
    /// The letter of the message in addresses.
    side: char,
    /// The descriptions of both messages, which explain versions.
    texts: [&'static str; 2],
    changes: Changes,
}

impl Found {
    /// Adds the changes of a structure that both versions have. The recursion is as deep as the schema.
    fn fields(&mut self, of: &'static StructSchema, path: &str) {
        let (mut new, mut gone) = (Vec::new(), Vec::new());
        for (row, index) in of.fields().iter().zip(0..) {
            let path = format!("{path}.{}", json_name(of, index));
            let field = |version| Field {
                name: FieldName { of, index }.to_string(),
                link: format!("v{version}{}{path}", self.side),
            };
            let before = self.version - 1;
            let has = [before, self.version].map(|version| row.versions().contains(version));
            let is_nullable =
                [before, self.version].map(|version| row.nullable().contains(version));
            match (has, is_nullable) {
                ([false, true], _) => {
                    new.push(field(self.version));
                    self.add_kip(of.field_description(index));
                }
                ([true, false], _) => gone.push(field(before)),
                ([true, true], [false, true]) => self.add("May be null:", field(self.version)),
                ([true, true], [true, false]) => self.add("Never null:", field(self.version)),
                _ => {}
            }
            if let (Some(child), [true, true]) = (of.child(row), has) {
                self.fields(child, &path);
            }
        }
        if let ([old], [_]) = (&gone[..], &new[..]) {
            let change = format!("`{}` becomes", old.name);
            return new.into_iter().for_each(|field| self.add(&change, field));
        }
        new.into_iter().for_each(|field| self.add("New:", field));
        gone.into_iter().for_each(|field| self.add("Gone:", field));
    }

    /// Adds a field, unless another structure has got or lost the same one.
    fn add(&mut self, change: &str, field: Field) {
        self.add_kip("");
        let groups = &mut self.changes.groups;
        let index = groups.iter().position(|group| group.change == change).unwrap_or_else(|| {
            groups.push(Group::new(change));
            groups.len() - 1
        });
        let fields = &mut groups[index].fields;
        if !fields.contains(&field) {
            fields.push(field);
        }
    }

    /// Adds the proposal that the description of a field names, or that of the version.
    fn add_kip(&mut self, about: &str) {
        let found = kip(about).or_else(|| self.kip_of_version());
        self.changes.kips.extend(found.filter(|kip| !self.changes.kips.contains(kip)));
    }

    /// Returns the proposal that a description names for the version, as in
    /// `New in version 7: sessions (KIP-227), 11: racks (KIP-392)`.
    fn kip_of_version(&self) -> Option<String> {
        let number = self.version.to_string();
        self.texts.iter().flat_map(|text| text.split([',', '.', ';'])).find_map(|part| {
            let mut words = part.split([' ', ':']);
            let first = words.find(|word| word.starts_with(|c: char| c.is_ascii_digit()))?;
            if first == number { kip(part) } else { None }
        })
    }
}

/// Returns the number of the first proposal that a text names.
fn kip(text: &str) -> Option<String> {
    let (_, after) = text.split_once("KIP-")?;
    Some(after.chars().take_while(char::is_ascii_digit).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::{ApiKey, api};

    #[test]
    fn changes_have_their_fields_and_proposals() {
        let api = api::find_api(ApiKey::FETCH).expect("an API");
        let lines = |version| {
            let changes = changes(api.request, api.response, version);
            let line = |changes: &Changes| {
                let mut line = changes.message.to_owned();
                for group in &changes.groups {
                    line += &format!(" {}", group.change);
                    line.extend(group.fields.iter().map(|field| format!(" {}", field.name)));
                }
                format!("{line} {}", changes.kips.join(" "))
            };
            changes.iter().map(line).collect::<Vec<_>>()
        };
        assert_eq!(lines(13), ["Both `Topic` becomes TopicId 516"]);
        assert_eq!(
            lines(12),
            [
                "Request Flexible encoding New: LastFetchedEpoch ClusterId 482 595",
                "Response Flexible encoding New: DivergingEpoch CurrentLeader SnapshotId 482 595",
            ]
        );
        assert_eq!(lines(1), ["Response New: ThrottleTimeMs "]);
        assert!(lines(0).is_empty() && lines(2).is_empty());
    }
}
