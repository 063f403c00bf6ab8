"""Plots each case's stale read rate and p99 read latency: all trials, the mean, and its 95% CI.

    python examples/plot_trials.py results/NAME/trials.csv cases.svg

Requires pandas, scipy, and matplotlib.
"""

import sys

import matplotlib.pyplot as plt
import pandas as pd
from scipy import stats

trials_file, chart_file = sys.argv[1:3]
trials = pd.read_csv(trials_file).fillna({"case": ""})
reads = trials.query("location == '*' and phase == '*' and op == 'read'")


def draw(axes, metric, stat, scale, label):
    """Plots one metric for all cases. `scale` converts values to the unit in `label`."""
    rows = reads[(reads.metric == metric) & (reads.stat == stat)]
    values = rows.value * scale
    axes.plot(values, rows.case, ".", color="0.7")

    by_case = values.groupby(rows.case, sort=False).agg(["mean", "sem", "count"])
    half_width = by_case["sem"] * stats.t.ppf(0.975, by_case["count"] - 1)
    axes.errorbar(by_case["mean"], by_case.index, xerr=half_width, fmt="o")
    axes.set_xlabel(label)


figure, (left, right) = plt.subplots(1, 2, sharey=True, figsize=(9, 4), layout="constrained")
draw(left, "stale_rate", "rate", scale=100, label="stale reads (%)")
draw(right, "latency", "p99", scale=1000, label="read p99 (ms)")
left.invert_yaxis()
figure.savefig(chart_file)
