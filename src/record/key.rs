//! The partition of a key.

/// Returns the hash by which Java's producer chooses the partition of a key. It is not negative, and the partition is
/// the hash modulo the number of partitions.
///
/// By default, librdkafka and Sarama choose other partitions, so this hash does not find their records. librdkafka agrees with
/// `partitioner=murmur2_random`, and Sarama needs a partitioner with murmur2.
///
/// ```
/// assert_eq!(kafka_codec::record::hash_key(b"foobar"), -790_332_482 & i32::MAX);
/// ```
#[doc(alias("murmur2", "partitioner"))]
#[must_use]
#[inline]
pub fn hash_key(key: &[u8]) -> i32 {
    murmur2::murmur2(key, murmur2::KAFKA_SEED) as i32 & i32::MAX
}
