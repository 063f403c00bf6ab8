"""Finds out which program opened a connection to a relay.

Programs that share one address of a server need it.
"""

import os
import pathlib

# Programs of the testbed have their location in this environment variable.
LOCATION = "EDGELAG_LOCATION"


def location(port, testbed):
    """The location of the program whose end of a connection has this port.

    `testbed` is the process that started the program. Returns `None` if the connection is closed,
    or if the program is a tool without a location.
    """
    socket = f"socket:[{inode(port)}]"
    for children in pathlib.Path(f"/proc/{testbed}/task").glob("*/children"):
        for pid in children.read_text().split():
            if socket in open_files(pid):
                return environment(pid).get(LOCATION)
    return None


def environment(pid):
    """The environment variables with which a process has started."""
    variables = {}
    for entry in pathlib.Path(f"/proc/{pid}/environ").read_text().split("\0"):
        name, _, value = entry.partition("=")
        variables[name] = value
    return variables


def inode(port):
    """The number of the socket with this port; `None` if there is none."""
    _heading, *lines = pathlib.Path("/proc/net/tcp").read_text().splitlines()
    for line in lines:
        columns = line.split()
        _address, _, local_port = columns[1].partition(":")
        if int(local_port, 16) == port:
            return columns[9]
    return None


def open_files(pid):
    """What the file descriptors of a process refer to."""
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").glob("*"):
        try:
            yield os.readlink(descriptor)
        except FileNotFoundError:
            pass
