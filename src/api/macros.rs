//! Extends `message!` and `structure!` for the definitions in [`api`](super), where these macros shadow the public ones.
//!
//! The public macros cannot add the same: programs may implement `defmt::Format` for their own structures, and may
//! write versions and defaults as any constant expression, which no macro can turn into text.

// `docs` adds versions and defaults to the documentation, `debug` implements `Debug`, and `format` `defmt::Format`.

#[macro_use]
pub(super) mod debug;
#[cfg(doc)]
#[macro_use]
mod docs;
#[cfg(feature = "defmt")]
#[macro_use]
pub(super) mod format;

macro_rules! message { ($($definition:tt)*) => { define!(message, $($definition)*); } }

macro_rules! structure { ($($definition:tt)*) => { define!(structure, $($definition)*); } }

/// Passes a definition to the public macro `$public`, and generates the additions.
macro_rules! define { ($public:ident, $($definition:tt)*) => {
    #[cfg(not(doc))]
    $crate::$public! { #[derives_debug(false)] $($definition)* }
    // Only rustdoc expands this, so the generated text is not among the descriptions of any program.
    #[cfg(doc)]
    documented! { $public, $($definition)* }
    implement_debug! { $($definition)* }
    #[cfg(feature = "defmt")]
    implement_format! { $($definition)* }
    #[cfg(all(test, feature = "all-apis", feature = "names", feature = "std"))]
    implement_kept! { $($definition)* }
} }

/// Declares a capture with all fields of a structure, and its comparison with the struct.
#[cfg(all(test, feature = "all-apis", feature = "names", feature = "std"))]
macro_rules! implement_kept { (
    $(#[$attribute:meta])*
    pub struct $name:ident<$a:lifetime> {
        $( $(#[doc = $doc:expr])* pub $field:ident: $ty:ty = $spec:expr ),* $(,)?
    }
) => {
    #[allow(non_camel_case_types, unused, unused_lifetimes, unreachable_pub, reason = "types are named like their fields")]
    const _: () = {
        use $crate::api::tests::kept::Kept;

        $( type $field<$a> = $ty; )*
        $crate::capture! { pub struct All: $name { $( $field: <$field<'static> as Kept>::Container, )* } }

        impl Kept for $name<'_> {
            type Container = All;

            fn equals(&self, kept: &All) -> bool {
                true $( && Kept::equals(&self.$field, &kept.$field) )*
            }
        }
    };
} }
