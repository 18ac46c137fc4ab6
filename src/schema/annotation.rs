//! The properties of a field that Kafka's schema files state, but that do not affect the encoding.

/// The `mapKey` and `entityType` of a field. Only builds with the features `inspect` and `descriptions` store them.
#[derive(Clone, Copy)]
#[cfg_attr(not(feature = "inspect"), allow(dead_code, reason = "only `inspect` reads the fields"))]
pub struct Annotation {
    /// `true` if the field is part of the key that identifies its structure in an array.
    pub(crate) is_map_key: bool,
    /// The kind of thing that the value names.
    pub(crate) entity: Option<Entity>,
}

impl Annotation {
    /// The annotation of a field that has neither property.
    pub(crate) const NONE: Self = Self { is_map_key: false, entity: None };
}

/// A kind of thing that a field can name.
#[derive(Clone, Copy)]
pub(crate) enum Entity {
    BrokerId,
    GroupId,
    ProducerId,
    TopicName,
    TransactionalId,
}

#[cfg(feature = "inspect")]
impl Entity {
    /// Returns the value of `entityType` in Kafka's schema files.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::BrokerId => "brokerId",
            Self::GroupId => "groupId",
            Self::ProducerId => "producerId",
            Self::TopicName => "topicName",
            Self::TransactionalId => "transactionalId",
        }
    }
}
