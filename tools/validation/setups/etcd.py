"""Three members of an etcd cluster, connected by relays.

Clients use the member at their location, which asks the leader if necessary.
"""

import asyncio
import contextlib

from testbed.etcd import Etcd, EtcdError, text
from testbed.setup import Setup


class EtcdCluster(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        self.leader = store["replication"]["consensus"]["leader"]
        self.is_serializable = store["replication"]["consensus"]["reads"] == "local"

        ports = {at: self.processes.free_port() for at in store["replicas"]}
        peers = {
            at: f"http://127.0.0.1:{self.processes.relay('anybody', at, port)}"
            for at, port in ports.items()
        }
        cluster = ",".join(f"{at}={peer}" for at, peer in peers.items())
        self.members = {at: self.start_etcd(at, ports[at], peers[at], cluster) for at in ports}
        await self.lead()

        self.commits = {}
        self.watches = [
            asyncio.create_task(self.note_commits(member)) for member in self.members.values()
        ]

    def start_etcd(self, at, port, peer, cluster):
        """Starts a member. Its elections have a pre-vote, as those of edgelag."""
        client_port = self.processes.free_port()
        address = f"http://127.0.0.1:{client_port}"
        self.processes.start(
            at,
            "etcd",
            f"--name={at}",
            f"--data-dir={self.processes.subfolder(at)}",
            "--log-level=warn",
            f"--listen-client-urls={address}",
            f"--advertise-client-urls={address}",
            f"--listen-peer-urls=http://127.0.0.1:{port}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster={cluster}",
            "--pre-vote",
            at=at,
        )
        return Etcd(client_port)

    async def lead(self):
        """Waits until the cluster is ready, and makes the leader of the scenario lead."""
        ids = {}
        for at in self.members:
            status = await self.status(at)
            ids[at] = status["header"]["member_id"]
        members_by_id = {ids[at]: member for at, member in self.members.items()}

        wanted = ids[self.leader]
        while True:
            status = await self.status(self.leader)
            if status.get("leader") == wanted:
                return

            if leading := members_by_id.get(status.get("leader")):
                await leading.call("maintenance/transfer-leadership", targetID=wanted)
            await asyncio.sleep(0.1)

    async def status(self, at):
        """The status of a member, as soon as it answers."""
        while True:
            try:
                return await self.members[at].call("maintenance/status")
            except (OSError, EtcdError):
                await asyncio.sleep(0.1)

    async def note_commits(self, member):
        """Notes when the first member applies a write.

        This is the leader, as soon as the write has committed.
        """
        while True:
            with contextlib.suppress(OSError, EOFError):
                async for revision in member.watch():
                    self.commits.setdefault(revision, self.now())
            await asyncio.sleep(0.1)

    async def read(self, at, key):
        answer = await self.members[at].call(
            "kv/range", key=text(key), serializable=self.is_serializable
        )
        return int(answer["kvs"][0]["mod_revision"]) if "kvs" in answer else 0

    async def write(self, at, key):
        answer = await self.members[at].call("kv/put", key=text(key), value=text("value"))
        revision = int(answer["header"]["revision"])
        return revision, self.commits.setdefault(revision, self.now())

    def services(self):
        """The time of an idle write includes the work of the followers."""
        return {
            "site.followers.service.read": lambda: self.read("b", 0),
            "site.leader.service.read": lambda: self.read("a", 0),
            "site.leader.service.write": lambda: self.write("a", 0),
        }
