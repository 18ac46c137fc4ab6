//! The description of a field in a tree.

use crate::inspect::FieldName;
use crate::schema::StructSchema;
use core::fmt;

/// Prints the description of the field at `index`. For an array, adds the fields that identify an element in `version`.
pub(super) struct About {
    pub(super) of: &'static StructSchema,
    pub(super) index: u8,
    pub(super) version: i16,
}

impl fmt::Display for About {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.of.field_description(self.index))?;
        let array = self.of.row(self.index).filter(|row| row.is_array());
        let Some(of) = array.and_then(|row| self.of.child(row)) else { return Ok(()) };
        let mut key = of.fields().iter().zip(0..).filter_map(|(row, index)| {
            let exists =
                u8::try_from(self.version).is_ok_and(|version| row.versions().contains(version));
            (of.annotation(index).is_map_key && exists).then_some(FieldName { of, index })
        });
        let Some(first) = key.next() else { return Ok(()) };
        write!(f, " Keyed by {first}")?;
        key.try_for_each(|field| write!(f, " and {field}"))?;
        f.write_str(".")
    }
}
