"""MariaDB binlog replication, with a relay between the primary and each replica."""

import asyncio

from testbed.mariadb import MariaDb, MariaDbError
from testbed.setup import Setup

OPTIONS = ["--no-defaults", "--bind-address=127.0.0.1", "--innodb-log-file-size=4M"]
SEMI_SYNCHRONOUS = ["--rpl-semi-sync-master-enabled", "--rpl-semi-sync-slave-enabled"]


class MariaDbReplicas(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        mode = store["replication"]["primary-backup"].get("mode", "asynchronous")
        options = [] if mode == "asynchronous" else SEMI_SYNCHRONOUS
        self.servers = {
            at: self.start_mariadb(at, server_id, *options)
            for server_id, at in enumerate(store["replicas"], 1)
        }

        primary, *replicas = store["replicas"]
        self.primary = self.servers[primary]
        for replica in replicas:
            await self.follow(primary, replica)
        await self.primary.execute(
            "CREATE TABLE mysql.item (id INT PRIMARY KEY, version INT) ENGINE=InnoDB"
        )

        rows = ", ".join(f"({key}, 0)" for key in range(store["keys"]["count"]))
        await self.primary.execute(f"INSERT INTO mysql.item VALUES {rows}")
        for replica in replicas:
            await self.wait_for_rows(replica)

    async def follow(self, primary, replica):
        """Starts replication from `primary` to `replica` through a relay."""
        stream = self.processes.relay(
            primary, replica, self.primary.port, sends="write_ack", receives="write_request"
        )
        source = f"MASTER_HOST='127.0.0.1', MASTER_PORT={stream}, MASTER_USER='root'"
        await self.servers[replica].execute(f"CHANGE MASTER TO {source}")
        await self.servers[replica].execute("START SLAVE")

    def start_mariadb(self, at, server_id, *options):
        folder = self.processes.subfolder(at, "mysql")
        port = self.processes.free_port()
        self.processes.run(
            "mariadb-install-db",
            *OPTIONS,
            f"--datadir={folder}",
            "--auth-root-authentication-method=normal",
            user="mysql",
        )

        self.processes.start(
            at,
            "mariadbd",
            *OPTIONS,
            f"--datadir={folder}",
            f"--socket={folder}/socket",
            f"--port={port}",
            f"--server-id={server_id}",
            "--log-bin=log",
            "--binlog-format=row",
            *options,
            port=port,
            at=at,
            user="mysql",
        )
        return MariaDb(port)

    async def wait_for_rows(self, replica):
        while True:
            try:
                return await self.read(replica, 0)
            except (MariaDbError, ValueError):
                await asyncio.sleep(0.05)

    async def read(self, at, key):
        [[version]] = await self.servers[at].query(
            f"SELECT version FROM mysql.item WHERE id = {key}"
        )
        return int(version)

    async def write(self, at, key):
        version = await self.primary.execute(
            f"UPDATE mysql.item SET version = LAST_INSERT_ID(version + 1) WHERE id = {key}"
        )
        return version, self.now()

    def services(self):
        return {
            "site.servers.service.read": lambda: self.read("replica-1", 0),
            "site.servers.service.write": lambda: self.write("primary", 0),
        }
