"""Simulates a bounded cache with libcachesim, as a baseline for benches/peers.py.

    cache.py draw READS FILE     generates a trace of Zipf-distributed keys
    cache.py POLICY FILE         replays a trace and prints the hit ratio

Traces use libcachesim's binary format unless FILE ends in .csv. CSV traces also get a gzipped copy.
"""

import gzip
import shutil
import sys

import libcachesim
import numpy

KEYS = 1_000_000
ENTRIES = 100_000
READS_PER_SECOND = 25_000
POLICIES = {
    "lru": libcachesim.LRU,
    "fifo": libcachesim.FIFO,
    "sieve": libcachesim.Sieve,
    "s3-fifo": libcachesim.S3FIFO,
}
# Record layout for libcachesim's "oracleGeneral" trace format.
REQUEST = numpy.dtype([("time", "<u4"), ("key", "<u8"), ("size", "<u4"), ("next", "<i8")])


def draw(reads, file):
    rng = numpy.random.default_rng(1)
    cum_weights = numpy.cumsum(numpy.arange(1, KEYS + 1) ** -0.99)
    keys = numpy.searchsorted(cum_weights, rng.random(reads) * cum_weights[-1])
    times = numpy.cumsum(rng.exponential(1 / READS_PER_SECOND, reads))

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
    with open(file, "rb") as csv, gzip.open(f"{file}.gz", "wb", compresslevel=6) as gzip_file:
        shutil.copyfileobj(csv, gzip_file)


def replay(policy, file):
    # A hash table with 2^18 slots is fastest at this cache size. The default is 2^24.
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

    miss_ratio, _ = cache.process_trace(reader)
    print(1 - miss_ratio)


match sys.argv[1:]:
    case ["draw", reads, file]:
        draw(int(reads), file)
    case [policy, file]:
        replay(policy, file)
