"""A PostgreSQL primary, and replicas that follow it through relays (streaming replication).

The scenario's `mode` sets for how many replicas a write waits. The scenario's name can end with the level of
`synchronous_commit`, such as `remote-apply`; by default it is `on`. `-delayed` may follow it, if the scenario has a
`replay_lag`.
"""

import asyncio
import pathlib
import signal

from testbed.arrangement import Arrangement
from testbed.postgres import Postgres, PostgresError
from testbed.units import seconds

# Debian has a folder for each version. Take the newest.
PROGRAMS = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default="postgresql")
OPTIONS = [
    "-c",
    "listen_addresses=127.0.0.1",
    "-c",
    "unix_socket_directories=",
    "-c",
    "autovacuum=off",
]
SYNCHRONOUS = {
    "asynchronous": "",
    "synchronous": "FIRST {replicas} (*)",
    "semi-synchronous": "ANY {needed} (*)",
}


class PostgresReplicas(Arrangement):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        primary, *replicas = store["replicas"]
        folder = self.processes.subfolder(primary, "postgres")
        self.processes.run(
            f"{PROGRAMS}/initdb",
            "--pgdata",
            folder,
            "--username=postgres",
            "--auth=trust",
            "--no-sync",
            user="postgres",
        )
        self.primary = await self.start_postgres(
            primary, folder, *self.commit_options(len(replicas))
        )
        self.local = Postgres(self.primary.port, synchronous_commit="local")
        await self.local.query(
            "CREATE TABLE item AS SELECT key, 0 AS version FROM generate_series(0, {}) AS key".format(
                store["keys"]["count"] - 1
            )
        )
        await self.local.query("ALTER TABLE item ADD PRIMARY KEY (key)")
        self.servers = {primary: self.primary}
        for replica in replicas:
            self.servers[replica] = await self.start_replica(primary, replica)
        streaming = "SELECT FROM pg_stat_replication WHERE state = 'streaming'"
        while len(await self.local.query(streaming)) < len(replicas):
            await asyncio.sleep(0.05)

    def commit_options(self, replicas):
        """The options that say what a write waits for."""
        mode = self.scenario["namespace"]["store"]["replication"]["primary-backup"].get(
            "mode", "asynchronous"
        )
        [(mode, needed)] = mode.items() if isinstance(mode, dict) else [(mode, None)]
        names = SYNCHRONOUS[mode].format(replicas=replicas, needed=needed)
        level = self.name.removeprefix("postgres-").removesuffix("-delayed").replace("-", "_")
        level = level if level in ("remote_write", "remote_apply") else "on"
        return "-c", f"synchronous_standby_names={names}", "-c", f"synchronous_commit={level}"

    async def start_replica(self, primary, replica):
        """Copies the primary, and lets the copy follow it."""
        stream = self.processes.relay(
            primary, replica, self.primary.port, sends="write_ack", receives="write_request"
        )
        folder = self.processes.subfolder(replica, "postgres")
        self.processes.run(
            f"{PROGRAMS}/pg_basebackup",
            "--pgdata",
            folder,
            "--write-recovery-conf",
            "--checkpoint=fast",
            "--no-sync",
            "--dbname",
            f"host=127.0.0.1 port={stream} user=postgres",
            user="postgres",
        )
        return await self.start_postgres(replica, folder, *self.replay_options())

    def replay_options(self):
        """The options that delay the replay. PostgreSQL counts from the commit record on the primary, `replay_lag` from
        its arrival. So the transfer must take a constant time, which is added."""
        lag = self.scenario["namespace"]["store"]["replication"]["primary-backup"].get("replay_lag")
        if lag is None:
            return ()
        delay = seconds(self.scenario["network"]["legs"]["write_request"]) + seconds(lag)
        return "-c", f"recovery_min_apply_delay={delay * 1000:.0f}ms"

    async def start_postgres(self, at, folder, *options):
        """Starts a server and waits until it accepts queries."""
        port = self.processes.free_port()
        self.processes.start(
            at,
            f"{PROGRAMS}/postgres",
            "-D",
            folder,
            "-p",
            port,
            *OPTIONS,
            *options,
            port=port,
            at=at,
            user="postgres",
            stop=signal.SIGINT,
        )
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
            "site.servers.service.replica_read": lambda: self.read("replica-1", 0),
            "site.servers.service.replica_write": lambda: self.update(self.local, 0),
        }
