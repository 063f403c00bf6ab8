"""A PostgreSQL primary, and replicas that follow it through relays (streaming replication).

The scenario's `mode` sets for how many replicas a write waits. The scenario's name can end with the
level of `synchronous_commit`, such as `remote-apply`; by default it is `on`. `-delayed` may follow
it, if the scenario has a `replay_lag`.
"""

import asyncio
import pathlib
import signal

from testbed.postgres import Postgres, PostgresError
from testbed.setup import Setup
from testbed.units import seconds

# Debian has a folder for each version. Take the newest.
PROGRAMS = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default="postgresql")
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
        # Writes through this client wait for no replica.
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
            f"{PROGRAMS}/initdb",
            f"--pgdata={folder}",
            "--username=postgres",
            "--auth=trust",
            "--no-sync",
            user="postgres",
        )
        return await self.start_postgres(at, folder, self.commit_settings(replicas))

    def commit_settings(self, replicas):
        """The settings that say what a write waits for."""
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
        """Copies the primary, and lets the copy follow it."""
        stream = self.processes.relay(
            primary, replica, self.primary.port, sends="write_ack", receives="write_request"
        )
        folder = self.processes.subfolder(replica, "postgres")
        self.processes.run(
            f"{PROGRAMS}/pg_basebackup",
            f"--pgdata={folder}",
            "--write-recovery-conf",
            "--checkpoint=fast",
            "--no-sync",
            f"--dbname=host=127.0.0.1 port={stream} user=postgres",
            user="postgres",
        )
        return await self.start_postgres(replica, folder, self.replay_settings())

    def replay_settings(self):
        """The settings that delay the replay.

        PostgreSQL counts from the commit record on the primary, `replay_lag` from its arrival. So
        the transfer must take a constant time, which is added.
        """
        lag = self.options.get("replay_lag")
        if lag is None:
            return {}

        delay = seconds(self.scenario["network"]["legs"]["write_request"]) + seconds(lag)
        return {"recovery_min_apply_delay": f"{delay * 1000:.0f}ms"}

    async def start_postgres(self, at, folder, settings):
        """Starts a server and waits until it accepts queries."""
        port = self.processes.free_port()
        command = [f"{PROGRAMS}/postgres", "-D", folder, "-p", port]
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
