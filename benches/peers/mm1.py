"""Simulates an M/M/1 queue at 80% utilization with SimPy, as a baseline for benches/peers.py.

    mm1.py JOBS

Prints the mean response time (waiting plus service) in seconds.
"""

import random
import sys

import simpy

ARRIVALS_PER_SECOND = 800
SERVICES_PER_SECOND = 1_000


def job(env, server, rng, times):
    start = env.now
    with server.request() as request:
        yield request
        yield env.timeout(rng.expovariate(SERVICES_PER_SECOND))
    times.append(env.now - start)


def arrivals(env, jobs, times):
    rng = random.Random(1)
    server = simpy.Resource(env)
    for _ in range(jobs):
        yield env.timeout(rng.expovariate(ARRIVALS_PER_SECOND))
        env.process(job(env, server, rng, times))


match sys.argv[1:]:
    case [jobs]:
        env = simpy.Environment()
        times = []
        env.process(arrivals(env, int(jobs), times))
        env.run()
        print(sum(times) / len(times))
