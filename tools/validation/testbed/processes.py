"""Supervises a setup's child processes.

No matter how the testbed exits, the children are stopped and their files are removed.
"""

import ctypes
import dataclasses
import json
import os
import pathlib
import pwd
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import typing

from . import callers, clock, priority

PR_SET_PDEATHSIG = 1
START_TIMEOUT_SECONDS = 20
STOP_TIMEOUT_SECONDS = 5
# Removes the temp directory once stdin hits EOF, which happens even if the testbed is killed.
CLEANUP_SCRIPT = 'cat >/dev/null; for _ in 1 2 3 4 5; do rm -rf -- "$0" && exit; sleep 1; done'
PACKAGE_PARENT = pathlib.Path(__file__).resolve().parent.parent


class MissingProgram(Exception):
    pass


def unprivileged_user(user):
    """Returns `user` if the testbed is root, else `None`. Some servers won't run as root."""
    if user is None or os.geteuid() != 0:
        return None
    try:
        pwd.getpwnam(user)
    except KeyError:
        raise MissingProgram(f"there is no user {user}; install the package") from None
    return user


@dataclasses.dataclass
class Program:
    """A supervised process. `launch` respawns it after a fault."""

    launch: typing.Callable
    stop: int  # shutdown signal
    at: str | None  # location
    process: subprocess.Popen


class Processes:
    """A context manager that runs servers on loopback and owns their temp directory."""

    def __init__(self, scenario, seed=1):
        self.scenario = scenario
        self.seed = seed
        self.programs = []
        self.relays = []
        self.ports = set()

    def __enter__(self):
        # Prefer tmpfs, so disk contention doesn't slow the stores down.
        tmpfs = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="edgelag-validation-", dir=tmpfs))
        self.folder.chmod(0o755)

        self.remover = subprocess.Popen(
            ["sh", "-c", CLEANUP_SCRIPT, self.folder], stdin=subprocess.PIPE, start_new_session=True
        )
        return self

    def __exit__(self, *_):
        for program in reversed(self.programs):
            program.process.send_signal(program.stop)
        for relay in self.relays:
            relay.stdin.close()
            relay.stdout.close()

        deadline = time.monotonic() + STOP_TIMEOUT_SECONDS
        for program in reversed(self.programs):
            try:
                program.process.wait(max(deadline - time.monotonic(), 0.1))
            except subprocess.TimeoutExpired:
                program.process.kill()
                program.process.wait()

        self.remover.stdin.close()
        self.remover.wait()

    def free_port(self):
        """Returns a free loopback port, never the same one twice."""
        while True:
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", 0))
                port = probe.getsockname()[1]
            if port not in self.ports:
                self.ports.add(port)
                return port

    def subfolder(self, name, user=None):
        """Creates a private directory for one process, owned by `user` if the testbed is root."""
        directory = self.folder / name
        directory.mkdir(mode=0o700)
        if unprivileged_user(user):
            shutil.chown(directory, user)
        return directory

    def start(self, name, *command, port=None, at=None, user=None, stop=signal.SIGTERM, **options):
        """Spawns a process and, if `port` is given, waits until it accepts connections.

        Output goes to NAME.log. An outage at location `at` kills the process. `stop` is the
        shutdown signal, and `options` are passed to `subprocess.Popen`.
        """

        def prepare():
            ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, stop, 0, 0, 0)
            priority.set_real_time(priority.STORES)

        def launch():
            with open(self.folder / f"{name}.log", "ab") as output:
                streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
                return subprocess.Popen(
                    [str(part) for part in command],
                    user=unprivileged_user(user),
                    start_new_session=True,
                    preexec_fn=prepare,
                    env={**os.environ, callers.LOCATION: at or ""},
                    **(streams | options),
                )

        try:
            process = launch()
        except FileNotFoundError:
            raise MissingProgram(f"{command[0]} is not installed") from None

        self.programs.append(Program(launch, stop, at, process))
        if port:
            self.wait_for_port(name, process, port)
        return process

    def run(self, *command, user=None):
        """Runs a command to completion and returns its combined stdout and stderr."""
        try:
            result = subprocess.run(
                [str(part) for part in command],
                user=unprivileged_user(user),
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
        except FileNotFoundError:
            raise MissingProgram(f"{command[0]} is not installed") from None

        if result.returncode:
            raise RuntimeError(f"{command[0]} failed:\n{result.stdout[-2000:]}")
        return result.stdout

    def fail(self, locations, count=None):
        """Kills the first `count` processes at each of `locations`, or all of them, to emulate a
        power failure."""
        for location in locations:
            for program in [program for program in self.programs if program.at == location][:count]:
                program.process.kill()
                program.process.wait()

    def restore(self, locations):
        """Restarts the processes at `locations` without waiting for them to be ready."""
        for program in self.programs:
            if program.at in locations:
                program.process = program.launch()

    def wait_for_port(self, name, process, port):
        deadline = time.monotonic() + START_TIMEOUT_SECONDS
        while time.monotonic() < deadline and process.poll() is None:
            try:
                socket.create_connection(("127.0.0.1", port), 1).close()
                return
            except OSError:
                time.sleep(0.02)

        output = (self.folder / f"{name}.log").read_text(errors="replace")
        raise RuntimeError(f"{name} does not listen on port {port}:\n{output[-2000:]}")

    def relay(self, requester, responder, port, sends="request", receives="response"):
        """Starts a delay-injecting relay in front of `port` and returns the relay's port.

        `requester` and `responder` are location names. Pass "anybody" for
        `requester` if processes connect from several locations. `sends` and `receives` name the
        outbound and inbound legs, as seen by the connecting process.
        """
        relay_port = self.free_port()
        seed = f"{self.seed}/{len(self.relays)}"
        arguments = [self.scenario, seed, requester, responder, sends, receives, relay_port, port]
        process = self.start(
            f"relay-{requester}-{responder}-{relay_port}",
            *(sys.executable, "-m", "testbed.relay", *arguments),
            port=relay_port,
            cwd=PACKAGE_PARENT,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.relays.append(process)
        return relay_port

    def start_delays(self, start):
        """Enables relay delays. `start` is the trial's start time on the monotonic clock."""
        for relay in self.relays:
            relay.stdin.write(f"{start!r}\n".encode())
            relay.stdin.flush()

    def relay_lateness(self):
        """Stops the relays and returns their worst timer lateness `Quantiles`, if any."""
        lateness = []
        for relay in self.relays:
            output, _ = relay.communicate()
            lateness.append(clock.Quantiles(*json.loads(output)))
        return clock.worst(lateness)
