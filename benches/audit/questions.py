"""Generates random questions with known answers, so the audits can grade edgelag's verdicts.

A question specifies only a system and a threshold, and edgelag has to design the experiment. To
avoid close calls, the limit is 0.5, 0.8, 1.25, or 2 times the true value. Most questions use a
zero-latency network so that the formulas are exact.
"""

import json
import math
import random
from dataclasses import dataclass, field
from statistics import NormalDist

from formulas import mean_survival, mmc_p99, stale_rate

HOUR, DAY, WEEK, MONTH = 3_600, 86_400, 604_800, 2_592_000
LIMIT_FACTORS = (0.5, 0.8, 1.25, 2)
CITIES = ["SFO", "JFK", "LHR", "FRA", "SIN", "NRT"]
NO_DELAY = 'network.rtt.constant = "0ms"'


@dataclass
class Question:
    """A test of `metric < limit`. With `choices`, edgelag must find the last choice that passes."""

    scenario: str
    metric: str
    # Formats a metric value with its unit.
    unit: callable
    truth: float
    # The setting to sweep, and the true metric value at each sweep point.
    key: str = ""
    choices: dict = field(default_factory=dict)
    extra_options: tuple = ()
    limit: float = 0.0
    seed: int = 1

    def threshold(self):
        return f"{self.metric} < {self.unit(self.limit)}"

    def options(self):
        options = ["--seed", str(self.seed), "--require", self.threshold(), *self.extra_options]
        if self.choices:
            options += ["--vary", f"{self.key}={','.join(self.choices)}"]
        return options

    def truths(self):
        return list(self.choices.values()) or [self.truth]

    def expected_choice(self):
        """Returns the index of the last case that should pass, or -1 if all should fail."""
        passing = [index for index, truth in enumerate(self.truths()) if truth < self.limit]
        return max(passing, default=-1)


def log_uniform(rng, low, high):
    """Draws a log-uniform value, rounded to two significant digits."""
    return float(f"{math.exp(rng.uniform(math.log(low), math.log(high))):.2g}")


def decimal(number, places):
    return f"{number:.{places}f}".rstrip("0").rstrip(".")


def percent(fraction):
    return decimal(100 * fraction, 6) + "%"


def time(seconds):
    return decimal(seconds, 6) + "s"


def rate(per_second):
    if per_second < 0.01:
        return decimal(per_second * DAY, 4) + "/day"
    return decimal(per_second, 6) + "/s"


class Traffic:
    """A Poisson workload in a few cities, with Zipf-distributed reads and uniform writes."""

    def __init__(self, rng):
        self.reads = log_uniform(rng, 5 / DAY, 1e5)
        self.writes = log_uniform(rng, 1 / WEEK, min(self.reads, 1e4))
        self.keys = round(log_uniform(rng, 1, 1e7))
        self.zipf = rng.choice([0.6, 0.9, 0.99, 1.2])
        self.cities = rng.choice([1, 3, 6, 6])
        self.key_writes = self.writes / self.keys

    def sum_over_keys(self, term):
        """Sums `term(per-city read rate)` over all keys, bucketing popularity ranks within 2%."""
        groups, first = [], 1
        while first <= self.keys:
            last = min(self.keys, int(first * 1.02))
            groups.append((last - first + 1, ((first + last) / 2) ** -self.zipf))
            first = last + 1

        scale = self.reads / self.cities / sum(count * weight for count, weight in groups)
        return sum(count * term(weight * scale) for count, weight in groups)

    def stale_rate(self, ttl, loss=1.0):
        stale = self.sum_over_keys(
            lambda reads: reads * stale_rate(reads, self.key_writes, ttl, loss)
        )
        return stale * self.cities / self.reads

    def fills(self, ttl):
        return self.cities * self.sum_over_keys(lambda reads: reads / (1 + reads * ttl))

    def scenario(self, store, network=NO_DELAY):
        return f"""{network}

[namespace.kv]
keys = {{ count = {self.keys}, size = "500B", popularity.zipf = {self.zipf} }}
{store}

[client.users]
at = {json.dumps(CITIES[: self.cities])}
reads = "{rate(self.reads)}"
writes = "{rate(self.writes)}"
write_keys.popularity = "uniform"
"""


def cached(ttl, extra=""):
    return f'replicas = ["IAD"]\ncache.edge.ttl = "{time(ttl)}"\n{extra}'.strip()


