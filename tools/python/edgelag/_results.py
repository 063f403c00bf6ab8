"""Loads a results directory and exposes its tables and charts."""

import base64
import html
import json
import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ._table import Table, as_html, as_text, printable, read_table, swept_keys

# Hints for the error raised when an optional table is missing.
HINTS = {
    "trials": "pass each_trial=True",
    "thresholds": "pass require=[…], minimize=… or maximize=…",
    "comparison": "pass on=[…] or several scenarios",
    "sweep": 'use summary.where(location="*"), which has a column for each varied key',
}


@dataclass(frozen=True)
class Picture:
    """A chart that renders inline in notebooks."""

    name: str
    svg: str = field(repr=False)

    def _repr_html_(self) -> str:
        # The SVG may be untrusted. An <img> tag stops it from running scripts or loading resources.
        source = base64.b64encode(self.svg.encode()).decode()
        return f'<img alt="{html.escape(self.name)}" src="data:image/svg+xml;base64,{source}">'


class Results:
    """An in-memory snapshot of a results directory, unaffected by later runs.

    Each CSV file is a `Table` attribute, such as `summary`, `thresholds`, `trials`, or `latency`.
    See `tables` for the full list. Tables with a `case` column also get one column per swept key.
    """

    def __init__(self, files: dict[str, bytes], exit_code: int | None = None) -> None:
        self.files = files
        """File contents, keyed by file name."""
        self.exit_code = exit_code
        """0 for pass, 1 for fail, or 3 for inconclusive. None for results from `load`."""
        self.manifest: dict[str, Any] = json.loads(files["run.json"])
        """The parsed run.json: version, seed, merged scenario, and command to reproduce the run."""
        self._tables: dict[str, Table] = {}

    @property
    def headline(self) -> str:
        """The headline, and the line that explains it or gives the next metric."""
        return "\n".join(printable(line) for line in self._stored_summary().get("lines", []))

    @property
    def outcome(self) -> str | None:
        """The verdict ("pass", "fail", or "inconclusive"), or None if the scenario needs none."""
        return self.manifest.get("outcome")

    @property
    def chosen(self) -> list[str]:
        """The recommended case names, if any. Multiple entries indicate a tie."""
        return list(self.manifest.get("chosen", []))

    @property
    def solved(self) -> list[dict[str, Any]]:
        """The search results when optimizing a setting, one per system, variant, or sweep point.

        Each entry has a `case` and a `value` in seconds, bytes, or 1/s. `value` is None if no
        candidate passes the thresholds.
        """
        return list(self.manifest.get("solved", []))

    @property
    def best(self) -> dict[str, Any] | None:
        """The chosen case's objective row from `thresholds`, including its swept keys.

        None unless exactly one case was chosen.
        """
        for row in self.thresholds.rows():
            is_objective = row["kind"] in ("minimize", "maximize")
            if is_objective and self.chosen == [row["case"]]:
                return row
        return None

    @property
    def tables(self) -> list[str]:
        """The table names available as attributes."""
        return [name.removesuffix(".csv") for name in self.files if name.endswith(".csv")]

    @property
    def pictures(self) -> dict[str, Picture]:
        """The charts by name, such as "latency" or "staleness"."""
        pictures = {}
        for file, content in self.files.items():
            if file.endswith(".svg"):
                name = file.removesuffix(".svg")
                pictures[name] = Picture(name, content.decode(errors="replace"))
        return pictures

    def __getattr__(self, name: str) -> Table:
        # pickle and notebooks probe for special attributes, sometimes before __init__ runs.
        if name.startswith("_") or name == "files":
            raise AttributeError(name)

        if name not in self.tables:
            # Python also falls back to __getattr__ when `best` fails to find `thresholds`.
            missing = "thresholds" if name == "best" else name
            hint = HINTS.get(missing, f"there are {', '.join(self.tables)}")
            raise AttributeError(f"these results have no table {missing!r}; {printable(hint)}")

        if name not in self._tables:
            table = read_table(self.files[f"{name}.csv"])
            needs_keys = "summary" in self.tables and "case" in table and name != "summary"
            self._tables[name] = self._with_swept_keys(table) if needs_keys else table
        return self._tables[name]

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *self.tables]

    def _with_swept_keys(self, table: Table) -> Table:
        """Returns a copy of `table` with one column per swept key inserted after `case`."""
        summary = self.summary
        sweep_columns = []
        for key in swept_keys(list(summary)):
            value_by_case = dict(zip(summary["case"], summary[key]))
            name = f"sweep.{key}" if key in table else key
            sweep_columns.append((name, [value_by_case.get(case) for case in table["case"]]))

        columns = list(table.items())
        after_case = list(table).index("case") + 1
        return Table(columns[:after_case] + sweep_columns + columns[after_case:])

    def _stored_summary(self) -> dict[str, Any]:
        return dict(self.manifest.get("summary", {}))

    def _overview_rows(self) -> list[list[str]]:
        """Returns the first summary table's rows, starting with the header."""
        tables = self._stored_summary().get("tables")
        if not tables:
            return []
        overview = tables[0]

        headings = [column["heading"] for column in overview["columns"]]
        rows = [[overview.get("corner", ""), *headings]]
        for row in overview["rows"]:
            name = ": ".join(part.strip() for part in [row.get("group"), row["name"]] if part)
            rows.append([name, *(cell["text"] for cell in row["cells"])])
        return rows

    def __repr__(self) -> str:
        parts = [
            self.headline,
            as_text(self._overview_rows()),
            printable(f"Tables: {', '.join(self.tables)}"),
        ]
        return "\n\n".join(part for part in parts if part)

    def _repr_html_(self) -> str:
        parts = [f"<p>{html.escape(line)}</p>" for line in self.headline.splitlines()]
        if rows := self._overview_rows():
            parts.append(as_html(rows))
        parts.extend(picture._repr_html_() for picture in self.pictures.values())

        for title, names in [("Tables", self.tables), ("Pictures", list(self.pictures))]:
            parts.append(f"<p><small>{title}: {html.escape(', '.join(names))}</small></p>")
        return "".join(parts)


def load(folder: str | os.PathLike[str]) -> Results:
    """Loads a results directory, such as one written by `edgelag report`.

    Raises:
        OSError: The directory has no run.json.
    """
    manifest = Path(folder, "run.json").read_bytes()

    files = {}
    for name in json.loads(manifest)["files"]:
        path = Path(folder, name)
        # The directory may be untrusted, so guard against path traversal and symlinks.
        is_inside = Path(name).name == name
        if is_inside and path.is_file() and not path.is_symlink():
            files[path.name] = path.read_bytes()

    files["run.json"] = manifest
    return Results(files)
