//! The presets of fields, in one byte each.

/// The value that a request's field gets if a program names none, where Kafka's default would do harm.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Preset(pub(super) u8);

/// The numbers that can be presets. A preset is an index into this list.
const NUMBERS: [i32; 10] = [0, -2, -1, 1, 500, 30_000, 45_000, 60_000, 300_000, 1 << 20];

impl Preset {
    /// The field has no preset.
    pub(crate) const NONE: Self = Self(u8::MAX);
    /// The preset null, which counts as the number 0.
    pub(crate) const NULL: Self = Self(0);

    /// Returns the preset for a number.
    ///
    /// # Panics
    /// At compile time, if the number is not in the list.
    #[expect(clippy::indexing_slicing, reason = "only evaluated at compile time")]
    pub(crate) const fn of(number: i64) -> Self {
        let mut index = 0;
        while NUMBERS[index] as i64 != number {
            index += 1;
            assert!(index < NUMBERS.len(), "add this preset to `NUMBERS` in `schema::preset`");
        }
        Self(index as u8)
    }

    /// Returns the number, or `None` if the field has no preset.
    pub(crate) fn number(self) -> Option<i32> {
        NUMBERS.get(usize::from(self.0)).copied()
    }
}
