"""A client for etcd's JSON gateway."""

import base64
import json

from .http import Http, encode, read_chunk, read_head


class EtcdError(Exception):
    pass


class Etcd(Http):
    async def call(self, method, **request):
        """Calls an API method such as `kv/put` and returns the decoded response."""
        response = await self.request("POST", f"/v3/{method}", json.dumps(request).encode())
        if response.status != 200:
            raise EtcdError(response.body.decode())
        return json.loads(response.body)

    async def watch(self):
        """Watches all keys and yields each new revision as this member applies it."""
        all_keys = {"create_request": {"key": text("\0"), "range_end": text("\0")}}
        async with self.connection() as (reader, writer):
            headers = self.headers("POST", "/v3/watch")
            writer.write(encode("POST", "/v3/watch", json.dumps(all_keys).encode(), headers))
            await read_head(reader)

            while chunk := await read_chunk(reader):
                if not chunk.strip():
                    continue
                for event in json.loads(chunk)["result"].get("events", []):
                    yield int(event["kv"]["mod_revision"])


def text(value):
    """Encodes a key or value as base64, which the gateway requires."""
    return base64.b64encode(str(value).encode()).decode()
