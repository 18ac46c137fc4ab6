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

const PROCESSORS: [(&str, ArmCpuModel); 2] = [
    ("thumbv6m-none-eabi", ArmCpuModel::CORTEX_M0),
    ("thumbv7em-none-eabihf", ArmCpuModel::CORTEX_M4),
];

/// The file with the table of an earlier run.
const BUDGETS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/budgets.txt");
/// The fraction by which a count may exceed its budget.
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
        None => return check(&measure(images, &filters, |_| {})),
        Some("--profile") => _ = measure(images, &filters, print_profile),
        Some("--write-budgets") if filters.is_empty() => {
            fs::write(BUDGETS, measure(images, &[], |_| {})).expect("the file is writable");
        }
        Some(_) => {
            eprintln!("Usage: run [--profile] [PART_OF_NAME]..., or run --write-budgets");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

/// Prints and returns the table of the cases that `filters` select. Passes each count of the Cortex-M0 to `inspect`.
fn measure(images: PathBuf, filters: &[String], inspect: fn(&Count)) -> String {
    let mut table = format!("{:26}{:>12}{:>12}\n", "Instructions", "Cortex-M0", "Cortex-M4");
    print!("{table}");
    for (name, image, measure) in CASES {
        if !filters.is_empty() && !filters.iter().any(|filter| name.contains(filter)) {
            continue;
        }
        let threads = PROCESSORS.map(|(target, model)| {
            let image = Image::load(&images.join(target).join("release").join(image), model);
            // A failed check prints the name of its thread.
            thread::Builder::new()
                .name(format!("{name} on {target}"))
                .spawn(move || measure(&image))
        });
        let [m0, m4] = threads.map(|thread| thread.unwrap().join().expect("the case passes"));
        let row = format!("{name:26}{:12.1}{:12.1}\n", m0.per_unit(), m4.per_unit());
        print!("{row}");
        table += &row;
        inspect(&m0);
    }
    table
}

/// Prints the functions that take at least 1 % of the instructions.
fn print_profile(count: &Count) {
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
    for (name, counts) in rows(table) {
        let budget = rows(&budgets).find(|row| row.0 == name).map_or([0.0; 2], |row| row.1);
        if counts.iter().zip(budget).any(|(count, budget)| *count > budget * (1.0 + TOLERANCE)) {
            eprintln!("{name} takes {counts:?} instructions, but its budgets are {budget:?}.");
            status = ExitCode::FAILURE;
        }
    }
    status
}

fn rows(table: &str) -> impl Iterator<Item = (&str, [f64; 2])> {
    table.lines().skip(1).map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [name, m0, m4] => (name, [m0, m4].map(|count| count.parse().expect("a number"))),
        _ => panic!("'{line}' is not a name and two numbers"),
    })
}
