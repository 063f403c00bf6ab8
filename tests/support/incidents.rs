//! Scenario fixtures with faults and traffic peaks.

use indoc::formatdoc;

/// A single server with a 5 ms service time whose load jumps from 50 to 400 reads/s for one minute.
pub const BURST: &str = r#"
trials = 3
duration = "240s"
[namespace.kv]
keys.count = 100
replicas = ["IAD"]
replication.single = {}
[site.origin]
at = "IAD"
concurrency = 1
service.read = "5ms"
queue = 100
[client.base]
at = "IAD"
namespace = "kv"
arrivals.poisson = "50/s"
[client.sale]
at = "IAD"
namespace = "kv"
arrivals.bursts = { at = ["60s"], for = "60s", rate = "350/s" }
"#;

/// A two-hour scenario whose only replica goes down for one minute.
pub const OUTAGE: &str = r#"
trials = 3
duration = "2h"
[namespace.kv]
keys.count = 100
replicas = ["IAD"]
replication.single = {}
[client.users]
at = "FRA"
namespace = "kv"
arrivals.poisson = "10/s"
[fault.outage]
what.site-down.at = "IAD"
start = "1h"
for = "60s"
"#;

/// Two locations, each with a replica and clients that send an operation every 100 ms. While a
/// location is down, its clients' operations fail immediately.
pub const TWO_SITES: &str = r#"
trials = 3
warmup = "10s"
duration = "100s"
network.rtt.constant = "0ms"
locations.own = { a = {}, b = {} }
[namespace.kv]
keys.count = 100
replicas = ["a", "b"]
replication.multi-primary = {}
[client.users]
at = ["a", "b"]
per_location = true
namespace = "kv"
arrivals.every = "100ms"
"#;

/// Returns the TOML for a `site-down` fault. The start time and duration are in seconds.
pub fn site_down(name: &str, site: &str, from: u32, seconds: u32) -> String {
    formatdoc! {"
        [fault.{name}]
        what.site-down.at = '{site}'
        start = '{from}s'
        for = '{seconds}s'
    "}
}