def purged(ttl, loss):
    return cached(ttl, f'cache.edge.purge = {{ by = "key", lease = true, loss = {loss:.6f} }}')


# Question families. Each generator returns a question, or None to request a redraw.


def ttl(rng):
    """Generates a question about the stale-read rate of a TTL cache."""
    traffic, ttl = Traffic(rng), log_uniform(rng, 1, DAY)
    return Question(traffic.scenario(cached(ttl)), "stale_rate", percent, traffic.stale_rate(ttl))


def purge(rng):
    """Generates a question about the stale-read rate of a TTL cache with lossy purges."""
    traffic, ttl, loss = Traffic(rng), log_uniform(rng, 1, DAY), log_uniform(rng, 1e-4, 0.1)
    truth = traffic.stale_rate(ttl, loss)
    return Question(traffic.scenario(purged(ttl, loss)), "stale_rate", percent, truth)


def longest(rng):
    """Generates a max-staleness question for one TTL, two tiers, lossy purges, or bounded lag.

    Redraws until staleness comes within 20% of the maximum about once a month or more.
    """
    kind = rng.choice(["ttl", "tiers", "purge", "lag"])
    while True:
        traffic, truth = Traffic(rng), log_uniform(rng, 1, DAY)
        writes = traffic.key_writes
        near_max_rate = traffic.fills(truth) / traffic.cities * -math.expm1(-writes * 0.2 * truth)
        store = cached(truth)

        if kind == "purge":
            loss = log_uniform(rng, 1e-4, 0.1)
            near_max_rate *= loss * traffic.cities * math.exp(-writes * truth)
            store = purged(truth, loss)
        elif kind == "tiers":
            upper = log_uniform(rng, truth, min(DAY, 10 * truth))
            near_max_rate = late_fetches(traffic, truth, upper)
            store = cached(truth, f'cache.upper = {{ ttl = "{time(upper)}", at = ["IAD"] }}')
            truth += upper
        elif kind == "lag":
            truth = log_uniform(rng, 0.5, 120)
            near_max_rate = traffic.writes * 0.0025 * math.exp(-writes * truth)
            store = lagging(truth)

        if near_max_rate * MONTH >= 1:
            return Question(traffic.scenario(store), "staleness.max", time, truth)


def late_fetches(traffic, edge_ttl, upper_ttl):
    """Estimates the rate of upper-tier entries that go stale early and are fetched near expiry."""

    def key_rate(reads):
        fetches = (traffic.cities - 1) * reads / (1 + reads * edge_ttl)
        is_written = math.expm1(-traffic.key_writes * 0.1 * upper_ttl)
        is_fetched = math.expm1(-fetches * 0.1 * upper_ttl)
        return fetches / (1 + fetches * upper_ttl) * is_written * is_fetched

    return traffic.sum_over_keys(key_rate)


def lagging(max_lag):
    points = ((0, max_lag / 500), (0.5, max_lag / 100), (0.99, max_lag / 5), (1, max_lag))
    table = ", ".join(f'{{ at = {at}, value = "{time(value)}" }}' for at, value in points)
    policy = f'{{ read_from = "random-backup", lag.quantiles = [{table}] }}'
    return f'replicas = ["IAD", "FRA"]\nreplication.primary-backup = {policy}'


def quorum(rng):
    """Generates a t-visibility question for a partial quorum.

    At commit time, N - W replicas lack the write. A read is stale if it queries only those.
    """
    traffic, mean = Traffic(rng), log_uniform(rng, 0.002, 0.5)
    n, r, w = rng.choice([(3, 1, 1), (3, 1, 2), (3, 2, 1), (5, 1, 3), (5, 2, 2)])
    # The formula assumes that writes to the same key never overlap.
    if traffic.key_writes * mean > 0.002:
        return None

    truth = mean / r * math.log(100 * math.comb(n - w, r) / math.comb(n, r))
    store = f"""replicas = {json.dumps(["IAD", "AMS", "SYD", "GRU", "JNB"][:n])}
replication.quorum = {{ r = {r}, w = {w}, coordinator = "local", reads_to = "random" }}"""
    network = f'network.legs.write_request.exponential.mean = "{time(mean)}"'
    return Question(traffic.scenario(store, network), "t_visibility.p99", time, truth)


