//! Builds scenario TOML from shared defaults, so each test spells out only the settings it cares
//! about.
//!
//! A `fields` argument holds comma-separated TOML `key = value` pairs. A `locations` argument holds
//! space-separated names.

use indoc::formatdoc;

use crate::lab::TRIALS;

/// A base scenario for tests to customize. It runs in milliseconds and produces stale reads.
pub const SMALL: &str = r#"seed = 7
trials = 4
warmup = "2s"
duration = "22s"
[locations]
edges = ["FRA", "SIN"]
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 5
replicas = ["FRA", "IAD", "SIN"]
replication.quorum = { r = 1, w = 2 }
cache.edge = { ttl = "2s" }
[client.users]
at = "edges"
namespace = "kv"
arrivals.poisson = "40/s"
mix = { read = 0.9, write = 0.1 }
"#;

/// Creates a builder that defaults to 20 trials, no warm-up, zero network latency, and no clients.
/// The namespace, `store`, has one key and no probes or tracked writes.
pub fn scenario() -> ScenarioText {
    ScenarioText {
        head: String::new(),
        trials: TRIALS,
        network: "rtt.constant = '0s'".to_owned(),
        namespace: "store".to_owned(),
        keys: "count = 1".to_owned(),
        replicas: String::new(),
        visibility: "delays = [], writes = 0".to_owned(),
        more: String::new(),
        clients: Vec::new(),
        tables: String::new(),
    }
}

/// A TOML builder for a single-namespace scenario.
#[derive(Clone)]
pub struct ScenarioText {
    head: String,
    trials: u32,
    network: String,
    namespace: String,
    keys: String,
    replicas: String,
    visibility: String,
    more: String,
    /// One `[name, locations, fields]` entry per client group.
    clients: Vec<[String; 3]>,
    tables: String,
}

impl ScenarioText {
    /// Adds a top-level line, such as `start = 'cold'`.
    pub fn top_level(mut self, line: &str) -> ScenarioText {
        self.head += &format!("{line}\n");
        self
    }

    pub fn seed(self, seed: u32) -> ScenarioText {
        self.top_level(&format!("seed = {seed}"))
    }

    pub fn trials(mut self, trials: u32) -> ScenarioText {
        self.trials = trials;
        self
    }

    /// Sets the warm-up time and the total trial duration, which includes the warm-up.
    pub fn times(self, warmup: &str, duration: &str) -> ScenarioText {
        self.top_level(&format!("warmup = '{warmup}'\nduration = '{duration}'"))
    }

    pub fn network(mut self, fields: &str) -> ScenarioText {
        fields.clone_into(&mut self.network);
        self
    }

    /// Overrides the default namespace name, `store`.
    pub fn namespace(mut self, name: &str) -> ScenarioText {
        name.clone_into(&mut self.namespace);
        self
    }

    pub fn keys(mut self, fields: &str) -> ScenarioText {
        fields.clone_into(&mut self.keys);
        self
    }

    /// Sets the replica locations and the replication policy, such as `single = {}`.
    pub fn replicas(mut self, locations: &str, policy: &str) -> ScenarioText {
        locations.clone_into(&mut self.replicas);
        self.with(&format!("replication = {{ {policy} }}"))
    }

    pub fn visibility(mut self, fields: &str) -> ScenarioText {
        fields.clone_into(&mut self.visibility);
        self
    }

    /// Appends `fields` to the namespace table.
    pub fn with(mut self, fields: &str) -> ScenarioText {
        self.more += &format!(", {fields}");
        self
    }

    /// Adds a read-only client group named `readers`, with Poisson arrivals at `rate`.
    pub fn readers(self, locations: &str, rate: &str) -> ScenarioText {
        self.clients(
            "readers",
            locations,
            &format!("arrivals.poisson = '{rate}'"),
        )
    }

    /// Adds a write-only client group named `writers`, with Poisson arrivals at `rate`.
    pub fn writers(self, locations: &str, rate: &str) -> ScenarioText {
        self.clients(
            "writers",
            locations,
            &format!("arrivals.poisson = '{rate}', mix.write = 1"),
        )
    }

    /// Adds a client group. Any `arrivals` setting in `fields` applies per location.
    pub fn clients(mut self, name: &str, locations: &str, fields: &str) -> ScenarioText {
        self.clients
            .push([name, locations, fields].map(str::to_owned));
        self
    }

    /// Adds a table, such as `fault.down` or `site.store`.
    pub fn table(mut self, name: &str, fields: &str) -> ScenarioText {
        self.tables += &format!("{name} = {{ {fields} }}\n");
        self
    }

    /// Renders the scenario as TOML. Location names that start with a lowercase letter and contain
    /// no colon are declared as custom locations.
    pub fn text(&self) -> String {
        let ScenarioText {
            head,
            trials,
            network,
            namespace,
            keys,
            visibility,
            more,
            tables,
            ..
        } = self;

        let list = |locations: &str| format!("{:?}", locations.split(' ').collect::<Vec<_>>());
        let mut custom_locations: Vec<&str> = self
            .clients
            .iter()
            .flat_map(|[_, locations, _]| locations.split(' '))
            .collect();
        custom_locations.extend(self.replicas.split(' '));
        custom_locations.retain(|name| name.starts_with(char::is_lowercase) && !name.contains(':'));
        custom_locations.sort_unstable();
        custom_locations.dedup();

        let custom_locations: String = custom_locations
            .iter()
            .map(|name| format!("locations.own.{name} = {{}}\n"))
            .collect();
        let replicas = list(&self.replicas);

        let mut text = formatdoc! {"
            {head}trials = {trials}
            {custom_locations}network = {{ {network} }}
            namespace.{namespace} = {{ keys = {{ {keys} }}, replicas = {replicas}, \
            visibility = {{ {visibility} }}{more} }}
        "};

        for [name, locations, fields] in &self.clients {
            let mut table = format!("at = {}, {fields}", list(locations));
            if !fields.contains("steps") {
                table += &format!(", namespace = '{namespace}'");
            }
            if locations.contains(' ') && fields.contains("arrivals") {
                table += ", per_location = true";
            }
            text += &format!("client.{name} = {{ {table} }}\n");
        }
        text + tables
    }
}

/// Builds a 48-hour scenario with clients in three time zones (longitudes 8.5°, 104°, and -122°).
pub fn three_cities(clients: &str) -> String {
    let per_location = clients.contains("arrivals");
    formatdoc! {r#"
        seed = 11
        trials = 1
        start = "cold"
        duration = "48h"
        locations.edges = ["FRA", "SIN", "SJC"]
        network.rtt.constant = "20ms"
        [namespace.kv]
        keys = {{ count = 50, popularity.zipf = 0.9 }}
        replicas = ["FRA"]
        replication.quorum = {{ r = 1, w = 1 }}
        cache.edge.ttl = "60s"
        visibility.writes = 0
        [client.users]
        at = "edges"
        namespace = "kv"
        per_location = {per_location}
        {clients}
    "#}
}

/// Moves the scenario's clients from the edges to `at`. If `at` is a weight table, rates become
/// totals instead of per-location rates.
pub fn with_clients_at(text: &str, at: &str) -> String {
    let per_location = format!("per_location = {}", !at.starts_with('{'));
    let text = text.replace("per_location = true", &per_location);
    text.replace(r#"at = "edges""#, &format!("at = {at}"))
}
