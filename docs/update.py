#!/usr/bin/env python3
"""Runs the commands of the README and the guide, and updates their outputs and pictures.

    docs/update.py [--check] [--edgelag PATH]

A comment `<!-- output: PARTS -->` before a `text` block names what the block shows of the output of
the `sh` block above it. PARTS is `all`, or paragraphs, counted from 1: `2` or, for lines 1 to 4 of
paragraph 2, `2:1-4`. Omitted parts appear as `…`. After `<!-- published: SCENARIO PARTS -->`, the
block shows parts of a published summary; after `<!-- tables: FILE NAME... -->`, these tables of
a scenario. After `<!-- table: NAME -->` comes a table from tables.py. With --check nothing is
written, and the exit code is 1 if a page is out of date.

The commands of a page run in a folder of its own, target/guide/PAGE, which has only `scenarios`.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import screenshots
from tables import TABLES

ROOT = Path(__file__).resolve().parent.parent
READMES = [ROOT / "README.md", ROOT / "results/README.md"]
IMAGES = ROOT / "docs/src/images"
FOLDERS = ROOT / "target/guide"
PICTURE_SOURCES = [ROOT / "results/published", FOLDERS]

# A block of commands, or a block that shows a part of their output.
BLOCK = re.compile(
    r"^```sh\n(?P<commands>.*?)^```$"
    r"|^(?P<start><!-- output: (?P<parts>.*?) -->\n\n?```text\n).*?^```$",
    re.M | re.S,
)
QUOTE = re.compile(
    r"^(?P<start><!-- (?P<kind>published|tables): (?P<name>\S+) (?P<parts>.*?) -->\n```\w+\n)"
    r".*?^```$",
    re.M | re.S,
)
TABLE = re.compile(r"^(?P<start><!-- table: (?P<name>\S+) -->\n\n)(?:\|.*\n)*", re.M)
# Pass, fail, and inconclusive.
EXIT_CODES_WITH_RESULTS = (0, 1, 3)


def empty_folder(page):
    """A folder for the commands of a page, so that none depends on the files of another page."""
    folder = FOLDERS / page.stem
    if not folder.exists():
        folder.mkdir(parents=True)
        (folder / "scenarios").symlink_to(ROOT / "scenarios")
    return folder


def run(commands, binary, folder):
    """The standard output of a block of commands. A block that calls Cargo does not run."""
    commands = commands.replace("cargo run -- ", "edgelag ")
    if "cargo " in commands:
        return ""

    environment = {**os.environ, "PATH": f"{binary.parent}:{os.environ['PATH']}"}
    ran = subprocess.run(
        ["bash", "-c", commands], cwd=folder, env=environment, text=True, capture_output=True
    )
    if ran.returncode not in EXIT_CODES_WITH_RESULTS:
        sys.exit(f"exit code {ran.returncode} of:\n{commands}{ran.stderr}")
    return ran.stdout


def excerpt(output, parts):
    """The named paragraphs of an output, with `…` for what is omitted."""
    if parts == "all":
        return output.rstrip() + "\n"

    paragraphs = output.strip("\n").split("\n\n")
    shown = []
    previous_number = None
    for part in parts.split():
        number, _, span = part.partition(":")
        lines = lines_of(paragraphs[int(number) - 1], span)

        if number != previous_number:
            shown.append("\n".join(lines))
        else:
            # Two parts of one paragraph need only one mark between them.
            if shown[-1].endswith("…") and lines[0] == "…":
                del lines[0]
            shown[-1] += "\n" + "\n".join(lines)
        previous_number = number

    return "\n\n".join(shown) + "\n"


def lines_of(paragraph, span):
    """The lines of a span such as `3` or `1-4`, with `…` for the others. No span means all."""
    lines = paragraph.split("\n")
    if not span:
        return lines

    first, _, last = span.partition("-")
    start = int(first) - 1
    end = int(last or first)

    chosen = lines[start:end]
    if start > 0:
        chosen.insert(0, "…")
    if end < len(lines):
        chosen.append("…")
    return chosen


def scenario_tables(text, names):
    """The named tables of a scenario, or for `all` everything after its header."""
    if names == ["all"]:
        return re.sub(r"\A(#.*\n)*", "", text)

    tables = {}
    for table in re.split(r"^(?=\[)", text, flags=re.M):
        name = table.partition("]")[0].lstrip("[")
        tables[name] = table.strip()
    return "\n\n".join(tables[name] for name in names) + "\n"


def quotation(block):
    """A block that quotes a file of the repository."""
    if block["kind"] == "published":
        summary = ROOT / "results/published" / block["name"] / "summary.txt"
        text = excerpt(summary.read_text(), block["parts"])
    else:
        scenario = ROOT / block["name"]
        text = scenario_tables(scenario.read_text(), block["parts"].split())
    return f"{block['start']}{text}```"


def generated_table(block):
    return block["start"] + TABLES[block["name"]]()


def updated(page, binary, folder=ROOT):
    """The text of a page with the outputs of today."""
    output = ""

    def run_or_show(block):
        nonlocal output
        if block["commands"] is not None:
            output = run(block["commands"], binary, folder)
            return block[0]
        return f"{block['start']}{excerpt(output, block['parts'])}```"

    page = BLOCK.sub(run_or_show, page)
    page = QUOTE.sub(quotation, page)
    return TABLE.sub(generated_table, page)


def update_pages(binary, writes):
    """Returns the pages that were out of date."""
    # Pages with the same name share a folder, so they must not run at the same time.
    by_folder = {}
    for path in [*READMES, *sorted((ROOT / "docs/src").rglob("*.md"))]:
        by_folder.setdefault(path.stem, []).append(path)

    def update_all(paths):
        return [path for path in paths if update_page(path, binary, writes)]

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return [path for paths in pool.map(update_all, by_folder.values()) for path in paths]


def update_page(path, binary, writes):
    """Returns whether the page was out of date."""
    text = path.read_text()
    if not re.search("^<!-- (output|published|tables?): ", text, re.M):
        return False

    new_text = updated(text, binary, empty_folder(path))
    if writes and new_text != text:
        path.write_text(new_text)
    return new_text != text


def update_charts(writes):
    """Returns the charts that were out of date. Each has the path of its source."""
    outdated = []
    for path in sorted(IMAGES.rglob("*.svg")):
        name = path.relative_to(IMAGES)
        source = next(folder / name for folder in PICTURE_SOURCES if (folder / name).exists())

        if source.read_bytes() != path.read_bytes():
            outdated.append(path)
            if writes:
                shutil.copyfile(source, path)
    return outdated


def update_screenshots(writes):
    """Returns the screenshots that were out of date."""
    # The README's first command has just written this page.
    report = FOLDERS / "README/results/quickstart/report.html"
    if screenshots.are_current(report, IMAGES):
        return []

    if writes:
        screenshots.take(report, IMAGES)
    return screenshots.files(IMAGES)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--check", action="store_true", help="write nothing; exit code 1 if a page is out of date"
    )
    parser.add_argument(
        "--edgelag", type=Path, default=ROOT / "target/debug/edgelag", help="the program to run"
    )
    options = parser.parse_args()
    writes = not options.check

    shutil.rmtree(FOLDERS, ignore_errors=True)
    outdated = update_pages(options.edgelag.resolve(), writes)
    outdated += update_charts(writes)
    outdated += update_screenshots(writes)

    for path in outdated:
        print(f"{'updated' if writes else 'out of date'}: {path.relative_to(ROOT)}")
    return 1 if options.check and outdated else 0


if __name__ == "__main__":
    sys.exit(main())
