"""A Garage cluster with one node per location, behind relays. The client's local node coordinates.

Garage orders an object's writes by internal timestamps that the S3 API doesn't expose, so the
clients assign version numbers instead. The two orders match if all writers share a location.
"""

import asyncio
import collections
import re
import secrets

from testbed import s3
from testbed.setup import Setup

BUCKET = "store"
SETTLE_TIMEOUT_SECONDS = 60
# Maps (R, W) quorum sizes to Garage's `consistency_mode`, assuming three replicas.
MODES = {(1, 1): "dangerous", (1, 2): "degraded", (2, 2): "consistent"}

CONFIGURATION = """\
metadata_dir = "{folder}/meta"
data_dir = "{folder}/data"
replication_factor = 3
consistency_mode = "{mode}"
rpc_bind_addr = "127.0.0.1:{rpc}"
rpc_public_addr = "127.0.0.1:{relay}"
rpc_secret = "{secret}"
s3_api = {{ api_bind_addr = "127.0.0.1:{api}", s3_region = "{region}" }}
"""


class Garage(Setup):
    async def start(self):
        self.store = self.scenario["namespace"]["store"]
        self.key_id = f"GK{secrets.token_hex(12)}"
        self.secret = secrets.token_hex(32)
        self.versions = collections.Counter()

        self.nodes = {at: self.start_node(at) for at in self.store["replicas"]}
        self.form_cluster()
        self.create_bucket()

        async with asyncio.timeout(SETTLE_TIMEOUT_SECONDS):
            for node in self.nodes.values():
                while (await node.request("PUT", f"/{BUCKET}/idle", b"0")).status != 200:
                    await asyncio.sleep(0.2)

    def start_node(self, at):
        quorum = self.store["replication"]["quorum"]
        rpc = self.processes.free_port()
        api = self.processes.free_port()
        settings = CONFIGURATION.format(
            folder=self.processes.subfolder(at),
            mode=MODES[quorum["r"], quorum["w"]],
            rpc=rpc,
            relay=self.processes.relay("anybody", at, rpc),
            secret=self.secret,
            api=api,
            region=s3.REGION,
        )

        self.configuration(at).write_text(settings)
        self.processes.start(at, "garage", "-c", self.configuration(at), "server", port=api, at=at)
        return s3.S3(api, self.key_id, self.secret)

    def configuration(self, at):
        return self.processes.folder / at / "garage.toml"

    def administer(self, at, *command):
        return self.processes.run("garage", "-c", self.configuration(at), *command)

    def form_cluster(self):
        [first, *_] = self.nodes
        for at in self.nodes:
            output = self.administer(at, "node", "id", "--quiet")
            address = re.search(r"(?P<id>\w{64})@\S+", output)
            for other in self.nodes.keys() - {at}:
                self.administer(other, "node", "connect", address[0])
            self.administer(first, "layout", "assign", "-z", at, "-c", "1G", address["id"])
        self.administer(first, "layout", "apply", "--version", 1)

    def create_bucket(self):
        [first, *_] = self.nodes
        self.administer(first, "key", "import", "--yes", self.key_id, self.secret)
        self.administer(first, "bucket", "create", BUCKET)
        self.administer(first, "bucket", "allow", "--read", "--write", BUCKET, "--key", self.key_id)

    async def read(self, at, key):
        response = await self.nodes[at].get(f"/{BUCKET}/{key}")
        return 0 if response.status == 404 else int(response.body)

    async def write(self, at, key):
        self.versions[key] += 1
        version = self.versions[key]

        response = await self.nodes[at].request("PUT", f"/{BUCKET}/{key}", str(version).encode())
        if response.status != 200:
            raise RuntimeError(f"Garage responds with status {response.status}")
        return version, self.now()

    def services(self):
        [first, *_] = self.nodes
        return {
            "site.servers.service.read": lambda: self.read(first, "idle"),
            "site.servers.service.write": lambda: self.write(first, "idle"),
        }
