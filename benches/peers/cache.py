"""A bounded cache in libcachesim, for benches/peers.py.

    cache.py draw READS FILE     draws Zipf-distributed keys into a trace
    cache.py POLICY FILE         replays a trace and prints the hit ratio

A trace is a CSV file, which also gets a compressed copy, or has libcachesim's own format.
"""

import gzip
import shutil
import sys

import libcachesim
import numpy

KEYS = 1_000_000
ENTRIES = 100_000
READS_A_SECOND = 25_000
POLICIES = {
    "lru": libcachesim.LRU,
    "fifo": libcachesim.FIFO,
    "sieve": libcachesim.Sieve,
    "s3-fifo": libcachesim.S3FIFO,
}
# The format "oracleGeneral".
REQUEST = numpy.dtype([("time", "<u4"), ("key", "<u8"), ("size", "<u4"), ("next", "<i8")])


def draw(reads, file):
    rng = numpy.random.default_rng(1)
    shares = numpy.cumsum(numpy.arange(1, KEYS + 1) ** -0.99)
    keys = numpy.searchsorted(shares, rng.random(reads) * shares[-1])
    times = numpy.cumsum(rng.exponential(1 / READS_A_SECOND, reads))

    if not file.endswith(".csv"):
        requests = numpy.zeros(reads, REQUEST)
        requests["time"] = times
        requests["key"] = keys
        requests["size"] = 1
        requests["next"] = -2
        requests.tofile(file)
        return

    with open(file, "w") as csv:
        csv.write("time,key\n")
        csv.writelines(f"{time:.6f},{key}\n" for time, key in zip(times.tolist(), keys.tolist()))
    with open(file, "rb") as csv, gzip.open(f"{file}.gz", "wb", compresslevel=6) as packed:
        shutil.copyfileobj(csv, packed)


def replay(policy, file):
    # The fastest hash table for this number of entries; the default has 2^24 slots.
    cache = POLICIES[policy](cache_size=ENTRIES, hashpower=18)

    if file.endswith(".csv"):
        columns = libcachesim.ReaderInitParam(
            has_header=True,
            has_header_set=True,
            delimiter=",",
            obj_id_is_num=True,
            obj_id_is_num_set=True,
            ignore_obj_size=True,
        )
        columns.time_field = 1
        columns.obj_id_field = 2
        reader = libcachesim.TraceReader(file, libcachesim.TraceType.CSV_TRACE, columns)
    else:
        columns = libcachesim.ReaderInitParam(ignore_obj_size=True)
        reader = libcachesim.TraceReader(file, libcachesim.TraceType.ORACLE_GENERAL_TRACE, columns)

    misses, _ = cache.process_trace(reader)
    print(1 - misses)


match sys.argv[1:]:
    case ["draw", reads, file]:
        draw(int(reads), file)
    case [policy, file]:
        replay(policy, file)
