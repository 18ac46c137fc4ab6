//! The figures of the cases, as they are printed and stored in the budgets.

use crate::builds::Build;
use std::fmt;

/// The width of the column of names.
const NAME_WIDTH: usize = 33;

/// The result of a case in one build.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Figures {
    pub(crate) instructions: f64,
    pub(crate) flash: u64,
}

/// The results of a case.
pub(crate) struct Row {
    pub(crate) name: String,
    /// The figures in the order of [`Build::ALL`], or `None` for a build that was not measured.
    pub(crate) figures: [Option<Figures>; Build::ALL.len()],
}

/// Returns the first line of a table.
pub(crate) fn heading() -> String {
    let builds = Build::ALL.map(|build| format!("{:>12}{:>7}", build.name(), "flash"));
    format!("{:NAME_WIDTH$}{}", "Instructions", builds.concat())
}

/// Returns the rows of a printed table.
pub(crate) fn parse(table: &str) -> Vec<Row> {
    let rows = table.lines().skip(1).map(|line| {
        let mut cells = line.split_whitespace();
        let mut next = || cells.next().expect("a name, and two cells for each build");
        let name = next().to_owned();
        let figures = Build::ALL.map(|_| match [next(), next()] {
            ["-", "-"] => None,
            [instructions, flash] => Some(Figures {
                instructions: instructions.parse().expect("a number"),
                flash: flash.parse().expect("a number"),
            }),
        });
        Row { name, figures }
    });
    rows.collect()
}

/// Returns the figures of a case in a build.
pub(crate) fn find(rows: &[Row], name: &str, build: Build) -> Option<Figures> {
    rows.iter().find(|row| row.name == name)?.figures[build as usize]
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:NAME_WIDTH$}", self.name)?;
        self.figures.iter().try_for_each(|figures| match figures {
            Some(Figures { instructions, flash }) => write!(f, "{instructions:12.1}{flash:7}"),
            None => write!(f, "{:>12}{:>7}", "-", "-"),
        })
    }
}
