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
    murmur2(key) as i32 & i32::MAX
}

/// Returns the MurmurHash2 of `bytes`, with Kafka's seed.
// The crate of this name has only the Apache licence, so programs under version 2 of the GPL, such as Linux, cannot link it.
#[inline]
fn murmur2(bytes: &[u8]) -> u32 {
    const SEED: u32 = 0x9747_b28c;
    const FACTOR: u32 = 0x5bd1_e995;
    let (words, rest) = bytes.as_chunks();
    let mut hash = SEED ^ bytes.len() as u32;
    for word in words {
        let word = u32::from_le_bytes(*word).wrapping_mul(FACTOR);
        hash = hash.wrapping_mul(FACTOR) ^ (word ^ word >> 24).wrapping_mul(FACTOR);
    }
    if !rest.is_empty() {
        let word = rest.iter().rfold(0, |word, byte| word << 8 | u32::from(*byte));
        hash = (hash ^ word).wrapping_mul(FACTOR);
    }
    hash = (hash ^ hash >> 13).wrapping_mul(FACTOR);
    hash ^ hash >> 15
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_each_length_have_the_hash_of_the_usual_crate() {
        let mut random = fastrand::Rng::with_seed(1);
        for len in 0..200 {
            let key: std::vec::Vec<u8> = (0..len).map(|_| random.u8(..)).collect();
            assert_eq!(murmur2(&key), ::murmur2::murmur2(&key, ::murmur2::KAFKA_SEED), "{key:?}");
        }
    }
}
