#!/usr/bin/env -S python3 -B
"""Fails if a released field is missing or has another default or preset, or if programs would get other versions of a message.

    tools/released/frozen.py [COMMIT]    COMMIT defaults to the one in tools/released/commit

A released program depends on these, although versions, defaults and presets are in no signature. A field may gain a
preset, which corrects a harmful default. The script compares the source text in `src/api`, without its layout, comments
and file names. Needs Python 3.10 and the full Git history.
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
VERSIONS = 255  # The number of versions that a message can have.


def defaults(struct: Struct) -> list[str]:
    found = ((name, re.search(r"\.default\(.*?\)(?=\.|$)", spec)) for name, spec in struct.fields.items())
    return [f"{name} with {default[0] if default else 'no .default(..)'}" for name, default in found]


def presets(struct: Struct) -> list[str]:
    found = ((name, re.search(r"\.preset\(.*?\)(?=\.|$)", spec)) for name, spec in struct.fields.items())
    return [f"{name} with {preset[0]}" for name, preset in found if preset]


def versions(struct: Struct) -> list[str]:
    return [f"version {version}" for version in struct.versions("versions")]


def negotiated(struct: Struct) -> list[str]:
    """Names the version that `call` and `send` prefer, as `MessageSchema::negotiated` computes it."""
    if "Request" not in struct.arguments:
        return []
    first, unstable = struct.versions("versions")[0], struct.versions("unstable")
    stable = (version for version in range(first, limit(struct) + 1) if version not in unstable)
    return [f"`call` and `send` choose up to version {max(stable, default=first)}"]


def passed(struct: Struct) -> list[str]:
    """Names the versions that a gateway refuses. Unlike a connection, it passes the unstable ones up to the limit."""
    if "Request" not in struct.arguments:
        return []
    return [f"a gateway refuses version {version}" for version in range(limit(struct) + 1, VERSIONS)]


def limit(request: Struct) -> int:
    return (request.versions("max_negotiated") or request.versions("versions"))[-1]


RULES: dict[Callable[[Struct], list[str]], str] = {
    defaults: "A released field stays, with its default. For another default, end the field and add a new one.",
    presets: "A released preset stays, since programs that leave the field out rely on it.",
    versions: "A released version stays. If Kafka has dropped it, leave it out of `current`.",
    negotiated: "Set `max_negotiated` in the request's `#[api(..)]`, so that connections keep their version.",
    passed: "Set `max_negotiated` in the request's `#[api(..)]`, so that gateways pass no newer version.",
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
    sample = """message! { #[api(1, Request, response = super::B, versions = 0..=2, unstable = 2..=2)]
        pub struct A<'a> { pub x: i32 = since(0).default(-1).ignorable(), pub y: i8 = since(1),
        pub w: i32 = since(0).preset(30_000), } }
        message! { #[api(1, Response, versions = 0..=1)] pub struct B<'a> {} }"""
    for old, new, expected in [
        (sample, "", [defaults, presets, versions, negotiated, passed]),
        ("pub y: i8 = since(1),", "", [defaults]),
        ("pub y", "pub z", [defaults]),
        ("(-1)", "(-2)", [defaults]),
        (".default(-1)", "", [defaults]),
        ("since(1)", "since(1).default(1)", [defaults]),
        ("30_000", "10_000", [presets]),
        (".preset(30_000)", "", [presets]),
        (".preset(", ".default(", [defaults, presets]),
        ("30_000", "30000", []),
        ("since(1)", "since(1).preset(1)", []),
        ("0..=1", "1..=1", [versions]),
        ("0..=2", "0..=3", [negotiated, passed]),
        (", unstable = 2..=2", "", [negotiated]),
        ("2..=2", "2..=2, max_negotiated = 0", [negotiated]),
        ("0..=2, unstable = 2..=2", "0..=3, unstable = 2..=3", [passed]),
        ("0..=2, unstable = 2..=2", "0..=3, unstable = 2..=2, max_negotiated = 2", []),
        ("0..=2, unstable = 2..=2", "0..=3, max_negotiated = 1", []),
        ("0..=1", "0..=3, current = 1..=3", []),
        ("super::B, ", "B, // A comment.\n", []),
        ("pub y", "pub z: i8 = since(2), pub y", []),
        ("since(1),", "versions(1, 1), pub y_v2: i16 = since(2),", []),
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
    print(f"All {len(released)} released structs keep their fields, defaults, presets and negotiated versions.")


if __name__ == "__main__":
    main()
