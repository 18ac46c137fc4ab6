//! Derives the arguments of `#[api]` and `#[latest]` from a release. Uses `release`, `kafka` and `set`.

use crate::kafka::Schema;
use crate::release::Release;
use crate::set::Set;
use kafka_codec::schema::MessageSchema;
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
        }
    }

    /// Returns the facts of the release for its versions, and ours for those that it has dropped.
    pub(crate) fn changed(release: &Release, schema: &Schema, message: &MessageSchema) -> Self {
        Self::removed(message).updated(release, schema)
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

    /// Returns the attribute that starts with `head`, such as `latest(`. Comments before it name the facts that do not fit.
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
        let mut comments = String::new();
        let mut arguments = vec![];
        for (name, mut values) in [
            ("versions", ranges(&self.versions)),
            ("flexible", self.flexible_since.iter().map(|first| format!("{first}..")).collect()),
            ("current", current),
            ("unstable", ranges(&self.unstable)),
            ("header", headers.collect()),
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
