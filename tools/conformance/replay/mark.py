"""Rewrites the definitions as if this crate had been released with an older Kafka. `run` calls it.

    mark.py literals TREE CLASS_PATH    prints a program that names all members of each struct of that release
    mark.py count TREE CLASS_PATH       prints the number of structs that have gained members since
    mark.py rewrite TREE CLASS_PATH     marks those members as `late`, and moves the newer versions to `#[latest]`

The schemas of the release are read from the jars in CLASS_PATH.
"""

import json
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import definitions
from definitions import Attribute, Field, Struct

Json = dict[str, Any]


@dataclass(frozen=True, order=True)
class Edit:
    """A replacement for some characters of a file."""

    file: Path
    span: tuple[int, int]
    text: str


class History:
    """The differences between the definitions in a tree and the schemas of an older release."""

    def __init__(self, tree: Path, schemas: dict[str, Json]) -> None:
        self.structs = definitions.read(tree)
        # For each struct that the release had, by its path: the members that it would have had here.
        self.members: dict[str, list[str]] = {}
        self.grown: set[str] = set()
        self.late: set[Edit] = set()
        self.latest: set[Edit] = set()
        for struct in self.structs:
            if not (attribute := struct.released):
                continue
            # An API can be renamed, so it is found by its key and role.
            key = ",".join(attribute.arguments.split(",")[:2]) if attribute.name == "api" else struct.name
            if (schema := schemas.get(key)) and (valid := versions(schema["validVersions"])):
                self.move_versions(struct, attribute, valid[-1])
                self.mark_fields(struct, schema["fields"], schema, valid)

    def move_versions(self, struct: Struct, attribute: Attribute, last: int) -> None:
        """Ends the released versions of a message at `last`."""
        head, facts = re.split(r",(?=versions=)", attribute.arguments)
        released = ",".join(filter(None, (clip(fact, last) for fact in facts.split(","))))
        if released != facts:
            latest = "" if "latest" in struct.attributes else f" #[latest({facts})]"
            self.latest.add(Edit(struct.file, attribute.span, f"#[{attribute.name}({head},{released})]{latest}"))

    def mark_fields(self, struct: Struct, fields: list[Json], schema: Json, valid: range) -> None:
        """Marks the members of a struct that are not among Kafka's `fields`, and those of the structs in it."""
        theirs = [it for it in fields if set(valid) & set(versions(it.get("versions") or it["taggedVersions"]))]
        members = [field for field in struct.fields if not field.is_late]
        ours = [field for field in members if set(valid) & set(versions_of(field))]
        pairs = pair(ours, theirs)
        common = {it["name"]: it["fields"] for it in schema.get("commonStructs", [])}
        path = public_path(struct)
        self.members[path] = []
        for field in members:
            original = pairs.get(field.name)
            # A field that Kafka had already dropped stays a member.
            if original or versions_of(field)[-1] < valid[0]:
                self.members[path].append(field.name)
            else:
                self.late.add(Edit(struct.file, (field.start, field.start + len("pub")), "late"))
                self.grown.add(path)
            if original and (nested := original.get("fields") or common.get(original["type"].removeprefix("[]"))):
                self.mark_fields(self.child(struct, field), nested, schema, valid)

    def child(self, parent: Struct, field: Field) -> Struct:
        """Returns the struct in a field. A request and its response can have different structs of one name."""
        name = re.findall(r"(\w+)<'\w+>", field.type)[-1]
        named = [it for it in self.structs if it.name == name]
        return max(named, key=lambda it: (it.file == parent.file, module(it) == module(parent)))


def pair(ours: list[Field], theirs: list[Json]) -> dict[str, Json]:
    """Returns Kafka's field for each of ours that has one, by our name."""
    unpaired = {it["name"].lower(): it for it in theirs}
    pairs = {it.name: found for it in ours if (found := unpaired.pop(re.sub("r#|_", "", it.name), None))}
    # A renamed field keeps its position.
    for field, original in zip(ours, theirs):
        if field.name not in pairs and original in unpaired.values():
            pairs[field.name] = original
    return pairs


def clip(fact: str, last: int) -> str:
    """Limits an argument such as `current=3..=13` to the versions up to `last`. Returns "" to omit it."""
    first = re.search(r"\d+", fact)
    if first and int(first[0]) > last:
        return "current=none" if fact.startswith("current") else ""
    return re.sub(r"(?<=\.\.=)\d+", lambda end: str(min(int(end[0]), last)), fact)


def versions(text: str) -> range:
    """Parses `none`, `3`, `0-3` or `2+`."""
    numbers = [int(number) for number in re.findall(r"\d+", text.replace("+", "-255"))]
    return range(numbers[0], numbers[-1] + 1) if numbers else range(0)


def versions_of(field: Field) -> range:
    form = field.spec.partition(")")[0]
    return versions(form + "+" if form.startswith("since") else form)


def module(struct: Struct) -> str:
    """Returns the declaration of the inline module around a struct, such as `pub mod request`, or ""."""
    before = struct.file.read_text("utf-8")[: struct.start]
    return ["", *re.findall(r"^((?:pub )?mod \w+) \{|^\}", before, re.MULTILINE)][-1]


def public_path(struct: Struct) -> str:
    """Returns the path of a struct within `api`. The parent of a private module exports its structs."""
    names = [struct.name, *re.findall(r"pub mod (\w+)", module(struct))]
    file = struct.file
    while file.stem != "api":
        parent = file.parent.with_suffix(".rs")
        if f"pub mod {file.stem};" in parent.read_text("utf-8"):
            names.append(file.stem)
        file = parent
    return "::".join(reversed(names))


def read_schemas(class_path: str) -> Iterator[tuple[str, Json]]:
    """Yields each schema with its API key and role, such as `3,Request`, or else with its name."""
    for path in class_path.split(":"):
        with ZipFile(path) as jar:
            for name in jar.namelist():
                if re.fullmatch(r"common/(message|metadata)/\w+\.json", name):
                    # Removes the comments, but no `//` in a string.
                    schema = json.loads(re.sub(r'("(?:\\.|[^"\\])*")|//.*', r"\1", jar.read(name).decode()))
                    role = schema["type"].title()
                    yield f"{schema['apiKey']},{role}" if role in ("Request", "Response") else schema["name"], schema


def print_literals(history: History) -> None:
    print("//! Exhaustive patterns and literals.\nuse kafka_codec::api;\nfn main() {")
    for path, members in history.members.items():
        whole = f"api::{path} {{ {', '.join([*members, 'unknown_tagged_fields'])} }}"
        print(f"    {{ let {whole} = Default::default(); let _ = {whole}; }}")
    print("}")


def rewrite(history: History) -> None:
    # The last edit of a file comes first, so that the positions of the others stay valid.
    for edit in sorted(history.late | history.latest, reverse=True):
        text = edit.file.read_text("utf-8")
        edit.file.write_text(text[: edit.span[0]] + edit.text + text[edit.span[1] :], "utf-8")
    print(f"Marked {len(history.late)} fields as late, in {len(history.grown)} of {len(history.members)} structs.")
    print(f"Moved versions of {len(history.latest)} messages to #[latest].")


def main() -> None:
    command, tree, class_path = sys.argv[1:]
    history = History(Path(tree), dict(read_schemas(class_path)))
    if not history.late or not history.latest:
        sys.exit("Found no field or no version to mark, so the replay would prove nothing.")
    match command:
        case "literals":
            print_literals(history)
        case "count":
            print(len(history.grown))
        case "rewrite":
            rewrite(history)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
