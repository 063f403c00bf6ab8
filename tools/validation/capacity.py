#!/usr/bin/env python3
"""Checks capacity predictions against real systems under open-loop load on loopback.

    tools/validation/install.sh haproxy nginx-light redis-server
    tools/validation/capacity.py haproxy nginx redis --out results/validation/capacity

The script calibrates each system with sequential requests, makes its predictions, and only then
applies load. A metric passes if the difference is within the joint 99% confidence interval or
within 5%. Run this on an idle machine.
"""

import argparse
import itertools
import json
import math
import os
import pathlib
import random
import statistics
import subprocess
import sys
import time

from setups.nginx import CONFIGURATION as NGINX
from testbed import clock, redis
from testbed.comparison import Row
from testbed.estimates import GROUPS, Estimate, batches, estimate, joint_interval, quantile
from testbed.http import Http
from testbed.open_loop import calibrate, offer, poisson_times
from testbed.priority import precise_timers
from testbed.processes import PACKAGE_PARENT, Processes
from testbed.report import Report, packages

TOLERANCE = 0.05
POOL_SIZE = 4
TIMEOUT = 0.25
UTILIZATIONS = (0.5, 0.8, 0.9, 0.95)
PEAK_FACTOR = 2.6
PEAK_SECONDS = 3
FLUSH_RATE = 800
FLUSH_ZIPF = 0.8
FLUSH_SECONDS = 8

HAPROXY = """
global
    nbthread 1
    maxconn 2000
defaults
    mode http
    timeout connect 30s
    timeout client 10m
    timeout server 30s
listen pool
    bind 127.0.0.1:{port}
    monitor-uri /ping
    http-reuse always
    server origin 127.0.0.1:{origin} maxconn {size}
"""
SCENARIO = {
    "network.rtt.constant": '"0s"',
    "namespace.kv.keys.count": 2_000,
    "namespace.kv.replicas": '["IAD"]',
    "client.users.at": '"IAD"',
    "client.users.reads": '"100/s"',
}


