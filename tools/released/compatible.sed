# Changes that break no program, but change the text of a line in the listing: a renamed lifetime, a looser bound, or a
# type of another crate that has moved between private modules. Each substitution turns lines of the release into
# today's, and has its reason above it. Remove them all at the next release. For example:
#
#   # `Error` has moved, and is still exported from the crate's root.
#   s/kafka_codec::error::Error\b/kafka_codec::error::kind::Error/g