class Queue:
    """An M/M/c queue."""

    def __init__(self, rng):
        self.servers = round(log_uniform(rng, 1, 64))
        self.service = log_uniform(rng, 0.001, 2)

    def rate_at(self, utilization):
        return float(f"{utilization * self.servers / self.service:.3g}")

    def p99_at(self, utilization):
        return mmc_p99(self.servers, self.service, self.rate_at(utilization))

    def question_at(self, utilization):
        scenario = f"""{NO_DELAY}

[namespace.kv]
keys = 10_000
replicas = ["IAD"]
concurrency = {self.servers}
service.exponential.mean = "{time(self.service)}"

[client.users]
at = "IAD"
reads = "{rate(self.rate_at(utilization))}"
"""
        return Question(scenario, "read.p99", time, self.p99_at(utilization))


def queue(rng):
    """Generates a question about the p99 latency of an M/M/c queue."""
    return Queue(rng).question_at(rng.uniform(0.2, 0.8))


def capacity(rng):
    """Generates a sweep for the highest safe load. The last point exceeds the utilization limit."""
    queue = Queue(rng)
    question = queue.question_at(0.8)
    question.key = "reads"
    question.choices = {rate(queue.rate_at(load)): queue.p99_at(load) for load in (0.4, 0.6, 0.8)}
    question.choices[rate(queue.rate_at(0.98))] = math.inf
    question.extra_options = ("--require", "utilization < 90%", "--maximize", "throughput")
    return question


def asset(rng):
    """Generates a version-skew question: visits fail on pages replaced more than `keep` ago."""
    ttl, cities = log_uniform(rng, 10, DAY), rng.choice([1, 3, 6])
    visits, deploys = log_uniform(rng, 5 / DAY, 1e4), log_uniform(rng, 1 / WEEK, 50 / DAY)
    keep = round(ttl * rng.choice([0.02, 0.1, 0.5]), 1)

    city_visits = visits / cities
    truth = (
        city_visits * (ttl - keep - mean_survival(deploys, ttl - keep)) / (1 + city_visits * ttl)
    )
    scenario = f"""{NO_DELAY}

[namespace.pages]
keys = 1
{cached(ttl)}

[namespace.assets]
keys = 1
replicas = ["IAD"]

[client.deploy]
at = "IAD"
arrivals.poisson = "{rate(deploys)}"
steps = [{{ write = "assets" }}, {{ write = "pages" }}]

[client.visitors]
at = {json.dumps(CITIES[:cities])}
arrivals.poisson = "{rate(visits)}"
steps = [{{ read = "pages" }}, {{ read = "assets", keep = "{time(keep)}" }}]
"""
    return Question(scenario, "flow_failures", percent, truth)


def cheapest(rng):
    """Generates a sweep for the longest passing TTL of three. Each step cuts cost at least 20%."""
    traffic, ttl = Traffic(rng), log_uniform(rng, 4, DAY / 4)
    ttls = (ttl / 4, ttl, ttl * 4)
    if any(traffic.fills(4 * choice) > 0.8 * traffic.fills(choice) for choice in ttls[:2]):
        return None
    if traffic.fills(ttl) * MONTH * 0.5e-6 < 0.1:
        return None

    scenario = traffic.scenario(cached(ttl, "price.origin_requests.each_million = 0.5"))
    question = Question(scenario, "stale_rate", percent, traffic.stale_rate(ttl), key="ttl")
    question.choices = {time(choice): traffic.stale_rate(choice) for choice in ttls}
    question.extra_options = ("--minimize", "cost")
    return question


def fault(rng):
    """Generates a threshold that holds in normal operation but may be violated during a fault."""
    reads, length = log_uniform(rng, 0.1, 1e3), log_uniform(rng, 10, HOUR)
    if rng.random() < 0.5:
        metric, unit, truth = "error_rate", percent, log_uniform(rng, 0.005, 0.4)
        network, store = NO_DELAY, 'replicas = ["near"]'
        what = f'store-errors = {{ namespaces = ["kv"], share = {truth} }}'
    else:
        # With `next` down, every majority has to include `far`.
        metric, unit, truth = "read.p99", time, log_uniform(rng, 0.02, 0.3)
        far = f'far = "{time(truth)}"'
        network = f'network.rtt.between = {{ near = {{ next = "1ms", {far} }}, next.{far} }}'
        store = 'replicas = ["near", "next", "far"]\nreplication = "quorum"'
        what = 'replica-down.at = "next"'

    scenario = f"""{network}
locations.own = {{ near = {{}}, next = {{}}, far = {{}} }}

[namespace.kv]
keys = 1000
{store}

[client.users]
at = "near"
reads = "{rate(reads)}"

[fault.incident]
what.{what}
for = "{time(length)}"
"""
    return Question(scenario, metric, unit, truth)


