"""Dask, Ray, MPI and submitit give the bytes of one process: `tools/python/check.sh --engines`."""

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

# Ray listens only on 127.0.0.1 and sends no statistics.
os.environ.update(RAY_USAGE_STATS_ENABLED="0", RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0")


class Gated:
    """An executor whose tasks hold back their answers until the file `open` is in a folder.

    Each task leaves the id of its worker there.
    """

    def __init__(self, executor, folder):
        self.executor = executor
        self.folder = Path(folder).resolve()
        self.folder.mkdir()

    def submit(self, function, *args):
        folder = self.folder

        def gated(*args):
            answer = function(*args)
            (folder / str(os.getpid())).touch()
            for _ in range(3000):
                if (folder / "open").exists():
                    return answer
                time.sleep(0.2)

        return self.executor.submit(gated, *args)

    def wait_for_workers(self, count):
        wait_until(lambda: len(list(self.folder.iterdir())) >= count, seconds=300)


class Engines(InFolder):
    def check(self, objective, executor, kill_3_add_2):
        """Three workers die while all eight hold a task. The two new ones get tasks, too."""
        gated = Gated(executor, f"{objective}-workers")
        setting = f'--set=maximize="{objective}"'

        # Ray starts nodes only from the main thread.
        with ThreadPoolExecutor() as thread:
            results = thread.submit(
                edgelag.run, "plan.toml", options=[setting], executor=gated, out=objective
            )
            try:
                gated.wait_for_workers(8)
                kill_3_add_2()
                gated.wait_for_workers(10)
            finally:
                (gated.folder / "open").touch()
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

        def disturb():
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
                self.check(objective, client.get_executor(), disturb)

    def test_ray_with_8_workers_3_killed_2_added(self):
        """Ray replaces a killed process at once, so a whole node dies.

        Without Ray's retries, edgelag's are tested.
        """
        # Ray gives a node 15 s to start, which is too short on an overloaded machine.
        import ray
        from ray.cluster_utils import Cluster

        def add(cpus):
            return cluster.add_node(
                num_cpus=cpus, object_store_memory=100 << 20, include_dashboard=False
            )

        def disturb():
            cluster.remove_node(doomed, allow_graceful=False)
            added.append(add(2))

        cluster = Cluster()
        added = []
        self.addCleanup(cluster.shutdown)
        self.addCleanup(ray.shutdown)

        add(5)
        ray.init(address=cluster.address)
        for objective in ("off", "hit_ratio"):
            doomed = add(3)
            self.check(objective, edgelag.RayExecutor(max_retries=0), disturb)
            cluster.remove_node(added.pop())

    def example(self, heading, *launcher):
        """Runs the script in a section of the guide, by default with Python alone."""
        plan = Path("plan.toml")
        plan.write_text(plan.read_text().replace("trials = 12", "trials = 2"))
        Path("script.py").write_text(examples("many-machines.md", heading))

        command = [*(launcher or [sys.executable]), "script.py"]
        subprocess.run(command, check=True, timeout=900)
        self.assert_same_as_program("results/plan", "run", "plan.toml")

    def test_the_example_of_dask(self):
        self.example("Dask")

    def test_the_example_of_ray(self):
        self.example("Ray")

    def test_the_example_of_mpi(self):
        mpiexec = Path(sys.executable).with_name("mpiexec")
        self.example("MPI", mpiexec, "-n", "3", sys.executable, "-m", "mpi4py.futures")

    def test_the_example_of_submitit(self):
        """It uses Slurm if that is installed, and local processes otherwise."""
        self.example("Slurm with submitit")
