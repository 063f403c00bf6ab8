"""Tables of results."""

import csv
import html
import io
import math
import re
from collections.abc import Iterable, Sequence
from typing import Any

# Columns of texts that can be empty or look like numbers: the unit "1", a variant "2024".
TEXTS = frozenset(
    """
    scenario case namespace location unit a b from fault key reason symbols source outcome settings
    """.split()
)
# Columns of counts. All other numbers are floats, also if they happen to be whole.
COUNTS = frozenset("trial trials n stale_reads version number interim_analyses".split())
# Columns in which a value that no row has is usually misspelt. Verdicts are absent for good
# reasons.
NAMES = frozenset("metric stat op location namespace phase".split())
SHOWN_ROWS = 10
# Characters that command a terminal, or reverse the text after them.
CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


class Table(dict[str, list[Any]]):
    """A dict of columns, which `pandas.DataFrame` and `polars.DataFrame` accept directly.

    Names are `str`, counts `int`, and other numbers `float`, in seconds, bytes, 1/s or ratios from
    0 to 1. A missing number is NaN. The guide describes all columns in "Files". As for any dict,
    `len` counts the columns.
    """

    def rows(self) -> list[dict[str, Any]]:
        """Each row as a dict."""
        return [dict(zip(self, row)) for row in zip(*self.values())]

    def where(self, **wanted: object) -> "Table":
        """The rows with these values.

            summary.where(metric="latency", op="read", stat=["p50", "p99"], location="*")

        Rows for fault and peak phases are excluded unless `phase` is set:
        `where(phase="during")`.

        Raises:
            KeyError: A column is unknown, or a name does not appear in its column.
        """
        if "*" in self.get("phase", ()):
            wanted = {"phase": "*", **wanted}

        kept: Sequence[int] = range(self._length())
        for name, value in wanted.items():
            values = value if isinstance(value, (list, tuple, set)) else [value]
            self._check_filter(name, values)
            kept = [row for row in kept if self[name][row] in values]

        return Table({name: [column[row] for row in kept] for name, column in self.items()})

    def _check_filter(self, name: str, values: Iterable[object]) -> None:
        if name not in self:
            raise KeyError(f"no column {name!r}; the columns are {', '.join(self)}")

        column = self[name]
        if name not in NAMES or not column:
            return
        for value in values:
            if value not in column:
                known = ", ".join(dict.fromkeys(column))
                raise KeyError(f"no row has the {name} {value!r}; there are {known}")

    def _length(self) -> int:
        """The number of rows."""
        first_column = next(iter(self.values()), [])
        return len(first_column)

    def _head(self) -> list[list[str]]:
        """The names of the columns and the first rows, as texts."""
        columns = [column[:SHOWN_ROWS] for column in self.values()]
        rows = [list(self)]
        for row in zip(*columns):
            rows.append([_shown(cell) for cell in row])
        return rows

    def _size(self) -> str:
        length = self._length()
        if length == 1:
            return "1 row"
        if length > SHOWN_ROWS:
            return f"{length} rows, the first {SHOWN_ROWS} are shown"
        return f"{length} rows"

    def __repr__(self) -> str:
        return f"{as_text(self._head())}\n({self._size()})"

    def _repr_html_(self) -> str:
        return f"{as_html(self._head())}<p>{self._size()}</p>"


def _shown(cell: object) -> str:
    return f"{cell:.4g}" if isinstance(cell, float) else str(cell)


def printable(text: str) -> str:
    """The text with its control characters as escapes: a results folder may be somebody else's."""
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

    table = Table()
    for index, name in enumerate(names):
        cells = [row[index] for row in rows]
        table[name] = _column(name, cells, is_swept=name in swept)
    return table


def swept_keys(columns: list[str]) -> list[str]:
    """The columns that summary.csv has for the keys of a sweep: those after its own."""
    if "phase" not in columns or "stat" not in columns:
        return []
    return columns[columns.index("phase") + 1 :]


def _column(name: str, cells: list[str], is_swept: bool) -> list[Any]:
    """The cells as counts, numbers or texts.

    A varied key can have any name, so its cells decide.
    """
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
