#!/usr/bin/env python3
"""Replays traces through libcachesim, the reference implementation for independent.rs.

Reads commands from stdin. `trace` starts a new trace, followed by one `object size` line per
request. `cache POLICY LIMIT` replays that trace and prints a line with one digit per request: 0 for
a miss, 1 for a hit.
"""

import sys

import libcachesim

POLICIES = {
    "fifo": libcachesim.FIFO,
    "lru": libcachesim.LRU,
    "lfu": libcachesim.LFU,
    "sieve": libcachesim.Sieve,
    "s3-fifo": libcachesim.S3FIFO,
}


def hits(policy, limit, requests):
    cache = POLICIES[policy](limit, hashpower=14)
    outcomes = []
    for index, (key, size) in enumerate(requests):
        request = libcachesim.Request(obj_id=key, obj_size=size, clock_time=index)
        outcomes.append("1" if cache.get(request) else "0")
    return "".join(outcomes)


def main():
    requests = []
    for line in sys.stdin:
        fields = line.split()
        if fields[0] == "trace":
            requests = []
        elif fields[0] == "cache":
            print(hits(fields[1], int(fields[2]), requests), flush=True)
        else:
            requests.append((int(fields[0]), int(fields[1])))


main()
