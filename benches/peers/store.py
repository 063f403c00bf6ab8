"""Simulates a store with caches in three cities with SimPy, as a baseline for benches/peers.py.

    store.py READS

Implements the same model as store.toml and prints the stale-read rate.
"""

import random
import sys
from bisect import bisect
from itertools import accumulate

import simpy

KEYS = 10_000
# One-way latency from each city to the store, in seconds.
ONE_WAY = (0.0, 0.05, 0.05)
READS_PER_SECOND = 1_000
WRITES_PER_SECOND = 100
TTL = 60.0
WARMUP = 60.0


class Store:
    def __init__(self, env):
        self.env = env
        self.rng = random.Random(1)
        self.cum_weights = list(accumulate(rank**-0.99 for rank in range(1, KEYS + 1)))
        self.versions = [0] * KEYS
        self.reads = self.stale = 0

    def key(self):
        return bisect(self.cum_weights, self.rng.random() * self.cum_weights[-1])

    def writer(self):
        while True:
            yield self.env.timeout(self.rng.expovariate(WRITES_PER_SECOND))
            self.versions[self.key()] += 1

    def count(self, start, newest, version):
        if start >= WARMUP:
            self.reads += 1
            self.stale += version < newest


class Cache:
    def __init__(self, store, one_way):
        self.store = store
        self.env = store.env
        self.one_way = one_way
        self.entries = {}
        self.fetches = {}

    def reader(self):
        while True:
            yield self.env.timeout(self.store.rng.expovariate(READS_PER_SECOND))
            key = self.store.key()
            now = self.env.now

            version, expires = self.entries.get(key, (0, 0.0))
            if now < expires:
                self.store.count(now, self.store.versions[key], version)
            elif key in self.fetches:
                self.fetches[key].append((now, self.store.versions[key]))
            else:
                self.fetches[key] = [(now, self.store.versions[key])]
                self.env.process(self.fetch(key))

    def fetch(self, key):
        yield self.env.timeout(self.one_way)
        version = self.store.versions[key]
        yield self.env.timeout(self.one_way)

        self.entries[key] = (version, self.env.now + TTL)
        for start, newest in self.fetches.pop(key):
            self.store.count(start, newest, version)


match sys.argv[1:]:
    case [reads]:
        env = simpy.Environment()
        store = Store(env)
        env.process(store.writer())
        for one_way in ONE_WAY:
            env.process(Cache(store, one_way).reader())
        env.run(until=int(reads) / (READS_PER_SECOND * len(ONE_WAY)))
        print(store.stale / store.reads)
