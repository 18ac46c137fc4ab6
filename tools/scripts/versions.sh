#!/usr/bin/env bash
# The versions of the compilers and tools that the checks use. Sizes, counts of instructions and lints depend on them.
# Everything else comes from the distribution, which is Debian 12 in the workflows.

# shellcheck disable=SC2034 # Other scripts source this file.
declare -A versions=(
    [rust]=1.95
    [nightly]=2026-05-20
    # The date that `rustc --version` prints for that nightly.
    [nightly-commit]=2026-05-19

    [actionlint]=1.7.12
    [cargo-deny]=0.19.0
    [cargo-fuzz]=0.13.2
    [cargo-llvm-cov]=0.8.5
    [cargo-mutants]=27.1.0
    [clang-format]=14.0.6
    [defmt-print]=1.2.0
    [lychee]=0.23.0
    [openssl-4]=4.0.1
    [ruff]=0.17.8
    [shellcheck]=0.9.0

    # These only run other people's software, so a machine's own version is used if it is recent enough.
    [go]=1.26.8
    [node]=22
)
