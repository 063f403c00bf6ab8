//! `--regions`: moves the replicas of a system to other locations, with everything that names them.
//!
//! The leader moves to the first new location, and the others follow in their order, those of
//! witnesses last. Each keeps its number of nodes, its roles and its lags. Additional locations get
//! a copy of the last location that holds data; surplus old locations are dropped.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_model::topology::{self, Territory, split_node_name};

use super::workloads::quoted_keys;
use crate::presets::{PLACED_BY_VENDOR, PRESET_PREFIX};
use crate::spec::locations::{ReplicaCount, ReplicasSpec};
use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node, SourceRange, Value, quoted};

/// The keys below `replication` that name the replica that leads.
const LEADER_KEYS: [&str; 3] = [
    "primary-backup.primary",
    "consensus.leader",
    "quorum.coordinator.at",
];
const WITNESSES: &str = "consensus.witnesses";
const ARBITERS: &str = "consensus.arbiters";
const LEARNERS: &str = "consensus.learners";

/// The policies whose only replica is an origin, which has no copies elsewhere.
const POLICIES_OF_ORIGINS: [&str; 2] = ["single", "stores"];

/// The new locations that each old location moves to, by its canonical name; none if it is dropped.
type Successors = BTreeMap<String, Vec<String>>;

/// A location listed in the option.
struct Region {
    /// The name as the user wrote it.
    name: String,
    written_at: SourceRange,
}

/// The number of replicas in each location or group.
type Layout = IndexMap<String, u32>;

/// Moves the replicas of all namespaces to the locations in `list`, which are separated by commas.
/// Returns notes on the namespaces that do not get replicas in exactly these locations, and on a
/// service whose customers cannot choose them.
pub(super) fn move_replicas(
    document: &mut Document,
    origin: &str,
    list: &str,
) -> Result<Vec<String>, Diagnostics> {
    let list = document.parse_list(origin, "", list)?;
    let regions = read_regions(&list.items, document)?;

    let namespaces = quoted_keys(document, "namespace");
    let mut notes = Vec::new();
    if namespaces
        .iter()
        .any(|name| is_placed_by_vendor(name, document))
    {
        notes.push("the vendor chooses the regions, so yours are hypothetical".to_owned());
    }

    let mut mover = Mover {
        document,
        regions: &regions,
        option: list.span,
        remarks: IndexMap::new(),
    };
    let mut all_successors = Successors::new();
    for namespace in &namespaces {
        for (old, new) in mover.move_namespace(namespace)? {
            all_successors.entry(old).or_default().extend(new);
        }
    }
    mover.move_sites_and_links(&all_successors)?;

    for (remark, subjects) in mover.remarks {
        if subjects.len() > 1 && subjects == namespaces {
            notes.push(format!("each namespace {remark}"));
        } else {
            notes.extend(subjects.iter().map(|name| format!("`{name}` {remark}")));
        }
    }
    Ok(notes)
}

fn is_placed_by_vendor(namespace: &str, document: &Document) -> bool {
    // Every service has this key, and users seldom change it, so its source names the preset.
    document
        .get(&format!("namespace.{namespace}.limits.adjustable"))
        .and_then(|adjustable| document.sources().locate(&adjustable.span))
        .and_then(|source| source.name.strip_prefix(PRESET_PREFIX))
        .is_some_and(|preset| PLACED_BY_VENDOR.contains(&preset))
}

fn read_regions(items: &[Node], document: &Document) -> Result<Vec<Region>, Diagnostic> {
    let mut regions: Vec<Region> = Vec::new();
    for item in items {
        let written_at = item.span.clone();
        let Some(name) = item.as_str().filter(|name| !is_group(name, document)) else {
            let help = "use cities or cloud regions, such as FRA,aws:us-east-1";
            return Err(Diagnostic::new_with_help(
                "expected one location",
                written_at,
                help,
            ));
        };
        let is_same =
            |span: &Region| canonical_name(&span.name, document) == canonical_name(name, document);
        if regions.iter().any(is_same) {
            let message = format!("`{name}` is listed twice");
            return Err(Diagnostic::unlabeled(message, written_at));
        }
        let name = name.to_owned();
        regions.push(Region { name, written_at });
    }
    Ok(regions)
}

