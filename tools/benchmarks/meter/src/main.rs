//! Counts the instructions of firmware on emulated microcontrollers. The script `run` builds the images, and calls this with
//! their directory and its own arguments.

mod board;
mod cases;
mod emulator;
mod inputs;
#[path = "../images/src/interface.rs"]
mod interface;

use cases::{CASES, Count};
use emulator::Image;
use std::{cmp::Reverse, env, fs, path::PathBuf, process::ExitCode, thread};
use unicorn_engine::ArmCpuModel;

/// The name, the directory and the processor of each build of the images.
const BUILDS: [(&str, &str, ArmCpuModel); 3] = [
    ("Cortex-M0", "thumbv6m-none-eabi", ArmCpuModel::CORTEX_M0),
    ("Cortex-M4", "thumbv7em-none-eabihf", ArmCpuModel::CORTEX_M4),
    ("M4, fast", "fast/thumbv7em-none-eabihf", ArmCpuModel::CORTEX_M4),
];

/// The file with the table of an earlier run.
const BUDGETS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/budgets.txt");
/// The fraction by which a figure may exceed its budget.
const TOLERANCE: f64 = 0.03;

fn main() -> ExitCode {
    let mut arguments = env::args().skip(1).peekable();
    let images = PathBuf::from(arguments.next().expect("the directory of the images"));
    let option = arguments.next_if(|argument| argument.starts_with('-'));
    let filters: Vec<String> = arguments.collect();
    if let Some(filter) =
        filters.iter().find(|filter| !CASES.iter().any(|case| case.0.contains(*filter)))
    {
        eprintln!("No case has '{filter}' in its name.");
        return ExitCode::FAILURE;
    }
    match option.as_deref() {
        None => return check(&measure(images, &filters, |_, _| {})),
        Some("--profile") => _ = measure(images, &filters, print_profile),
        Some("--write-budgets") if filters.is_empty() => {
            fs::write(BUDGETS, measure(images, &[], |_, _| {})).expect("the file is writable");
        }
        Some(_) => {
            eprintln!("Usage: run [--profile] [PART_OF_NAME]..., or run --write-budgets");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

/// Prints and returns the table of the cases that `filters` select. Passes each count to `inspect`, with the name of its build.
fn measure(images: PathBuf, filters: &[String], inspect: fn(&str, &Count)) -> String {
    let headings = BUILDS.map(|(build, ..)| format!("{build:>12}{:>7}", "flash"));
    let mut table = format!("{:26}{}\n", "Instructions", headings.concat());
    print!("{table}");
    for (name, image, measure) in CASES {
        if !filters.is_empty() && !filters.iter().any(|filter| name.contains(filter)) {
            continue;
        }
        let threads = BUILDS.map(|(build, directory, model)| {
            let image = Image::load(&images.join(directory).join("release").join(image), model);
            // A failed check prints the name of its thread.
            thread::Builder::new()
                .name(format!("{name} on {build}"))
                .spawn(move || (measure(&image), image.flash()))
        });
        let results = threads.map(|thread| thread.unwrap().join().expect("the case passes"));
        let cells =
            results.each_ref().map(|(count, flash)| format!("{:12.1}{flash:7}", count.per_unit()));
        let row = format!("{name:26}{}\n", cells.concat());
        print!("{row}");
        table += &row;
        for ((build, ..), (count, _)) in BUILDS.iter().zip(&results) {
            inspect(build, count);
        }
    }
    table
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

/// Compares a table with the budgets.
fn check(table: &str) -> ExitCode {
    let budgets = fs::read_to_string(BUDGETS).expect("the file is readable");
    let mut status = ExitCode::SUCCESS;
    for (name, figures) in rows(table) {
        let budget = rows(&budgets).find(|row| row.0 == name).map_or(Row::default(), |row| row.1);
        if figures.iter().zip(budget).any(|(figure, budget)| *figure > budget * (1.0 + TOLERANCE)) {
            eprintln!("{name} takes {figures:?}, but its budgets are {budget:?}.");
            status = ExitCode::FAILURE;
        }
    }
    status
}

/// The instructions and the flash of each build.
type Row = [f64; 2 * BUILDS.len()];

fn rows(table: &str) -> impl Iterator<Item = (&str, Row)> {
    table.lines().skip(1).map(|line| {
        let (name, figures) = line.split_once(' ').expect("a name and figures");
        let figures = figures.split_whitespace().map(|figure| figure.parse().expect("a number"));
        (name, Vec::from_iter(figures).try_into().expect("two figures for each build"))
    })
}
