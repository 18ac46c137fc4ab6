//! Compares the fields of a structure.

use super::Check;
use super::advice::{Advice, original_name};
use super::annotations::printed_fields;
use crate::kafka::{Field as Theirs, Schema};
use crate::set::Set;
use kafka_codec::schema::{FieldSchema as Ours, Kind, MessageSchema, StructSchema, Versions};

/// The name of a field, and the versions that have it.
type Place = (&'static str, Set);

/// A field of ours that exists in some of the versions.
struct Row {
    index: u8,
    name: &'static str,
    field: &'static Ours,
    versions: Set,
}

/// Removes and returns the rows for the field that Kafka calls `name` in `versions`: a field and its successors.
fn take_rows(rows: &mut Vec<Row>, name: &str, versions: &Set) -> Vec<Row> {
    let is_named = |ours: &str| ours == name || camel_case(ours) == name;
    let mut found: Vec<Row> = rows
        .extract_if(.., |row| {
            (is_named(row.name) || is_named(original_name(row.name, row.field)))
                && !row.versions.and(versions).is_empty()
        })
        .collect();
    found.sort_by_key(|row| row.field.versions().first);
    found
}

impl<'r> Check<'r> {
    /// Compares the fields of a structure, and those of the structures in it, in all versions that have
    /// the structure.
    pub(super) fn fields(
        &mut self,
        place: &str,
        schema: &'r Schema,
        theirs: &'r [Theirs],
        message: &'static MessageSchema,
        of: &'static StructSchema,
        all: &Set,
    ) {
        let mut rows: Vec<Row> = (0..)
            .zip(of.fields())
            .filter_map(|(index, field)| {
                let versions = all.within(field.versions());
                (!versions.is_empty()).then_some(Row {
                    index,
                    name: of.field_name(index)?,
                    field,
                    versions,
                })
            })
            .collect();
        let ours: Vec<Place> = rows.iter().map(|row| (row.name, row.versions.clone())).collect();
        let printed = printed_fields(message, of);
        let advice = Advice { schema, message, of };
        let mut order = vec![];
        let mut previous: Option<String> = None;
        for field in theirs {
            let versions = all.within(field.versions.0);
            if versions.is_empty() {
                continue;
            }
            self.result.fields += 1;
            let name = self.name(&format!("{place}.{}", lower_first(&field.name)));
            let name = name.rsplit('.').next().unwrap_or("");
            let found = take_rows(&mut rows, name, &versions);
            let Some(newest) = found.last() else {
                let place = format!("{place}.{}", field.name);
                let text = advice.add(field, previous.as_deref());
                self.report_new(&place, "versions", versions.show(Some(all)), text);
                previous = Some(advice.name(field));
                continue;
            };
            previous = Some(newest.name.into());
            let mut remaining = versions;
            for row in &found {
                let is_newest = row.index == newest.index;
                let versions =
                    if is_newest { remaining.clone() } else { remaining.and(&row.versions) };
                remaining = remaining.without(&versions);
                order.push((row.name, versions.clone()));
                let place = format!("{place}.{}", row.name);
                self.field_versions(&place, &advice, &versions, row, all);
                let common = versions.and(&row.versions);
                let count = self.result.differences.len();
                self.field(&place, schema, field, message, row.field, of.child(row.field), &common);
                // A field with a successor keeps its default, since its type may not have the new one.
                if is_newest {
                    if let Some(successor) = advice.succeed(row.name, field, row.field, &common) {
                        self.advise(count, Some(successor.text));
                        previous = Some(successor.name);
                    }
                    self.same(&place, "default", their_default(field), our_default(row.field));
                }
                self.annotation(&place, field, &printed[usize::from(row.index)]);
                // Kafka does not mark all topics.
                if field.entity_type == "topicName" {
                    self.same(&place, "topic", true, of.has_topics(row.name));
                }
                if let Some(child) = of.child(row.field) {
                    self.fields(&place, schema, schema.fields_of(field), message, child, &common);
                }
            }
        }
        for row in &rows {
            self.field_versions(
                &format!("{place}.{}", row.name),
                &advice,
                &Set::default(),
                row,
                all,
            );
        }
        self.order(place, &order, &ours, all);
    }

    /// Compares the versions that have a field.
    fn field_versions(
        &mut self,
        place: &str,
        advice: &Advice<'_>,
        theirs: &Set,
        row: &Row,
        all: &Set,
    ) {
        let count = self.result.differences.len();
        self.same_set(place, "versions", theirs, &row.versions, all);
        let last = theirs.iter().last().filter(|last| row.versions.contains(last + 1));
        let last = last.and_then(|last| u8::try_from(last).ok());
        self.advise(count, last.map(|last| advice.end(row.name, row.field, last)));
    }

    /// Compares the order of the fields that both have. Reports the first version that differs.
    fn order(&mut self, place: &str, theirs: &[Place], ours: &[Place], all: &Set) {
        let at = |of: &[Place], other: &[Place], version| -> Vec<&'static str> {
            let has = |name: &str| other.iter().any(|(n, set)| *n == name && set.contains(version));
            let of = of.iter().filter(|(name, set)| set.contains(version) && has(name));
            of.map(|(name, _)| *name).collect()
        };
        for version in all.iter() {
            let (theirs, ours) = (at(theirs, ours, version), at(ours, theirs, version));
            if theirs != ours {
                let place = format!("{place} v{version}");
                return self.report(&place, "order", theirs.join(", "), ours.join(", "));
            }
        }
    }

    #[expect(
        clippy::too_many_arguments,
        reason = "both sides of the comparison, each with its context"
    )]
    fn field(
        &mut self,
        place: &str,
        schema: &Schema,
        theirs: &Theirs,
        message: &MessageSchema,
        ours: &Ours,
        child: Option<&StructSchema>,
        all: &Set,
    ) {
        let name = child.map_or(ours.kind().name(), StructSchema::name);
        let of = if ours.is_array() { format!("[]{name}") } else { name.to_owned() };
        self.same(place, "type", theirs.of.clone(), of);

        let nullable = (all.within(theirs.nullable_versions.0), all.within(ours.nullable()));
        self.same_set(place, "nullable", &nullable.0, &nullable.1, all);

        let tagged = all.within(theirs.tagged_versions.0);
        let ours_tagged = if ours.tag().is_some() { all.clone() } else { Set::default() };
        self.same_set(place, "tagged", &tagged, &ours_tagged, all);
        let tag = theirs.tag.as_ref().filter(|_| !tagged.is_empty());
        let show = |tag: Option<String>| tag.unwrap_or("none".into());
        let tags = (tag.map(|tag| tag.text()), ours.tag().map(|tag| tag.to_string()));
        self.same(place, "tag", show(tags.0), show(tags.1));

        let flexible = Versions { first: message.flexible_since, last: u8::MAX };
        let flexible = all.within(schema.flexible_versions.0).and(&all.within(flexible));
        let compact =
            theirs.flexible_versions.map_or(flexible.clone(), |own| flexible.within(own.0));
        let ours_compact = if ours.is_classic() { Set::default() } else { flexible };
        self.same_set(place, "flexible", &compact, &ours_compact, all);

        self.same(place, "ignorable", theirs.is_ignorable(), ours.is_ignorable());
    }
}

