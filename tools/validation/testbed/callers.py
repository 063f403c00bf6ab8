"""Traces a relay connection back to the process that opened it, using `/proc`.

When peers all reach a server at the same address, the relay port doesn't identify their location.
"""

import os
import pathlib

# The environment variable that tags each testbed process with its location.
LOCATION = "EDGELAG_LOCATION"


def location(port, testbed):
    """Returns the location of the process that connected from source port `port`.

    Searches the children of PID `testbed`. Returns `None` if the connection is closed or the
    process is a utility with no location.
    """
    socket = f"socket:[{inode(port)}]"
    for children in pathlib.Path(f"/proc/{testbed}/task").glob("*/children"):
        for pid in children.read_text().split():
            if socket in open_files(pid):
                return environment(pid).get(LOCATION)
    return None


def environment(pid):
    """Returns the environment that process `pid` started with."""
    variables = {}
    for entry in pathlib.Path(f"/proc/{pid}/environ").read_text().split("\0"):
        name, _, value = entry.partition("=")
        variables[name] = value
    return variables


def inode(port):
    """Returns the inode of the TCP socket bound to `port`, or `None` if there isn't one."""
    _header, *lines = pathlib.Path("/proc/net/tcp").read_text().splitlines()
    for line in lines:
        columns = line.split()
        _address, _, local_port = columns[1].partition(":")
        if int(local_port, 16) == port:
            return columns[9]
    return None


def open_files(pid):
    """Yields the target of each file descriptor that process `pid` has open."""
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").glob("*"):
        try:
            yield os.readlink(descriptor)
        except FileNotFoundError:
            pass
