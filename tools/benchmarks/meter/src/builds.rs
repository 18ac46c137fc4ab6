//! Builds the images.

use crate::emulator::Image;
use std::collections::BTreeSet;
use std::{env, path::PathBuf, process::Command};
use unicorn_engine::ArmCpuModel;

const IMAGES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/images");
/// The script that prints the name of the toolchain.
const NIGHTLY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scripts/nightly");

/// A processor and a variant of the codec.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Build {
    M0,
    M4,
    M4Fast,
}

impl Build {
    pub(crate) const ALL: [Self; 3] = [Self::M0, Self::M4, Self::M4Fast];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::M0 => "Cortex-M0",
            Self::M4 => "Cortex-M4",
            Self::M4Fast => "M4, fast",
        }
    }

    /// Builds these images, and returns `true` on success.
    pub(crate) fn compile(self, images: &BTreeSet<&str>) -> bool {
        // Cargo would build all images.
        if images.is_empty() {
            return true;
        }
        let nightly = Command::new(NIGHTLY).output().expect("the script runs").stdout;
        let mut cargo = Command::new("cargo");
        cargo.current_dir(IMAGES).arg(format!("+{}", String::from_utf8_lossy(&nightly).trim()));
        cargo.args(["build", "-q", "--locked", "--release", "--target", self.target()]);
        cargo.arg("--target-dir").arg(self.directory());
        cargo.args(images.iter().flat_map(|image| ["--bin", image]));
        if self == Self::M4Fast {
            let flags = env::var("RUSTFLAGS").unwrap_or_default();
            cargo.env("RUSTFLAGS", flags + " --cfg kafka_codec_fast");
        }
        cargo.status().expect("Cargo is installed").success()
    }

    /// Loads an image that has been built.
    pub(crate) fn load(self, image: &str) -> Image {
        let model = if self == Self::M0 { ArmCpuModel::CORTEX_M0 } else { ArmCpuModel::CORTEX_M4 };
        Image::load(&self.directory().join(self.target()).join("release").join(image), model)
    }

    fn target(self) -> &'static str {
        if self == Self::M0 { "thumbv6m-none-eabi" } else { "thumbv7em-none-eabihf" }
    }

    /// Returns Cargo's target directory, which is that of the meter itself or lies within it.
    fn directory(self) -> PathBuf {
        let meter = env::current_exe().expect("the meter has a path");
        let directory = meter.ancestors().nth(2).expect("the meter is in a target directory");
        if self == Self::M4Fast { directory.join("fast") } else { directory.into() }
    }
}
