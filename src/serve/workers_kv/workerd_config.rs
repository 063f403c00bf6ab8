//! Generates a workerd config that runs one Worker instance per location.

use std::fmt::Write;
use std::net::SocketAddr;

/// The first location's Worker listens on this port, and the rest use consecutive ports.
const FIRST_PORT: u16 = 8081;

/// A stub cache service that stores nothing. Without a cache service, every Cache API call fails.
const NO_CACHE: &str = "const noCache :Workerd.Worker = (
  modules = [(name = \"cache\", esModule = \"export default { fetch: ({ method }) => \
    new Response(null, { status: { PUT: 204, PURGE: 404 }[method] ?? 504, \
    headers: { 'CF-Cache-Status': 'MISS' } }) }\")],
  compatibilityDate = \"2025-01-01\");
";

/// Renders the config from `(location name, store address)` pairs.
pub(crate) fn render(locations: &[(&str, SocketAddr)]) -> String {
    let mut services = String::new();
    let mut sockets = String::new();
    let mut workers = String::new();
    for (index, (location, address)) in locations.iter().enumerate() {
        // Cap'n Proto identifiers must be alphanumeric, so use the index instead of the location
        // name.
        let name = format!("at{index}");
        let port = usize::from(FIRST_PORT) + index;

        let _ = writeln!(
            services,
            "    (name = \"worker-{location}\", worker = .{name}),"
        );
        let _ = writeln!(
            services,
            "    (name = \"kv-{location}\", external = (address = \"{address}\", http = ())),"
        );
        let _ = writeln!(
            sockets,
            "    (name = \"{location}\", address = \"127.0.0.1:{port}\", http = (), service = \
             \"worker-{location}\"),"
        );
        let _ = write!(
            workers,
            r#"const {name} :Workerd.Worker = (
  modules = [(name = "worker", esModule = embed "worker.js")],
  compatibilityDate = "2025-01-01",
  cacheApiOutbound = "no-cache",
  bindings = [(name = "MY_KV_NAMESPACE", kvNamespace = "kv-{location}")]);
"#
        );
    }

    format!(
        "# A configuration for workerd. Save it as config.capnp beside worker.js, then run: \
         workerd serve config.capnp
# Replace MY_KV_NAMESPACE with your Worker's binding name.
using Workerd = import \"/workerd/workerd.capnp\";
const config :Workerd.Config = (
  services = [
{services}    (name = \"no-cache\", worker = .noCache),
  ],
  sockets = [
{sockets}  ]);
{workers}{NO_CACHE}"
    )
}
