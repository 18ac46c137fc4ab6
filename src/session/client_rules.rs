//! Rules that kafka-edge and kafka-sensor have to apply alike. They are not part of the codec's API.

/// The start of 2020, in milliseconds since 1970.
const EARLIEST_UNIX_MS: i64 = 1_577_836_800_000;

/// Redpanda puts this before each cluster id.
const REDPANDA_PREFIX: &[u8] = b"redpanda.";

const PRODUCE_OF_KAFKA_2_8: u8 = 9;

/// Returns `false` for a time before 2020, which counts as none.
///
/// Such a time is an uptime, is in seconds, or comes from a clock that was never set, which counts from 1970 or 2000. A broker
/// would acknowledge a record with it, and delete that record at once.
pub const fn is_plausible_time(unix_ms: i64) -> bool {
    unix_ms >= EARLIEST_UNIX_MS
}

/// Returns `true` if a last stable offset is one below the high watermark. It then counts as the end of the committed records only
/// once a request at that offset has returned none.
///
/// Event Hubs states these offsets without any transaction. Kafka states them if an open transaction has one record.
pub const fn is_one_short(last_stable_offset: i64, high_watermark: i64) -> bool {
    high_watermark.wrapping_sub(last_stable_offset) == 1
}

/// The software of the brokers, as far as their cluster id shows it.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClusterKind {
    /// The number of bytes that have matched Redpanda's prefix, or `u8::MAX` after one that differs.
    matched: u8,
}

impl ClusterKind {
    /// Takes the next bytes of the cluster id.
    pub fn read_cluster_id(&mut self, bytes: &[u8]) {
        for byte in bytes {
            if let Some(expected) = REDPANDA_PREFIX.get(usize::from(self.matched)) {
                self.matched = if byte == expected { self.matched + 1 } else { u8::MAX };
            }
        }
    }

    /// Returns `true` if a broker tells the true end of its log, including the records that are not replicated yet.
    /// `has_produce` returns `true` if the broker has a version of Produce.
    ///
    /// Kafka tells that end if ListOffsets has the replica id of a debugger. Redpanda ignores the replica id, and no response shows
    /// that it has. It is recognized by its cluster id, since its versions grow. Other services with older versions than Kafka 2.8,
    /// such as Event Hubs, are not trusted either.
    pub fn tells_log_end(self, has_produce: impl FnOnce(u8) -> bool) -> bool {
        self.matched == u8::MAX && has_produce(PRODUCE_OF_KAFKA_2_8)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redpanda_is_recognized_in_any_chunks_and_with_any_version() {
        for (id, produce, expected) in [
            ("MkU3OEVBNTcwNTJENDM2Qk", 9, true),
            ("MkU3OEVBNTcwNTJENDM2Qk", 8, false),
            ("redpanda-migration", 13, true),
            ("redpanda.1b4e28ba-2fa1-11d2-883f-0016d3cca427", 7, false),
            ("redpanda.1b4e28ba-2fa1-11d2-883f-0016d3cca427", u8::MAX, false),
            ("", 13, false),
        ] {
            for len in 1..=id.len().max(1) {
                let mut kind = ClusterKind::default();
                id.as_bytes().chunks(len).for_each(|chunk| kind.read_cluster_id(chunk));
                assert_eq!(kind.tells_log_end(|version| version <= produce), expected, "{id}");
            }
        }
    }
}
