//! Finds the invalid records of a batch that a broker has rejected, by limiting the size of the batches that follow.

/// The progress of a partition through the records that it had sent when a batch was rejected as invalid.
///
/// Meanwhile, it has one batch in flight. The limit for a batch is a power of two, of which the variants have the exponent.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Isolation {
    Off,
    /// A bisection: an invalid record is among the oldest ones, up to twice the limit.
    Narrowing(u8),
    /// The limit doubles with each batch that reaches it. So a rejection wastes only about as many bytes as were just delivered.
    Widening(u8),
}

impl Isolation {
    /// Returns the most records that the next batch may have.
    pub(super) fn limit(self) -> u32 {
        match self {
            Self::Off => u32::MAX,
            Self::Narrowing(exponent) | Self::Widening(exponent) => 1 << exponent,
        }
    }

    /// Notes that a batch of `count` records was rejected. The response names the invalid ones among the first `checked`.
    pub(super) fn handle_refused(&mut self, count: u32, checked: u32) {
        let log2 = |number: u32| (number | 1).ilog2() as u8;
        *self = match (*self, count, checked) {
            (Self::Narrowing(_), ..=1, _) => Self::Widening(0),
            (_, ..=1, _) => *self,
            (_, _, 0) => Self::Narrowing(log2(count - 1)),
            // Kafka names all invalid records at once.
            (Self::Off, ..) => Self::Widening(log2(u32::MAX)),
            // A broker that names only the first must not get all others again for each.
            _ => Self::Widening(log2(checked.saturating_mul(2))),
        };
    }

    /// Notes that a batch of `count` records was acknowledged.
    pub(super) fn handle_accepted(&mut self, count: u32) {
        *self = match *self {
            Self::Narrowing(0) => Self::Widening(0),
            Self::Narrowing(exponent) => Self::Narrowing(exponent - 1),
            Self::Widening(exponent) if count >= self.limit() => Self::Widening(exponent + 1),
            other => other,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_that_names_only_the_first_invalid_record_gets_linear_bytes() {
        const COUNT: u32 = 10_000;
        for distance in [1, 2, 3, 10, 100, 1_000] {
            let (mut isolation, mut done, mut sent) = (Isolation::Off, 0, 0);
            while done < COUNT {
                let (count, valid) =
                    (isolation.limit().min(COUNT - done), distance - 1 - done % distance);
                if count <= valid {
                    isolation.handle_accepted(count);
                    (done, sent) = (done + count, sent + count);
                } else {
                    isolation.handle_refused(count, valid + 1);
                    isolation.handle_accepted(valid);
                    (done, sent) = (done + valid + 1, sent + count + valid);
                }
            }
            assert!(sent <= 5 * COUNT, "{sent} records for a distance of {distance}");
        }
    }
}
