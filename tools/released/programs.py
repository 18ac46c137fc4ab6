#!/usr/bin/env -S python3 -B
"""Fails if a program in the last release's user docs does not compile against this checkout, unless breaks.txt says so.

    tools/released/programs.py [COMMIT]    COMMIT defaults to the one in tools/released/commit

The programs are the blocks of Rust and C in the release's Markdown, and the examples of its libraries. They are checked,
but neither linked nor run. The release's Cargo features and each declaration of its C headers have to remain too.
Needs Python 3.10, gcc, the headers of Mbed TLS and the full Git history.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import markdown_programs

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
CRATES = ("kafka-codec", "kafka-edge", "kafka-sensor", "kafka-sim")
C_LIBRARIES = ("edge-c", "sensor-c")

Package = dict[str, Any]
# The source files of programs, by their names.
Programs = dict[str, Path]


class Fault(NamedTuple):
    program: str
    error: str


def output(*command: str | Path) -> str:
    """Returns what a command prints, or ends the script if it fails."""
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        sys.exit(result.returncode)
    return result.stdout


def packages(checkout: Path) -> dict[str, Package]:
    metadata = output("cargo", "metadata", "--no-deps", "--format-version=1", f"--manifest-path={checkout}/Cargo.toml")
    return {it["name"]: it for it in json.loads(metadata)["packages"] if it["name"] in CRATES}


def examples(release: Path, released: dict[str, Package]) -> Programs:
    rust = [Path(target["src_path"]) for package in released.values() for target in package["targets"]]
    c = [file for library in C_LIBRARIES for file in sorted((release / library).glob("examples/*.c"))]
    named = {str(file.relative_to(release)): file for file in rust + c}
    return {name: file for name, file in named.items() if "examples" in Path(name).parts}


def manifest(programs: list[Path], released: dict[str, Package], today: dict[str, Package]) -> str:
    """Returns a package that has the programs as examples, today's crates, and the release's other dependencies."""
    dependencies: dict[str, dict[str, Any]] = {}
    for it in (it for package in released.values() for it in package["dependencies"] if it["source"]):
        merged = dependencies.setdefault(it["name"], {"version": it["req"], "default-features": False, "features": []})
        merged["default-features"] |= it["uses_default_features"]
        merged["features"] += it["features"]
    for name, package in today.items():
        dependencies[name] = {"path": str(Path(package["manifest_path"]).parent), "features": features(package)}

    # These JSON values are also valid TOML.
    tables = [("[package]", {"name": "programs", "edition": released["kafka-codec"]["edition"]}), ("[workspace]", {})]
    tables += [(f"[dependencies.{name}]", keys) for name, keys in dependencies.items()]
    # As a library, a program needs no `main`.
    tables += [
        ("[[example]]", {"name": f"program{number}", "path": str(file), "crate-type": ["lib"]})
        for number, file in enumerate(programs)
    ]
    # Some examples have parts for a feature of their crate.
    own = sorted({feature for package in released.values() for feature in features(package)})
    tables += [("[features]", {feature: [] for feature in own}), ("[profile.dev]", {"debug": False})]
    return "".join(
        f"{head}\n" + "".join(f"{key} = {json.dumps(value, ensure_ascii=False)}\n" for key, value in keys.items())
        for head, keys in tables
    )


def features(package: Package) -> list[str]:
    """Returns the features for users. The others begin with an underscore."""
    return [feature for feature in package["features"] if not feature.startswith("_")]


def check_features(released: dict[str, Package], today: dict[str, Package]) -> Iterator[Fault]:
    for name, package in released.items():
        for feature in sorted(set(features(package)) - set(features(today[name]))):
            yield Fault(name, f"the feature `{feature}` is gone")


def check_rust(programs: Programs, package: Path) -> Iterator[Fault]:
    names = {str(file): name for name, file in programs.items()}
    command = ["cargo", "check", "-q", "--examples", "--all-features", "--keep-going", "--message-format=json"]
    # The build directory of the other checks has most dependencies already.
    command += [f"--manifest-path={package}/Cargo.toml", f"--target-dir={build_directory()}"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    unchecked = set(programs)
    for line in map(json.loads, result.stdout.splitlines()):
        name = names.get(line.get("target", {}).get("src_path"))
        if line["reason"] == "compiler-artifact":
            unchecked.discard(name)
        elif line["reason"] == "compiler-message" and line["message"]["level"] == "error":
            if name is None:
                sys.exit(line["message"]["rendered"])
            unchecked.discard(name)
            yield Fault(name, line["message"]["rendered"])
    if unchecked:
        sys.exit(f"{result.stderr}Cargo has not checked {len(unchecked)} of the programs.")


def check_c(programs: Programs, release: Path) -> Iterator[Fault]:
    command = ["gcc", "-std=c99", "-Wall", "-Werror", "-fsyntax-only", "-fdiagnostics-plain-output"]
    for library in C_LIBRARIES:
        command += [f"-I{ROOT / library}/include", f"-I{release / library}/examples"]
    for name, file in programs.items():
        result = subprocess.run([*command, file], capture_output=True, text=True, check=False)
        if result.returncode:
            yield from (Fault(name, error) for error in re.findall(r".*error: .*", result.stderr) or [result.stderr])


def missing_declarations(old: Path, new: Path) -> list[str]:
    declarations = set(output(HERE / "list-header", new).splitlines() if new.exists() else [])
    return [line for line in output(HERE / "list-header", old).splitlines() if line not in declarations]


def check_headers(release: Path) -> Iterator[Fault]:
    before, after = HERE / "sample/before.h", HERE / "sample/after.h"
    found = set(re.findall(r"(?:breaks|keeps)_\w+", " ".join(missing_declarations(before, after))))
    if found != set(re.findall(r"breaks_\w+", before.read_text("utf-8"))):
        sys.exit(f"The comparison of headers misjudges its sample, in which it finds {sorted(found)}.")
    for header in (file for library in C_LIBRARIES for file in sorted((release / library).glob("include/*.h"))):
        name = header.relative_to(release)
        for line in missing_declarations(header, ROOT / name):
            yield Fault(str(name), f"this has changed or is gone: {line}")


def judge(faults: list[Fault]) -> list[str]:
    """Returns the faults that breaks.txt does not excuse, and its lines that excuse none or lack an upgrade step."""
    lines = [line.strip() for line in (HERE / "breaks.txt").read_text("utf-8").splitlines()]
    upgrade_steps = (ROOT / "CHANGELOG.md").read_text("utf-8").split("\n## ")[1]
    report, excused = [], set()
    for line in (line for line in lines if line and not line.startswith("#")):
        program, _, text = line.partition(": ")
        matches = {fault for fault in faults if fault.program == program and text and text in fault.error}
        excused |= matches
        if not matches:
            report.append(f"breaks.txt: no error matches `{line}`")
        if text not in upgrade_steps:
            report.append(f"breaks.txt: the changelog has no upgrade step for `{text}`")
    return report + [f"{fault.program}: {fault.error}" for fault in faults if fault not in excused]


def build_directory() -> Path:
    return ROOT / os.environ.get("CARGO_TARGET_DIR", "target")


def main() -> None:
    release = Path(output(HERE / "unpack", *sys.argv[1:]).strip())
    released, today = packages(release), packages(ROOT)
    work = build_directory() / "released/programs"
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir()
    programs = markdown_programs.extract(release, work) | examples(release, released)
    rust = {name: file for name, file in programs.items() if file.suffix == ".rs"}
    c = {name: file for name, file in programs.items() if file.suffix == ".c"}
    (work / "Cargo.toml").write_text(manifest(list(rust.values()), released, today), "utf-8")
    shutil.copy(ROOT / "Cargo.lock", work)

    faults = [*check_features(released, today), *check_rust(rust, work), *check_c(c, release), *check_headers(release)]
    if report := judge(faults):
        advice = "Restore what these need. If users gain by a break, add it to tools/released/breaks.txt and the changelog."
        sys.exit("\n".join([*report, advice]))
    print(f"Checked {len(rust)} programs in Rust and {len(c)} in C. {len(faults)} errors are intended.")


if __name__ == "__main__":
    main()
