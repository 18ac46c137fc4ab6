// A crate before and after a change, with which `tools/released/api` tests itself. It has to report each name that
// begins with `breaks_`, and none that begins with `keeps_`.
#![allow(warnings, reason = "the items exist only to be listed")]

macro_rules! changes {
    ($($name:ident: { $($before:item)* } => { $($after:item)* })*) => {$(
        #[cfg(not(after))]
        pub mod $name { $($before)* }
        #[cfg(after)]
        pub mod $name { $($after)* }
    )*};
}

mod private {
    pub trait Sealed {}
}

changes! {
    breaks_removed: { pub fn f() {} } => {}
    breaks_hidden: { pub fn f() {} } => { #[doc(hidden)] pub fn f() {} }
    breaks_argument: { pub fn f(a: u32) {} } => { pub fn f(a: u64) {} }
    breaks_result: { pub fn f() -> u32 { 0 } } => { pub fn f() -> i32 { 0 } }
    breaks_const: { pub const fn f() {} } => { pub fn f() {} }
    breaks_constant: { pub const C: u8 = 0; } => { pub const C: u16 = 0; }
    breaks_field_type: { pub struct S { pub a: u32 } } => { pub struct S { pub a: u64 } }
    breaks_new_field: { pub struct S { pub a: u8 } } => { pub struct S { pub a: u8, pub b: u8 } }
    breaks_private_field: { pub struct S { pub a: u8 } } => { pub struct S { pub a: u8, b: u8 } }
    breaks_tuple: { pub struct S(pub u8); } => { pub struct S(pub u8, pub u8); }
    breaks_tuple_field: { pub struct S(pub u8, u8); } => { pub struct S(pub u16, u8); }
    breaks_new_variant: { pub enum E { A } } => { pub enum E { A, B } }
    breaks_hidden_variant: { pub enum E { A } } => { pub enum E { A, #[doc(hidden)] B } }
    breaks_order: { pub enum E { A, B } } => { pub enum E { B, A } }
    breaks_variant_field: { #[non_exhaustive] pub enum E { A { a: u8 } } }
        => { #[non_exhaustive] pub enum E { A { a: u8, b: u8 } } }
    breaks_exhaustive: { pub enum E { A } } => { #[non_exhaustive] pub enum E { A } }
    breaks_derive: { #[derive(Clone)] pub struct S; } => { pub struct S; }
    breaks_send: { pub struct S(u8); } => { pub struct S(*const u8); }
    breaks_bound: { pub struct S<T>(T); impl<T> S<T> { pub fn f() {} } }
        => { pub struct S<T>(T); impl<T: Copy> S<T> { pub fn f() {} } }
    breaks_required: { pub trait T: Sized {} } => { pub trait T: Sized { fn f(&self); } }
    breaks_default: { pub trait T { fn f(&self) {} } } => { pub trait T { fn f(&self); } }
    breaks_dyn: { pub trait T {} } => { pub trait T { fn f<A>(&self) {} } }

    keeps_new_function: { pub struct S; } => { pub struct S; impl S { pub fn f() {} } }
    keeps_argument_name: { pub fn f(a: u8) {} } => { pub fn f(b: u8) {} }
    keeps_const: { pub fn f() {} } => { pub const fn f() {} }
    keeps_private_field: { pub struct S { a: u8 } } => { pub struct S { a: u16, pub b: u8 } }
    keeps_private_tuple: { pub struct S(u8, u8); } => { pub struct S { a: u8 } }
    keeps_derived_bound: { pub struct S(u8); impl Clone for S where u8: Clone { fn clone(&self) -> S { S(0) } } }
        => { pub struct S(u16); impl Clone for S where u16: Clone { fn clone(&self) -> S { S(0) } } }
    keeps_open_enum: { #[non_exhaustive] pub enum E { A } } => { #[non_exhaustive] pub enum E { A, B } }
    keeps_send: { pub struct S(*const u8); } => { pub struct S(u8); }
    keeps_provided: { pub trait T {} } => { pub trait T { fn f(&self) {} } }
    keeps_sealed: { pub trait T: crate::private::Sealed {} }
        => { pub trait T: crate::private::Sealed { fn f(&self); } }
    keeps_moved: { pub struct S; } => { mod inner { pub struct S; } pub use inner::S; }
}
