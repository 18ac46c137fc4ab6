//! Generates the two structs of a definition with late fields.

/// Defines a structure in which some fields are `late` instead of `pub`.
#[doc(hidden)]
#[macro_export]
macro_rules! __late_structure {
    (
        $(#[doc = $doc:expr])*
        $(#[listeners $listeners:tt])?
        pub struct $name:ident<$a:lifetime> {
            $( $(#[doc = $field_doc:expr])* $(pub $member:ident)? $(late $late:ident)?: $ty:ty =
                $form:ident $versions:tt $(.$rule:ident $value:tt)* ),* $(,)?
        }
    ) => {
        $(#[doc = $doc])*
        #[derive(Clone, Copy)]
        pub struct $name<$a> {
            $( $(#[doc = $field_doc])* $(pub $member)? $(#[cfg(false)] $late)?: $ty, )*
            /// The fields that this struct has no member for: unknown tagged fields, and the late fields that
            /// [`all`](Self::all) reads. Encoding writes them again, and replacing this value discards them.
            pub unknown_tagged_fields: $crate::TaggedFields<$a>,
        }

        const _: () = {
            type __View<'a> = $name<'a>;

            const _: () = {
                // The struct with all fields has the same name as the view, since the id derives from the name.
                $crate::structure! {
                    $(#[doc = $doc])*
                    $(#[listeners $listeners])?
                    pub struct $name<$a> {
                        $( $(#[doc = $field_doc])* pub $($member)? $($late)?: $ty = $form $versions $(.$rule $value)*, )*
                    }
                }

                #[allow(non_upper_case_globals, reason = "handles are named like their fields")]
                impl<$a> __View<$a> {
                    $(
                        $(#[doc = $field_doc])*
                        pub const $($member)? $($late)?: $crate::define::FieldOf<$a, $ty> = $name::$($member)? $($late)?;
                    )*
                }

                $crate::__view! { __View of $name, members [$($($member)?)*], late [$($($late)?)*] }
            };
        };
    };
    ($($other:tt)*) => {
        compile_error!(
            "expected `pub struct Name<'a> { pub field: Type = since(0), .. }`, with no attributes but \
             documentation"
        );
    };
}

/// Implements the released struct `$view` in terms of `$all`, which has the late fields as members too.
#[doc(hidden)]
#[macro_export]
macro_rules! __view {
    ($view:ident of $all:ident, members [$($member:ident)*], late [$($late:ident)+]) => { const _: () = {
        use $crate::define::support::{self, AllOf as _, FieldType as _};

        const LATE: &support::Late = &support::Late::of::<$view<'_>>();

        impl<'a> $view<'a> {
            /// Returns a copy that also has the late fields as members:
            $(#[doc = concat!("- [`", stringify!($late), "`](Self::", stringify!($late), ")")])+
            ///
            /// You can change the copy, and encode it as you would the result of `compose!`.
            #[inline]
            pub fn all(&self) -> $all<'a> {
                let mut all = $all::__of_members(*self);
                if let Some(whole) = LATE.whole(&self.unknown_tagged_fields) {
                    $( whole.read(Self::$late.id(), &mut all.$late); )+
                    all.unknown_tagged_fields = whole.unknown();
                }
                all
            }
        }

        impl<'a> $all<'a> {
            #[inline(always)]
            const fn __members(self) -> $view<'a> {
                $view { $($member: self.$member,)* unknown_tagged_fields: self.unknown_tagged_fields }
            }

            #[inline(always)]
            fn __write<__V: support::VersionSet>(
                &self,
                overrides: &mut impl support::Overrides<__V>,
                writer: &mut support::Writer<'_>,
                cx: support::Context,
                at: support::FieldId,
            ) {
                $( LATE.check_kept(Self::$late.id(), &self.$late, overrides, writer, cx); )+
                self.write_fields::<__V>(overrides, writer, cx, at);
            }
        }

        impl<'a> support::AllOf<$view<'a>> for $all<'a> {
            #[inline(always)]
            fn __of_members(view: $view<'a>) -> Self {
                Self { $($member: view.$member,)* unknown_tagged_fields: view.unknown_tagged_fields, ..Self::DEFAULT }
            }
        }

        impl<'a> support::FieldType<'a> for $view<'a> {
            const TYPE: support::Type = $all::TYPE;
            const DEFAULT: Self = $all::DEFAULT.__members();
            const __LATE: &'static [support::FieldId] = &[$(Self::$late.id()),+];
            type Leaf = support::Nested;
            type With<'b> = $view<'b>;
            type All = $all<'a>;

            #[inline(always)]
            fn read<__V: support::VersionSet>(
                reader: &mut support::Reader<'a>,
                cx: support::Context,
                at: support::FieldId,
            ) -> Self {
                let start = *reader;
                let mut all = <$all<'a> as support::FieldType<'a>>::read::<__V>(reader, cx, at);
                if const { LATE.is_in::<__V>() } && ($( LATE.is_set(Self::$late.id(), &all.$late) )||+) {
                    let of = const { support::body::<$all<'_>>() };
                    all.unknown_tagged_fields = support::Whole::keep::<{ LATE.first_tag }>(start, reader, cx, of);
                }
                all.__members()
            }

            #[inline(always)]
            fn write_fields<__V: support::VersionSet>(
                &self,
                overrides: &mut impl support::Overrides<__V>,
                writer: &mut support::Writer<'_>,
                cx: support::Context,
                at: support::FieldId,
            ) {
                let all = if const { LATE.is_in::<__V>() } {
                    self.all()
                } else {
                    LATE.refuse(&self.unknown_tagged_fields, writer, at);
                    $all::__of_members(*self)
                };
                all.__write::<__V>(&mut LATE.accepting_tags(overrides), writer, cx, at);
            }
        }

        impl Default for $view<'_> {
            #[inline]
            fn default() -> Self {
                Self::DEFAULT
            }
        }

        impl PartialEq for $view<'_> {
            #[inline]
            fn eq(&self, other: &Self) -> bool {
                // A late tag that a program has written as an unknown one equals the same tag in a decoded struct.
                let has_same_tags = self.unknown_tagged_fields == other.unknown_tagged_fields;
                let (this, other) = (self.all(), other.all());
                (has_same_tags || this.unknown_tagged_fields == other.unknown_tagged_fields)
                    $( && this.$member.is(&other.$member) )*
                    $( && (has_same_tags && LATE.is_tagged(Self::$late.id()) || this.$late.is(&other.$late)) )+
            }
        }

        impl ::core::fmt::Debug for $view<'_> {
            #[inline]
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                if LATE.whole(&self.unknown_tagged_fields).is_some() {
                    return ::core::fmt::Debug::fmt(&self.all(), f);
                }
                f.debug_struct(stringify!($all))
                    $( .field(stringify!($member).trim_start_matches("r#"), &self.$member) )*
                    .field("unknown_tagged_fields", &self.unknown_tagged_fields)
                    .finish()
            }
        }

        $crate::__view! { $view from $all<'a>, 'a }
        $crate::__view! { $view from &$all<'a>, 'a }

        impl<'a> $crate::AsMessage<'a> for $all<'a>
        where
            $view<'a>: $crate::Message<'a>,
        {
            type Message = $view<'a>;

            #[inline]
            fn write_body(&self, writer: &mut support::Writer<'_>, cx: support::Context) {
                self.__write::<support::AnyVersion>(&mut (), writer, cx, support::FieldId::NONE);
            }
        }
    }; };
    ($view:ident from $source:ty, $a:lifetime) => {
        impl<$a> $crate::pinned::SourceOf<$view<$a>> for $source {}
        impl<$a> support::Suits<$view<$a>, true> for $source {}

        impl<$a, __V: support::VersionSet> $crate::pinned::Source<$view<$a>, __V> for $source {
            #[inline(always)]
            fn write_value(&mut self, writer: &mut support::Writer<'_>, cx: support::Context, at: support::FieldId) {
                self.__write::<__V>(&mut (), writer, cx, at);
            }

            #[inline(always)]
            fn __is_default(&self, row: &$crate::schema::FieldSchema) -> bool {
                self.is_default(row)
            }
        }
    };
}
