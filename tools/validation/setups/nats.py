"""A NATS JetStream key-value bucket, replicated across three servers through relays.

Clients connect to their local server.
"""

import asyncio
import contextlib
import json

from testbed.nats import Nats
from testbed.setup import Setup

CONFIGURATION = """
server_name: {at}
listen: "127.0.0.1:{port}"
jetstream {{ store_dir: "{folder}" }}
cluster {{
    name: testbed
    listen: "127.0.0.1:{cluster_port}"
    advertise: "{address}"
    routes: [{routes}]
}}
"""
BUCKET = {
    "name": "KV_store",
    "subjects": ["$KV.store.>"],
    "max_msgs_per_subject": 1,
    "num_replicas": 3,
}


class NatsBucket(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        cluster_ports = {at: self.processes.free_port() for at in store["replicas"]}
        addresses = {
            at: f"127.0.0.1:{self.processes.relay('anybody', at, port)}"
            for at, port in cluster_ports.items()
        }
        self.servers = {
            at: self.start_nats(at, cluster_ports[at], addresses) for at in store["replicas"]
        }

        await self.api("STREAM.CREATE.KV_store", **BUCKET)
        leader = store["replication"]["consensus"]["leader"]
        while (await self.api("STREAM.INFO.KV_store"))["cluster"].get("leader") != leader:
            await self.api("STREAM.LEADER.STEPDOWN.KV_store")
            await asyncio.sleep(0.5)

    def start_nats(self, at, cluster_port, addresses):
        folder = self.processes.subfolder(at)
        port = self.processes.free_port()
        routes = ", ".join(
            f'"nats://{address}"' for other, address in addresses.items() if other != at
        )

        configuration = folder / "nats.conf"
        configuration.write_text(
            CONFIGURATION.format(
                at=at,
                port=port,
                folder=folder,
                cluster_port=cluster_port,
                address=addresses[at],
                routes=routes,
            )
        )
        self.processes.start(at, "nats-server", "--config", configuration, port=port, at=at)
        return Nats(port)

    async def api(self, method, **request):
        """Calls a JetStream API method, retrying until it succeeds."""
        [server, *_] = self.servers.values()
        body = json.dumps(request).encode() if request else b""

        while True:
            with contextlib.suppress(TimeoutError):
                _, response = await asyncio.wait_for(server.request(f"$JS.API.{method}", body), 1)
                # An empty response means "no responders".
                if response:
                    decoded = json.loads(response)
                    if "error" not in decoded:
                        return decoded
            await asyncio.sleep(0.1)

    async def read(self, at, key):
        query = json.dumps({"last_by_subj": f"$KV.store.{key}"}).encode()
        _, response = await self.servers[at].request("$JS.API.STREAM.MSG.GET.KV_store", query)
        return json.loads(response).get("message", {"seq": 0})["seq"]

    async def write(self, at, key):
        _, response = await self.servers[at].request(f"$KV.store.{key}", b"value")
        return json.loads(response)["seq"], self.now()

    def services(self):
        """Returns the calibration requests. The write time includes follower processing."""
        return {
            "site.leader.service.read": lambda: self.read("a", 0),
            "site.leader.service.write": lambda: self.write("a", 0),
        }
