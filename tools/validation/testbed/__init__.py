"""Runs real stores and caches under an edgelag scenario's workload, network, and faults."""