/// The code of a city that is written by name, so that `Frankfurt` and `FRA` are one location.
/// Other names stay as they are; unknown ones are reported when the case is resolved.
fn canonical_name(name: &str, document: &Document) -> String {
    let built_in = |name| match topology::locations_named(name)[..] {
        [location] if !is_own(name, document) => Some(location.name),
        _ => None,
    };
    let node = || {
        let (location, number) = split_node_name(name)?;
        Some(format!("{}.{number}", built_in(location)?))
    };

    let canonical = built_in(name).map(str::to_owned).or_else(node);
    canonical.unwrap_or_else(|| name.to_owned())
}

fn is_own(name: &str, document: &Document) -> bool {
    let path = format!("locations.own.{}", quoted(name));
    document.get(&path).is_some()
}

fn is_group(name: &str, document: &Document) -> bool {
    let is_territory = Territory::from_name(name).is_some() && !is_own(name, document);
    matches!(name, "edges" | "replicas" | "all") || is_territory
}

/// Edits one document.
struct Mover<'a> {
    document: &'a mut Document,
    regions: &'a [Region],
    /// Where the option is written. All new values come from there.
    option: SourceRange,
    /// Notes without their subject, each with the namespaces that it is about.
    remarks: IndexMap<String, Vec<String>>,
}

