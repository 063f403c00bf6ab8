"""Tables of results."""

import csv
import html
import io
import math
import re
from collections.abc import Sequence
from typing import Any

# Columns of texts that can be empty or look like numbers: the unit "1", a variant "2024".
TEXTS = frozenset(
    "scenario case namespace location unit a b from fault key reason symbols source outcome settings".split()
)
# Columns of counts. All other numbers are floats, also if they happen to be whole.
COUNTS = frozenset("trial trials n stale_reads version number interim_analyses".split())
SHOWN_ROWS = 10
# Characters that command a terminal, or reverse the text after them.
CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


class Table(dict[str, list[Any]]):
    """A table as a dict of columns, so `pandas.DataFrame(table)` and `polars.DataFrame(table)` take it as it is.

    Names are `str`, counts `int`, and other numbers `float`, in seconds, bytes, 1/s or shares from 0 to 1. A missing
    number is NaN. The guide describes all columns in "Files". As for any dict, `len` counts the columns.
    """

    def rows(self) -> list[dict[str, Any]]:
        """Each row as a dict."""
        return [dict(zip(self, row)) for row in zip(*self.values())]

    def where(self, **wanted: object) -> "Table":
        """The rows with these values: `where(metric="latency", op="read", stat=["p50", "p99"], location="*")`.

        Rows of the phases of faults and peaks are left out unless `phase` is given: `where(phase="during")`.

        Raises KeyError for an unknown column, and for a text that no row of its column has.
        """
        if "*" in self.get("phase", ()):
            wanted = {"phase": "*", **wanted}
        keep: Sequence[int] = range(self._length())
        for name, value in wanted.items():
            if name not in self:
                raise KeyError(f"no column {name!r}; the columns are {', '.join(self)}")
            column, values = self[name], value if isinstance(value, (list, tuple, set)) else [value]
            # Verdicts are often absent for good reasons; a name that is absent is usually misspelt.
            if name in ("metric", "stat", "op", "location", "namespace", "phase") and column:
                for absent in (value for value in values if value not in column):
                    known = ", ".join(dict.fromkeys(column))
                    raise KeyError(f"no row has the {name} {absent!r}; there are {known}")
            keep = [at for at in keep if column[at] in values]
        return Table({name: [column[at] for at in keep] for name, column in self.items()})

    def _length(self) -> int:
        return len(next(iter(self.values()), []))

    def _head(self) -> list[list[str]]:
        rows = zip(*(column[:SHOWN_ROWS] for column in self.values()))
        return [
            list(self),
            *(
                [f"{cell:.4g}" if isinstance(cell, float) else str(cell) for cell in row]
                for row in rows
            ),
        ]

    def _size(self) -> str:
        shown = f", the first {SHOWN_ROWS} are shown" if self._length() > SHOWN_ROWS else ""
        return f"{self._length()} row{'' if self._length() == 1 else 's'}{shown}"

    def __repr__(self) -> str:
        return f"{as_text(self._head())}\n({self._size()})"

    def _repr_html_(self) -> str:
        return f"{as_html(self._head())}<p>{self._size()}</p>"


def printable(text: str) -> str:
    """A text from a results folder, which may be somebody else's, with its control characters as escapes."""
    return CONTROLS.sub(lambda control: control[0].encode("unicode_escape").decode(), text)


def as_text(rows: list[list[str]]) -> str:
    """Rows with aligned columns."""
    rows = [[printable(cell) for cell in row] for row in rows]
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)


def as_html(rows: list[list[str]]) -> str:
    """Rows as a table whose first row is the heading."""

    def line(row: list[str], tag: str) -> str:
        return "<tr>" + "".join(f"<{tag}>{html.escape(cell)}</{tag}>" for cell in row) + "</tr>"

    body = "".join(line(row, "td") for row in rows[1:])
    return f"<table><thead>{line(rows[0], 'th')}</thead><tbody>{body}</tbody></table>"


def read_table(content: bytes) -> Table:
    """Parses a CSV file of edgelag."""
    header, *rows = csv.reader(io.StringIO(content.decode(), newline=""))
    names = [_text(name) for name in header]
    swept = swept_keys(names)
    return Table(
        {
            name: _column(name, [row[at] for row in rows], name in swept)
            for at, name in enumerate(names)
        }
    )


def swept_keys(columns: list[str]) -> list[str]:
    """The columns that summary.csv has for the keys of a sweep: those after its own."""
    if "phase" not in columns or "stat" not in columns:
        return []
    return columns[columns.index("phase") + 1 :]


def _column(name: str, cells: list[str], is_swept: bool) -> list[Any]:
    if is_swept or name not in TEXTS:
        try:
            if name in COUNTS and all(cells) and not is_swept:
                return [int(cell) for cell in cells]
            return [float(cell) if cell else math.nan for cell in cells]
        except ValueError:
            pass
    return [_text(cell) for cell in cells]


def _text(cell: str) -> str:
    """edgelag puts an apostrophe before a name that spreadsheets would run as a formula."""
    return cell.removeprefix("'")
