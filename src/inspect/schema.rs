//! The schema of a message as JSON, in the format of Kafka's schema files.

use super::json::escaped;
use super::{FieldName, MessageSchema, Role};
use crate::schema::{ApiKey, DefaultValue, FieldSchema, Kind, StructSchema, Versions};
use core::fmt::{self, Write};

/// Prints the schema of all versions of a message as JSON. The values of `about` are this crate's own
/// descriptions.
///
/// The keys and their order are those of Kafka's schema files. Structures that are used more than once are in
/// `commonStructs`.
///
/// With the feature `descriptions`, Kafka's messages also have `listeners`, `mapKey` and `entityType`. Their values are
/// those of Kafka 4.4, or those of Kafka 3.9 for the APIs and fields that 4.4 has removed.
#[derive(Clone, Copy, Debug)]
pub struct Schema<'a> {
    message: &'a MessageSchema,
}

impl<'a> Schema<'a> {
    /// Returns the schema of this message.
    pub const fn new(message: &'a MessageSchema) -> Self {
        Self { message }
    }
}

impl fmt::Display for Schema<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = self.message;
        let (key, role) = match message.role {
            Role::Request => (Some(message.api_key), "request"),
            Role::Response => (Some(message.api_key), "response"),
            Role::Header => (None, "header"),
            Role::Data => (None, "data"),
        };
        writeln!(f, "{{")?;
        if let Some(key) = key.filter(|key| *key != ApiKey::NONE) {
            writeln!(f, "  \"apiKey\": {},", key.0)?;
        }
        writeln!(f, "  \"type\": \"{role}\",")?;
        if let [first, others @ ..] = message.body.listeners() {
            write!(f, "  \"listeners\": [\"{first}\"")?;
            others.iter().try_for_each(|listener| write!(f, ", \"{listener}\""))?;
            f.write_str("],\n")?;
        }
        writeln!(f, "  \"name\": \"{}\",", message.name())?;
        writeln!(f, "  \"validVersions\": \"{}\",", message.versions)?;
        let flexible = match message.flexible_since {
            u8::MAX => Versions::NONE,
            first => Versions { first, last: u8::MAX },
        };
        writeln!(f, "  \"flexibleVersions\": \"{flexible}\",")?;
        let about = message.body.description();
        write!(f, "  \"about\": \"")?;
        escaped(about, f)?;
        f.write_str("\",\n")?;
        let mut printer = Printer { root: message.body, f };
        printer.fields(message.body, 2)?;
        printer.common()?;
        f.write_str("\n}\n")
    }
}

struct Printer<'p, 'f> {
    root: &'static StructSchema,
    f: &'p mut fmt::Formatter<'f>,
}

impl Printer<'_, '_> {
    /// Prints the fields of a structure and of the structures in it. The recursion is as deep as the schema.
    fn fields(&mut self, of: &'static StructSchema, indent: usize) -> fmt::Result {
        let (outer, inner) = (indent, indent + 2);
        if of.fields().is_empty() {
            return write!(self.f, "{:outer$}\"fields\": []", "");
        }
        let mut before = "[\n";
        write!(self.f, "{:outer$}\"fields\": ", "")?;
        for (row, index) in of.fields().iter().zip(0..) {
            write!(self.f, "{before}{:inner$}{{ ", "")?;
            self.field(of, row, index)?;
            let about = of.field_description(index);
            write!(self.f, ",\n{:inner$}  \"about\": \"", "")?;
            escaped(about, self.f)?;
            self.f.write_char('"')?;
            match of.child(row) {
                Some(child) if !self.is_common(child) => {
                    self.f.write_str(",\n")?;
                    self.fields(child, inner + 2)?;
                }
                _ => {}
            }
            self.f.write_str(" }")?;
            before = ",\n";
        }
        write!(self.f, "\n{:outer$}]", "")
    }

