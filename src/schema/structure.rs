//! The schema of a structure: its fields, and the structures that they contain.

use super::{Annotation, FieldId, FieldSchema, StructId};

/// The schema of a structure: its id, its fields, and the structures that the fields contain.
pub struct StructSchema {
    pub(crate) id: StructId,
    pub(crate) fields: &'static [FieldSchema],
    pub(crate) children: &'static [&'static StructSchema],
    /// The name of the structure and the names of its fields, separated by spaces.
    #[cfg(feature = "names")]
    pub(crate) names: &'static str,
    /// The descriptions of the structure and of its fields.
    #[cfg(feature = "descriptions")]
    pub(crate) descriptions: &'static [&'static str],
    /// The annotations of the fields.
    #[cfg(all(feature = "descriptions", feature = "inspect"))]
    pub(crate) annotations: &'static [Annotation],
    /// The listeners that serve the request whose body this is.
    #[cfg(all(feature = "descriptions", feature = "inspect"))]
    pub(crate) listeners: &'static [&'static str],
}

impl StructSchema {
    /// A structure without a name or fields.
    pub(crate) const EMPTY: Self = Self {
        id: StructId::new("", ""),
        fields: &[],
        children: &[],
        #[cfg(feature = "names")]
        names: "",
        #[cfg(feature = "descriptions")]
        descriptions: &[],
        #[cfg(all(feature = "descriptions", feature = "inspect"))]
        annotations: &[],
        #[cfg(all(feature = "descriptions", feature = "inspect"))]
        listeners: &[],
    };

    /// Returns a schema with the same id and these fields, without names or children.
    pub(crate) const fn with_fields(&self, fields: &'static [FieldSchema]) -> Self {
        Self { id: self.id, fields, ..Self::EMPTY }
    }

    /// Returns the id of the structure.
    pub const fn id(&self) -> StructId {
        self.id
    }

    /// Returns the fields, in schema order.
    pub const fn fields(&self) -> &'static [FieldSchema] {
        self.fields
    }

    /// Returns the schema of the field at `index`.
    #[inline(always)]
    pub(crate) fn row(&self, index: u8) -> Option<&'static FieldSchema> {
        self.fields.get(usize::from(index))
    }

    /// Returns the schema of the structure that `field` contains, as its value or as array
    /// elements. Returns `None` if `field` contains no structures.
    #[inline(always)]
    pub fn child(&self, field: &FieldSchema) -> Option<&'static StructSchema> {
        self.children.get(usize::from(field.child()?)).copied()
    }

    /// Returns the schema of the structure that `field` contains. Unlike [`child`](Self::child),
    /// this also works at compile time.
    pub(crate) const fn const_child(&self, field: &FieldSchema) -> Option<&'static StructSchema> {
        let Some(mut index) = field.child() else { return None };
        let mut rest = self.children;
        while let [child, tail @ ..] = rest {
            if index == 0 {
                return Some(child);
            }
            index -= 1;
            rest = tail;
        }
        None
    }

    /// Returns the tags that the structure defines, with one bit for each.
    pub(crate) const fn tags(&self) -> u32 {
        let (mut tags, mut rest) = (0, self.fields);
        while let [row, tail @ ..] = rest {
            if let Some(tag) = row.tag() {
                tags |= 1 << tag;
            }
            rest = tail;
        }
        tags
    }

    /// Returns the tagged field with this tag, and its index.
    #[inline]
    pub(crate) fn tagged(&self, tag: u32) -> Option<(u8, &'static FieldSchema)> {
        let index = self.fields.iter().position(|row| row.has_tag(tag))?;
        Some((index as u8, self.fields.get(index)?))
    }

    /// Returns the id of the field at `index`.
    #[inline]
    pub const fn field_id(&self, index: u8) -> FieldId {
        self.id.field(index)
    }

    /// Returns how deep structures are nested in this one, or 0 if no field contains a structure.
    pub const fn depth(&self) -> usize {
        let (mut deepest, mut children) = (0, self.children);
        while let [child, rest @ ..] = children {
            let depth = 1 + child.depth();
            if depth > deepest {
                deepest = depth;
            }
            children = rest;
        }
        deepest
    }
}

