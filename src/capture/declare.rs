//! The macro [`capture!`](crate::capture!).

/// Declares structures that keep chosen fields of a message and of the structures in it.
///
/// In each declaration, the name after the colon is the message or structure to read from. Each declared field has the
/// name of a field in that message or structure, and a type that [can hold its value](mod@crate::capture). A field with
/// an unknown name or an unsuitable type does not compile.
///
/// Each declared struct implements [`Capture`](crate::capture::Capture), whose methods decode and encode messages.
/// Connections can also [send](crate::AsMessage) a struct that is declared for a request.
///
/// ```
/// use kafka_codec::api::metadata::*;
/// use kafka_codec::capture::heapless::String;
/// use kafka_codec::capture::{Capture, TruncatedVec};
/// use kafka_codec::Message;
///
/// kafka_codec::capture! {
///     /// The brokers of a cluster.
///     #[derive(Debug)]
///     pub struct Cluster: MetadataResponse {
///         /// The first four brokers.
///         pub brokers: TruncatedVec<Node, 4>,
///         pub cluster_id: Option<String<36>>,
///     }
///     #[derive(Debug)]
///     pub struct Node: MetadataResponseBroker {
///         pub host: String<64>,
///         pub port: i32,
///     }
/// }
///
/// # fn main() -> kafka_codec::Result<()> {
/// let brokers = [MetadataResponseBroker { host: "kafka-1", port: 9092, ..Default::default() }];
/// let response = MetadataResponse { brokers: (&brokers).into(), ..Default::default() };
/// let mut body = [0; 64];
/// let len = response.encode(12, &mut body)?;
///
/// let mut capturing = Cluster::decoder(12, len)?;
/// for chunk in body[..len].chunks(5) {
///     capturing.push(chunk)?;
/// }
/// let cluster = capturing.finish()?;
/// assert_eq!(cluster.brokers.kept[0].host, "kafka-1");
/// assert_eq!(cluster.brokers.total, 1);
/// # Ok(())
/// # }
/// ```
///
/// A field that does not exist is an error:
///
/// ```compile_fail,E0599
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub controler_id: i32,
///     }
/// }
/// # fn main() {}
/// ```
///
/// So is a type that does not fit. Fields that may be null need an `Option`:
///
/// ```compile_fail,E0277
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub controller_id: i64,
///     }
/// }
/// # fn main() {}
/// ```
/// ```compile_fail,E0277
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub cluster_id: heapless::String<36>,
///     }
/// }
/// # fn main() {}
/// ```
///
/// A nested struct must be declared for the structure that the field contains. Here, `brokers` contains brokers, but
/// `Topic` is declared for topics, which is an error:
///
/// ```compile_fail,E0277
/// # use kafka_codec::api::metadata::*;
/// kafka_codec::capture! {
///     pub struct Cluster: MetadataResponse {
///         pub brokers: heapless::Vec<Topic, 4>,
///     }
///     pub struct Topic: MetadataResponseTopic {
///         pub error_code: i16,
///     }
/// }
/// # fn main() {}
/// ```
///
/// An EndTxn request cannot be written without `committed`, since the default would abort the transaction:
///
/// ```compile_fail,E0080
/// # use kafka_codec::{api::end_txn::*, capture::Capture};
/// kafka_codec::capture! {
///     pub struct End: EndTxnRequest {
///         pub producer_id: i64,
///     }
/// }
/// # fn main() {
/// End { producer_id: 1 }.encode(3, &mut [0; 32]);
/// # }
/// ```
#[macro_export]
macro_rules! capture {
    ($(
        $(#[$attr:meta])*
        $vis:vis struct $name:ident: $($of:ident)::+ {
            $( $(#[$field_attr:meta])* $field_vis:vis $field:ident: $ty:ty ),* $(,)?
        }
    )+) => { $(
        $(#[$attr])*
        $vis struct $name {
            $( $(#[$field_attr])* $field_vis $field: $ty, )*
        }

        const _: () = {
            #[allow(unused_imports, reason = "only fields without a bound need it")]
            use $crate::capture::macro_support::Unbounded as _;
            #[allow(unused_imports, reason = "not every declaration has fields")]
            use $crate::capture::macro_support::Keeping as _;
            use $crate::capture::macro_support as __support;

            type __Of = $($of)::+<'static>;
            const __DEFAULT: __Of = <__Of as $crate::define::FieldType<'static>>::DEFAULT;

            // Binds each field's default to the name that the user wrote, so that the compiler reports a
            // wrong type at that name, and only once for all functions.
            #[allow(unused_variables, unused_mut, reason = "not every declaration has fields")]
            impl $crate::capture::CaptureField<__Of> for $name {
                fn absent(default: __Of) -> Self {
                    let __Of { $( $field, )* .. } = default;
                    Self { $( $field: $field.__absent::<$ty>(), )* }
                }

                fn __reset(&mut self, default: __Of) {
                    let __Of { $( $field, )* .. } = default;
                    $( $field.__reset_kept::<$ty>(&mut self.$field); )*
                }

                fn take(
                    &mut self,
                    cursor: &mut $crate::capture::Cursor<'_, '_>,
                    level: u8,
                ) -> bool {
                    let Some(index) = cursor.field(level, <Self as __support::Keep>::THROTTLE) else {
                        // In lenient mode, a message may contain a tagged field twice.
                        self.__reset(__DEFAULT);
                        return true;
                    };
                    let __Of { $( $field, )* .. } = __DEFAULT;
                    $(
                        if index == const { $crate::__captured!(__Of, $field).index() } {
                            return $field.__take::<$ty>(&mut self.$field, cursor, level + 1);
                        }
                    )*
                    false
                }

                #[inline(always)]
                fn walk(&mut self, walk: &mut __support::Walk<'_, '_>, cx: __support::Context) -> Option<()> {
                    __support::walk_structure::<__Of>(self, walk, cx)
                }

                fn is_absent(&self, default: __Of) -> bool {
                    let __Of { $( $field, )* .. } = default;
                    true $( && $field.__is_absent::<$ty>(&self.$field) )*
                }

                #[inline]
                fn put<__V: __support::VersionSet>(
                    &self,
                    writer: &mut __support::Writer<'_>,
                    cx: __support::Context,
                    field: __support::FieldId,
                ) {
                    const {
                        let aborts = __support::aborts::<__Of>(<Self as __support::Keep>::WANTED);
                        assert!(!aborts, "declare `committed`, or this request aborts the transaction");
                    }
                    let mut base: $($of)::+<'_> = $crate::define::FieldType::PRESET;
                    $( $crate::__lend_unknown_tags!($field, self.$field, base); )*
                    $crate::define::FieldType::write_fields::<__V>(&base, &mut &*self, writer, cx, field);
                }
            }

            #[allow(unused_variables, reason = "not every declaration has fields")]
            impl<__V: __support::VersionSet> __support::Overrides<__V> for &$name {
                #[cfg_attr(not(debug_assertions), inline(always))]
                fn write(&mut self, index: u8, fields: &mut __support::Writing<'_, '_>) -> bool {
                    let __Of { $( $field, )* .. } = __DEFAULT;
                    $(
                        if index == const { $crate::__captured!(__Of, $field).index() } {
                            $field.__put_next::<$ty, __V>(&self.$field, fields);
                            return true;
                        }
                    )*
                    false
                }

                #[cfg_attr(not(debug_assertions), inline(always))]
                fn write_tag(
                    &mut self,
                    writer: &mut __support::Writer<'_>,
                    tags: &mut __support::TagWriter<'_, '_>,
                    at: __support::At,
                    of: &'static __support::StructSchema,
                ) {
                    let __Of { $( $field, )* .. } = __DEFAULT;
                    $(
                        if const { __support::is_tagged::<__Of>($crate::__captured!(__Of, $field)) } {
                            let index = const { $crate::__captured!(__Of, $field).index() };
                            $field.__put_tag::<$ty, __V>(&self.$field, index, writer, tags, at, of);
                        }
                    )*
                }
            }

            #[allow(unused_variables, reason = "not every declaration has fields")]
            impl __support::Keep for $name {
                const WANTED: u32 = 0 $( | __support::bit($crate::__captured!(__Of, $field).index()) )*;
                const WANTS_UNKNOWN_TAGS: bool =
                    false $( || $crate::__captured!(__Of, $field).index() == __support::FieldId::UNKNOWN )*;
                const THROTTLE: Option<u8> = {
                    #[allow(unused_imports, reason = "only for types without the field")]
                    use __support::Unthrottled as _;
                    __support::throttle_index(<__Of>::throttle_time_ms.id())
                };

                #[inline(always)]
                fn keep<'a, __T: $crate::define::FieldType<'a>, const __INDEX: u8>(
                    &mut self,
                    walk: &mut __support::Walk<'_, '_>,
                    cx: __support::Context,
                ) -> Option<()> {
                    let __Of { $( $field, )* .. } = __DEFAULT;
                    $(
                        if const { __INDEX == $crate::__captured!(__Of, $field).index() } {
                            return $field.__walk::<$ty>(&mut self.$field, walk, cx);
                        }
                    )*
                    __support::walk_past::<__T>(walk, cx)
                }
            }

            impl $crate::capture::Capture for $name {
                type Of = __Of;

                const __BOUND: __support::Bound = __support::Bound::structure(&[$(
                    ($crate::__captured!(__Of, $field).index(), __support::BoundOf::<$ty>::BOUND),
                )*]);
            }

            // Without `for`, the compiler would refuse the bound for a structure that is no message.
            impl $crate::AsMessage<'static> for $name
            where
                for<'a> $($of)::+<'a>: $crate::Message<'a>,
            {
                type Message = __Of;

                #[inline]
                fn write_body(&self, writer: &mut __support::Writer<'_>, cx: __support::Context) {
                    $crate::capture::CaptureField::put::<__support::AnyVersion>(self, writer, cx, __support::FieldId::NONE);
                }
            }

            impl<'a> $crate::pinned::SourceOf<$($of)::+<'a>> for &$name {}

            impl<'a, __V: __support::VersionSet> $crate::pinned::Source<$($of)::+<'a>, __V> for &$name {
                fn write_value(
                    &mut self,
                    writer: &mut __support::Writer<'_>,
                    cx: __support::Context,
                    field: __support::FieldId,
                ) {
                    $crate::capture::CaptureField::put::<__V>(*self, writer, cx, field);
                }
            }
        };
    )+ };
    ($($other:tt)*) => {
        compile_error!(
            "expected `struct Name: Message { field: Type }`, where `Message` is the type of a message or \
             structure without its lifetime"
        );
    };
}

/// Returns the id of a field. `unknown_tagged_fields` is not in the schema, so it is a special case.
#[doc(hidden)]
#[macro_export]
macro_rules! __captured {
    ($of:ident, unknown_tagged_fields) => {
        $crate::capture::macro_support::unknown_tagged_fields::<$of>()
    };
    ($of:ident, $field:ident) => {
        <$of>::$field.id()
    };
}

/// Gives `$base` the captured unknown tagged fields, if they are the field that is named.
#[doc(hidden)]
#[macro_export]
macro_rules! __lend_unknown_tags {
    (unknown_tagged_fields, $kept:expr, $base:ident) => {
        let items = $kept.__items();
        $base.unknown_tagged_fields = $crate::TaggedFields::Items(&items);
    };
    ($field:ident, $kept:expr, $base:ident) => {};
}
