//! `field`: the name of a field whose id firmware has logged.

use crate::terminal::{Color, Screen, print};
use anyhow::{Result, bail};
use kafka_codec::api::field_name;
use std::process::ExitCode;

/// Name the field of an error that firmware has logged
///
/// Ids can change between releases, so use the release that the firmware has.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Id as defmt prints it (`826721281`) or as `{:?}` does (`3146c4.1`), with or without `FieldId(...)`
    #[arg(allow_negative_numbers = true)]
    id: String,
}

/// The number of low bits of an id that hold the index of the field. The others identify its structure.
const INDEX_BITS: u32 = u8::BITS;

/// Runs the command.
///
/// # Errors
/// If the id is invalid, or no field has it.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    print(&Screen::new(Color::Never).wrap(text(args.id.trim())?))
}

fn text(logged: &str) -> Result<String> {
    let id = parse(logged)?;
    if id == 0 {
        return Ok(
            "No field: the error is about a whole message, a frame or the connection.\n".into()
        );
    }
    let Some(name) = field_name(id) else {
        bail!(
            "no field has the id {logged} in release {}\n\
             help: the firmware may have another release, or define the structure itself",
            env!("CARGO_PKG_VERSION")
        );
    };
    Ok(format!("{name}\n"))
}

fn parse(logged: &str) -> Result<u32> {
    let number = |name: &str, digits: &str, radix: u32, bits: u32| {
        if digits.is_empty() || !digits.chars().all(|digit| digit.is_digit(radix)) {
            bail!("{logged:?} is not a field id, such as 826721281 or 3146c4.1");
        }
        match u32::from_str_radix(digits, radix) {
            Ok(number) if u64::from(number) < 1 << bits => Ok(number),
            _ => bail!("the {name} {digits} does not fit in {bits} bits"),
        }
    };
    let inner = logged.strip_prefix("FieldId(").and_then(|rest| rest.strip_suffix(')'));
    let id = inner.unwrap_or(logged);
    let Some((structure, index)) = id.split_once('.') else {
        return number("id", id, 10, u32::BITS);
    };
    let structure = number("structure", structure, 16, u32::BITS - INDEX_BITS)?;
    Ok(structure << INDEX_BITS | number("index", index, 10, INDEX_BITS)?)
}
