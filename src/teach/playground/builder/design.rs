//! The part of a scenario that the builder can change.

use itertools::Itertools;
use toml::{Table, Value};

use edgelag_base::{LocationIx, Rate};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::replication::PolicyKind;
use edgelag_model::topology::{self, continent_of};
use edgelag_scenario::Scenario;

use super::edit::Settings;

/// The name of the fault that the builder adds.
const FAULT: &str = "incident";

/// Locations are canonical names, such as `FRA`.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Design {
    namespace: String,
    /// The name of the first clients in the file.
    client: String,
    pub(super) policy: Policy,
    pub(super) replicas: Vec<String>,
    /// `None` unless the file lists them one by one.
    pub(super) clients: Option<Vec<String>>,
    /// The TTL of the edge caches as the file writes it, such as `10s`.
    pub(super) ttl: Option<String>,
    pub(super) purges: bool,
    pub(super) fault: Option<Fault>,
    /// Per second; `None` if the file describes its traffic in another way.
    pub(super) reads: Option<f64>,
    pub(super) writes: Option<f64>,
    pub(super) keys: Option<f64>,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) enum Policy {
    Primary {
        at: String,
    },
    Quorum {
        r: u16,
        w: u16,
    },
    Consensus {
        leader: String,
    },
    MultiPrimary,
    /// The name of a preset, which also places the replicas.
    Preset(&'static str),
    /// One that only the file can describe.
    Other,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Fault {
    /// Such as `Partition Asia`.
    pub(super) label: String,
    /// Its key in `what`.
    kind: &'static str,
    at: Vec<String>,
}

impl Design {
    /// `None` unless the scenario has one case, and its own text has the only namespace and clients.
    pub(super) fn read(scenario: &Scenario, text: &str) -> Option<Design> {
        let case = scenario.cases.iter().exactly_one().ok()?;
        let namespace = case.namespaces.iter().exactly_one().ok()?;

        let file = Value::Table(text.parse::<Table>().ok()?);
        let store = file.get("namespace")?.get(&namespace.name)?;
        let (client, traffic) = file.get("client")?.as_table()?.iter().next()?;
        let population = case.populations.iter().find(|it| it.name == *client)?;

        // A control must describe all of the traffic, or it would not show what is simulated.
        let is_only_client = case.populations.iter().all(|it| it.name == *client);
        let are_totals = traffic
            .get("per_location")
            .or(file.get("traffic"))
            .is_none();
        let listed = traffic.get("at").and_then(Value::as_array).map(Vec::len);
        let are_listed = is_only_client && listed == Some(population.at.len());
        let rate = |key: &str| {
            let rate: Rate = traffic.get(key)?.clone().try_into().ok()?;
            (is_only_client && are_totals).then(|| rate.as_per_second())
        };

        let own_cache = get(store, &["cache", "edge"]);
        let is_purged = namespace.edge.iter().any(|it| it.purge.is_some());
        let is_in_file = |fault: &Fault| {
            get(&file, &["fault", FAULT, "what", fault.kind, "at"])
                == Some(&fault.at.clone().into())
        };

        Some(Design {
            namespace: namespace.name.clone(),
            client: client.clone(),
            policy: match scenario.inputs[0].presets.get(&namespace.name) {
                Some(preset) => Policy::Preset(preset.name),
                None => Policy::read(case, namespace),
            },
            replicas: names(case, &namespace.placement.at),
            clients: are_listed.then(|| names(case, &population.at)),
            ttl: get(store, &["cache", "edge", "ttl"])
                .map(|it| it.as_str().unwrap_or_default().to_owned()),
            purges: own_cache.is_some() && is_purged,
            fault: Fault::all(case).into_iter().find(is_in_file),
            reads: rate("reads"),
            writes: rate("writes"),
            keys: Some(case.declared_keys() as f64),
        })
    }

    pub(super) fn has_preset(&self) -> bool {
        matches!(self.policy, Policy::Preset(_))
    }

    /// The same design with other replicas, which must not be empty. The policy adapts to them.
    pub(super) fn with_replicas(mut self, replicas: Vec<String>) -> Design {
        match &mut self.policy {
            Policy::Primary { at } | Policy::Consensus { leader: at } if !replicas.contains(at) => {
                at.clone_from(&replicas[0]);
            }
            Policy::Quorum { r, w } => {
                let count = replicas.len() as u16;
                (*r, *w) = (count.min(*r), count.min(*w));
            }
            Policy::Other if self.replicas.len() == 1 => {
                let at = replicas[0].clone();
                self.policy = Policy::Primary { at };
            }
            _ => {}
        }
        Design { replicas, ..self }
    }

    /// The keys that express it.
    pub(super) fn settings(&self) -> Settings {
        let mut settings = Settings::new();
        let mut add = |table: [&str; 2], entries: Vec<(&str, Option<Value>)>| {
            for (key, value) in entries {
                let path = table
                    .into_iter()
                    .chain(key.split_terminator('.'))
                    .map(str::to_owned);
                settings.extend(value.map(|it| (path.collect(), it.to_string())));
            }
        };
        let rate = |per_second: f64| Value::from(format!("{per_second}/s"));

        add(["namespace", &self.namespace], self.store_settings());
        add(
            ["client", &self.client],
            vec![
                ("at", self.clients.clone().map(Value::from)),
                ("reads", self.reads.map(rate)),
                ("writes", self.writes.map(rate)),
            ],
        );
        if let Some(Fault { kind, at, .. }) = &self.fault {
            add(
                ["fault", FAULT],
                vec![
                    ("", Some(Table::new().into())),
                    (&format!("what.{kind}"), Some(Table::new().into())),
                    (&format!("what.{kind}.at"), Some(at.clone().into())),
                    ("for", Some("60s".into())),
                ],
            );
        }
        settings
    }

    /// An empty table stands for all that the file has in it, which goes when the table does.
    fn store_settings(&self) -> Vec<(&'static str, Option<Value>)> {
        let text = |text: &str| Some(Value::from(text));
        let table_if = |is_needed: bool| is_needed.then(|| Value::from(Table::new()));

        let mut settings = vec![
            (
                "keys.count",
                self.keys.map(|count| Value::from(count as i64)),
            ),
            (
                "replicas",
                (!self.has_preset()).then(|| self.replicas.clone().into()),
            ),
        ];
        settings.extend(match &self.policy {
            Policy::Primary { at } => vec![
                ("replication", text("primary-backup")),
                ("replication.primary-backup.primary", text(at)),
            ],
            &Policy::Quorum { r, w } => vec![
                ("replication", text("quorum")),
                ("replication.quorum.r", Some(i64::from(r).into())),
                ("replication.quorum.w", Some(i64::from(w).into())),
            ],
            Policy::Consensus { leader } => vec![
                ("replication", text("consensus")),
                ("replication.consensus.leader", text(leader)),
            ],
            Policy::MultiPrimary => vec![("replication", text("multi-primary"))],
            Policy::Preset(name) => vec![("system", text(name))],
            Policy::Other => vec![("replication", table_if(true))],
        });

        // Otherwise, a plain TTL would inherit the purges of its preset.
        let no_purges = (self.has_preset() && self.ttl.is_some()).then(|| "off".into());
        settings.extend([
            ("cache.edge", table_if(self.ttl.is_some() || self.purges)),
            ("cache.edge.ttl", self.ttl.as_deref().and_then(text)),
            ("cache.edge.purge", table_if(self.purges).or(no_purges)),
            ("cache.edge.purge.by", self.purges.then(|| "key".into())),
        ]);
        settings
    }
}

impl Policy {
    fn read(case: &Case, namespace: &Namespace) -> Policy {
        let leader = namespace.policy.initial_leader();
        let leader = leader.map(|it| case.locations[namespace.placement.at[it]].name.clone());

        match (namespace.policy.kind(), leader) {
            (PolicyKind::PrimaryBackup(_), Some(at)) => Policy::Primary { at },
            (PolicyKind::Consensus(_), Some(leader)) => Policy::Consensus { leader },
            (PolicyKind::Quorum(quorum), _) => quorum
                .sizes()
                .map_or(Policy::Other, |it| Policy::Quorum { r: it.r, w: it.w }),
            (PolicyKind::MultiPrimary(_), _) => Policy::MultiPrimary,
            _ => Policy::Other,
        }
    }
}

impl Fault {
    /// Each replica going down, and each continent being cut off from the others.
    pub(super) fn all(case: &Case) -> Vec<Fault> {
        let replicas = case.namespaces[0]
            .placement
            .at
            .iter()
            .map(|&at| &case.locations[at]);
        let mut faults = replicas
            .map(|it| Fault {
                label: format!("Replica down: {}", it.label),
                kind: "replica-down",
                at: vec![it.name.clone()],
            })
            .collect_vec();

        let built_in = case
            .locations
            .iter()
            .filter_map(|it| topology::find(&it.name));
        let located = built_in
            .map(|it| (continent_of(it), it.name))
            .sorted()
            .collect_vec();
        for continent in located
            .chunk_by(|a, b| a.0 == b.0)
            .filter(|it| it.len() < located.len())
        {
            faults.push(Fault {
                label: format!("Partition {}", continent[0].0),
                kind: "partition",
                at: continent.iter().map(|&(_, name)| name.to_owned()).collect(),
            });
        }
        faults
    }
}

fn get<'v>(table: &'v Value, path: &[&str]) -> Option<&'v Value> {
    path.iter().try_fold(table, Value::get)
}

fn names(case: &Case, locations: &[LocationIx]) -> Vec<String> {
    locations
        .iter()
        .map(|&at| case.locations[at].name.clone())
        .collect()
}
