//! Builds firmware, and counts its instructions on emulated microcontrollers.

mod board;
mod builds;
mod cases;
mod emulator;
mod inputs;
#[path = "../images/src/interface.rs"]
mod interface;
#[path = "../images/src/messages.rs"]
mod messages;
mod samples;
mod summary;
mod table;
mod value;

use builds::Build;
use cases::{Case, Count};
use std::{cmp::Reverse, env, fs, process::ExitCode, thread};
use table::{Figures, Row};

const USAGE: &str = "Usage: run [--m4] [--profile] [PART_OF_NAME]..., or run --write-budgets";
/// The file with the table of an earlier run.
const BUDGETS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/budgets.txt");
/// The fraction by which a figure may exceed its budget.
const TOLERANCE: f64 = 0.02;

/// What the meter does with the figures, besides printing them.
#[derive(Clone, Copy, PartialEq)]
enum Task {
    Check,
    Profile,
    WriteBudgets,
}

fn main() -> ExitCode {
    match run(&Vec::from_iter(env::args().skip(1))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("{message}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[String]) -> Result<(), String> {
    let mut task = Task::Check;
    let mut builds = &Build::ALL[..];
    let mut filters = Vec::new();
    for argument in arguments {
        match argument.as_str() {
            "--m4" => builds = &[Build::M4],
            "--profile" => task = Task::Profile,
            "--write-budgets" if arguments.len() == 1 => task = Task::WriteBudgets,
            option if option.starts_with('-') => return Err(USAGE.into()),
            filter => filters.push(filter),
        }
    }

    let samples = samples::all();
    let cases = select(cases::all(&samples), &filters, builds)?;
    for build in builds {
        let needed = cases.iter().filter(|case| case.builds.contains(build));
        if !build.compile(&needed.map(|case| case.image.as_str()).collect()) {
            return Err(format!("The images for {} do not build.", build.name()));
        }
    }

    println!("{}", table::heading());
    let rows = Vec::from_iter(cases.iter().map(|case| measure(case, task)));
    let budgets = table::parse(&fs::read_to_string(BUDGETS).expect("the file is readable"));
    summary::print(&samples, &rows, &budgets);
    match task {
        Task::Check => check(&rows, &budgets),
        Task::Profile => Ok(()),
        Task::WriteBudgets => {
            let table = rows.iter().fold(table::heading(), |table, row| format!("{table}\n{row}"));
            fs::write(BUDGETS, table + "\n").map_err(|error| format!("{BUDGETS}: {error}"))
        }
    }
}

/// Returns the cases that have one of `filters` in their names, and limits them to `builds`.
fn select<'s>(
    mut cases: Vec<Case<'s>>,
    filters: &[&str],
    builds: &[Build],
) -> Result<Vec<Case<'s>>, String> {
    for filter in filters {
        if !cases.iter().any(|case| case.name.contains(filter)) {
            return Err(format!("No case has '{filter}' in its name."));
        }
    }
    if !filters.is_empty() {
        cases.retain(|case| filters.iter().any(|filter| case.name.contains(filter)));
    }
    for case in &mut cases {
        case.builds.retain(|build| builds.contains(build));
    }
    Ok(cases)
}

/// Runs a case in each of its builds, and prints and returns its row.
fn measure(case: &Case<'_>, task: Task) -> Row {
    let results = thread::scope(|scope| {
        let threads = Build::ALL.map(|build| {
            let image = case.builds.contains(&build).then(|| build.load(&case.image))?;
            // A failed check prints the name of its thread.
            let thread = thread::Builder::new().name(format!("{} on {}", case.name, build.name()));
            let measure = move || ((case.measure)(&image), image.flash());
            Some(thread.spawn_scoped(scope, measure).expect("a thread starts"))
        });
        threads.map(|thread| Some(thread?.join().expect("the case passes")))
    });
    let figures = results.each_ref().map(|result| {
        let (count, flash) = result.as_ref()?;
        Some(Figures { instructions: count.per_unit(), flash: *flash })
    });
    let row = Row { name: case.name.clone(), figures };
    println!("{row}");
    for (build, result) in Build::ALL.iter().zip(&results) {
        if let (Task::Profile, Some((count, _))) = (task, result) {
            print_profile(build.name(), count);
        }
    }
    row
}

/// Prints the functions that take at least 1 % of the instructions.
fn print_profile(build: &str, count: &Count) {
    println!("  {build}");
    let mut functions = Vec::from_iter(&count.profile);
    functions.sort_by_key(|(_, instructions)| Reverse(**instructions));
    for (function, instructions) in functions {
        let per_unit = *instructions as f64 / count.units as f64;
        if per_unit >= count.per_unit() / 100.0 {
            println!("{per_unit:14.1}  {function}");
        }
    }
}

/// Compares the rows with the budgets.
fn check(rows: &[Row], budgets: &[Row]) -> Result<(), String> {
    let is_within = |figure: f64, budget: f64| figure <= budget * (1.0 + TOLERANCE);
    let mut failures = Vec::new();
    for row in rows {
        for (build, figures) in Build::ALL.into_iter().zip(row.figures) {
            let Some(Figures { instructions, flash }) = figures else { continue };
            let case = format!("{} on {}", row.name, build.name());
            match table::find(budgets, &row.name, build) {
                None => failures.push(format!("{case} has no budget.")),
                Some(budget)
                    if is_within(instructions, budget.instructions)
                        && is_within(flash as f64, budget.flash as f64) => {}
                Some(budget) => failures.push(format!(
                    "{case} takes {instructions:.1} instructions and {flash} bytes, but its budgets are {} and {}.",
                    budget.instructions, budget.flash
                )),
            }
        }
    }
    if failures.is_empty() { Ok(()) } else { Err(failures.join("\n")) }
}
