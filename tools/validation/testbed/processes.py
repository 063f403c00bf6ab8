"""The processes of a setup.

When the testbed ends, for whatever reason, they end too, and their files go.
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
SECONDS_TO_START = 20
SECONDS_TO_STOP = 5
# Waits until the testbed has closed the pipe or has died, and then removes its folder.
REMOVE_FOLDER = 'cat >/dev/null; for _ in 1 2 3 4 5; do rm -rf -- "$0" && exit; sleep 1; done'
PACKAGE_PARENT = pathlib.Path(__file__).resolve().parent.parent


class MissingProgram(Exception):
    pass


def substitute(user):
    """The user for a program that refuses to run as root; `None` unless the testbed is root."""
    if user is None or os.geteuid() != 0:
        return None
    try:
        pwd.getpwnam(user)
    except KeyError:
        raise MissingProgram(f"there is no user {user}; install the package") from None
    return user


@dataclasses.dataclass
class Program:
    """A running program. `launch` starts it, again after a fault."""

    launch: typing.Callable
    stop: int  # the signal that ends it
    at: str | None  # its location
    process: subprocess.Popen


class Processes:
    """Starts programs on the loopback interface, with a folder for their files.

    Use it in a `with` statement.
    """

    def __init__(self, scenario, seed=1):
        self.scenario = scenario
        self.seed = seed
        self.programs = []
        self.relays = []
        self.ports = set()

    def __enter__(self):
        # Files in memory: a busy disk would delay the stores.
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="edgelag-validation-", dir=memory))
        self.folder.chmod(0o755)

        self.remover = subprocess.Popen(
            ["sh", "-c", REMOVE_FOLDER, self.folder], stdin=subprocess.PIPE, start_new_session=True
        )
        return self

    def __exit__(self, *_):
        for program in reversed(self.programs):
            program.process.send_signal(program.stop)
        for relay in self.relays:
            relay.stdin.close()
            relay.stdout.close()

        deadline = time.monotonic() + SECONDS_TO_STOP
        for program in reversed(self.programs):
            try:
                program.process.wait(max(deadline - time.monotonic(), 0.1))
            except subprocess.TimeoutExpired:
                program.process.kill()
                program.process.wait()

        self.remover.stdin.close()
        self.remover.wait()

    def free_port(self):
        """A port of the loopback interface that is free, and was not handed out before."""
        while True:
            with socket.socket() as free:
                free.bind(("127.0.0.1", 0))
                port = free.getsockname()[1]
            if port not in self.ports:
                self.ports.add(port)
                return port

    def subfolder(self, name, user=None):
        """Creates a folder for the files of one process, which may run as another user."""
        folder = self.folder / name
        folder.mkdir(mode=0o700)
        if substitute(user):
            shutil.chown(folder, user)
        return folder

    def start(self, name, *command, port=None, at=None, user=None, stop=signal.SIGTERM, **options):
        """Starts a program and waits until it listens on `port`.

        Its output goes to the file NAME.log. `at` is its location, whose faults end it; `stop` is
        the signal that ends it at last. `options` are those of `subprocess.Popen`.
        """

        def prepare():
            ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, stop, 0, 0, 0)
            priority.set_real_time(priority.STORES)

        def launch():
            with open(self.folder / f"{name}.log", "ab") as output:
                streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
                return subprocess.Popen(
                    [str(part) for part in command],
                    user=substitute(user),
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
        """Runs a program to its end. Returns its output."""
        try:
            done = subprocess.run(
                [str(part) for part in command],
                user=substitute(user),
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
        except FileNotFoundError:
            raise MissingProgram(f"{command[0]} is not installed") from None

        if done.returncode:
            raise RuntimeError(f"{command[0]} failed:\n{done.stdout[-2000:]}")
        return done.stdout

    def fail(self, locations):
        """Kills the programs at some locations, like a power failure."""
        for program in self.programs:
            if program.at in locations:
                program.process.kill()
                program.process.wait()

    def restore(self, locations):
        """Starts the programs at some locations again. Does not wait until they are ready."""
        for program in self.programs:
            if program.at in locations:
                program.process = program.launch()

    def wait_for_port(self, name, process, port):
        deadline = time.monotonic() + SECONDS_TO_START
        while time.monotonic() < deadline and process.poll() is None:
            try:
                socket.create_connection(("127.0.0.1", port), 1).close()
                return
            except OSError:
                time.sleep(0.02)

        output = (self.folder / f"{name}.log").read_text(errors="replace")
        raise RuntimeError(f"{name} does not listen on port {port}:\n{output[-2000:]}")

    def relay(self, asking, answering, port, sends="request", receives="response"):
        """Puts a relay in front of `port`, and returns the port to connect to.

        The relay is for exchanges that `asking` starts and `answering` answers. `asking` is
        `anybody` if programs at several locations connect. `sends` and `receives` are the legs of
        the exchanges that the connecting program sends and receives.
        """
        own_port = self.free_port()
        seed = f"{self.seed}/{len(self.relays)}"
        arguments = [self.scenario, seed, asking, answering, sends, receives, own_port, port]
        process = self.start(
            f"relay-{asking}-{answering}-{own_port}",
            *(sys.executable, "-m", "testbed.relay", *arguments),
            port=own_port,
            cwd=PACKAGE_PARENT,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.relays.append(process)
        return own_port

    def start_delays(self, start):
        """Starts the delays of the relays.

        `start` is the time of the monotonic clock at which the trial starts.
        """
        for relay in self.relays:
            relay.stdin.write(f"{start!r}\n".encode())
            relay.stdin.flush()

    def relay_lateness(self):
        """Ends the relays. Returns the worst `Quantiles` of their timers; `None` without relays."""
        lateness = []
        for relay in self.relays:
            output, _ = relay.communicate()
            lateness.append(clock.Quantiles(*json.loads(output)))
        return clock.worst(lateness)
