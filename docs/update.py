#!/usr/bin/env python3
"""Run the commands of the README and the guide, and update the outputs and pictures that the pages show.

    docs/update.py [--check] [--edgelag PATH]

A comment `<!-- output: PARTS -->` before a `text` block names what the block shows of the output of the `sh` block
above it. PARTS is `all`, or paragraphs, counted from 1: `2` or, for lines 1 to 4 of paragraph 2, `2:1-4`. Omitted
parts appear as `…`. After `<!-- published: SCENARIO PARTS -->`, the block shows such parts of a published answer;
after `<!-- tables: FILE NAME... -->`, these tables of a scenario. After `<!-- table: NAME -->` comes a table from
tables.py. With --check nothing is written, and the exit code is 1 if a page is out of date.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import screenshots
from tables import TABLES

ROOT = Path(__file__).resolve().parent.parent
IMAGES = ROOT / "docs/src/images"
PICTURE_SOURCES = [ROOT / "results/published", ROOT / "target/guide"]
BLOCK = re.compile(
    r"^```sh\n(.*?)^```$|^(<!-- output: (.*?) -->\n\n?```text\n)(.*?)^```$", re.M | re.S
)
QUOTE = re.compile(r"^(<!-- (published|tables): (\S+) (.*?) -->\n```\w+\n).*?^```$", re.M | re.S)
TABLE = re.compile(r"^(<!-- table: (\S+) -->\n\n)(?:\|.*\n)*", re.M)


def run(commands, binary):
    """The standard output of a block of commands. Goals may fail: exit codes 1 and 3 are results."""
    commands = commands.replace("cargo run -- ", "edgelag ")
    if "cargo " in commands:
        return ""
    path = f"{binary.parent}:{os.environ['PATH']}"
    ran = subprocess.run(
        ["bash", "-c", commands],
        cwd=ROOT,
        env={**os.environ, "PATH": path},
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )
    if ran.returncode not in (0, 1, 3):
        sys.exit(f"exit code {ran.returncode} of:\n{commands}{ran.stderr}")
    return ran.stdout


def excerpt(output, parts):
    """The named paragraphs of an output, with `…` for what is omitted."""
    if parts == "all":
        return output.rstrip() + "\n"
    paragraphs = [paragraph.split("\n") for paragraph in output.strip("\n").split("\n\n")]
    shown, last = [], 0
    for part in parts.split():
        number, _, lines = part.partition(":")
        paragraph = paragraphs[int(number) - 1]
        first, _, final = (lines or f"1-{len(paragraph)}").partition("-")
        first, final = int(first), int(final or first)
        text = paragraph[first - 1 : final]
        if first > 1:
            text.insert(0, "…")
        if final < len(paragraph):
            text.append("…")
        if int(number) == last:
            shown[-1] += "\n" + "\n".join(
                text[1:] if shown[-1].endswith("…") and text[0] == "…" else text
            )
        else:
            shown.append("\n".join(text))
        last = int(number)
    return "\n\n".join(shown) + "\n"


def scenario_tables(text, names):
    """The tables of a scenario that have these names, each with its keys."""
    tables = {
        table.split("]", 1)[0].lstrip("["): table.strip()
        for table in re.split(r"^(?=\[)", text, flags=re.M)
    }
    return "\n\n".join(tables[name] for name in names) + "\n"


def quotation(block):
    """A block that quotes a file of the repository."""
    start, kind, name, parts = block.groups()
    if kind == "published":
        text = excerpt((ROOT / "results/published" / name / "answer.txt").read_text(), parts)
    else:
        text = scenario_tables((ROOT / name).read_text(), parts.split())
    return f"{start}{text}```"


def updated(page, binary):
    """The text of a page with the outputs of today."""
    output = ""

    def replace(block):
        nonlocal output
        if block[1] is not None:
            output = run(block[1], binary)
            return block[0]
        return f"{block[2]}{excerpt(output, block[3])}```"

    page = QUOTE.sub(quotation, BLOCK.sub(replace, page))
    return TABLE.sub(lambda table: table[1] + TABLES[table[2]](), page)


def main():
    arguments = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    arguments.add_argument(
        "--check", action="store_true", help="write nothing; exit code 1 if a page is out of date"
    )
    arguments.add_argument(
        "--edgelag", type=Path, default=ROOT / "target/debug/edgelag", help="the program to run"
    )
    options = arguments.parse_args()
    shutil.rmtree(ROOT / "target/guide", ignore_errors=True)
    old = []
    for path in [ROOT / "README.md", *sorted((ROOT / "docs/src").rglob("*.md"))]:
        text = path.read_text()
        if not re.search("^<!-- (output|table): ", text, re.M):
            continue
        new = updated(text, options.edgelag.resolve())
        if new != text:
            old.append(path)
            if not options.check:
                path.write_text(new)
    # A picture has the path of its source below results/published/ or target/guide/.
    for path in sorted(IMAGES.rglob("*.svg")):
        name = path.relative_to(IMAGES)
        source = next(folder / name for folder in PICTURE_SOURCES if (folder / name).exists())
        if source.read_bytes() != path.read_bytes():
            old.append(path)
            if not options.check:
                shutil.copyfile(source, path)
    # The README's first command has just written this page.
    report = ROOT / "results/quickstart/report.html"
    if not screenshots.are_current(report, IMAGES):
        old.extend(screenshots.files(IMAGES))
        if not options.check:
            screenshots.take(report, IMAGES)
    for path in old:
        print(f"{'out of date' if options.check else 'updated'}: {path.relative_to(ROOT)}")
    return 1 if options.check and old else 0


if __name__ == "__main__":
    sys.exit(main())
