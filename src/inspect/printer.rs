//! Prints a log in parts, so that it does not have to fit in memory.

use super::log::{Evidence, Place};
use super::{Json, Layout, Log, RecordTypes, Tree, batch, json, layout, tree};
use core::fmt::{self, Write};

/// Prints a log part by part, in one form. Each part consists of whole batches, and only the last may end otherwise.
///
/// Offsets count from the start of the log. A log of one part is printed as `Display` prints it.
///
/// ```
/// use kafka_codec::inspect::{Json, Log, LogPrinter};
///
/// # fn main() -> core::fmt::Result {
/// let (mut printer, mut out) = (LogPrinter::new(&[], None), String::new());
/// for (bytes, is_last) in [(b"ab", false), (b"cd", true)] {
///     let part = printer.advance(Log::new(bytes), is_last);
///     printer.json(Json::of_log(part), &mut out)?;
/// }
/// assert_eq!(out, Json::of_batches(b"abcd").to_string());
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct LogPrinter {
    types: RecordTypes,
    evidence: Evidence,
    /// The place of the next part.
    next: Place,
    widths: tree::Widths,
    json: json::Progress,
    layout: layout::Progress,
}

impl LogPrinter {
    /// Creates a printer. `types` are as in [`Log::with_metadata`]. `len` is the size of the log in bytes, if it is known.
    pub fn new(types: RecordTypes, len: Option<u64>) -> Self {
        Self {
            types,
            evidence: Evidence::default(),
            next: Place { log_len: len.and_then(|len| len.try_into().ok()), ..Place::WHOLE },
            widths: tree::Widths::default(),
            json: json::Progress::default(),
            layout: layout::Progress::default(),
        }
    }

    /// Returns `log` as the next part, to make a [`Tree`], [`Json`] or [`Layout`] of. This part and those before it decide
    /// whether its records are metadata.
    pub fn advance<'a>(&mut self, log: Log<'a>, is_last: bool) -> Log<'a> {
        let place = Place { is_last, ..self.next };
        self.next = Place {
            start: place.start + log.bytes().len() as u64,
            index: place.index + batch::entries(log.bytes()).count() as u64,
            is_first: false,
            ..place
        };
        log.with_evidence(self.types, &mut self.evidence).at(place)
    }

    /// Prints the tree of a part. Its columns are at least as wide as those of the parts before it.
    ///
    /// # Errors
    /// The errors of `out`.
    pub fn tree(&mut self, tree: Tree<'_>, out: &mut dyn Write) -> fmt::Result {
        tree.write_part(&mut self.widths, out)
    }

    /// Prints the JSON of a part, as `{:#}` does. In base64, the mask replaces the first part with a secret, and all parts
    /// after it.
    ///
    /// # Errors
    /// The errors of `out`.
    pub fn json(&mut self, json: Json<'_>, out: &mut dyn Write) -> fmt::Result {
        json.write(true, &mut self.json, out)
    }

    /// Prints the layout of a part. A row that is not full waits for the next part, and the legend is repeated when it grows.
    ///
    /// # Errors
    /// The errors of `out`.
    pub fn layout(&mut self, layout: Layout<'_>, out: &mut dyn Write) -> fmt::Result {
        layout.write(&mut self.layout, out)
    }
}
