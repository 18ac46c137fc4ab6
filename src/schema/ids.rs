//! The ids of structures and fields.

use core::fmt;
use core::marker::PhantomData;

/// The id of a structure: a hash in the upper 24 bits. The lowest byte is 0. In the [`FieldId`]s of
/// the structure, it is the index of the field.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct StructId(u32);

impl StructId {
    /// Creates the id, an FNV-1a hash, from the module path and the name of the definition.
    #[doc(hidden)]
    pub const fn new(path: &str, name: &str) -> Self {
        const fn add(mut hash: u32, text: &[u8]) -> u32 {
            let mut rest = text;
            while let [byte, tail @ ..] = rest {
                hash = (hash ^ *byte as u32).wrapping_mul(0x0100_0193);
                rest = tail;
            }
            hash
        }
        let hash = add(add(0x811c_9dc5, path.as_bytes()), name.as_bytes());
        let folded = (hash ^ hash >> 24) << 8;
        Self(if folded == 0 { 0x100 } else { folded })
    }

    /// Returns the id of the structure's field at `index`.
    #[inline(always)]
    pub const fn field(self, index: u8) -> FieldId {
        FieldId(self.0 | index as u32)
    }
}

impl fmt::Debug for StructId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StructId({:06x})", self.0 >> 8)
    }
}

/// The id of a field, without its type. It may change if the definition of the structure changes.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct FieldId(u32);

impl FieldId {
    /// The id that stands for the message itself, or for bytes that do not belong to a field.
    pub const NONE: Self = Self(0);

    /// The index that stands for the tagged fields as a whole, or for an unknown tagged field.
    pub const UNKNOWN: u8 = u8::MAX;

    #[inline(always)]
    pub(crate) const fn bits(self) -> u32 {
        self.0
    }

    pub(crate) const fn of_bits(bits: u32) -> Self {
        Self(bits)
    }

    /// Returns the id of the structure that the field belongs to.
    pub const fn structure(self) -> StructId {
        StructId(self.0 & !0xff)
    }

    /// Returns the index of the field in its structure, or [`FieldId::UNKNOWN`].
    pub const fn index(self) -> u8 {
        self.0 as u8
    }

    /// Returns `true` if `fields` contain this one. Unlike `contains`, this works at compile time.
    pub(crate) const fn is_among(self, mut fields: &[Self]) -> bool {
        while let [first, rest @ ..] = fields {
            if first.bits() == self.bits() {
                return true;
            }
            fields = rest;
        }
        false
    }

    /// Returns `true` if this field is defined directly after `other`.
    pub(crate) const fn follows(self, other: Self) -> bool {
        self.bits() == other.bits() + 1
    }
}

impl fmt::Debug for FieldId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FieldId({:06x}.{})", self.0 >> 8, self.index())
    }
}

/// The id of a field whose value, or whose array elements, are of type `T`.
///
/// The constants of this type work as patterns: `EventKind::I32(PartitionData::leader_id, id)`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Field<T>(FieldId, PhantomData<T>);

impl<T> fmt::Debug for Field<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T> Field<T> {
    /// Adds a type to the id of a field.
    #[inline(always)]
    pub(crate) const fn new(id: FieldId) -> Self {
        Self(id, PhantomData)
    }

    /// Only for the definition macros: nothing checks that `T` is the type of the field.
    #[doc(hidden)]
    pub const fn __new(structure: StructId, index: u8) -> Self {
        Self(structure.field(index), PhantomData)
    }

    /// Returns the id without the type.
    #[inline(always)]
    pub const fn id(&self) -> FieldId {
        self.0
    }
}

impl<T> From<Field<T>> for FieldId {
    #[inline(always)]
    fn from(field: Field<T>) -> Self {
        field.0
    }
}

impl<T> PartialEq<Field<T>> for FieldId {
    #[inline(always)]
    fn eq(&self, handle: &Field<T>) -> bool {
        *self == handle.0
    }
}

/// The `T` in the [`Field<T>`](Field) of fields that are structures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Nested;
