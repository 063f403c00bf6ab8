"""Tables of the guide that compare edgelag with real systems and with published figures.

`update.py` writes each of them after a comment `<!-- table: NAME -->`.
"""

import csv
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
SETUPS = ROOT / "tools/validation/setups"


class PbsFigure(NamedTuple):
    """A figure of the PBS paper: its row in summary.csv, and the unit of the published value."""

    op: str
    metric: str
    stat: str
    unit: str


PBS_FIGURES = {
    "fresh at commit": PbsFigure("read", "fresh_at_commit", "rate", "%"),
    "t-visibility p99.9": PbsFigure("read", "t_visibility", "p99.9", "ms"),
    "read latency p99.9": PbsFigure("read", "latency", "p99.9", "ms"),
    "write latency p99.9": PbsFigure("write", "latency", "p99.9", "ms"),
}
# From shares and seconds to these units.
FACTORS = {"%": 100, "ms": 1000}
PBS_PLACES = {
    "LNKD-SSD": "lnkd-ssd",
    "LNKD-DISK": "lnkd-disk",
    "YMMR": "ymmr",
    "WAN": "[wan-1,wan-2,wan-3]",
}
# A row of a card, and the rest of a metric that was too long for one line.
CARD_FIGURE = re.compile(r"^ (\S.*?) {2,}(.+?) {2,}(.+?) {2,}(?:! )?([-+]?\d+%)$")
# The rest of a metric, of an estimate, or of both.
CARD_CONTINUATION = re.compile(r"^ (\S+(?: \S+)*)?(?: {10,}(\S+(?: \S+)*))?$")
CARD_TITLE = re.compile(r"^([\w-]+): ")
CARD_WORKLOAD = re.compile(r"^With (.+?):?$")


def with_unit(number, unit):
    return f"{number}{unit}" if unit in ("%", "/s") else f"{number} {unit}"


def markdown(head, rows):
    """A table in Markdown."""
    lines = [head, ["---"] * len(head), *rows]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)


def read_csv(path):
    with open(path, newline="") as file:
        return list(csv.DictReader(file))


class Validation:
    """The results of `tools/validation/validate.py` for one arrangement."""

    def __init__(self, comparison):
        self.scenario = (SETUPS / f"{comparison.parent.name}.toml").read_text()
        self.title = tomllib.loads(self.scenario)["title"]
        self.metrics = {row["metric"]: row for row in read_csv(comparison)}

    def predicted_and_measured(self, name):
        """Both values of a metric with their units; empty if the arrangement does not have it."""
        row = self.metrics.get(name)
        if row is None:
            return "", ""
        return with_unit(row["predicted"], row["unit"]), with_unit(row["measured"], row["unit"])

    def visibility(self):
        """The difference between the curves of t-visibility, and that of random errors alone."""
        row = self.metrics.get("t-visibility, RMS difference")
        return f"{row['measured']}% ({row['predicted']}%)" if row else ""

    def known_differences(self):
        """What the first lines of the scenario say about differences to the real system."""
        found = re.search(r"^# Differences: (.*\n(?:#  .*\n)*)", self.scenario, re.M)
        return re.sub(r"\n#\s+", " ", found[1]).strip() if found else ""


def validations():
    paths = sorted((ROOT / "results/validation").glob("*/comparison.csv"))
    return [Validation(path) for path in paths]


def real_systems():
    """The results of `tools/validation/validate.py --all`."""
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

    head = [
        "setup",
        "stale reads: predicted",
        "measured",
        "read p99: predicted",
        "measured",
        "t-visibility: RMS difference (sampling noise alone)",
        "metrics that agree",
        "differences",
    ]
    return markdown(head, rows)


def failovers():
    """The lost writes and the times without answered writes among these results."""
    return chosen_metrics("lost writes", "time without")


def cache_traffic():
    """The hit ratios and the requests to the origin among these results."""
    return chosen_metrics("hit ratio", "origin requests")


def capacity():
    """The results of `tools/validation/capacity.py`."""
    rows = []
    for path in sorted((ROOT / "results/validation/capacity").glob("*/comparison.csv")):
        for row in read_csv(path):
            values = [with_unit(row[column], row["unit"]) for column in ("predicted", "measured")]
            rows.append([path.parent.name, row["metric"], *values, row["verdict"].lower()])
    return markdown(["system", "metric", "predicted", "measured", "verdict"], rows)


def flows():
    """The failed flows, their retries and the times that they needed among these results."""
    return chosen_metrics("failed flows", "retries", "longest")


def chosen_metrics(*beginnings):
    """The metrics of all setups whose names have one of these beginnings."""
    rows = []
    for validation in validations():
        for name, row in validation.metrics.items():
            if name.startswith(beginnings):
                values = validation.predicted_and_measured(name)
                rows.append([validation.title, name, *values, row["verdict"].lower()])
    return markdown(["setup", "metric", "predicted", "measured", "verdict"], rows)


def pbs():
    """The figures of the PBS paper in `pbs.csv`, and those of `scenarios/pbs.toml`."""
    simulated = {}
    for row in read_csv(ROOT / "target/guide/validation/results/pbs/summary.csv"):
        if row["location"] == "*":
            simulated[row["case"], row["op"], row["metric"], row["stat"]] = float(row["value"])

    cells_by_quorum = {}
    for row in read_csv(ROOT / "docs/pbs.csv"):
        figure = PBS_FIGURES[row["metric"]]
        case = f"at={PBS_PLACES[row['fit']]} r={row['r']} w={row['w']}"
        value = simulated[case, figure.op, figure.metric, figure.stat] * FACTORS[figure.unit]
        published = float(row["published"])
        deviation = round(100 * (value / published - 1))

        quorum = (row["fit"], row["r"], row["w"])
        cells = cells_by_quorum.setdefault(quorum, dict.fromkeys(PBS_FIGURES, ""))
        both = with_unit(f"{published:.4g} / {value:.4g}", figure.unit)
        cells[row["metric"]] = f"{both} ({deviation:+}%)"

    rows = [[*quorum, *cells.values()] for quorum, cells in cells_by_quorum.items()]
    return markdown(["fit", "R", "W", *PBS_FIGURES], rows)


@dataclass
class CardFigure:
    """A row on the card of a preset, as the card shows it."""

    preset: str
    metric: str
    published: str
    estimate: str
    deviation: str

    def extend(self, metric, estimate):
        """Adds the rest of its cells from the next line of the card."""
        # Only names of regions are divided at spaces.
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
    """The figures on the cards of all presets."""
    figures = []
    system = ""
    workload = ""
    for line in (ROOT / "results/presets/cards.txt").read_text().splitlines():
        if row := CARD_FIGURE.match(line):
            figures.append(CardFigure(f"`{system}`{workload}", *row.groups()))
        elif rest := CARD_CONTINUATION.match(line):
            figures[-1].extend(*rest.groups(""))
        elif title := CARD_TITLE.match(line):
            system = title[1]
            workload = ""
        elif heading := CARD_WORKLOAD.match(line):
            workload = " with " + heading[1].split(", which")[0]

    rows = [figure.cells() for figure in figures]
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