#[cfg(feature = "names")]
impl StructSchema {
    /// Returns the name of the structure.
    pub fn name(&self) -> &'static str {
        self.names.split(' ').next().unwrap_or("")
    }

    /// Returns the name of the field at `index`, in snake_case as in its definition.
    pub fn field_name(&self, index: u8) -> Option<&'static str> {
        let name = self.names.split(' ').nth(1 + usize::from(index))?;
        Some(name.strip_prefix("r#").unwrap_or(name))
    }

    /// Returns the field with this name in snake_case, and its index.
    pub fn field_by_name(&self, name: &str) -> Option<(u8, &'static FieldSchema)> {
        let index = self
            .names
            .split(' ')
            .skip(1)
            .position(|n| n.strip_prefix("r#").unwrap_or(n) == name)?;
        Some((u8::try_from(index).ok()?, self.fields.get(index)?))
    }

    /// Returns `true` if the field with this name contains names or ids of topics. The names of config and ACL resources and
    /// patterns do not count, although they can stand for topics.
    pub fn has_topics(&self, field: &str) -> bool {
        match field {
            "name" => self.name().contains("Topic") && !self.name().contains("Config"),
            "topic" | "topic_id" | "topic_name" => true,
            "topics" | "topic_names" | "subscribed_topic_names" => true,
            // In the topologies of Kafka Streams.
            "source_topics" | "sink_topic" | "repartition_sink_topics" => true,
            _ => false,
        }
    }

    /// Finds a field of this structure or of the structures inside of it. Returns the structure
    /// that has the field, and the index of the field in it.
    pub fn find(&'static self, field: FieldId) -> Option<(&'static StructSchema, u8)> {
        if field.structure() == self.id {
            return Some((self, field.index()));
        }
        self.children.iter().find_map(|child| child.find(field))
    }
}

/// The descriptions are empty without the feature `descriptions`.
#[cfg(feature = "names")]
impl StructSchema {
    /// Returns the description of the structure.
    pub fn description(&self) -> &'static str {
        self.descriptions().first().map_or("", |text| text.trim())
    }

    /// Returns the description of the field at `index`.
    pub fn field_description(&self, index: u8) -> &'static str {
        self.descriptions().get(1 + usize::from(index)).map_or("", |text| text.trim())
    }

    #[cfg(feature = "descriptions")]
    const fn descriptions(&self) -> &'static [&'static str] {
        self.descriptions
    }

    #[cfg(not(feature = "descriptions"))]
    const fn descriptions(&self) -> &'static [&'static str] {
        &[]
    }
}

#[cfg(all(feature = "descriptions", feature = "inspect"))]
impl StructSchema {
    /// Sets the annotations of the fields.
    pub(crate) const fn with_annotations(self, annotations: &'static [Annotation]) -> Self {
        Self { annotations, ..self }
    }

    /// Sets the listeners that serve a request.
    pub(crate) const fn with_listeners(self, listeners: &'static [&'static str]) -> Self {
        Self { listeners, ..self }
    }

    /// Returns the annotation of the field at `index`.
    pub(crate) fn annotation(&self, index: u8) -> Annotation {
        self.annotations.get(usize::from(index)).copied().unwrap_or(Annotation::NONE)
    }

    /// Returns the listeners that serve a request in Kafka 4.4, or in Kafka 3.9 if 4.4 has removed the API.
    pub(crate) const fn listeners(&self) -> &'static [&'static str] {
        self.listeners
    }
}

// Other builds drop the annotations and listeners at compile time, so they take no flash.
#[cfg(not(all(feature = "descriptions", feature = "inspect")))]
impl StructSchema {
    pub(crate) const fn with_annotations(self, _: &[Annotation]) -> Self {
        self
    }

    pub(crate) const fn with_listeners(self, _: &[&str]) -> Self {
        self
    }

    #[cfg(feature = "inspect")]
    pub(crate) const fn annotation(&self, _: u8) -> Annotation {
        Annotation::NONE
    }

    #[cfg(feature = "inspect")]
    pub(crate) const fn listeners(&self) -> &'static [&'static str] {
        &[]
    }
}
