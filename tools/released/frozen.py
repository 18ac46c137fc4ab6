#!/usr/bin/env -S python3 -B
"""Fails if a released definition has another `#[api]` or `#[message]`, other members, or another default.

    tools/released/frozen.py [COMMIT]    COMMIT defaults to the one in tools/released/commit

A released program depends on these, although versions and defaults are in no signature. The script compares the source
text in `src/api`, without its layout, comments and file names. Needs Python 3.10 and the full Git history.
"""

import re
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import definitions
from definitions import Struct

HERE = Path(__file__).resolve().parent


def versions(struct: Struct) -> list[str]:
    if not struct.released:
        return []
    # The path of the response changes when a definition moves.
    arguments = re.sub(r"\w+::", "", struct.released.arguments)
    return [f"#[{struct.released.name}({arguments})]"]


def members(struct: Struct) -> list[str]:
    return ["{ " + ", ".join(sorted(field.name for field in struct.fields if not field.is_late)) + " }"]


def defaults(struct: Struct) -> list[str]:
    found = ((field.name, re.search(r"\.default\(.*?\)(?=\.|$)", field.spec)) for field in struct.fields)
    return [f"{name} with {default[0] if default else 'no .default(..)'}" for name, default in found]


RULES: dict[Callable[[Struct], list[str]], str] = {
    versions: "Restore the released attribute, and put the new versions in `#[latest(..)]` after it.",
    members: "Restore the released members. Declare a new field with `late` instead of `pub`.",
    defaults: "A released field keeps its default. For another one, end the field and add a `late` field.",
}


def faults(released: list[Struct], today: list[Struct]) -> list[str]:
    """Returns the lines of the report, which is empty if the released definitions are intact."""
    lines = []
    for facts, advice in RULES.items():
        # The facts are counted, since structures of different messages can have the same name.
        old, new = (Counter((it.name, fact) for it in side for fact in facts(it)) for side in (released, today))
        if missing := old - new:
            names = {name for name, _ in missing}
            lines += [f"- {name}: {fact}" for name, fact in missing]
            lines += [f"+ {name}: {fact}" for name, fact in new - old if name in names]
            lines.append(advice)
    return lines


def test_sample() -> None:
    """Checks that the comparison finds each kind of break, and accepts compatible changes."""
    sample = """message! { #[api(1, Request, response = super::B, versions = 0..=1)]
        pub struct A<'a> { pub x: i32 = since(0).default(-1).ignorable(), pub y: i8 = since(1), } }"""
    for old, new, expected in [
        ("0..=1", "0..=2", [versions]),
        (sample, "", [versions, members, defaults]),
        ("pub y", "pub z: i8 = since(2), pub y", [members]),
        ("pub y", "late y", [members]),
        ("(-1)", "(-2)", [defaults]),
        (".default(-1)", "", [defaults]),
        ("since(1)", "since(1).default(1)", [defaults]),
        ("super::B, ", "B, // A comment.\n", []),
        (")]", ")] #[latest(versions = 0..=2)]", []),
        ("since(1),", "versions(1, 1), late z: i16 = since(2),", []),
    ]:
        report = faults(definitions.parse(HERE, sample), definitions.parse(HERE, sample.replace(old, new)))
        if [rule for rule, advice in RULES.items() if advice in report] != expected:
            sys.exit(f"The check misjudges a change from `{old}` to `{new}`: {report}")


def main() -> None:
    test_sample()
    unpacked = subprocess.run([HERE / "unpack", *sys.argv[1:]], stdout=subprocess.PIPE, text=True, check=False)
    if unpacked.returncode:
        sys.exit(unpacked.returncode)
    released = definitions.read(Path(unpacked.stdout.strip()))
    if not released:
        sys.exit("Found no definition in the release's src/api.")
    if report := faults(released, definitions.read(HERE.parent.parent)):
        sys.exit("\n".join(["Definitions in src/api differ between the release (-) and this checkout (+):", *report]))
    print(f"All {len(released)} released structs keep their versions, members and defaults.")


if __name__ == "__main__":
    main()
