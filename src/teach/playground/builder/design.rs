//! Maps between a scenario's TOML and the settings that the builder can edit.

use std::collections::BTreeMap;

use itertools::Itertools;
use toml::{Table, Value};

use edgelag_base::LocationIx;
use edgelag_model::case::{Case, Namespace};
use edgelag_model::replication::PolicyKind;
use edgelag_model::topology::{self, continent_for};
use edgelag_scenario::{Scenario, quoted};

use super::edit::Settings;
use super::field::{Field, PEAK};
use super::has_one_configuration;
use super::slo::Slo;

/// The name of the fault that the builder adds. Results quote it, so it matches the control's
/// label.
const FAULT: &str = "fault";

/// The builder's editable view of a scenario. Locations are stored by canonical name, such as
/// `FRA`.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Design {
    namespace: String,
    /// The name of the file's first client group.
    client: String,
    pub(super) policy: Policy,
    pub(super) replicas: Vec<String>,
    /// Client locations. `None` unless the file has a single client group and lists each location
    /// explicitly.
    pub(super) clients: Option<Vec<String>>,
    /// Whether writes purge the cache. `None` if the file defers to the preset or the default.
    pub(super) purges: Option<bool>,
    /// Whether the TTL also applies to a preset's upper tier, as with `--set ttl=30s`.
    has_shared_ttl: bool,
    pub(super) is_shardable: bool,
    pub(super) fault: Option<Fault>,
    pub(super) slo: Option<Slo>,
    /// Field values set explicitly in the file.
    pub(super) values: BTreeMap<Field, Value>,
    /// Field values after merging in the preset and parent files.
    pub(super) effective: BTreeMap<Field, Value>,
    /// Fields to hide because a single text box would be misleading, such as the read rate when
    /// there are several client groups.
    pub(super) file_only: Vec<Field>,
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
    /// A named preset, which also determines replica placement.
    Preset(&'static str),
    /// A policy that the builder can't represent.
    Other,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Fault {
    /// The display label, such as `Partition Asia`.
    pub(super) label: String,
    /// The fault's key in the `what` table, such as `partition`.
    kind: &'static str,
    at: Vec<String>,
}

impl Design {
    /// Extracts the design from `scenario` and its TOML source. Returns `None` unless there is
    /// exactly one configuration and one namespace, and `text` itself defines that namespace and a
    /// client group.
    pub(super) fn from_scenario(scenario: &Scenario, text: &str) -> Option<Design> {
        if !has_one_configuration(scenario) {
            return None;
        }
        let case = scenario.cases.first()?;
        let namespace = case.namespaces.iter().exactly_one().ok()?;

        let file = Value::Table(text.parse::<Table>().ok()?);
        let store = file.get("namespace")?.get(&namespace.name)?;
        let (client, traffic) = file.get("client")?.as_table()?.iter().next()?;
        let client_group = case
            .client_groups
            .iter()
            .find(|group| group.name == *client)?;

        // The UI edits only one client group, which is misleading if the case has several.
        let is_only_client = case.client_groups.iter().all(|group| group.name == *client);
        let location_count = traffic.get("at").and_then(Value::as_array).map(Vec::len);
        let lists_all_locations = is_only_client && location_count == Some(client_group.at.len());

        let merged = Value::Table(scenario.merged_toml.parse::<Table>().ok()?);
        let fields_in = |root| -> BTreeMap<Field, Value> {
            let value = |field: Field| get(root, &field.path(&namespace.name, client));
            Field::all()
                .filter_map(|field| Some((field, value(field)?.clone())))
                .collect()
        };
        let mut values = fields_in(&file);
        values.insert(Field::Keys, Value::from(case.declared_keys().cast_signed()));

        let preset = scenario.inputs[0].presets.get(&namespace.name);
        let shardable = get(&merged, &["namespace", &namespace.name, "shardable"]);
        let sets_purge = get(store, &["cache", "edge", "purge"]).is_some();
        let is_in_file = |fault: &Fault| {
            get(&file, &["fault", FAULT, "what", fault.kind, "at"])
                == Some(&fault.at.clone().into())
        };

        Some(Design {
            namespace: namespace.name.clone(),
            client: client.clone(),
            policy: match preset {
                Some(preset) => Policy::Preset(preset.name),
                None => Policy::from_namespace(case, namespace),
            },
            replicas: location_names(case, &namespace.placement.at),
            clients: lists_all_locations.then(|| location_names(case, &client_group.at)),
            purges: sets_purge.then(|| has_purge(namespace)),
            has_shared_ttl: preset.is_some() && namespace.upper.is_some(),
            fault: Fault::all(case).into_iter().find(is_in_file),
            is_shardable: shardable.and_then(Value::as_bool).unwrap_or(true),
            slo: Slo::from_case(case),
            values,
            effective: fields_in(&merged),
            file_only: file_only_fields(&merged, case, client),
        })
    }

    /// Sets a field from user input. Empty input restores the default, if the field has one.
    pub(super) fn set_field(&mut self, field: Field, text: &str) {
        if !text.is_empty() || field.default_text().is_none() {
            self.values.insert(field, field.parse(text));
        } else if field == Field::Ttl {
            self.reset_cache();
        } else {
            self.values.remove(&field);
        }
    }

    pub(super) fn reset_cache(&mut self) {
        self.values.remove(&Field::Ttl);
        self.purges = None;
    }

    /// Drops the settings that don't carry over when switching to or from a preset, such as server
    /// capacity.
    pub(super) fn reset_system_settings(&mut self) {
        self.values
            .retain(|field, _| !Field::CAPACITY.contains(field));
        self.has_shared_ttl = false;
        if !self.values.contains_key(&Field::Ttl) {
            self.reset_cache();
        }
    }

    /// Returns the name that `maximize` and `minimize` use for a field.
    pub(super) fn search_key(&self, field: Field) -> String {
        if field == Field::Ttl && self.has_shared_ttl {
            return "ttl".to_owned();
        }
        let path = field.path(&self.namespace, &self.client);
        path.into_iter().map(quoted).join(".")
    }

    pub(super) fn has_preset(&self) -> bool {
        matches!(self.policy, Policy::Preset(_))
    }

    /// Replaces the replicas, adjusting the policy's leader or quorum sizes to match. `replicas`
    /// must not be empty.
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

    /// Flattens the design into TOML key paths and values.
    pub(super) fn settings(&self) -> Settings {
        let mut settings = Settings::new();
        let mut add = |table: &[&str], entries: Vec<(&str, Option<Value>)>| {
            for (key, value) in entries {
                let path = table
                    .iter()
                    .copied()
                    .chain(key.split_terminator('.'))
                    .map(str::to_owned);
                settings.extend(value.map(|value| (path.collect(), value.to_string())));
            }
        };

        let require = self.slo.as_ref().map(|slo| vec![slo.to_string()].into());
        add(&[], vec![("require", require)]);
        add(&["namespace", &self.namespace], self.store_settings());
        add(
            &["client", &self.client],
            vec![("at", self.clients.clone().map(Value::from))],
        );
        if self.values.contains_key(&Field::Peak) {
            add(
                &["peak", PEAK],
                vec![("", Some(Table::new().into())), ("for", Some("60s".into()))],
            );
        }
        for (field, value) in &self.values {
            let path = field.path(&self.namespace, &self.client);
            add(&path, vec![("", Some(value.clone()))]);
        }
        if let Some(Fault { kind, at, .. }) = &self.fault {
            add(
                &["fault", FAULT],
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

    /// Returns the namespace's settings. An empty table is a placeholder: an edit that removes it
    /// deletes that whole table from the file.
    fn store_settings(&self) -> Vec<(&'static str, Option<Value>)> {
        let text = |text: &str| Some(Value::from(text));
        let table_if = |is_needed: bool| is_needed.then(|| Value::from(Table::new()));

        let mut settings = vec![
            (
                "keys.popularity",
                table_if(self.values.contains_key(&Field::Skew)),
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

        let ttl = self.values.get(&Field::Ttl);
        let purges = self.purges == Some(true);
        let no_purges = (self.purges == Some(false)).then(|| "off".into());
        settings.extend([
            (
                "cache.edge",
                table_if(ttl.is_some() || self.purges.is_some()),
            ),
            ("cache.edge.purge", table_if(purges).or(no_purges)),
            ("cache.edge.purge.by", purges.then(|| "key".into())),
        ]);
        if self.has_shared_ttl {
            settings.push(("cache.upper.ttl", ttl.cloned()));
        }
        settings
    }
}

impl Policy {
    fn from_namespace(case: &Case, namespace: &Namespace) -> Policy {
        let leader = namespace.policy.initial_leader();
        let leader =
            leader.map(|replica| case.locations[namespace.placement.at[replica]].name.clone());

        match (namespace.policy.kind(), leader) {
            (PolicyKind::PrimaryBackup(_), Some(at)) => Policy::Primary { at },
            (PolicyKind::Consensus(_), Some(leader)) => Policy::Consensus { leader },
            (PolicyKind::Quorum(quorum), _) => {
                quorum
                    .sizes()
                    .map_or(Policy::Other, |sizes| Policy::Quorum {
                        r: sizes.r,
                        w: sizes.w,
                    })
            }
            (PolicyKind::MultiPrimary(_), _) => Policy::MultiPrimary,
            _ => Policy::Other,
        }
    }
}

impl Fault {
    /// Lists the available faults: an outage for each replica and, if the case's built-in locations
    /// span several continents, a partition isolating each continent.
    pub(super) fn all(case: &Case) -> Vec<Fault> {
        let replicas = case.namespaces[0]
            .placement
            .at
            .iter()
            .map(|&at| &case.locations[at]);
        let mut faults = replicas
            .map(|location| Fault {
                label: format!("Replica down: {}", location.label),
                kind: "replica-down",
                at: vec![location.name.clone()],
            })
            .collect_vec();

        let built_in = case
            .locations
            .iter()
            .filter_map(|location| topology::find(&location.name));
        let by_continent = built_in
            .map(|location| (continent_for(location), location.name))
            .sorted()
            .collect_vec();
        for continent in by_continent
            .chunk_by(|a, b| a.0 == b.0)
            .filter(|group| group.len() < by_continent.len())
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

pub(super) fn has_purge(namespace: &Namespace) -> bool {
    namespace.edge.iter().any(|tier| tier.purge.is_some())
}

fn file_only_fields(merged: &Value, case: &Case, client: &str) -> Vec<Field> {
    let has = |path: &[&str]| get(merged, path).is_some();
    let has_other_than = |path: &[&str], name: &str| {
        let table = get(merged, path).and_then(Value::as_table);
        table.is_some_and(|table| table.keys().any(|key| key != name))
    };
    let namespace = &case.namespaces[0].name;
    let are_totals = !has_other_than(&["client"], client)
        && !has(&["traffic"])
        && !has(&["client", client, "per_location"]);

    let is_file_only = |field: &Field| match field {
        Field::Reads | Field::Writes => !are_totals || !has(&field.path(namespace, client)),
        Field::Skew => {
            has_other_than(&["namespace", namespace, "keys", "popularity"], "zipf")
                || has(&["client", client, "keys", "popularity"])
        }
        Field::Peak => has_other_than(&["peak"], PEAK),
        _ => false,
    };
    Field::all().filter(is_file_only).collect()
}

fn get<'v>(table: &'v Value, path: &[&str]) -> Option<&'v Value> {
    path.iter().try_fold(table, Value::get)
}

fn location_names(case: &Case, locations: &[LocationIx]) -> Vec<String> {
    locations
        .iter()
        .map(|&at| case.locations[at].name.clone())
        .collect()
}