    fn field(&mut self, of: &'static StructSchema, row: &FieldSchema, index: u8) -> fmt::Result {
        let f = &mut *self.f;
        write!(f, "\"name\": \"{}\", \"type\": \"", FieldName { of, index })?;
        f.write_str(if row.is_array() { "[]" } else { "" })?;
        f.write_str(of.child(row).map_or(row.kind().name(), StructSchema::name))?;
        write!(f, "\", \"versions\": \"{}\"", row.versions())?;
        if !row.nullable().is_empty() {
            write!(f, ", \"nullableVersions\": \"{}\"", row.nullable())?;
        }
        if let Some(tag) = row.tag() {
            write!(f, ", \"tag\": {tag}, \"taggedVersions\": \"{}\"", row.versions())?;
        }
        if row.is_classic() {
            f.write_str(", \"flexibleVersions\": \"none\"")?;
        }
        match row.kind() {
            _ if row.default() == DefaultValue::ZERO => {}
            _ if row.default().is_null() => f.write_str(", \"default\": \"null\"")?,
            Kind::Bool => f.write_str(", \"default\": \"true\"")?,
            kind => write!(f, ", \"default\": \"{}\"", row.default().as_i64(kind))?,
        }
        let annotation = of.annotation(index);
        if annotation.is_map_key {
            f.write_str(", \"mapKey\": true")?;
        }
        if let Some(entity) = annotation.entity {
            write!(f, ", \"entityType\": \"{}\"", entity.name())?;
        }
        f.write_str(if row.is_ignorable() { ", \"ignorable\": true" } else { "" })
    }

    /// Prints the structures that are used more than once.
    fn common(&mut self) -> fmt::Result {
        let mut before = ",\n  \"commonStructs\": [\n";
        let mut number = 0;
        while let Some(of) = self.nth(number) {
            number += 1;
            if !self.is_common(of) || self.first(of) != Some(number - 1) {
                continue;
            }
            let versions = self.versions_of(of);
            write!(self.f, "{before}    {{ \"name\": \"{}\", ", of.name())?;
            writeln!(self.f, "\"versions\": \"{versions}\",")?;
            self.f.write_str("      \"about\": \"")?;
            escaped(of.description(), self.f)?;
            self.f.write_str("\",\n")?;
            self.fields(of, 6)?;
            self.f.write_str(" }")?;
            before = ",\n";
        }
        self.f.write_str(if number > 0 && before == ",\n" { "\n  ]" } else { "" })
    }

    fn is_common(&self, of: &StructSchema) -> bool {
        let mut uses = 0;
        each_use(self.root, &mut |used, _| uses += u32::from(used.id() == of.id()));
        uses > 1
    }

    /// Returns the structure in the field with the number `number`. The fields that contain a structure are
    /// numbered from 0, in the order in which [`each_use`] visits them.
    fn nth(&self, number: usize) -> Option<&'static StructSchema> {
        let (mut count, mut found) = (0, None);
        each_use(self.root, &mut |used, _| {
            if count == number {
                found = Some(used);
            }
            count += 1;
        });
        found
    }

    /// Returns the number of the first field that contains this structure. [`nth`](Self::nth) says how the
    /// fields are numbered.
    fn first(&self, of: &StructSchema) -> Option<usize> {
        let (mut count, mut found) = (0, None);
        each_use(self.root, &mut |used, _| {
            if used.id() == of.id() {
                found.get_or_insert(count);
            }
            count += 1;
        });
        found
    }

    /// Returns the versions in which a structure is used.
    fn versions_of(&self, of: &StructSchema) -> Versions {
        let mut all = Versions::NONE;
        each_use(self.root, &mut |used, row| {
            if used.id() == of.id() {
                let Versions { first, last } = row.versions();
                all = Versions { first: first.min(all.first), last: last.max(all.last) };
            }
        });
        all
    }
}

/// Calls `visit` for each field that contains a structure, in `of` and in all structures nested in it. The
/// arguments are the contained structure and the schema of the field. The recursion is as deep as the schema.
fn each_use(of: &'static StructSchema, visit: &mut dyn FnMut(&'static StructSchema, &FieldSchema)) {
    for row in of.fields() {
        if let Some(child) = of.child(row) {
            visit(child, row);
            each_use(child, visit);
        }
    }
}
