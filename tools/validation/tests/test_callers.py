"""Tests that a relay can identify the process behind an incoming connection."""

import os
import pathlib
import socket
import sys
import tempfile
import unittest

from testbed import callers
from testbed.processes import Processes

CONNECT = """
import socket, sys, time
connection = socket.create_connection(("127.0.0.1", sys.argv[1]))
time.sleep(60)
"""


class Location(unittest.TestCase):
    def test_identifies_caller_location(self):
        with (
            tempfile.NamedTemporaryFile() as scenario,
            Processes(pathlib.Path(scenario.name)) as processes,
            socket.create_server(("127.0.0.1", 0)) as server,
        ):
            _, server_port = server.getsockname()
            for at in ("east", "west"):
                processes.start(at, sys.executable, "-c", CONNECT, server_port, at=at)

                connection, (_, port) = server.accept()
                with connection:
                    self.assertEqual(callers.location(port, os.getpid()), at)
