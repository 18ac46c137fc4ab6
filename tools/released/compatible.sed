# Changes that break no program, but change the text of a line in the listing: a renamed lifetime, a looser bound, or a
# type of another crate that has moved between private modules. Each substitution turns lines of the release into
# today's, and has its reason above it. Remove them all at the next release. For example:
#
#   # `Error` has moved, and is still exported from the crate's root.
#   s/kafka_codec::error::Error\b/kafka_codec::error::kind::Error/g

# `Source` has a hidden supertrait, so the listing takes it for sealed and omits its required members. Only an implementation
# would notice either. Programs cannot have one, since the required method and its types have always been internal.
/^pub trait kafka_codec::pinned::Source<.* has exactly \[\]$/d
s/^pub trait kafka_codec::pinned::Source<T, V: kafka_codec::wire::version_set::VersionSet>/&: SourceOf<T>/

# `refusal_cause` has moved to the block of the other calls, which names its lifetime.
/^impl kafka_edge::Kafka<'_> \{ .*::refusal_cause\(/{s/^impl/impl<'d>/;s/Kafka<'_>/Kafka<'d>/g}
