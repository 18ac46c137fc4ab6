//! `site`: the reference as web pages.

mod api;
mod changes;
mod decode;
mod errors;
mod frames;
mod index;
mod lessons;
mod page;
mod sample;

use anyhow::{Context as _, Result};
use api::{Api, ApiPage};
use askama::Template as _;
use decode::Decode;
use errors::Errors;
use index::Index;
use lessons::{BatchLesson, FlexibleLesson, FrameLesson};
use page::Top;
use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;

/// Write the reference of all APIs as web pages
///
/// The pages need no server: open `index.html` in a browser.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Directory for the files. It is created if it does not exist
    dir: PathBuf,
    /// Decoder for the page that decodes bytes, made by `cli/wasm/build`. Without it, this page is left out
    #[arg(long, value_name = "FILE")]
    wasm: Option<PathBuf>,
}

/// Runs the command.
///
/// # Errors
/// If a file cannot be written.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    fs::create_dir_all(&args.dir).with_context(|| args.dir.display().to_string())?;
    let write = |name: &str, text: &str| {
        let path = args.dir.join(name);
        fs::write(&path, text).with_context(|| path.display().to_string())
    };
    write("style.css", include_str!("site/style.css"))?;
    write("site.js", include_str!("site/site.js"))?;
    let (top, apis) = (Top::new(args.wasm.is_some()), Api::all());
    write("index.html", &Index::new(top, &apis).render()?)?;
    if let Some(file) = &args.wasm {
        let wasm = fs::read(file).with_context(|| file.display().to_string())?;
        write("decoder.js", &decode::script(&wasm))?;
        write("descriptions.js", &decode::descriptions(&apis))?;
        write("capture.js", include_str!("site/capture.js"))?;
        write("decode.js", include_str!("site/decode.js"))?;
        write("decode.html", &Decode::new(top, &apis)?.render()?)?;
    }
    write("errors.html", &Errors::new(top).render()?)?;
    write("frame.html", &FrameLesson::new(top)?.render()?)?;
    write("flexible.html", &FlexibleLesson::new(top)?.render()?)?;
    write("batch.html", &BatchLesson::new(top)?.render()?)?;
    for api in apis {
        write(&format!("{}.html", api.name), &ApiPage::new(top, api)?.render()?)?;
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_api_has_a_page() {
        let dir = std::env::temp_dir().join(format!("kafka-codec-site-{}", std::process::id()));
        run(&Args { dir: dir.clone(), wasm: None }).expect("a site");
        let files: Vec<_> =
            fs::read_dir(&dir).expect("files").map(|file| file.expect("a file")).collect();
        let size: u64 = files.iter().map(|file| file.metadata().expect("a size").len()).sum();
        fs::remove_dir_all(&dir).expect("removed");
        // Besides those of the APIs: the index, the errors, three lessons, the style sheet and the script.
        assert_eq!(files.len(), 95 + 7);
        assert!(size < 30 << 20, "{size}");
    }
}
