"""nginx caches in front of an origin."""

import hashlib

from testbed.edge_caches import EdgeCaches
from testbed.units import seconds

CONFIGURATION = """
daemon off;
master_process off;
pid {folder}/pid;
error_log stderr;
events {{}}
http {{
    access_log off;
    client_body_temp_path {folder}/body;
    proxy_temp_path {folder}/proxy;
    fastcgi_temp_path {folder}/fastcgi;
    scgi_temp_path {folder}/scgi;
    uwsgi_temp_path {folder}/uwsgi;
    proxy_cache_path {folder}/cache keys_zone=pages:1m;
    upstream source {{
        server 127.0.0.1:{source};
        keepalive 100;
        keepalive_requests 1000000;
    }}
    server {{
        listen 127.0.0.1:{port};
        keepalive_requests 1000000;
        proxy_http_version 1.1;
        proxy_set_header Connection "";
        proxy_cache_key $uri;
        add_header X-Cache $upstream_cache_status always;
        {locations}
    }}
}}
"""


class Nginx(EdgeCaches):
    def start_cache(self, at, tier, source):
        folder = self.processes.subfolder(at)
        port = self.processes.free_port()
        locations = " ".join(self.locations(tier))

        configuration = folder / "nginx.conf"
        configuration.write_text(
            CONFIGURATION.format(folder=folder, port=port, source=source, locations=locations)
        )
        self.processes.start(at, "nginx", "-c", configuration, port=port)
        return port

    async def remove(self, at, key):
        """Purges an entry by deleting its cache file.

        This works around Debian's cache purge module (2.3-4), which crashes nginx 1.22.
        """
        name = hashlib.md5(f"/{key}".encode()).hexdigest()
        (self.processes.folder / at / "cache" / name).unlink(missing_ok=True)

    def locations(self, tier):
        """Yields a `location` block per namespace. `tier` applies only to `pages`."""
        for name, namespace in self.scenario["namespace"].items():
            if name == "pages":
                path, namespace_tier = "/", tier
            else:
                path, namespace_tier = f"/{name}/", namespace.get("cache", {}).get("edge")
            rules = " ".join(self.rules(namespace_tier)) if namespace_tier else ""
            yield f"location {path} {{ proxy_pass http://source; {rules} }}"

    def rules(self, tier):
        """Yields the nginx directives that implement `tier`.

        nginx keeps entries up to a second past their TTL. Scenarios specify the mean effective
        lifetime, so rounding down recovers the TTL to configure.
        """
        ttl = int(seconds(tier["ttl"]))
        negative_ttl = int(seconds(tier.get("negative_ttl", tier["ttl"])))

        yield "proxy_cache pages;"
        yield f"proxy_cache_valid 200 {ttl}s;"
        yield f"proxy_cache_valid 404 {negative_ttl}s;"
        yield f"proxy_cache_lock {'on' if tier.get('coalesce', True) else 'off'};"

        if "stale_while_revalidate" in tier:
            yield "proxy_cache_use_stale updating;"
            yield "proxy_cache_background_update on;"
        if "stale_if_error" in tier:
            yield "proxy_cache_use_stale error timeout http_500;"
            yield f"proxy_read_timeout {self.scenario['namespace']['pages']['timeout']};"
