"""Plots the stale read rate by edge cache TTL.

Install the dependencies with `pip install . pandas matplotlib`.
"""

from pathlib import Path

import edgelag
import pandas

scenario = Path(__file__).parent.parent / "scenarios/quickstart.toml"
ttl = "namespace.preferences.cache.edge.ttl"

results = edgelag.run(scenario, vary={ttl: ["1s", "2s", "5s", "10s", "20s"]}, set={"trials": 4})
stale = pandas.DataFrame(results.summary.where(metric="stale_rate", location="*"))

axes = stale.plot(
    x=ttl,
    y="value",
    marker="o",
    legend=False,
    xlabel="TTL in seconds",
    ylabel="share of stale reads",
)
axes.fill_between(stale[ttl], stale.ci_lo, stale.ci_hi, alpha=0.2)
axes.figure.savefig("stale_by_ttl.png")

print(results.headline, "Chart: stale_by_ttl.png", sep="\n")
