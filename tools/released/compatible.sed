# Changes that break no program, but change the text of a line in the listing: a renamed lifetime, a looser bound, or a
# type of another crate that has moved between private modules. Each substitution turns lines of the release into
# today's, and has its reason above it. Remove them all at the next release. For example:
#
#   # `Error` has moved, and is still exported from the crate's root.
#   s/kafka_codec::error::Error\b/kafka_codec::error::kind::Error/g

# These methods have moved between blocks that name the lifetime of their type, and blocks that do not.
s/^impl kafka_edge::Follower<'_> (.*) kafka_edge::Follower<'_>::(rest|try_rest|is_caught_up)\(/impl<'d> kafka_edge::Follower<'d> \1 kafka_edge::Follower<'d>::\2(/
s/^impl<'c> (kafka_edge::host::(Async)?Follower)<'c> (.*)<'c>::((try_)?(read|done)\w*)\(/impl \1<'_> \3<'_>::\4(/

# Two private fields take the padding after `events`, so the size and all offsets are the same.
/^kafka_edge_socket.h: typedef struct kafka_edge_socket /s/short events; /&bool is_suspect; uint8_t misses; /
