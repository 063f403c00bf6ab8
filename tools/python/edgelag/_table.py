"""Parses, filters, and renders result tables."""

import csv
import html
import io
import math
import re
from collections.abc import Iterable, Sequence
from typing import Any

# Columns that stay strings even when empty or numeric-looking, like unit "1" or variant "2024".
STRING_COLUMNS = frozenset(
    """
    scenario case namespace location unit a b from fault key reason symbols source outcome settings
    """.split()
)
# Integer columns. All other numeric columns are floats, even if every value is whole.
INT_COLUMNS = frozenset("trial trials n stale_reads version number interim_analyses".split())
# Columns where an unmatched filter value is probably a typo. Verdict columns are excluded because a
# verdict can legitimately be absent.
NAME_COLUMNS = frozenset("metric stat op location namespace phase".split())
PREVIEW_ROWS = 10
# Terminal control characters and Unicode bidirectional controls.
CONTROL_CHARS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


class Table(dict[str, list[Any]]):
    """A dict of columns, which `pandas.DataFrame` and `polars.DataFrame` accept directly.

    Names are `str` and counts are `int`. Other numbers are `float`, in seconds, bytes, 1/s, or
    ratios from 0 to 1, with NaN for missing values. See "Files" in the guide for a column
    reference. `len` returns the number of columns, not rows.
    """

    def rows(self) -> list[dict[str, Any]]:
        """Returns one dict per row, keyed by column name."""
        return [dict(zip(self, row)) for row in zip(*self.values())]

    def where(self, **filters: object) -> "Table":
        """Returns the rows that match every filter. A list matches any of its values.

            summary.where(metric="latency", op="read", stat=["p50", "p99"], location="*")

        Rows for fault and peak phases are excluded unless `phase` is set:
        `where(phase="during")`.

        Raises:
            KeyError: A column is unknown, or a name does not appear in its column.
        """
        if "*" in self.get("phase", ()):
            filters = {"phase": "*", **filters}

        indices: Sequence[int] = range(self._row_count())
        for name, value in filters.items():
            values = value if isinstance(value, (list, tuple, set)) else [value]
            self._check_filter(name, values)
            indices = [row for row in indices if self[name][row] in values]

        return Table({name: [column[row] for row in indices] for name, column in self.items()})

    def _check_filter(self, name: str, values: Iterable[object]) -> None:
        if name not in self:
            raise KeyError(f"no column {name!r}; the columns are {', '.join(self)}")

        column = self[name]
        if name not in NAME_COLUMNS or not column:
            return
        for value in values:
            if value not in column:
                choices = ", ".join(dict.fromkeys(column))
                raise KeyError(f"no row has the {name} {value!r}; there are {choices}")

    def _row_count(self) -> int:
        first_column = next(iter(self.values()), [])
        return len(first_column)

    def _head(self) -> list[list[str]]:
        """Formats the header and the first `PREVIEW_ROWS` rows as strings."""
        columns = [column[:PREVIEW_ROWS] for column in self.values()]
        rows = [list(self)]
        for row in zip(*columns):
            rows.append([_format_cell(cell) for cell in row])
        return rows

    def _size(self) -> str:
        length = self._row_count()
        if length == 1:
            return "1 row"
        if length > PREVIEW_ROWS:
            return f"{length} rows, the first {PREVIEW_ROWS} are shown"
        return f"{length} rows"

    def __repr__(self) -> str:
        return f"{as_text(self._head())}\n({self._size()})"

    def _repr_html_(self) -> str:
        return f"{as_html(self._head())}<p>{self._size()}</p>"


def _format_cell(cell: object) -> str:
    return f"{cell:.4g}" if isinstance(cell, float) else str(cell)


def printable(text: str) -> str:
    """Escapes control characters so that text from untrusted results is safe to print."""
    return CONTROL_CHARS.sub(lambda control: control[0].encode("unicode_escape").decode(), text)


def as_text(rows: list[list[str]]) -> str:
    """Renders rows as plain text with aligned columns."""
    rows = [[printable(cell) for cell in row] for row in rows]
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)


def as_html(rows: list[list[str]]) -> str:
    """Renders rows as an HTML table, using the first row as the header."""

    def line(row: list[str], tag: str) -> str:
        return "<tr>" + "".join(f"<{tag}>{html.escape(cell)}</{tag}>" for cell in row) + "</tr>"

    body = "".join(line(row, "td") for row in rows[1:])
    return f"<table><thead>{line(rows[0], 'th')}</thead><tbody>{body}</tbody></table>"


def read_table(content: bytes) -> Table:
    """Parses a CSV file written by edgelag."""
    header, *rows = csv.reader(io.StringIO(content.decode(), newline=""))
    names = [_unescape(name) for name in header]
    sweep_columns = swept_keys(names)

    table = Table()
    for index, name in enumerate(names):
        cells = [row[index] for row in rows]
        table[name] = _parse_column(name, cells, is_swept=name in sweep_columns)
    return table


def swept_keys(columns: list[str]) -> list[str]:
    """Returns the swept keys in a summary.csv header, which follow the standard columns."""
    if "phase" not in columns or "stat" not in columns:
        return []
    return columns[columns.index("phase") + 1 :]


def _parse_column(name: str, cells: list[str], is_swept: bool) -> list[Any]:
    """Parses a column as integers, floats, or strings.

    A swept key can have any name, so its type is inferred from the cells alone.
    """
    if is_swept or name not in STRING_COLUMNS:
        try:
            if name in INT_COLUMNS and all(cells) and not is_swept:
                return [int(cell) for cell in cells]
            return [float(cell) if cell else math.nan for cell in cells]
        except ValueError:
            pass
    return [_unescape(cell) for cell in cells]


def _unescape(cell: str) -> str:
    """Strips the leading apostrophe that edgelag adds to prevent CSV formula injection."""
    return cell.removeprefix("'")
