"""A key-value bucket of NATS JetStream on three servers, connected by relays.

Clients use the server at their location.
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
        """Calls a method of JetStream, again and again until the cluster can answer."""
        [server, *_] = self.servers.values()
        body = json.dumps(request).encode() if request else b""

        while True:
            with contextlib.suppress(TimeoutError):
                _, answer = await asyncio.wait_for(server.request(f"$JS.API.{method}", body), 1)
                # Without a responder, the answer is empty.
                if answer:
                    decoded = json.loads(answer)
                    if "error" not in decoded:
                        return decoded
            await asyncio.sleep(0.1)

    async def read(self, at, key):
        question = json.dumps({"last_by_subj": f"$KV.store.{key}"}).encode()
        _, answer = await self.servers[at].request("$JS.API.STREAM.MSG.GET.KV_store", question)
        return json.loads(answer).get("message", {"seq": 0})["seq"]

    async def write(self, at, key):
        _, answer = await self.servers[at].request(f"$KV.store.{key}", b"value")
        return json.loads(answer)["seq"], self.now()

    def services(self):
        """The time of an idle write includes the work of the followers."""
        return {
            "site.leader.service.read": lambda: self.read("a", 0),
            "site.leader.service.write": lambda: self.write("a", 0),
        }
