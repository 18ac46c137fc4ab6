//! The width of texts.

use core::fmt::{self, Write};

/// Returns the number of characters of a text.
pub(super) fn width(text: &dyn fmt::Display) -> Result<usize, fmt::Error> {
    let mut counter = Counter(0);
    write!(counter, "{text}")?;
    Ok(counter.0)
}

/// Writes `count` spaces. The padding of a formatter would write them one by one.
pub(super) fn spaces(mut count: usize, out: &mut dyn Write) -> fmt::Result {
    const SPACES: &str = "                                ";
    while count > 0 {
        let some = SPACES.get(..count).unwrap_or(SPACES);
        out.write_str(some)?;
        count -= some.len();
    }
    Ok(())
}

struct Counter(usize);

impl Write for Counter {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0 += text.chars().count();
        Ok(())
    }
}
