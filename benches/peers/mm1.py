"""An M/M/1 queue in SimPy with a load of 0.8, for benches/peers.py.

    mm1.py JOBS

Prints the mean time of a job in the system, in seconds.
"""

import random
import sys

import simpy

ARRIVALS_A_SECOND = 800
SERVICES_A_SECOND = 1_000


def job(env, server, rng, times):
    begun = env.now
    with server.request() as turn:
        yield turn
        yield env.timeout(rng.expovariate(SERVICES_A_SECOND))
    times.append(env.now - begun)


def arrivals(env, jobs, times):
    rng = random.Random(1)
    server = simpy.Resource(env)
    for _ in range(jobs):
        yield env.timeout(rng.expovariate(ARRIVALS_A_SECOND))
        env.process(job(env, server, rng, times))


match sys.argv[1:]:
    case [jobs]:
        env = simpy.Environment()
        times = []
        env.process(arrivals(env, int(jobs), times))
        env.run()
        print(sum(times) / len(times))