class Experiment:
    """Holds one system's calibrated settings and accumulates its comparison rows."""

    def __init__(self, edgelag, processes):
        self.edgelag = edgelag
        self.processes = processes
        self.rng = random.Random(1)
        self.settings = dict(SCENARIO)
        self.rows = []

    def run(self, settings, *options):
        text = "".join(f"{key} = {value}\n" for key, value in (self.settings | settings).items())
        # Drop real-time priority, or the kernel would kill a long CPU-bound run.
        command = ["chrt", "--other", "0", self.edgelag, "run", "-", "--force", "--format", "json"]
        result = subprocess.run(
            [*command, *options],
            input=text,
            cwd=self.processes.folder,
            text=True,
            capture_output=True,
        )
        if not result.stdout:
            raise RuntimeError(result.stderr)
        return json.loads(result.stdout)

    def predict(self, settings):
        """Simulates the scenario with `settings` applied and returns estimates by metric name."""
        return {
            metric["metric"]: Estimate(metric["value"], (metric["ci_hi"] - metric["ci_lo"]) / 4)
            for metric in self.run(settings, "--trials", "30")["metrics"]
            if all(isinstance(metric[key], float) for key in ("value", "ci_lo", "ci_hi"))
        }

    def off_peak_rate(self):
        return round(0.5 * self.capacity())

    def predict_peak(self):
        return self.predict(
            {
                "client.users.reads": f'"{self.off_peak_rate()}/s"',
                "client.users.timeout": f'"{TIMEOUT}s"',
                "peak.sale": f'{{ factor = {PEAK_FACTOR}, for = "{PEAK_SECONDS}s" }}',
            }
        )

    def predict_flush(self):
        return self.predict(
            {
                "start": '"cold"',
                "duration": '"60s"',
                "namespace.kv.keys.popularity.zipf": FLUSH_ZIPF,
                "namespace.kv.cache.edge": '{ ttl = "1h", coalesce = false }',
                "client.users.reads": f'"{FLUSH_RATE}/s"',
                "client.users.timeout": f'"{TIMEOUT}s"',
            }
        )

    def highest_rate(self, threshold):
        results = self.run({}, "--require", threshold, "--maximize", "reads", "--effort", "0.1")
        return results["solved"][0]["value"]

    def capacity(self):
        """Returns the predicted requests per second at full utilization."""
        return 100 / self.predict({})["utilization"].value

    def compare(self, metric, unit, predicted, measured):
        allowed = max(joint_interval(predicted, measured, 0.99), TOLERANCE * measured.value)
        self.rows.append(Row(metric, unit, predicted, measured, allowed))

    async def latency_curve(self, send, busy_seconds, p99_limit, seconds):
        """Steps up the load, comparing utilization, latency, and the max rate under `p99_limit`."""
        highest = self.highest_rate(f"read.p99 < {p99_limit}s")
        capacity = self.capacity()
        rates = [round(utilization * capacity) for utilization in UTILIZATIONS]
        predictions = [self.predict({"client.users.reads": f'"{rate}/s"'}) for rate in rates]

        curve = []
        for rate, predicted in zip(rates, predictions, strict=True):
            before = await busy_seconds()
            requests = await offer(send, poisson_times(self.rng, [(rate, seconds)]))
            busy = (await busy_seconds() - before) / seconds

            groups = batches(requests, 0, seconds, GROUPS)
            p50, p99 = (latency_quantile(groups, q) for q in (0.5, 0.99))
            utilization = Estimate(busy, busy / math.sqrt(len(requests)))
            self.compare(f"utilization at {rate}/s", "%", predicted["utilization"], utilization)
            self.compare(f"latency p50 at {rate}/s", "ms", predicted["read.p50"], p50)
            self.compare(f"latency p99 at {rate}/s", "ms", predicted["read.p99"], p99)
            curve.append((rate, p99.value))

        metric = f"highest rate with p99 < {1000 * p99_limit:g} ms"
        self.compare(metric, "/s", Estimate(highest, 0), Estimate(crossing(curve, p99_limit), 0))

    def compare_errors(self, incident, predicted, runs):
        """Compares timeout counts and downtime, treating responses slower than `TIMEOUT` as errors.

        The server still completes those requests, as it would after a real client timeout.
        """
        late = [[request.start for request in run if request.latency > TIMEOUT] for run in runs]
        count = estimate(late, len, is_pooled=False)
        downtime = estimate(
            late, lambda starts: starts[-1] + TIMEOUT - starts[0] if starts else 0, is_pooled=False
        )
        self.compare(f"timeouts {incident}", "requests", predicted["read.failed_requests"], count)
        self.compare(f"downtime {incident}", "s", predicted["read.longest_outage"], downtime)


def latency_quantile(groups, q):
    return estimate(groups, lambda group: quantile([request.latency for request in group], q))


def crossing(curve, limit):
    """Estimates the request rate at which latency reaches `limit`.

    Interpolates on 1/latency, which is linear in the rate near saturation.
    """
    pairs = list(itertools.pairwise(curve))
    low, high = next((pair for pair in pairs if pair[1][1] >= limit), pairs[-1])
    line = statistics.linear_regression([1 / low[1], 1 / high[1]], [low[0], high[0]])
    return line.intercept + line.slope / limit


async def start_pool(experiment):
    """Starts and calibrates HAProxy in front of a slow origin, and returns its client."""
    processes = experiment.processes
    origin, port = processes.free_port(), processes.free_port()
    command = (sys.executable, "-m", "testbed.slow_origin", origin)
    processes.start("origin", *command, port=origin, cwd=PACKAGE_PARENT)

    configuration = processes.folder / "haproxy.cfg"
    configuration.write_text(HAPROXY.format(port=port, origin=origin, size=POOL_SIZE))
    processes.start("haproxy", "haproxy", "-db", "-f", configuration, port=port)

    pool = Http(port)
    experiment.settings |= await calibrate(lambda: pool.get("/"), lambda: pool.get("/ping"), 1_500)
    experiment.settings["namespace.kv.concurrency"] = POOL_SIZE
    return pool


