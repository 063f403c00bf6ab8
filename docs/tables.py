"""Tables of the guide that compare edgelag with real systems and with published figures.

`update.py` writes each of them after a comment `<!-- table: NAME -->`.
"""

import csv
import re
from pathlib import Path

import tomllib

ROOT = Path(__file__).resolve().parent.parent
ARRANGEMENTS = ROOT / "tools/validation/arrangements"
# Figures of the PBS paper: operation, metric and statistic in edgelag, and the unit of the published value.
PBS_FIGURES = {
    "fresh at commit": ("read", "fresh_at_commit", "rate", "%", 100),
    "t-visibility p99.9": ("read", "t_visibility", "p99.9", "ms", 1000),
    "read latency p99.9": ("read", "latency", "p99.9", "ms", 1000),
    "write latency p99.9": ("write", "latency", "p99.9", "ms", 1000),
}
PBS_PLACES = {
    "LNKD-SSD": "lnkd-ssd",
    "LNKD-DISK": "lnkd-disk",
    "YMMR": "ymmr",
    "WAN": "[wan-1,wan-2,wan-3]",
}
# A row of a card, and the rest of a metric that was too long for one line.
CARD_FIGURE = re.compile(r"^ (\S.*?) {2,}(.+?) {2,}(.+?) {2,}(?:! )?([-+]?\d+ %)$")
# The rest of a metric, of an estimate, or of both.
CARD_CONTINUATION = re.compile(r"^ (\S+(?: \S+)*)?(?: {10,}(\S+(?: \S+)*))?$")
CARD_WORKLOAD = re.compile(r"^With (.+?):?$")


def markdown(head, rows):
    """A table in Markdown."""
    lines = [head, ["---"] * len(head), *rows]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)


def real_systems():
    """The results of `tools/validation/validate.py --all`."""
    rows = []
    for path in sorted((ROOT / "results/validation").glob("*/comparison.csv")):
        with open(path, newline="") as file:
            metrics = {name: values for name, *values in list(csv.reader(file))[1:]}
        visibility = metrics.get("t-visibility, RMS difference")
        scenario = (ARRANGEMENTS / f"{path.parent.name}.toml").read_text()
        differing = [name for name, values in metrics.items() if values[-1] != "agrees"]
        rows.append(
            [
                tomllib.loads(scenario)["title"],
                *predicted_and_measured(metrics.get("stale reads")),
                *predicted_and_measured(metrics.get("read latency p99")),
                f"{visibility[3]} % ({visibility[1]} %)" if visibility else "",
                f"{len(metrics) - len(differing)} of {len(metrics)}",
                f"{'; '.join(differing)}. {known_differences(scenario)}" if differing else "",
            ]
        )
    head = [
        "arrangement",
        "stale reads: predicted",
        "measured",
        "read p99: predicted",
        "measured",
        "t-visibility: RMS difference (of random errors alone)",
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


def flows():
    """The broken flows, their retries and the times that they needed among these results."""
    return chosen_metrics("broken flows", "retries", "longest")


def chosen_metrics(*beginnings):
    """The metrics of all arrangements whose names have one of these beginnings."""
    rows = []
    for path in sorted((ROOT / "results/validation").glob("*/comparison.csv")):
        title = tomllib.loads((ARRANGEMENTS / f"{path.parent.name}.toml").read_text())["title"]
        for name, *values in csv.reader(path.read_text().splitlines()):
            if name.startswith(beginnings):
                rows.append([title, name, *predicted_and_measured(values), values[-1].lower()])
    return markdown(["arrangement", "metric", "predicted", "measured", "verdict"], rows)


def predicted_and_measured(values):
    """Both values of a metric with their units; empty if the arrangement does not have it."""
    if values is None:
        return "", ""
    unit, predicted, _, measured, *_ = values
    return f"{predicted} {unit}", f"{measured} {unit}"


def known_differences(scenario):
    """What the first lines of a scenario say about differences between the model and the real system."""
    found = re.search(r"^# Differences: (.*\n(?:#  .*\n)*)", scenario, re.M)
    return re.sub(r"\n#\s+", " ", found[1]).strip() if found else ""


def pbs():
    """The figures of the PBS paper in `pbs.csv`, and those of `scenarios/pbs.toml`."""
    with open(ROOT / "target/guide/pbs/summary.csv", newline="") as file:
        found = {
            (row["case"], row["op"], row["metric"], row["stat"]): float(row["value"])
            for row in csv.DictReader(file)
            if row["location"] == "*"
        }
    rows = {}
    with open(ROOT / "docs/pbs.csv", newline="") as file:
        for row in csv.DictReader(file):
            op, metric, stat, unit, factor = PBS_FIGURES[row["metric"]]
            case = f"at={PBS_PLACES[row['fit']]} r={row['r']} w={row['w']}"
            published, value = float(row["published"]), found[case, op, metric, stat] * factor
            cells = rows.setdefault(
                (row["fit"], row["r"], row["w"]), dict.fromkeys(PBS_FIGURES, "")
            )
            cells[row["metric"]] = (
                f"{published:.4g} / {value:.4g} {unit} ({round(100 * (value / published - 1)):+} %)"
            )
    return markdown(
        ["fit", "R", "W", *PBS_FIGURES],
        [[*quorum, *cells.values()] for quorum, cells in rows.items()],
    )


def presets():
    """The figures on the cards of all presets."""
    rows, system, workload = [], "", ""
    for line in (ROOT / "results/presets/cards.txt").read_text().splitlines():
        if figure := CARD_FIGURE.match(line):
            rows.append([f"`{system}`{workload}", *figure.groups()])
        elif rest := CARD_CONTINUATION.match(line):
            metric, estimate = rest.groups("")
            # Only names of regions are divided at spaces.
            rows[-1][1] += " " * metric[:1].isupper() + metric
            rows[-1][3] = f"{rows[-1][3]} {estimate}".strip()
        elif title := re.match(r"^([\w-]+): ", line):
            system, workload = title[1], ""
        elif heading := CARD_WORKLOAD.match(line):
            workload = " with " + heading[1].split(", which")[0]
    for row in rows:
        metric, fitted = re.subn(r" ?\(fitted\)", "", re.sub(r" ?\[\d+\]$", "", row[1]))
        row[1] = f"`{metric}`"
        row[-1] += ", fitted" * fitted
    return markdown(["preset", "metric", "published", "edgelag", "deviation"], rows)


TABLES = {
    "real-systems": real_systems,
    "failovers": failovers,
    "cache-traffic": cache_traffic,
    "flows": flows,
    "pbs": pbs,
    "presets": presets,
}
