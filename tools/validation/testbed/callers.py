"""Finds out which program opened a connection to a relay. Programs that share one address of a server need it."""

import os
import pathlib

# Programs of the testbed have their location in this environment variable.
LOCATION = "EDGELAG_LOCATION"


def location(port, testbed):
    """The location of the program whose end of a connection has this port; `None` if it has closed it already.
    `testbed` is the process that started the program."""
    socket = f"socket:[{inode(port)}]"
    for children in pathlib.Path(f"/proc/{testbed}/task").glob("*/children"):
        for pid in children.read_text().split():
            if socket in open_files(pid):
                variables = pathlib.Path(f"/proc/{pid}/environ").read_text().split("\0")
                return next(
                    text.partition("=")[2] for text in variables if text.startswith(f"{LOCATION}=")
                )
    return None


def inode(port):
    """The number of the socket with this port."""
    lines = pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]
    return next(
        (line.split()[9] for line in lines if int(line.split()[1].partition(":")[2], 16) == port),
        None,
    )


def open_files(pid):
    """What the file descriptors of a process refer to."""
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").glob("*"):
        try:
            yield os.readlink(descriptor)
        except FileNotFoundError:
            pass
