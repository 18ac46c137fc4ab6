//! Derives the arguments of `#[api]` and `#[message]` from a release. Uses `release`, `kafka` and `set`.

use crate::kafka::Schema;
use crate::release::Release;
use crate::set::Set;
use kafka_codec::schema::{MessageSchema, Role};
use std::collections::BTreeMap;

/// The versions of a message, and their properties.
#[derive(Default)]
pub(crate) struct Facts {
    versions: Set,
    flexible_since: Option<u8>,
    current: Set,
    unstable: Set,
    /// For each non-standard header, the versions of the message that have it.
    headers: BTreeMap<i16, Set>,
    /// The limit that keeps connections and gateways at their present version of a request.
    max_negotiated: Option<i16>,
}

impl Facts {
    /// Returns the facts of a message that is not defined here.
    pub(crate) fn new(release: &Release, schema: &Schema) -> Self {
        Self::default().updated(release, schema)
    }

    /// Returns our facts for a message of which Kafka has no version left.
    pub(crate) fn removed(message: &MessageSchema) -> Self {
        let (unusual, header) = message.header_exception;
        Self {
            versions: message.versions.into(),
            flexible_since: Some(message.flexible_since).filter(|first| *first != u8::MAX),
            current: Set::default(),
            unstable: message.unstable.into(),
            headers: [(header.into(), unusual.into())].into(),
            max_negotiated: (message.role == Role::Request)
                .then_some(message.max_negotiated.into()),
        }
    }

    /// Returns the facts of the release for its versions, and ours for those that it has dropped.
    pub(crate) fn changed(release: &Release, schema: &Schema, message: &MessageSchema) -> Self {
        let mut facts = Self::removed(message).updated(release, schema);
        if let Some(limit) = facts.max_negotiated {
            // Connections would also move to a version that becomes stable.
            let chosen = newest_stable(limit, &message.unstable.into());
            if newest_stable(limit, &facts.unstable) > chosen {
                facts.max_negotiated = chosen.or(Some(limit));
            }
        }
        facts
    }

    fn updated(mut self, release: &Release, schema: &Schema) -> Self {
        let valid = Set::from(schema.valid_versions.0);
        let flexible = schema.flexible_versions.0;
        if valid.within(flexible) != valid.iter().filter(|v| self.is_flexible(*v)).collect() {
            self.flexible_since = (!flexible.is_empty()).then_some(flexible.first);
        }
        for version in valid.iter() {
            self.update_header(schema, version, release.header_version(schema, version));
        }
        self.versions = self.versions.or(&valid);
        self.unstable = self.unstable.without(&valid).or(&release.unstable(schema));
        self.current = valid;
        self
    }

    fn update_header(&mut self, schema: &Schema, version: i16, theirs: Option<i16>) {
        // If the release does not name the header of a new version, it is that of the version before.
        let known = if self.versions.contains(version) { version } else { version - 1 };
        let ours = self.headers.iter().find(|(_, versions)| versions.contains(known));
        let Some(header) = theirs.or(ours.map(|(header, _)| *header)) else { return };
        let only = Set::from_iter([version]);
        let continues = ours.is_some_and(|(ours, _)| *ours == header);
        self.headers.values_mut().for_each(|versions| *versions = versions.without(&only));
        let standard = i16::from(schema.role == "request") + i16::from(self.is_flexible(version));
        if header != standard || continues {
            let versions = self.headers.entry(header).or_default();
            *versions = versions.or(&only);
        }
    }

    fn is_flexible(&self, version: i16) -> bool {
        self.flexible_since.is_some_and(|first| version >= first.into())
    }

    /// Returns the attribute that replaces the one of `message`.
    pub(crate) fn replacement(&self, message: &MessageSchema) -> String {
        let role = format!("{:?}", message.role);
        let key = Some(message.api_key.0).filter(|key| *key >= 0);
        self.attribute(&head(message.name(), key, &role))
    }

    /// Returns the attribute that starts with `head`, such as `message(Data, `. Comments before it name the facts that do not fit.
    pub(crate) fn attribute(&self, head: &str) -> String {
        let ranges = |set: &Set| -> Vec<String> {
            set.runs().iter().map(|(first, last)| format!("{first}..={last}")).collect()
        };
        let current = match &self.current {
            current if *current == self.versions => vec![],
            current if current.is_empty() => vec!["none".into()],
            current => ranges(current),
        };
        let headers = self.headers.iter().flat_map(|(header, versions)| {
            ranges(versions).into_iter().map(move |range| format!("{range} => {header}"))
        });
        let limit = self.max_negotiated.filter(|limit| self.versions.contains(limit + 1));
        let mut comments = String::new();
        let mut arguments = vec![];
        for (name, mut values) in [
            ("versions", ranges(&self.versions)),
            ("flexible", self.flexible_since.iter().map(|first| format!("{first}..")).collect()),
            ("current", current),
            ("unstable", ranges(&self.unstable)),
            ("header", headers.collect()),
            ("max_negotiated", limit.iter().map(i16::to_string).collect()),
        ] {
            arguments.extend(values.pop().map(|newest| format!("{name} = {newest}")));
            for value in values {
                comments += &format!(
                    "// The attribute has room for one range, so it lacks `{name} = {value}`.\n"
                );
            }
        }
        format!("{comments}#[{head}{})]", arguments.join(", "))
    }
}

/// Returns the start of the attribute for the message `name`, up to its versions.
pub(crate) fn head(name: &str, api_key: Option<i16>, role: &str) -> String {
    match (api_key, name.strip_suffix("Request")) {
        (Some(key), Some(api)) => format!("api({key}, {role}, response = super::{api}Response, "),
        (Some(key), None) => format!("api({key}, {role}, "),
        (None, _) => format!("message({role}, "),
    }
}

/// Returns the newest version up to `limit` that is not among the `unstable` ones.
fn newest_stable(limit: i16, unstable: &Set) -> Option<i16> {
    (0..=limit).rev().find(|version| !unstable.contains(*version))
}