impl Mover<'_> {
    fn move_namespace(&mut self, namespace: &str) -> Result<Successors, Diagnostics> {
        let replicas_path = format!("namespace.{namespace}.replicas");
        let policy_path = format!("namespace.{namespace}.replication");
        let (groups, mut old): (Layout, Layout) = self
            .layout_at(&replicas_path)
            .into_iter()
            .partition(|(name, _)| is_group(name, self.document));
        if old.is_empty() {
            self.remark(
                namespace,
                "cannot be moved: its replicas are not listed by location",
            );
            return Ok(Successors::new());
        }

        let mut regions = self.regions;
        let is_origin = POLICIES_OF_ORIGINS.iter().any(|policy| {
            self.document
                .get(&format!("{policy_path}.{policy}"))
                .is_some()
        });
        let is_central = old.len() == 1 && (old[0] > 1 || is_origin || !groups.is_empty());
        if is_central && regions.len() > 1 {
            regions = &regions[..1];
            let only = &regions[0].name;
            self.remark(
                namespace,
                &format!("is stored in one region, so it moves to {only} only"),
            );
        }
        if !groups.is_empty() {
            let groups = groups.keys().join("`, `");
            self.remark(namespace, &format!("also keeps its replicas at `{groups}`"));
        }

        let data_count = self.sort_by_role(&mut old, &policy_path);
        let mut successors: Successors = old.keys().map(|it| (it.clone(), Vec::new())).collect();
        let mut new = Layout::new();
        for (index, span) in regions.iter().enumerate() {
            let (name, &count) = old
                .get_index(index)
                .or_else(|| old.get_index(data_count.saturating_sub(1)))
                .expect("there is an old location");
            let moved_to = successors.entry(name.clone()).or_default();
            moved_to.push(span.name.clone());
            new.insert(span.name.clone(), count);
        }

        self.move_roles(&policy_path, &successors)?;
        self.move_lags(&policy_path, &successors)?;
        if groups.is_empty() {
            let counts = ReplicaCounts {
                old: replica_count(&old),
                new: replica_count(&new),
            };
            self.adapt_quorum(&format!("{policy_path}.quorum"), &successors, counts)?;
        }

        new.extend(groups);
        self.set(&replicas_path, self.layout_value(&new))?;
        Ok(successors)
    }

    fn remark(&mut self, namespace: &str, remark: &str) {
        let subjects = self.remarks.entry(remark.to_owned()).or_default();
        subjects.push(namespace.to_owned());
    }

    /// Puts the leader's location first and those of witnesses last. Returns the number of
    /// locations that hold data.
    fn sort_by_role(&self, layout: &mut Layout, policy_path: &str) -> usize {
        let leaders = LEADER_KEYS.map(|key| self.names_at(&format!("{policy_path}.{key}")));
        let leaders = leaders.concat();
        let witnesses = [WITNESSES, ARBITERS]
            .map(|key| self.names_at(&format!("{policy_path}.{key}")))
            .concat();

        let leads = |location: &str| {
            leaders.iter().any(|leader| {
                leader == location || split_node_name(leader).is_some_and(|(at, _)| at == location)
            })
        };
        layout.sort_by_cached_key(|name, _| (!leads(name), witnesses.contains(name)));
        layout.keys().filter(|it| !witnesses.contains(it)).count()
    }

    fn move_roles(
        &mut self,
        policy_path: &str,
        successors: &Successors,
    ) -> Result<(), Diagnostics> {
        for key in LEADER_KEYS {
            let path = format!("{policy_path}.{key}");
            if let Some(leader) = renamed(&self.names_at(&path), successors).first() {
                self.set(&path, Value::String(leader.clone()))?;
            }
        }
        for key in [WITNESSES, ARBITERS, LEARNERS] {
            self.rename_list(&format!("{policy_path}.{key}"), successors)?;
        }
        Ok(())
    }

    /// Gives the entries of `per_replica` to the successors of their replicas.
    fn move_lags(&mut self, policy_path: &str, successors: &Successors) -> Result<(), Diagnostics> {
        for policy in quoted_keys(self.document, policy_path) {
            let path = format!("{policy_path}.{policy}.per_replica");

            // A new replica can have the name of another old one, so all entries leave first.
            let entries: Vec<_> = self.document.entries(&path).cloned().collect();
            if !entries.is_empty() {
                self.document.take(&path);
            }

            for entry in entries {
                for name in renamed(&[canonical_name(&entry.key, self.document)], successors) {
                    let path = format!("{path}.{}", quoted(&name));
                    self.document
                        .set_value(&path, &entry.key_span, entry.node.clone())?;
                }
            }
        }
        Ok(())
    }

    /// Keeps the meaning of the sizes of a quorum: one, a majority, or all.
    fn adapt_quorum(
        &mut self,
        path: &str,
        successors: &Successors,
        replicas: ReplicaCounts,
    ) -> Result<(), Diagnostics> {
        let regions_path = format!("{path}.regions");
        if self.document.get(&regions_path).is_some() {
            let regions = (1..=self.length_of(&regions_path))
                .map(|number| self.names_at(&format!("{regions_path}.{number}")))
                .map(|names| renamed(&names, successors))
                .filter(|names| !names.is_empty())
                .map(|names| self.node(self.list(&names)));
            self.set(&regions_path, Value::Array(regions.collect()))?;
        }

        // With another scope, the sizes count within each region, which has not changed.
        let scope = self.document.get(&format!("{path}.scope"));
        let counts_all_regions = scope
            .and_then(Node::as_str)
            .is_none_or(|scope| scope == "all");

        let mut copies = replicas;
        if let Ok(n) = self.document.deserialize_at::<u32>(&format!("{path}.n")) {
            if n != replicas.old {
                copies = ReplicaCounts {
                    old: n,
                    new: n.min(replicas.new),
                };
            }
            self.set(&format!("{path}.n"), Value::Integer(copies.new.into()))?;
        }

        for key in ["r", "w"] {
            let path = format!("{path}.{key}");
            if counts_all_regions && let Ok(size) = self.document.deserialize_at(&path) {
                self.set(&path, Value::Integer(copies.quorum_like(size).into()))?;
            }
        }
        Ok(())
    }

    /// Service times and the delays of single links belong to the replicas for which they are
    /// given.
    fn move_sites_and_links(&mut self, successors: &Successors) -> Result<(), Diagnostics> {
        for site in quoted_keys(self.document, "site") {
            let path = format!("site.{site}.at");
            let had_locations = !self.names_at(&path).is_empty();
            self.rename_list(&path, successors)?;
            if had_locations && self.names_at(&path).is_empty() {
                self.document.take(&format!("site.{site}"));
            }
        }

        for number in 1..=self.length_of("network.link") {
            self.rename_list(&format!("network.link.{number}.to"), successors)?;
        }
        Ok(())
    }

    fn rename_list(&mut self, path: &str, successors: &Successors) -> Result<(), Diagnostics> {
        let old = self.names_at(path);
        let new = renamed(&old, successors);
        if new == old {
            return Ok(());
        }
        self.set(path, self.list(&new))
    }

    /// The name or the list of names at a path; none if there is something else.
    fn names_at(&self, path: &str) -> Vec<String> {
        let Some(node) = self.document.get(path) else {
            return Vec::new();
        };
        let items = node.as_array().unwrap_or(std::slice::from_ref(node));
        let names = items.iter().filter_map(Node::as_str);
        names
            .map(|name| canonical_name(name, self.document))
            .collect()
    }

    fn length_of(&self, path: &str) -> usize {
        let list = self.document.get(path).and_then(Node::as_array);
        list.map_or(0, <[Node]>::len)
    }

    /// The replicas at a path, with canonical names; none if they are combinations or malformed.
    fn layout_at(&self, path: &str) -> Layout {
        let spec = self.document.deserialize_at::<ReplicasSpec>(path);
        let mut layout = Layout::new();
        for ReplicaCount { name, count } in spec.map_or(Vec::new(), |spec| spec.entries) {
            let total = layout
                .entry(canonical_name(name.get_ref(), self.document))
                .or_default();
            *total = total.saturating_add(count);
        }
        layout
    }

    /// A list if each location has one replica, otherwise a table of counts.
    fn layout_value(&self, layout: &Layout) -> Value {
        if layout.values().all(|&count| count == 1) {
            return self.list(&layout.keys().cloned().collect_vec());
        }

        let entries = layout.iter().map(|(name, &count)| Entry {
            key: name.clone(),
            key_span: self.position_of(name),
            node: self.node(Value::Integer(count.into())),
        });
        Value::Table(entries.collect())
    }

    fn list(&self, names: &[String]) -> Value {
        let items = names.iter().map(|name| Node {
            span: self.position_of(name),
            value: Value::String(name.clone()),
        });
        Value::Array(items.collect())
    }

    /// Where errors about a name point: at the name itself if it is in the option.
    fn position_of(&self, name: &str) -> SourceRange {
        let span = self.regions.iter().find(|span| span.name == name);
        span.map_or(&self.option, |span| &span.written_at).clone()
    }

    fn node(&self, value: Value) -> Node {
        Node {
            span: self.option.clone(),
            value,
        }
    }

    fn set(&mut self, path: &str, value: Value) -> Result<(), Diagnostics> {
        let node = self.node(value);
        self.document.set_value(path, &self.option, node)
    }
}

/// The number of replicas of a key, before and after the move.
#[derive(Clone, Copy)]
struct ReplicaCounts {
    old: u32,
    new: u32,
}

impl ReplicaCounts {
    /// The size of a quorum that means what `size` meant before.
    fn quorum_like(self, size: u32) -> u32 {
        if size == 1 || self.old == self.new {
            size
        } else if size == self.old / 2 + 1 {
            self.new / 2 + 1
        } else if size == self.old {
            self.new
        } else {
            size.min(self.new)
        }
    }
}

fn replica_count(layout: &Layout) -> u32 {
    layout.values().copied().fold(0, u32::saturating_add)
}

/// Replaces each location among the names by its successors. A node keeps its number.
fn renamed(names: &[String], successors: &Successors) -> Vec<String> {
    let mut new_names = Vec::new();
    for name in names {
        if let Some(new) = successors.get(name) {
            new_names.extend(new.iter().cloned());
        } else if let Some((location, number)) = split_node_name(name)
            && let Some(new) = successors.get(location)
        {
            new_names.extend(new.iter().map(|span| format!("{span}.{number}")));
        } else {
            new_names.push(name.clone());
        }
    }
    new_names.into_iter().unique().collect()
}
