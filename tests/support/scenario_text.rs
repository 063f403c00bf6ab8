//! Builds scenario texts with a standard set-up, so that a test shows only what matters to it.
//!
//! Arguments called `fields` are TOML: `key = value` pairs, separated by commas. Locations are
//! separated by blanks.

use indoc::formatdoc;

use crate::lab::TRIALS;

/// A scenario that runs in milliseconds and has stale reads. Tests change its settings.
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

/// Starts a scenario with these defaults: 20 trials without warm-up, messages that take no time, no
/// clients, and a namespace `store` with one key, without probes or sampled writes.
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

/// A scenario with one namespace.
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
    /// Name, locations and further fields of each population.
    clients: Vec<[String; 3]>,
    tables: String,
}

impl ScenarioText {
    /// Adds a line at the top level, such as `start = 'cold'`.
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

    /// Sets the end of the warm-up and the end of the trial.
    pub fn times(self, warmup: &str, duration: &str) -> ScenarioText {
        self.top_level(&format!("warmup = '{warmup}'\nduration = '{duration}'"))
    }

    pub fn network(mut self, fields: &str) -> ScenarioText {
        fields.clone_into(&mut self.network);
        self
    }

    /// Names the namespace, which is `store` otherwise.
    pub fn namespace(mut self, name: &str) -> ScenarioText {
        name.clone_into(&mut self.namespace);
        self
    }

    pub fn keys(mut self, fields: &str) -> ScenarioText {
        fields.clone_into(&mut self.keys);
        self
    }

    /// Sets the locations of the replicas and the replication policy, such as `single = {}`.
    pub fn replicas(mut self, locations: &str, policy: &str) -> ScenarioText {
        locations.clone_into(&mut self.replicas);
        self.with(&format!("replication = {{ {policy} }}"))
    }

    pub fn visibility(mut self, fields: &str) -> ScenarioText {
        fields.clone_into(&mut self.visibility);
        self
    }

    /// Adds fields to the namespace.
    pub fn with(mut self, fields: &str) -> ScenarioText {
        self.more += &format!(", {fields}");
        self
    }

    /// Adds clients `readers` with Poisson arrivals at this rate.
    pub fn readers(self, locations: &str, rate: &str) -> ScenarioText {
        self.clients(
            "readers",
            locations,
            &format!("arrivals.poisson = '{rate}'"),
        )
    }

    /// Adds clients `writers` with Poisson arrivals at this rate.
    pub fn writers(self, locations: &str, rate: &str) -> ScenarioText {
        self.clients(
            "writers",
            locations,
            &format!("arrivals.poisson = '{rate}', mix.write = 1"),
        )
    }

    /// Adds a population of clients. Their `arrivals` apply at each location.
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

    /// The text. Locations in lower case are defined in it; others are built in.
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

/// Three cities at longitudes 8.5, 104 and -122 degrees.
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

/// The scenario with its clients at `at` instead of at the edges. With weights, rates are totals.
pub fn with_clients_at(text: &str, at: &str) -> String {
    let per_location = format!("per_location = {}", !at.starts_with('{'));
    let text = text.replace("per_location = true", &per_location);
    text.replace(r#"at = "edges""#, &format!("at = {at}"))
}
