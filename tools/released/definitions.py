"""Reads the structures in `src/api` from their source text, for `frozen.py`."""

import re
from dataclasses import dataclass
from pathlib import Path

STRUCT = re.compile(r"\b(?:message|structure)!\s*\{([^{}$]*?)pub\s+struct\s+(\w+)\s*<\s*'\w+\s*>\s*\{([^{}]*)\}")
ATTRIBUTE = re.compile(r"#\s*\[\s*(?:api|message)\s*\(([^\]]*)\)\s*\]")
FIELD = re.compile(r"\bpub\s+([\w#]+)\s*:[^=]+=((?:\s*\.?\s*\w+\s*\((?:[^()]|\([^()]*\))*\))+)")
COMMENT = re.compile(r"//[^\n]*|/\*.*?\*/", re.DOTALL)


@dataclass
class Struct:
    """A message or a structure. Its texts have no white space."""

    name: str
    arguments: list[str]  # Those of `#[api]` or `#[message]`. A structure has none.
    fields: dict[str, str]  # For each name, the text after `=`.

    def versions(self, argument: str) -> range:
        """Returns the versions of an argument such as `unstable = 1..=2` or `max_negotiated = 3`, if it is there."""
        for text in self.arguments:
            if found := re.fullmatch(rf"{argument}=(\d+)(?:\.\.=(\d+))?", text):
                return range(int(found[1]), int(found[2] or found[1]) + 1)
        return range(0)


def read(root: Path) -> list[Struct]:
    """Returns all definitions of the checkout at `root`."""
    files = sorted((root / "src/api").rglob("*.rs"))
    return [struct for file in files for struct in parse(file, file.read_text("utf-8"))]


def parse(file: Path, source: str) -> list[Struct]:
    """Returns the definitions in the text of a file."""
    structs = []
    for attributes, name, body in STRUCT.findall(COMMENT.sub(" ", source)):
        if rest := FIELD.sub("", body).strip(", \t\n"):
            raise SystemExit(f"{file}: cannot read `{rest}` in {name}")
        attribute = ATTRIBUTE.search(attributes)
        arguments = compact(attribute[1]).split(",") if attribute else []
        structs.append(Struct(name, arguments, {field: compact(spec) for field, spec in FIELD.findall(body)}))
    return structs


def compact(code: str) -> str:
    """Removes white space, trailing commas and the separators in numbers."""
    return re.sub(r",(?=\)|$)|(?<=\d)_(?=\d)", "", "".join(code.split()))