async def validate_haproxy(experiment):
    """HAProxy with a pool of four connections"""
    pool = await start_pool(experiment)

    async def busy_seconds():
        return float((await pool.get("/")).body) / POOL_SIZE

    rate = experiment.off_peak_rate()
    predicted = experiment.predict_peak()
    await experiment.latency_curve(lambda: pool.get("/"), busy_seconds, 0.06, 30)

    stages = [(PEAK_FACTOR * rate, PEAK_SECONDS), (rate, PEAK_SECONDS + 1)]
    runs = [
        await offer(lambda: pool.get("/"), poisson_times(experiment.rng, stages))
        for _ in range(GROUPS)
    ]
    experiment.compare_errors("in a peak", predicted, runs)

    def recovery(requests):
        """Returns the time from the end of the peak until a request takes under 15 ms again."""
        normal = (
            request.start
            for request in requests
            if request.start > PEAK_SECONDS and request.latency < 0.015
        )
        return next(normal, requests[-1].start) - PEAK_SECONDS

    measured = estimate(runs, recovery, is_pooled=False)
    experiment.compare("recovery after a peak", "s", predicted["recovery"], measured)


async def validate_nginx(experiment):
    """nginx in front of that pool, flushed under load"""
    pool = await start_pool(experiment)
    folder, port = experiment.processes.subfolder("nginx"), experiment.processes.free_port()
    location = "location / { proxy_pass http://source; proxy_cache pages; proxy_cache_valid 1h; }"
    text = NGINX.format(folder=folder, port=port, source=pool.port, locations=location)
    (folder / "nginx.conf").write_text(
        text.replace("events {}", "events { worker_connections 4096; }")
    )
    experiment.processes.start("nginx", "nginx", "-c", folder / "nginx.conf", port=port)

    predicted = experiment.predict_flush()

    cache = Http(port)
    ranks = range(1, SCENARIO["namespace.kv.keys.count"] + 1)
    weights = list(itertools.accumulate(rank**-FLUSH_ZIPF for rank in ranks))

    def send():
        return cache.get(f"/{experiment.rng.choices(ranks, cum_weights=weights)[0]}")

    runs = []
    for _ in range(GROUPS):
        for entry in (folder / "cache").iterdir():
            entry.unlink()
        runs.append(await offer(send, poisson_times(experiment.rng, [(FLUSH_RATE, FLUSH_SECONDS)])))
    experiment.compare_errors("after a flush", predicted, runs)


async def validate_redis(experiment):
    """Redis running a CPU-bound script"""
    server = redis.start_server(experiment.processes, "redis")
    script = "local sum = 0 for i = 1, 300000 do sum = sum + i end return sum"

    def send():
        return server.command("EVAL", script, 0)

    async def busy_seconds():
        lines = (await server.command("INFO", "cpu")).decode().split()
        times = dict(line.split(":") for line in lines if ":" in line)
        return float(times["used_cpu_user"]) + float(times["used_cpu_sys"])

    experiment.settings |= await calibrate(send, lambda: server.command("PING"), 4_000)
    experiment.settings["namespace.kv.concurrency"] = 1

    # The knee is where the p99 reaches ten service times.
    await experiment.latency_curve(send, busy_seconds, round(10 / experiment.capacity(), 3), 15)


SYSTEMS = {"haproxy": validate_haproxy, "nginx": validate_nginx, "redis": validate_redis}


def validate(system, edgelag):
    with precise_timers() as priority, Processes(None) as processes:
        experiment = Experiment(edgelag, processes)
        clock.run(system(experiment))

    facts = {
        "title": system.__doc__,
        "date": time.strftime("%Y-%m-%d"),
        "packages": packages(),
        "priority": priority,
    }
    return Report(system.__doc__, experiment.rows, [], facts | experiment.settings, False)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("systems", nargs="+", choices=SYSTEMS)
    parser.add_argument(
        "--edgelag", type=os.path.abspath, default=PACKAGE_PARENT / "../../target/release/edgelag"
    )
    parser.add_argument("--out", type=pathlib.Path, help="write the results to OUT/SYSTEM")
    arguments = parser.parse_args()

    all_agree = True
    for name in arguments.systems:
        report = validate(SYSTEMS[name], arguments.edgelag)
        report.print()
        if arguments.out:
            report.write(arguments.out / name)
        all_agree &= report.agrees
    return 0 if all_agree else 1


if __name__ == "__main__":
    sys.exit(main())
