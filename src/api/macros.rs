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
} }
