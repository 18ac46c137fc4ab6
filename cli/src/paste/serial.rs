//! The hex dumps in the serial logs of ESP-IDF and Zephyr.

mod line;

use line::{Line, Row};

/// The content of a text that may be a serial log.
pub(super) enum Serial {
    /// The messages in its dumps.
    Messages(Vec<Vec<u8>>),
    /// It is such a log, but bytes were lost. The text says how.
    Damaged(&'static str),
    /// It has no valid row, but a line with a column of text. Only a dump of another program can be like that.
    Doubtful,
    /// It is no such log.
    Other,
}

pub(super) const DAMAGED_ROW: &str = "a row of the dump is damaged, cut or wrapped: copy whole lines, and remove other \
                                      lines of the log that have hex";
const LOST_ROWS: &str =
    "the dump lacks rows, as its addresses show: copy all of them, or decode one dump at a time";

/// Reads the dumps in a log, and skips its other lines.
///
/// If the bytes of all dumps are a sequence of frames with their sizes, these frames are the messages. So a frame can take
/// several dumps, and a dump can have several frames. Otherwise each dump is a message.
pub(super) fn read(text: &str) -> Serial {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let mut lines: Vec<Line<'_>> = lines.map(Line::of).collect();
    skip_numbers(&mut lines);
    let has = |is_it: fn(&Line<'_>) -> bool| lines.iter().any(is_it);
    if !has(|line| matches!(line, Line::Row(_))) {
        let is_doubtful = has(|line| matches!(line, Line::WrongText));
        return if is_doubtful { Serial::Doubtful } else { Serial::Other };
    } else if has(|line| matches!(line, Line::WrongText | Line::Hex)) {
        return Serial::Damaged(DAMAGED_ROW);
    }
    let (mut dumps, mut has_gap) = (Vec::<Vec<u8>>::new(), false);
    let mut open: Option<&Row<'_>> = None;
    for line in &lines {
        let Line::Row(row) = line else {
            open = None;
            continue;
        };
        let last = open.filter(|last| last.source == row.source);
        match (last, dumps.last_mut()) {
            (Some(last), Some(dump)) if last.end() == row.address => dump.extend(&row.bytes),
            _ => {
                has_gap |= last.is_some_and(|last| last.end() < row.address);
                dumps.push(row.bytes.clone());
            }
        }
        open = Some(row).filter(|row| row.is_full);
    }
    match frames(&dumps.concat()) {
        Some(frames) => Serial::Messages(frames),
        None if has_gap => Serial::Damaged(LOST_ROWS),
        None => Serial::Messages(dumps),
    }
}

/// Skips lines such as `I (7) wifi: channel: 11`, which look like the dump of one byte with the tag `wifi: channel`. The last
/// row of a real dump shares its tag with longer rows.
fn skip_numbers(lines: &mut [Line<'_>]) {
    let long = lines.iter().filter_map(|line| match line {
        Line::Row(row) if row.bytes.len() > 1 => Some(row.source),
        _ => None,
    });
    let sources: std::collections::HashSet<_> = long.collect();
    for line in lines {
        if matches!(line, Line::Row(row) if row.source.is_some() && !sources.contains(&row.source))
        {
            *line = Line::Other;
        }
    }
}

/// Splits bytes into frames, or returns `None` if their sizes do not lead exactly to the end.
fn frames(mut bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
    /// The size of a response without a body.
    const SHORTEST: usize = 4;
    let mut frames = Vec::new();
    while !bytes.is_empty() {
        let (size, after) = bytes.split_first_chunk()?;
        let len = Some(u32::from_be_bytes(*size) as usize).filter(|len| *len >= SHORTEST)?;
        let (content, rest) = after.split_at_checked(len)?;
        frames.push([size, content].concat());
        bytes = rest;
    }
    Some(frames)
}
