"""A MongoDB replica set whose members communicate through relays.

Writes use write concern "majority". Reads go to the client's local member with read concern
"majority", or "local" if the scenario sets `uncommitted_reads`.
"""

import asyncio

from testbed.mongodb import Mongo
from testbed.setup import Setup

DATABASE = "testbed"


class ReplicaSet(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        options = store["replication"]["consensus"]
        self.primary = options["leader"]
        self.read_concern = "local" if options.get("uncommitted_reads") else "majority"

        self.members = {at: self.start_mongod(at) for at in store["replicas"]}
        await self.members[self.primary].command("admin", replSetInitiate=self.configuration())
        for member in self.members.values():
            while not await self.is_ready(member):
                await asyncio.sleep(0.2)
        await self.increment(0, acknowledgments=len(self.members))

    def start_mongod(self, at):
        port = self.processes.free_port()
        self.processes.start(
            at,
            "mongod",
            "--replSet=testbed",
            "--bind_ip=127.0.0.1",
            f"--port={port}",
            "--nounixsocket",
            f"--dbpath={self.processes.subfolder(at)}",
            "--wiredTigerCacheSizeGB=0.25",
            "--oplogSize=50",
            *("--setParameter", "diagnosticDataCollectionEnabled=false"),
            port=port,
            at=at,
        )
        return Mongo(port)

    def configuration(self):
        """Builds a replica set config that pins the primary and disables chained replication."""
        members = []
        for number, (at, member) in enumerate(self.members.items()):
            port = self.processes.relay("anybody", at, member.port)
            priority = 1 if at == self.primary else 0
            members.append({"_id": number, "host": f"127.0.0.1:{port}", "priority": priority})
        return {"_id": "testbed", "members": members, "settings": {"chainingAllowed": False}}

    async def is_ready(self, member):
        state = await member.command("admin", hello=1)
        return "primary" in state and (state["isWritablePrimary"] or state["secondary"])

    async def read(self, at, key):
        response = await self.members[at].command(
            DATABASE,
            find="items",
            filter={"_id": key},
            readConcern={"level": self.read_concern},
            **{"$readPreference": {"mode": "nearest"}},
        )
        documents = response["cursor"]["firstBatch"]
        return documents[0]["version"] if documents else 0

    async def write(self, at, key):
        async with self.exchange(at, self.primary):
            version = await self.increment(key, acknowledgments="majority")
            committed = self.now()
        return version, committed

    async def increment(self, key, acknowledgments):
        response = await self.members[self.primary].command(
            DATABASE,
            findAndModify="items",
            query={"_id": key},
            update={"$inc": {"version": 1}},
            upsert=True,
            new=True,
            writeConcern={"w": acknowledgments},
        )
        return response["value"]["version"]

    def services(self):
        """Returns the calibration requests. The write time includes replication to secondaries."""
        return {
            "site.secondaries.service.read": lambda: self.read("b", 0),
            "site.primary.service.write": lambda: self.increment(0, "majority"),
        }
