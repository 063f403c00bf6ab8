"""Draws stale reads and read p99 by case: a grey dot for each trial, and their mean with its 95 % interval.

    python examples/plot_trials.py results/NAME/trials.csv cases.svg

Needs pandas, scipy and matplotlib.
"""

import sys

import matplotlib.pyplot as plt
import pandas as pd
from scipy import stats

trials = (
    pd.read_csv(sys.argv[1])
    .fillna({"case": ""})
    .query("location == '*' and phase == '*' and op == 'read'")
)
panels = [("stale_rate", "rate", 100, "stale reads (%)"), ("latency", "p99", 1000, "read p99 (ms)")]
figure, all_axes = plt.subplots(1, 2, sharey=True, figsize=(9, 4), layout="constrained")
for axes, (metric, stat, scale, label) in zip(all_axes, panels):
    rows = trials[(trials.metric == metric) & (trials.stat == stat)]
    by_case = (rows.value * scale).groupby(rows.case, sort=False).agg(["mean", "sem", "count"])
    half_width = by_case["sem"] * stats.t.ppf(0.975, by_case["count"] - 1)
    axes.plot(rows.value * scale, rows.case, ".", color="0.7")
    axes.errorbar(by_case["mean"], by_case.index, xerr=half_width, fmt="o")
    axes.set_xlabel(label)
all_axes[0].invert_yaxis()
figure.savefig(sys.argv[2])
