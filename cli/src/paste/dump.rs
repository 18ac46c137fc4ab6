//! Hex dumps: rows with an offset, bytes, and often the same bytes as text.

use crate::hex;

/// The usual number of bytes in a row.
const FULL_ROW: usize = 16;

/// The largest offset up to which a row is repeated. This is the default size of a log segment.
const LONGEST: usize = 1 << 30;

/// Reads a dump. Lines before and after its rows, such as headings and rulers, are skipped.
pub(super) fn dump(text: &str) -> Option<Vec<u8>> {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    // Plain hex is no heading: skipping it would lose bytes.
    let is_heading = |line: &&&str| {
        Row::of(line).is_none() && (is_ruler(line) || hex::parse(line.as_bytes()).is_none())
    };
    let is_border = |line: &&&str| line.trim_start().starts_with(['+', '=']);
    let start = lines.iter().take_while(is_heading).count();
    let end = lines.len() - lines.iter().rev().take_while(is_border).count();
    let rows: Vec<Row<'_>> =
        lines.get(start..end)?.iter().map(|line| Row::of(line)).collect::<Option<_>>()?;
    // Otherwise, a heading may be the first row after the start of a line of a log.
    let is_whole =
        matches!(rows.first()?, Row::Bytes { offset, .. } if offset.trim_matches('0').is_empty());
    if start > 0 && !is_whole {
        return None;
    }
    // The offsets of `od` are octal, or decimal on request.
    [16, 8, 10].into_iter().find_map(|radix| rows_in(&rows, radix))
}

/// Returns `true` if the text begins with the offsets of a dump. If [`dump`] cannot read it, any other reading is wrong.
pub(super) fn has_offsets(text: &str) -> bool {
    /// The largest offset of a second row.
    const WIDEST: usize = 0x40;
    let mut offsets = text.lines().filter_map(|line| match Row::of(line)? {
        Row::Bytes { offset, .. } => Some((offset.len(), usize::from_str_radix(offset, 16).ok()?)),
        Row::Same => None,
    });
    matches!((offsets.next(), offsets.next()), (Some((a, 0)), Some((b, 1..=WIDEST))) if a == b)
}

/// Returns `true` for the line of PowerShell and hex editors that numbers the columns.
fn is_ruler(line: &str) -> bool {
    line.trim() == "00 01 02 03 04 05 06 07 08 09 0A 0B 0C 0D 0E 0F"
}

/// A line of a dump.
enum Row<'t> {
    /// The offset, and the text after it.
    Bytes { offset: &'t str, has_colon: bool, text: &'t str },
    /// `*` stands for more rows like the last one.
    Same,
}

impl<'t> Row<'t> {
    fn of(line: &'t str) -> Option<Self> {
        let line = line.trim();
        if line == "*" {
            return Some(Self::Same);
        }
        // Netty draws a table.
        let line = line.strip_prefix("0x").or(line.strip_prefix('|')).unwrap_or(line);
        let end = line.find(|c: char| !c.is_ascii_hexdigit()).unwrap_or(line.len());
        let (offset, after) = line.split_at(end);
        let text = after.strip_prefix([':', '|']).unwrap_or(after);
        let is_row = offset.len() >= 4 && (text.is_empty() || text.starts_with([' ', '\t']));
        is_row.then_some(Self::Bytes { offset, has_colon: text.len() < after.len(), text })
    }
}

/// Reads rows whose offsets have this radix. Each row has as many bytes as lie between its offset and the next one, so
/// the text beside the bytes is not taken for bytes.
fn rows_in(rows: &[Row<'_>], radix: u32) -> Option<Vec<u8>> {
    let offset_of = |row: &Row<'_>| match row {
        Row::Bytes { offset, .. } => Some(usize::from_str_radix(offset, radix).ok()),
        Row::Same => None,
    };
    let first = offset_of(rows.first()?)??;
    let (mut bytes, mut last) = (Vec::new(), Vec::new());
    for (index, row) in rows.iter().enumerate() {
        let rest = rows.get(index + 1..)?;
        let next = match rest.iter().find_map(offset_of) {
            Some(next) => Some(next?.checked_sub(first)?),
            None => None,
        };
        let Row::Bytes { offset, has_colon, text } = row else {
            let end = next.filter(|end| *end <= LONGEST && !last.is_empty())?;
            while bytes.len() < end {
                bytes.extend(&last);
            }
            continue;
        };
        // A single row could also be hex in groups.
        let is_dump = rows.len() > 1
            || *has_colon
            || first == 0 && (text.starts_with("  ") || offset.len() == 16);
        if !is_dump || offset_of(row)??.checked_sub(first)? != bytes.len() {
            return None;
        }
        let room = match next {
            Some(next) if !matches!(rest.first(), Some(Row::Same)) => {
                next.checked_sub(bytes.len())?
            }
            _ => last.len().max(FULL_ROW),
        };
        last = row_bytes(text, *has_colon, room)?;
        bytes.extend(&last);
    }
    Some(bytes)
}

/// Reads up to `room` bytes of a row, which end before the text beside them. Returns `None` if the row is not in hex, or
/// its bytes are in another order than that text.
fn row_bytes(row: &str, has_colon: bool, room: usize) -> Option<Vec<u8>> {
    let columns = row.trim_start().split(['|', '>']).next().unwrap_or_default();
    let width = columns.split(' ').next().unwrap_or_default().len() / 2;
    // Without a colon, groups are the numbers of `hexdump` and `od`. Those with six digits are octal.
    let are_numbers = !has_colon && width > 1;
    if are_numbers && !width.is_power_of_two() {
        return None;
    }
    // Rows of single bytes can have two spaces in their middle.
    let end = if are_numbers {
        "\n"
    } else if width > 1 {
        "  "
    } else {
        "   "
    };
    let groups = columns.split(end).next().unwrap_or_default().split_whitespace();
    let (mut bytes, mut swapped) = (Vec::new(), Vec::new());
    for group in groups.map_while(|group| hex::parse(group.as_bytes())) {
        if bytes.len() >= room {
            // This is either the text beside single bytes, or the offsets have another radix.
            if width > 1 || !has_colon && room < FULL_ROW {
                return None;
            }
            break;
        }
        swapped.extend(group.iter().rev());
        bytes.extend(group);
    }
    if are_numbers {
        // The low byte of a number is first in memory, and the last number is filled up.
        swapped.truncate(room);
        return Some(swapped);
    }
    // Only its text tells `xxd -e` from `xxd -g 4`.
    let is_beside = |bytes: &[u8]| {
        let shown = |byte: &u8| if matches!(byte, b' '..=b'~') { char::from(*byte) } else { '.' };
        row.trim_end().ends_with(bytes.iter().map(shown).collect::<String>().trim_end())
    };
    let is_swapped = width >= 4 && is_beside(&swapped) && !is_beside(&bytes);
    // `xxd -b` has more digits than bytes.
    (bytes.len() <= room && !is_swapped).then_some(bytes)
}
