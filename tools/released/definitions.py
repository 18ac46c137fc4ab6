"""Reads the structures in `src/api` from their source text, for `frozen.py` and tools/conformance/replay."""

import re
from dataclasses import dataclass
from pathlib import Path

STRUCT = re.compile(r"\b(?:message|structure)!\s*\{([^{}$]*?)pub\s+struct\s+(\w+)\s*<\s*'\w+\s*>\s*\{([^{}]*)\}")
ATTRIBUTE = re.compile(r"#\s*\[\s*(\w+)\s*\(([^\]]*)\)\s*\]")
FIELD = re.compile(r"\b(pub|late)\s+([\w#]+)\s*:([^=]+)=((?:\s*\.?\s*\w+\s*\((?:[^()]|\([^()]*\))*\))+)")
COMMENT = re.compile(r"//[^\n]*|/\*.*?\*/", re.DOTALL)


@dataclass
class Attribute:
    """An attribute such as `#[api(..)]`."""

    name: str
    arguments: str  # Without white space.
    span: tuple[int, int]


@dataclass
class Field:
    """A member or a late field."""

    name: str
    is_late: bool
    type: str
    spec: str  # The text after `=`, without white space.
    start: int


@dataclass
class Struct:
    """A message or a structure. All positions count the characters of its file."""

    name: str
    file: Path
    start: int
    attributes: dict[str, Attribute]
    fields: list[Field]

    @property
    def released(self) -> Attribute | None:
        """The `#[api]` or `#[message]` of a message."""
        return self.attributes.get("api") or self.attributes.get("message")


def read(root: Path) -> list[Struct]:
    """Returns all definitions of the checkout at `root`."""
    files = sorted((root / "src/api").rglob("*.rs"))
    return [struct for file in files for struct in parse(file, file.read_text("utf-8"))]


def parse(file: Path, source: str) -> list[Struct]:
    """Returns the definitions in the text of a file."""
    text = COMMENT.sub(lambda comment: " " * len(comment[0]), source)
    structs = []
    for found in STRUCT.finditer(text):
        attributes = {
            it[1]: Attribute(it[1], compact(it[2]), it.span()) for it in ATTRIBUTE.finditer(text, *found.span(1))
        }
        fields = [
            Field(it[2], it[1] == "late", it[3], compact(it[4]), it.start())
            for it in FIELD.finditer(text, *found.span(3))
        ]
        if rest := FIELD.sub("", found[3]).strip(", \t\n"):
            raise SystemExit(f"{file}: cannot read `{rest}` in {found[2]}")
        structs.append(Struct(found[2], file, found.start(), attributes, fields))
    return structs


def compact(code: str) -> str:
    """Removes white space, trailing commas and the separators in numbers."""
    return re.sub(r",(?=\)|$)|(?<=\d)_(?=\d)", "", "".join(code.split()))
