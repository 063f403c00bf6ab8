"""Generates the guide's tables comparing edgelag with real systems and published results.

`update.py` inserts each table after its `<!-- table: NAME -->` marker.
"""

import csv
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
SETUPS = ROOT / "tools/validation/setups"


class PbsMetric(NamedTuple):
    """A metric from the PBS paper, with its summary.csv row key and the unit the paper uses."""

    op: str
    metric: str
    stat: str
    unit: str


PBS_METRICS = {
    "fresh at commit": PbsMetric("read", "fresh_at_commit", "rate", "%"),
    "t-visibility p99.9": PbsMetric("read", "t_visibility", "p99.9", "ms"),
    "read latency p99.9": PbsMetric("read", "latency", "p99.9", "ms"),
    "write latency p99.9": PbsMetric("write", "latency", "p99.9", "ms"),
}
# Conversion factors from the fractions and seconds in summary.csv.
FACTORS = {"%": 100, "ms": 1000}
PBS_LOCATIONS = {
    "LNKD-SSD": "lnkd-ssd",
    "LNKD-DISK": "lnkd-disk",
    "YMMR": "ymmr",
    "WAN": "[wan-1,wan-2,wan-3]",
}
# Matches a preset card row: metric, published value, estimate, and deviation.
CARD_ROW = re.compile(r"^ (\S.*?) {2,}(.+?) {2,}(.+?) {2,}(?:! )?([-+]?\d+%)$")
# Matches the continuation line of a row whose metric or estimate wrapped.
CARD_CONTINUATION = re.compile(r"^ (\S+(?: \S+)*)?(?: {10,}(\S+(?: \S+)*))?$")
CARD_TITLE = re.compile(r"^([\w-]+): ")
CARD_WORKLOAD = re.compile(r"^With (.+?):?$")


def with_unit(number, unit):
    return f"{number}{unit}" if unit in ("%", "/s") else f"{number} {unit}"


def markdown(header, rows):
    """Renders a Markdown table."""
    lines = [header, ["---"] * len(header), *rows]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)


def read_csv(path):
    with open(path, newline="") as file:
        return list(csv.DictReader(file))


class Validation:
    """Results from `tools/validation/validate.py` for one setup."""

    def __init__(self, comparison):
        self.scenario = (SETUPS / f"{comparison.parent.name}.toml").read_text()
        self.title = tomllib.loads(self.scenario)["title"]
        self.metrics = {row["metric"]: row for row in read_csv(comparison)}

    def predicted_and_measured(self, name):
        """Formats both values with units. Returns empty strings if this setup lacks the metric."""
        row = self.metrics.get(name)
        if row is None:
            return "", ""
        return with_unit(row["predicted"], row["unit"]), with_unit(row["measured"], row["unit"])

    def visibility(self):
        """Formats the RMS t-visibility error, with the expected sampling noise in parentheses."""
        row = self.metrics.get("t-visibility, RMS difference")
        return f"{row['measured']}% ({row['predicted']}%)" if row else ""

    def known_differences(self):
        """Extracts the known differences from the real system listed in the scenario's header."""
        match = re.search(r"^# Differences: (.*\n(?:#  .*\n)*)", self.scenario, re.M)
        return re.sub(r"\n#\s+", " ", match[1]).strip() if match else ""


def validations():
    paths = sorted((ROOT / "results/validation").glob("*/comparison.csv"))
    return [Validation(path) for path in paths]


def real_systems():
    """Renders the results of `tools/validation/validate.py --all`, one row per setup."""
    rows = []
    for validation in validations():
        metrics = validation.metrics
        differing = [name for name, row in metrics.items() if row["verdict"] != "agrees"]
        differences = f"{'; '.join(differing)}. {validation.known_differences()}"
        rows.append(
            [
                validation.title,
                *validation.predicted_and_measured("stale reads"),
                *validation.predicted_and_measured("read latency p99"),
                validation.visibility(),
                f"{len(metrics) - len(differing)} of {len(metrics)}",
                differences if differing else "",
            ]
        )

    header = [
        "setup",
        "stale reads: predicted",
        "measured",
        "read p99: predicted",
        "measured",
        "t-visibility: RMS difference (sampling noise alone)",
        "metrics that agree",
        "differences",
    ]
    return markdown(header, rows)


