"""Varnish caches in front of an origin."""

from testbed.edge_caches import EdgeCaches

CONFIGURATION = """
vcl 4.1;
import purge;
backend source {{ .host = "127.0.0.1"; .port = "{source}"; }}
sub vcl_recv {{
    if (req.method == "PURGE") {{ return ({purge}); }}
    return (hash);
}}
sub mark_as_expired {{
    if (req.method == "PURGE") {{
        purge.soft(0s);
        return (synth(200));
    }}
}}
sub vcl_hit {{ call mark_as_expired; }}
sub vcl_miss {{ call mark_as_expired; }}
sub vcl_backend_response {{
    set beresp.ttl = {ttl};
    set beresp.grace = {grace};
    set beresp.keep = 0s;
    return (deliver);
}}
"""


class Varnish(EdgeCaches):
    def start_cache(self, at, tier, source):
        folder = self.processes.subfolder(at)
        port = self.processes.free_port()
        configuration = folder / "cache.vcl"
        configuration.write_text(
            CONFIGURATION.format(
                source=source,
                ttl=tier["ttl"],
                grace=tier.get("stale_while_revalidate", "0s"),
                purge="hash" if tier.get("purge", {}).get("soft") else "purge",
            )
        )

        command = ["varnishd", "-F", "-j", "none", "-s", "malloc,16m", "-p", "timeout_idle=3600"]
        command += ["-n", folder / "state", "-f", configuration, "-a", f"127.0.0.1:{port}"]
        self.processes.start(at, *command, port=port)
        return port

    async def remove(self, at, key):
        await self.caches[at].request("PURGE", f"/{key}")
