"""A three-member etcd cluster whose peer traffic goes through relays.

Clients connect to their local member, which contacts the leader as needed.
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
        await self.establish_leader()

        self.commits = {}
        self.watches = [
            asyncio.create_task(self.record_commits(member)) for member in self.members.values()
        ]

    def start_etcd(self, at, port, peer, cluster):
        """Starts a member with Raft pre-vote enabled, to match edgelag's election model."""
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

    async def establish_leader(self):
        """Waits for the cluster to come up, then transfers leadership to the scenario's leader."""
        ids = {}
        for at in self.members:
            status = await self.status(at)
            ids[at] = status["header"]["member_id"]
        members_by_id = {ids[at]: member for at, member in self.members.items()}

        target_id = ids[self.leader]
        while True:
            status = await self.status(self.leader)
            if status.get("leader") == target_id:
                return

            if current_leader := members_by_id.get(status.get("leader")):
                await current_leader.call("maintenance/transfer-leadership", targetID=target_id)
            await asyncio.sleep(0.1)

    async def status(self, at):
        """Returns a member's status, retrying until the member responds."""
        while True:
            try:
                return await self.members[at].call("maintenance/status")
            except (OSError, EtcdError):
                await asyncio.sleep(0.1)

    async def record_commits(self, member):
        """Watches `member` and timestamps each revision that hasn't been seen yet.

        The leader applies a write first, right at commit, so the earliest event is the commit time.
        """
        while True:
            with contextlib.suppress(OSError, EOFError):
                async for revision in member.watch():
                    self.commits.setdefault(revision, self.now())
            await asyncio.sleep(0.1)

    async def read(self, at, key):
        response = await self.members[at].call(
            "kv/range", key=text(key), serializable=self.is_serializable
        )
        return int(response["kvs"][0]["mod_revision"]) if "kvs" in response else 0

    async def write(self, at, key):
        response = await self.members[at].call("kv/put", key=text(key), value=text("value"))
        revision = int(response["header"]["revision"])
        return revision, self.commits.setdefault(revision, self.now())

    def services(self):
        """Returns the calibration requests. The write time includes follower processing."""
        return {
            "site.followers.service.read": lambda: self.read("b", 0),
            "site.leader.service.read": lambda: self.read("a", 0),
            "site.leader.service.write": lambda: self.write("a", 0),
        }