def failovers():
    """Renders the validation results for lost writes and write downtime."""
    return metrics_table("lost writes", "time with")


def cache_traffic():
    """Renders the validation results for hit ratios and origin requests."""
    return metrics_table("hit ratio", "origin requests")


def capacity():
    """Renders the results of `tools/validation/capacity.py`."""
    rows = []
    for path in sorted((ROOT / "results/validation/capacity").glob("*/comparison.csv")):
        for row in read_csv(path):
            values = [with_unit(row[column], row["unit"]) for column in ("predicted", "measured")]
            rows.append([path.parent.name, row["metric"], *values, row["verdict"].lower()])
    return markdown(["system", "metric", "predicted", "measured", "verdict"], rows)


def flows():
    """Renders the validation results for flow failures, retries, and durations."""
    return metrics_table("failed flows", "retries")


def metrics_table(*prefixes):
    """Renders a table of all validation metrics whose names start with one of `prefixes`."""
    rows = []
    for validation in validations():
        for name, row in validation.metrics.items():
            if name.startswith(prefixes):
                values = validation.predicted_and_measured(name)
                rows.append([validation.title, name, *values, row["verdict"].lower()])
    return markdown(["setup", "metric", "predicted", "measured", "verdict"], rows)


def pbs():
    """Renders the PBS paper's values (`pbs.csv`) next to the results of `scenarios/pbs.toml`."""
    simulated = {}
    for row in read_csv(ROOT / "target/guide/validation/results/pbs/summary.csv"):
        if row["location"] == "*":
            simulated[row["case"], row["op"], row["metric"], row["stat"]] = float(row["value"])

    cells_by_quorum = {}
    for row in read_csv(ROOT / "docs/pbs.csv"):
        spec = PBS_METRICS[row["metric"]]
        case = f"at={PBS_LOCATIONS[row['fit']]} r={row['r']} w={row['w']}"
        value = simulated[case, spec.op, spec.metric, spec.stat] * FACTORS[spec.unit]
        published = float(row["published"])
        deviation = round(100 * (value / published - 1))

        quorum = (row["fit"], row["r"], row["w"])
        cells = cells_by_quorum.setdefault(quorum, dict.fromkeys(PBS_METRICS, ""))
        both = with_unit(f"{published:.4g} / {value:.4g}", spec.unit)
        cells[row["metric"]] = f"{both} ({deviation:+}%)"

    rows = [[*quorum, *cells.values()] for quorum, cells in cells_by_quorum.items()]
    return markdown(["fit", "R", "W", *PBS_METRICS], rows)


@dataclass
class CardRow:
    """One row of a preset card, with each cell's text as printed."""

    preset: str
    metric: str
    published: str
    estimate: str
    deviation: str

    def extend(self, metric, estimate):
        """Appends the text that wrapped onto the card's next line."""
        # Only region names wrap at a space, so restore the space before a capital letter.
        if metric[:1].isupper():
            self.metric += " "
        self.metric += metric
        self.estimate = f"{self.estimate} {estimate}".strip()

    def cells(self):
        without_source = re.sub(r" ?\[\d+\]$", "", self.metric)
        metric, is_fitted = re.subn(r" ?\(fitted\)", "", without_source)
        deviation = f"{self.deviation}, fitted" if is_fitted else self.deviation
        return [self.preset, f"`{metric}`", self.published, self.estimate, deviation]


def presets():
    """Renders the published and simulated values from every preset card."""
    card_rows = []
    system = ""
    workload = ""
    for line in (ROOT / "results/presets/cards.txt").read_text().splitlines():
        if row := CARD_ROW.match(line):
            card_rows.append(CardRow(f"`{system}`{workload}", *row.groups()))
        elif rest := CARD_CONTINUATION.match(line):
            card_rows[-1].extend(*rest.groups(""))
        elif title := CARD_TITLE.match(line):
            system = title[1]
            workload = ""
        elif heading := CARD_WORKLOAD.match(line):
            workload = " with " + heading[1].split(", which")[0]

    rows = [card_row.cells() for card_row in card_rows]
    return markdown(["preset", "metric", "published", "edgelag", "deviation"], rows)


TABLES = {
    "real-systems": real_systems,
    "failovers": failovers,
    "cache-traffic": cache_traffic,
    "capacity": capacity,
    "flows": flows,
    "pbs": pbs,
    "presets": presets,
}
