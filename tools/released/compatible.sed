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

# The tag of `ErrorKind` has a fixed size. Its layout was unspecified before.
s/^(#\[non_exhaustive\]) (pub enum kafka_codec::ErrorKind)$/\1 #[repr(u32)] \2/

# These bounds are looser, since each `Message` is an `AsMessage` of itself. tests/codec/io/released.rs has generic callers.
/::(respond|response_len|encode|encode_request|encode_response|request_len)<'[ar], /s/([BR]: kafka_codec::)Message</\1AsMessage</
/(Connection<'_, T, N>::(call|send)|BufferedSession<'b, N>::submit)</ {
    s/Q: kafka_codec::Request<'a>/Q: kafka_codec::AsMessage<'a, Messagekafka_codec::Request<'a>>/
    s/<Q as kafka_codec::Request>/<<Q as kafka_codec::AsMessage<'a>>::Message as kafka_codec::Request<'a>>/
}
/Task for kafka_codec::session::Walk</s/^impl<R: kafka_codec::Message<'static>/impl<'a, R: kafka_codec::Message<'a>/
s/^(impl<R> defmt::traits::Format for kafka_codec::session::Sent<R>) where .*/\1/

# These methods name the type of their future, whose output is the same.
/AsyncConnection<'_, T, N>::(call|send|send_with|receive)</ {
    s/pub async fn/pub fn/
    s/-> (kafka_codec::session::io::Result<.*ErrorType>::Error>)/-> kafka_codec::session::io::Typed<impl core::future::future::Future, \1>/
}

# The exception to the promise: CHANGELOG.md#upgrade has the form of argument that no longer compiles.
/AsyncConnection<'_, T, N>::login\(/s/&mut dyn (kafka_codec::session::sasl::Mechanism)/\&mut impl \1 + ?core::marker::Sized/

# `Tls` has an atomic flag. Stable Rust cannot name `Freeze`, and only a shared reference in a constant needs it. A connector
# is of no use there, since it borrows its buffers mutably and connects through `&mut self`.
/^impl<.*> core::marker::Freeze for kafka_edge::Tls</d
