//! Implements [`Debug`] for messages and structures, with their secrets masked.

use crate::api::secrets::SecretFinder;
use crate::message::{Array, FieldType, Records, TaggedFields, Uuid};
use crate::schema::FieldId;
use core::fmt::{self, Debug, Formatter};

/// Implements [`Debug`] for the structure in a definition.
macro_rules! implement_debug {
    (
        $(#$attribute:tt)*
        pub struct $name:ident<$a:lifetime> { $($(#$doc:tt)* pub $field:ident: $ty:ty = $spec:expr,)* }
    ) => {
        impl core::fmt::Debug for $name<'_> {
            // With `inline`, only programs that print the structure compile this.
            #[inline]
            fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                $crate::api::macros::debug::print(
                    f,
                    stringify!($name),
                    &[$((Self::$field.id(), stringify!($field), &self.$field)),*],
                    &self.unknown_tagged_fields,
                )
            }
        }

        impl $crate::api::macros::debug::Content for $name<'_> {}
    };
}

/// Prints a structure as `derive(Debug)` does, but with `***` for each secret. Each field has its id, name and value.
pub(crate) fn print(
    f: &mut Formatter<'_>,
    name: &str,
    fields: &[(FieldId, &str, &dyn Content)],
    unknown: &TaggedFields<'_>,
) -> fmt::Result {
    let mut out = f.debug_struct(name);
    let mut secrets = SecretFinder::new();
    for &(id, name, value) in fields {
        let name = name.strip_prefix("r#").unwrap_or(name);
        if secrets.masks(id, value) {
            out.field(name, &format_args!("***"));
        } else {
            out.field(name, &value);
        }
    }
    out.field("unknown_tagged_fields", unknown).finish()
}

/// The type of a field, whose value may be a secret.
pub(crate) trait Content: Debug {
    /// Returns the content of a string or of bytes, and an empty slice for other types.
    #[inline(always)]
    fn bytes(&self) -> &[u8] {
        &[]
    }
}

impl SecretFinder {
    /// Returns `true` if `value` has to be masked. Call this for the fields of a structure in their order.
    #[inline(always)]
    pub(super) fn masks(&mut self, field: FieldId, value: &(impl Content + ?Sized)) -> bool {
        // If a newer version replaces a name, one of the two fields is empty, and must not overrule the other.
        !value.bytes().is_empty() && self.find(field, value.bytes(), true)
    }
}

impl Content for bool {}
impl Content for i8 {}
impl Content for i16 {}
impl Content for u16 {}
impl Content for i32 {}
impl Content for i64 {}
impl Content for f64 {}
impl Content for Uuid {}
impl Content for Records<'_> {}
impl<'a, T: FieldType<'a> + Debug> Content for Array<'a, T> {}

impl Content for &str {
    #[inline(always)]
    fn bytes(&self) -> &[u8] {
        self.as_bytes()
    }
}

impl Content for &[u8] {
    #[inline(always)]
    fn bytes(&self) -> &[u8] {
        self
    }
}

impl<T: Content> Content for Option<T> {
    #[inline(always)]
    fn bytes(&self) -> &[u8] {
        self.as_ref().map_or(&[], T::bytes)
    }
}
