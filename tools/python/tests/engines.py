"""Checks that Dask, Ray, MPI, and submitit match a single-process run byte for byte.

Run with `tools/python/check.sh --engines`.
"""

import logging
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import edgelag
from common import InFolder, examples, wait_until

# Bind Ray to 127.0.0.1 and disable its telemetry.
os.environ.update(RAY_USAGE_STATS_ENABLED="0", RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0")


class GatedExecutor:
    """An executor whose tasks withhold their results until `directory/open` exists.

    Each task records its worker by creating a file there, named after the worker's PID.
    """

    def __init__(self, executor, directory):
        self.executor = executor
        self.directory = Path(directory).resolve()
        self.directory.mkdir()

    def submit(self, function, *args):
        directory = self.directory

        def gated(*args):
            result = function(*args)
            (directory / str(os.getpid())).touch()
            for _ in range(3000):
                if (directory / "open").exists():
                    return result
                time.sleep(0.2)

        return self.executor.submit(gated, *args)

    def wait_for_workers(self, count):
        wait_until(lambda: len(list(self.directory.iterdir())) >= count, seconds=300)


class Engines(InFolder):
    def check(self, objective, executor, kill_3_add_2):
        """Kills three of eight busy workers, waits for two new ones, and verifies the output."""
        gated = GatedExecutor(executor, f"{objective}-workers")
        setting = f'--set=maximize="{objective}"'

        # Run edgelag in the background, because Ray can start nodes only from the main thread.
        with ThreadPoolExecutor() as thread:
            results = thread.submit(
                edgelag.run, "plan.toml", options=[setting], executor=gated, out=objective
            )
            try:
                gated.wait_for_workers(8)
                kill_3_add_2()
                gated.wait_for_workers(10)
            finally:
                (gated.directory / "open").touch()
            results.result()

        self.assert_same_as_program(objective, "run", "plan.toml", setting)

    def test_dask_with_8_workers_3_killed_2_added(self):
        from distributed import Client, LocalCluster

        def start(count):
            options = ["--no-nanny", "--no-dashboard", "--nthreads=1", "--host=127.0.0.1"]
            address = cluster.scheduler_address
            command = [sys.executable, "-m", "distributed.cli.dask_worker", address, *options]
            for _ in range(count):
                worker = subprocess.Popen(
                    command, stderr=subprocess.DEVNULL, start_new_session=True
                )
                workers.append(worker)

        def kill(count):
            for _ in range(count):
                worker = workers.pop()
                os.killpg(worker.pid, signal.SIGKILL)
                worker.wait()

        def churn_workers():
            kill(3)
            start(2)

        workers = []
        self.addCleanup(lambda: kill(len(workers)))
        cluster = LocalCluster(
            n_workers=0,
            host="127.0.0.1",
            dashboard_address="127.0.0.1:0",
            silence_logs=logging.ERROR,
        )

        with cluster, Client(cluster) as client:
            for objective in ("off", "hit_ratio"):
                start(8 - len(workers))
                client.wait_for_workers(8, timeout=600)
                self.check(objective, client.get_executor(), churn_workers)

    def test_ray_with_8_workers_3_killed_2_added(self):
        """Kills a whole node, because Ray immediately replaces a killed process.

        Ray's retries are disabled to exercise edgelag's retry logic.
        """
        # Ray's 15 s node startup timeout can expire on an overloaded machine.
        import ray
        from ray.cluster_utils import Cluster

        def add(cpus):
            return cluster.add_node(
                num_cpus=cpus, object_store_memory=100 << 20, include_dashboard=False
            )

        def churn_workers():
            cluster.remove_node(victim, allow_graceful=False)
            new_nodes.append(add(2))

        cluster = Cluster()
        new_nodes = []
        self.addCleanup(cluster.shutdown)
        self.addCleanup(ray.shutdown)

        add(5)
        ray.init(address=cluster.address)
        for objective in ("off", "hit_ratio"):
            victim = add(3)
            self.check(objective, edgelag.RayExecutor(max_retries=0), churn_workers)
            cluster.remove_node(new_nodes.pop())

    def example(self, heading, *launcher):
        """Runs and verifies a guide section's script. `launcher` defaults to plain Python."""
        plan = Path("plan.toml")
        plan.write_text(plan.read_text().replace("trials = 12", "trials = 2"))
        Path("script.py").write_text(examples("many-machines.md", heading))

        command = [*(launcher or [sys.executable]), "script.py"]
        subprocess.run(command, check=True, timeout=900)
        self.assert_same_as_program("results/plan", "run", "plan.toml")

    def test_dask_example(self):
        self.example("Dask")

    def test_ray_example(self):
        self.example("Ray")

    def test_mpi_example(self):
        mpiexec = Path(sys.executable).with_name("mpiexec")
        self.example("MPI", mpiexec, "-n", "3", sys.executable, "-m", "mpi4py.futures")

    def test_submitit_example(self):
        """Uses Slurm if it is installed, and local processes otherwise."""
        self.example("Slurm with submitit")