/// Returns the default value in the Java classes.
fn their_default(field: &Theirs) -> String {
    let text = field.default.as_ref().map(|default| default.text()).unwrap_or_default();
    match (text.as_str(), field.of.as_str()) {
        // If the schema has no default, the generator uses that of the Java type.
        ("", "records") => "null".into(),
        ("", "bool") => "false".into(),
        ("", "int8" | "int16" | "uint16" | "int32" | "uint32" | "int64" | "float64") => "0".into(),
        ("", _) => "empty".into(),
        (_, "bool") => text.to_lowercase(),
        (_, "float64") => text.parse::<f64>().map_or(text, |number| number.to_string()),
        _ => match text.strip_prefix("0x").map(|digits| i64::from_str_radix(digits, 16)) {
            Some(Ok(number)) => number.to_string(),
            _ => text,
        },
    }
}

fn our_default(field: &Ours) -> String {
    let default = field.default();
    match field.kind() {
        _ if default.is_null() => "null".into(),
        _ if field.is_array() => "empty".into(),
        Kind::Str | Kind::Bytes | Kind::Records | Kind::Struct | Kind::Uuid => "empty".into(),
        Kind::Bool => (default.as_i64(Kind::Bool) != 0).to_string(),
        kind => default.as_i64(kind).to_string(),
    }
}

/// Converts `throttle_time_ms` to `throttleTimeMs`.
///
/// The first letter is not compared, since Java always makes it lowercase. Three fields of the
/// schema files start with a lowercase letter (isKRaftController, timeoutMs, validateOnly), which
/// has no effect.
fn camel_case(name: &str) -> String {
    let (first, rest) = name.split_once('_').unwrap_or((name, ""));
    let capital = |word: &str| {
        let mut letters = word.chars();
        let first = letters.next().map(|letter| letter.to_ascii_uppercase());
        first.into_iter().chain(letters).collect::<String>()
    };
    rest.split('_').map(capital).fold(first.to_owned(), |name, word| name + &word)
}

fn lower_first(name: &str) -> String {
    let mut letters = name.chars();
    let first = letters.next().map(|letter| letter.to_ascii_lowercase());
    first.into_iter().chain(letters).collect()
}
