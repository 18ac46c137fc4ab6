"""Turns the blocks of Rust and C in a checkout's Markdown into source files, for `programs.py`."""

import re
from pathlib import Path

BLOCK = re.compile(r"^```(rust|c)(?:,\w+)?\n(.*?)^```", re.DOTALL | re.MULTILINE)
# The blocks of `firmware` are a few lines of a board's project, and that of `sim` calls a client that the reader brings.
SKIPPED = ("firmware", "sim", "target")
FUNCTION = re.compile(r"^pub (?:async )?fn (\w+)", re.MULTILINE)


def extract(checkout: Path, directory: Path) -> dict[str, Path]:
    """Writes each block to a file in `directory`, and returns the files by page and line, such as `README.md:22`."""
    programs: dict[str, Path] = {}
    for page in sorted(checkout.rglob("*.md")):
        path = page.relative_to(checkout)
        if path.parts[0] in SKIPPED or page.is_symlink():
            continue
        text = page.read_text("utf-8")
        linked = (module.resolve() for module in linked_modules(page))
        firmware = [module.read_text("utf-8") for module in linked if module.is_relative_to(checkout / "firmware")]
        functions: dict[str, Path] = {}
        for block in BLOCK.finditer(text):
            language, code = block.groups()
            if any(code in source for source in firmware):
                continue  # This excerpt from a board's project does not compile by itself.
            file = directory / f"block{len(programs)}.{'c' if language == 'c' else 'rs'}"
            file.write_text(code if language == "c" else complete(code, page, functions), "utf-8")
            functions |= dict.fromkeys(FUNCTION.findall(code), file)
            line = text.count("\n", 0, block.start()) + 1
            programs[f"{path}:{line}"] = file
    return programs


def complete(code: str, page: Path, functions: dict[str, Path]) -> str:
    """Adds what a reader of `page` would add to a block of Rust. `functions` has the files of those in earlier blocks."""
    # The page links to each module that readers copy.
    for linked in linked_modules(page):
        module = f"mod {linked.stem};"
        code = re.sub(f"^{module}", f'#[path = "{linked}"] {module}', code, flags=re.MULTILINE)
    for name, file in functions.items():
        if f" {name}(" in code and f"fn {name}" not in code:
            code += f'#[path = "{file}"] mod {name};\nuse {name}::{name};\n'
    return code


def linked_modules(page: Path) -> list[Path]:
    """Returns the files of Rust to which `page` links."""
    return [page.parent / link for link in re.findall(r"\]\(([^):]+\.rs)\)", page.read_text("utf-8"))]
