//! Repeat offsets (RFC 8878, 3.1.1.5).
//!
//! A sequence stores the distance of its match as an *offset*: 1 to 3 select a recent distance, and a higher offset
//! is the distance plus 3. Without literals, the latest distance would only continue the previous match, so the
//! offsets 1 to 3 then start at the second.

/// The three most recent distances, starting with the latest.
#[derive(Clone, Copy)]
pub(super) struct Distances([u32; 3]);

impl Distances {
    /// The distances at the start of a frame.
    pub(super) const INITIAL: Self = Self([1, 4, 8]);

    /// Returns the distance for `offset`, and makes it the latest.
    #[inline]
    pub(super) fn decode(&mut self, offset: u32, has_literals: bool) -> u32 {
        let [first, second, third] = self.0;
        self.0 = if offset > 3 {
            [offset - 3, first, second]
        } else {
            match offset + u32::from(!has_literals) {
                1 => [first, second, third],
                2 => [second, first, third],
                3 => [third, first, second],
                _ => [first.wrapping_sub(1), first, second],
            }
        };
        self.0[0]
    }

    /// Returns the offset for `distance`, and makes that distance the latest.
    #[inline]
    pub(super) fn encode(&mut self, distance: u32, has_literals: bool) -> u32 {
        let [first, second, third] = self.0;
        if distance == first && has_literals {
            return 1;
        }
        if distance == second {
            self.0 = [second, first, third];
            return 1 + u32::from(has_literals);
        }
        self.0 = [distance, first, second];
        if distance == third { 2 + u32::from(has_literals) } else { distance + 3 }
    }
}
