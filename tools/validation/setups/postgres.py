"""PostgreSQL streaming replication, with a relay between the primary and each replica.

The scenario's `mode` controls how many replicas must acknowledge a write. A scenario name suffix
such as `remote-apply` selects the `synchronous_commit` level, which defaults to `on`. Scenarios
with a `replay_lag` may also append `-delayed`.
"""

import asyncio
import pathlib
import signal

from testbed.postgres import Postgres, PostgresError
from testbed.setup import Setup
from testbed.units import seconds

# Debian installs each major version in its own directory. Use the newest.
BIN_DIR = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default="postgresql")
SETTINGS = {"listen_addresses": "127.0.0.1", "unix_socket_directories": "", "autovacuum": "off"}
SYNCHRONOUS = {
    "asynchronous": "",
    "synchronous": "FIRST {replicas} (*)",
    "semi-synchronous": "ANY {needed} (*)",
}


class PostgresReplicas(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        self.options = store["replication"]["primary-backup"]
        primary, *replicas = store["replicas"]

        self.primary = await self.start_primary(primary, len(replicas))
        # This client commits without waiting for replicas.
        self.local = Postgres(self.primary.port, synchronous_commit="local")
        await self.create_table(store["keys"]["count"])

        self.servers = {primary: self.primary}
        for replica in replicas:
            self.servers[replica] = await self.start_replica(primary, replica)

        streaming = "SELECT FROM pg_stat_replication WHERE state = 'streaming'"
        while len(await self.local.query(streaming)) < len(replicas):
            await asyncio.sleep(0.05)

    async def start_primary(self, at, replicas):
        folder = self.processes.subfolder(at, "postgres")
        self.processes.run(
            f"{BIN_DIR}/initdb",
            f"--pgdata={folder}",
            "--username=postgres",
            "--auth=trust",
            "--no-sync",
            user="postgres",
        )
        return await self.start_postgres(at, folder, self.commit_settings(replicas))

    def commit_settings(self, replicas):
        """Returns the primary's synchronous replication settings, given the replica count."""
        mode = self.options.get("mode", "asynchronous")
        needed = None
        if isinstance(mode, dict):
            [(mode, needed)] = mode.items()

        level = self.name.removeprefix("postgres-").removesuffix("-delayed").replace("-", "_")
        return {
            "synchronous_standby_names": SYNCHRONOUS[mode].format(replicas=replicas, needed=needed),
            "synchronous_commit": level if level in ("remote_write", "remote_apply") else "on",
        }

    async def create_table(self, keys):
        rows = f"SELECT key, 0 AS version FROM generate_series(0, {keys - 1}) AS key"
        await self.local.query(f"CREATE TABLE item AS {rows}")
        await self.local.query("ALTER TABLE item ADD PRIMARY KEY (key)")

    async def start_replica(self, primary, replica):
        """Starts a streaming replica from a base backup of the primary."""
        stream = self.processes.relay(
            primary, replica, self.primary.port, sends="write_ack", receives="write_request"
        )
        folder = self.processes.subfolder(replica, "postgres")
        self.processes.run(
            f"{BIN_DIR}/pg_basebackup",
            f"--pgdata={folder}",
            "--write-recovery-conf",
            "--checkpoint=fast",
            "--no-sync",
            f"--dbname=host=127.0.0.1 port={stream} user=postgres",
            user="postgres",
        )
        return await self.start_postgres(replica, folder, self.replay_settings())

    def replay_settings(self):
        """Translates `replay_lag`, if set, into `recovery_min_apply_delay`.

        PostgreSQL measures the delay from the commit on the primary, but `replay_lag` starts when
        the record arrives. We add the network delay to compensate, so that delay must be constant.
        """
        lag = self.options.get("replay_lag")
        if lag is None:
            return {}

        delay = seconds(self.scenario["network"]["legs"]["write_request"]) + seconds(lag)
        return {"recovery_min_apply_delay": f"{delay * 1000:.0f}ms"}

    async def start_postgres(self, at, folder, settings):
        """Starts a server and waits until it accepts queries."""
        port = self.processes.free_port()
        command = [f"{BIN_DIR}/postgres", "-D", folder, "-p", port]
        for name, value in (SETTINGS | settings).items():
            command += ["-c", f"{name}={value}"]
        self.processes.start(at, *command, port=port, at=at, user="postgres", stop=signal.SIGINT)

        server = Postgres(port)
        while True:
            try:
                await server.query("SELECT")
                return server
            except PostgresError:
                await asyncio.sleep(0.05)

    async def read(self, at, key):
        [[version]] = await self.servers[at].query(f"SELECT version FROM item WHERE key = {key}")
        return int(version)

    async def write(self, at, key):
        return await self.update(self.primary, key), self.now()

    async def update(self, server, key):
        [[version]] = await server.query(
            f"UPDATE item SET version = version + 1 WHERE key = {key} RETURNING version"
        )
        return int(version)

    def services(self):
        return {
            "site.servers.service.read": lambda: self.read("replica-1", 0),
            "site.servers.service.write": lambda: self.update(self.local, 0),
        }