def bounded(rng):
    """Generates a question about origin load behind a bounded cache.

    With uniform popularity, a full cache's hit ratio is entries / keys under any eviction policy.
    """
    keys, reads = round(log_uniform(rng, 100, 1e6)), log_uniform(rng, 0.01, 1e4)
    entries = round(keys * rng.uniform(0.1, 0.9))
    eviction = rng.choice(["lru", "fifo"])
    scenario = f"""{NO_DELAY}

[namespace.kv]
keys = {keys}
replicas = ["IAD"]
cache.edge = {{ ttl = "never", capacity = {{ entries = {entries}, eviction = "{eviction}" }} }}

[client.users]
at = "FRA"
reads = "{rate(reads)}"
"""
    return Question(scenario, "origin_requests", rate, reads * (1 - entries / keys))


def expiring(rng):
    """Generates a not-found question: a key disappears `expires` seconds after its last write."""
    keys, expires = round(log_uniform(rng, 10, 1e5)), log_uniform(rng, 10, DAY)
    key_writes = rng.uniform(0.8, 4) / expires
    writes = float(f"{keys * key_writes:.3g}")
    scenario = f"""{NO_DELAY}

[namespace.kv]
keys = {keys}
replicas = ["IAD"]

[client.users]
at = "IAD"
reads = "{rate(writes * log_uniform(rng, 1, 100))}"
writes = "{rate(writes)}"
expires = "{time(expires)}"
"""
    return Question(scenario, "not_found", percent, math.exp(-writes / keys * expires))


def preset(rng):
    """Generates a Workers KV question with a TTL long enough to ignore lag and early refresh.

    All readers are in one city, so both tiers expire together and behave like a single cache.
    """
    traffic, ttl = Traffic(rng), log_uniform(rng, 2 * HOUR, DAY)
    traffic.cities = 1
    scenario = f"""[namespace.kv]
keys = {{ count = {traffic.keys}, popularity.zipf = {traffic.zipf} }}
system = "workers-kv"
cache.edge.ttl = "{time(ttl)}"
cache.upper.ttl = "{time(ttl)}"

[client.readers]
at = "Tokyo"
reads = "{rate(traffic.reads)}"

[client.writers]
at = "London"
writes = "{rate(traffic.writes)}"
keys.popularity = "uniform"
"""
    return Question(scenario, "stale_rate", percent, traffic.stale_rate(ttl))


def lag(rng):
    """Generates a read-your-writes question: a flow fails if replica lag exceeds the user's wait.

    The lag is heavy-tailed, so most failures come from a few long stalls.
    """
    median, sigma = log_uniform(rng, 0.005, 0.5), rng.choice([1, 1.5, 2])
    truth = log_uniform(rng, 0.001, 0.1)
    wait = median * math.exp(sigma * NormalDist().inv_cdf(1 - truth))
    scenario = f"""{NO_DELAY}

[namespace.kv]
keys = 10_000
replicas = ["IAD", "FRA"]

[namespace.kv.replication.primary-backup]
fan_out = "log"
read_from = "random-backup"
replay_lag.lognormal = {{ median = "{time(median)}", sigma = {sigma} }}

[client.editors]
at = "IAD"
arrivals.poisson = "{rate(log_uniform(rng, 0.1, 100))}"
steps = [{{ write = "kv" }}, {{ read = "kv", after = "{time(wait)}" }}]
"""
    return Question(scenario, "flow_failures", percent, truth)


FAMILIES = {
    family.__name__: family
    for family in (
        *(ttl, purge, longest, quorum, queue, capacity, asset, cheapest),
        *(fault, bounded, expiring, preset, lag),
    )
}


def draw(family, seed, number):
    """Draws a question, rejecting close calls and unrealistic percentages (outside 0.01-45%)."""
    rng = random.Random(f"{seed}/{family}/{number}")
    while True:
        question = FAMILIES[family](rng)
        if not question or (question.unit is percent and not 1e-4 <= question.truth <= 0.45):
            continue

        question.limit = question.truth * LIMIT_FACTORS[number % len(LIMIT_FACTORS)]
        if not any(0.85 < question.limit / truth < 1.18 for truth in question.choices.values()):
            question.seed = rng.randrange(1, 10**6)
            return question
