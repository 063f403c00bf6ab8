//! Relocates a system's replicas while keeping dependent settings, such as roles and quorum sizes,
//! consistent. Handles both `--regions` and a `replicas` key that overrides a preset.
//!
//! Old locations map to new ones in order, leader first and witnesses last. Roles and lags carry
//! over. So do node counts, although a consensus group may be spread out or given extra nodes.
//! Extra new locations copy the last data-bearing location, and extra old ones are dropped. For
//! example, going from 3 single-node locations to 5 copies the third twice and raises a majority
//! quorum from 2 to 3.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_model::topology::{self, Territory, split_node_name};

use super::workloads::quoted_keys;
use crate::presets::{PLACED_BY_VENDOR, PRESET_PREFIX};
use crate::spec::locations::{ReplicaCount, ReplicasSpec};
use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node, SourceRange, Value, quoted};

/// Keys under `replication` that identify the leader.
const LEADER_KEYS: [&str; 3] = [
    "primary-backup.primary",
    "consensus.leader",
    "quorum.coordinator.at",
];
const WITNESSES: &str = "consensus.witnesses";
const ARBITERS: &str = "consensus.arbiters";
const LEARNERS: &str = "consensus.learners";

/// Primary-backup settings that require at least one backup.
const BACKUP_KEYS: [&str; 5] = [
    "mode",
    "acknowledge",
    "fence_after",
    "drop_backup_after",
    "wipes_backups",
];

/// The smallest consensus group that tolerates one failure.
const MIN_CONSENSUS_NODES: u32 = 3;

/// Policies that keep data at a single, unreplicated origin.
const ORIGIN_POLICIES: [&str; 2] = ["single", "stores"];

/// Maps each old location's canonical name to its replacements. A dropped location maps to an empty
/// list.
type Successors = BTreeMap<String, Vec<String>>;

/// A destination listed in `--regions` or `replicas`.
struct Region {
    /// The name as the user wrote it.
    name: String,
    span: SourceRange,
}

/// Replica counts by location or location group.
type Layout = IndexMap<String, u32>;

/// Moves every namespace's replicas to the comma-separated locations in `list`.
///
/// Returns notes for the user if a namespace ends up with different locations than requested, or if
/// the real service doesn't let customers choose regions.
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
        request_span: list.span,
        keeps_user_settings: false,
        notes: IndexMap::new(),
    };
    let mut all_successors = Successors::new();
    for namespace in &namespaces {
        for (old, new) in mover.move_namespace(namespace)? {
            all_successors.entry(old).or_default().extend(new);
        }
    }
    mover.move_sites_and_links(&all_successors)?;

    for (note, affected_namespaces) in mover.notes {
        if affected_namespaces.len() > 1 && affected_namespaces == namespaces {
            notes.push(format!("each namespace {note}"));
        } else {
            notes.extend(
                affected_namespaces
                    .iter()
                    .map(|name| format!("`{name}` {note}")),
            );
        }
    }
    Ok(notes)
}

/// Adapts a preset's replication settings when the user overrides its `replicas`. `preset_replicas`
/// is the preset's original value.
///
/// A plain list of regions behaves like `--regions`, except that no listed region is dropped. Any
/// other form, such as `{ London = 5 }`, specifies exact node counts.
pub(super) fn follow_replicas(
    document: &mut Document,
    namespace: &str,
    preset_replicas: &Node,
) -> Result<(), Diagnostics> {
    let path = format!("namespace.{namespace}.replicas");
    let Some(user_replicas) = document
        .get(&path)
        .filter(|node| node.span != preset_replicas.span)
        .cloned()
    else {
        return Ok(());
    };
    let mut requested_layout = layout_at(document, &path);
    if requested_layout.is_empty() || requested_layout.values().any(|&count| count == 0) {
        // Leave the invalid `replicas` value for the resolver to report.
        return Ok(());
    }

    let mut listed_regions = user_replicas
        .as_array()
        .and_then(|items| read_regions(items, document).ok());
    if let Some(index) = user_leader_location(document, namespace)
        .and_then(|leader| requested_layout.get_index_of(&leader))
    {
        requested_layout.move_index(index, 0);
        if let Some(regions) = &mut listed_regions {
            regions[..=index].rotate_right(1);
        }
    }

    document.set_value(&path, &user_replicas.span, preset_replicas.clone())?;
    let mut mover = Mover {
        document,
        regions: listed_regions.as_deref().unwrap_or_default(),
        request_span: user_replicas.span.clone(),
        keeps_user_settings: true,
        notes: IndexMap::new(),
    };

    // `--regions` may drop locations because one list applies to every compared system, including
    // single-region ones. An explicit `replicas` key must keep every location.
    let would_drop_locations = mover.regions.len() > 1 && mover.is_central(namespace);
    if listed_regions.is_some() && !would_drop_locations {
        mover.move_namespace(namespace)?;
        return Ok(());
    }

    mover.adapt_policy(namespace, &requested_layout)?;
    document.set_value(&path, &user_replicas.span.clone(), user_replicas)
}

/// Returns the leader's location if the user, rather than a preset, specified a leader.
fn user_leader_location(document: &Document, namespace: &str) -> Option<String> {
    let leader = LEADER_KEYS
        .iter()
        .filter_map(|key| document.get(&format!("namespace.{namespace}.replication.{key}")))
        .find(|node| !document.is_in_preset(&node.span))?
        .as_str()?;
    let location = split_node_name(leader).map_or(leader, |(location, _)| location);
    Some(canonical_name(location, document))
}

/// Returns the paths of the layout-dependent settings that `namespace` inherits from a preset.
pub(super) fn inherited_layout_paths(document: &Document, namespace: &str) -> Vec<String> {
    let roles = LEADER_KEYS
        .into_iter()
        .chain([WITNESSES, ARBITERS, LEARNERS]);
    let keys = roles
        .chain([
            "quorum.n",
            "quorum.r",
            "quorum.w",
            "primary-backup.per_replica",
        ])
        .map(str::to_owned)
        .chain(BACKUP_KEYS.map(|key| format!("primary-backup.{key}")));

    keys.map(|key| format!("namespace.{namespace}.replication.{key}"))
        .filter(|path| document.is_in_preset(&document.span_at(path)))
        .collect()
}

fn is_placed_by_vendor(namespace: &str, document: &Document) -> bool {
    // Identify the preset by checking which source set `limits.adjustable`. Every service preset
    // sets that key, and users rarely override it.
    document
        .get(&format!("namespace.{namespace}.limits.adjustable"))
        .and_then(|adjustable| document.sources().locate(&adjustable.span))
        .and_then(|source| source.name.strip_prefix(PRESET_PREFIX))
        .is_some_and(|preset| PLACED_BY_VENDOR.contains(&preset))
}

fn read_regions(items: &[Node], document: &Document) -> Result<Vec<Region>, Diagnostic> {
    let mut regions: Vec<Region> = Vec::new();
    for item in items {
        let span = item.span.clone();
        let Some(name) = item.as_str().filter(|name| !is_group(name, document)) else {
            let help = "use cities or cloud regions, such as FRA,aws:us-east-1";
            return Err(Diagnostic::new_with_help(
                "expected one location",
                span,
                help,
            ));
        };
        let is_same = |region: &Region| {
            canonical_name(&region.name, document) == canonical_name(name, document)
        };
        if regions.iter().any(is_same) {
            let message = format!("`{name}` is listed twice");
            return Err(Diagnostic::unlabeled(message, span));
        }
        let name = name.to_owned();
        regions.push(Region { name, span });
    }
    Ok(regions)
}

/// Normalizes a city name to its location code, so `Frankfurt` and `FRA` compare equal. Other names
/// pass through unchanged, and the resolver reports unknown ones later.
fn canonical_name(name: &str, document: &Document) -> String {
    let built_in = |name| match topology::locations_named(name)[..] {
        [location] if !is_custom_location(name, document) => Some(location.name),
        _ => None,
    };
    let node = || {
        let (location, number) = split_node_name(name)?;
        Some(format!("{}.{number}", built_in(location)?))
    };

    let canonical = built_in(name).map(str::to_owned).or_else(node);
    canonical.unwrap_or_else(|| name.to_owned())
}

fn is_custom_location(name: &str, document: &Document) -> bool {
    let path = format!("locations.own.{}", quoted(name));
    document.get(&path).is_some()
}

fn is_group(name: &str, document: &Document) -> bool {
    let is_territory = Territory::from_name(name).is_some() && !is_custom_location(name, document);
    matches!(name, "edges" | "replicas" | "all") || is_territory
}

/// Rewrites a document's replicas and dependent settings for a new set of regions.
struct Mover<'a> {
    document: &'a mut Document,
    regions: &'a [Region],
    /// The span of the `--regions` or `replicas` value. Generated values are attributed to it.
    request_span: SourceRange,
    /// If true, only preset settings are rewritten, because the user's settings already refer to
    /// the new replicas.
    keeps_user_settings: bool,
    /// Maps each note to the namespaces it applies to. The note text omits the namespace name.
    notes: IndexMap<String, Vec<String>>,
}

impl Mover<'_> {
    fn move_namespace(&mut self, namespace: &str) -> Result<Successors, Diagnostics> {
        let OldLayout {
            groups, locations, ..
        } = self.old_layout(namespace);
        if locations.is_empty() {
            self.record_note(
                namespace,
                "cannot be moved: its replicas are not listed by location",
            );
            return Ok(Successors::new());
        }

        let mut regions = self.regions;
        if self.is_central(namespace) && regions.len() > 1 {
            regions = &regions[..1];
            let only = &regions[0].name;
            self.record_note(
                namespace,
                &format!("is stored in one region, so it moves to {only} only"),
            );
        }
        if !groups.is_empty() {
            let groups = groups.keys().join("`, `");
            self.record_note(namespace, &format!("also keeps its replicas at `{groups}`"));
        }

        let mut new = self.allocate_nodes(regions, namespace);
        new.extend(groups);
        let successors = self.adapt_policy(namespace, &new)?;
        self.set(
            &format!("namespace.{namespace}.replicas"),
            self.layout_value(&new),
        )?;
        Ok(successors)
    }

    fn old_layout(&self, namespace: &str) -> OldLayout {
        let (groups, mut locations): (Layout, Layout) =
            layout_at(self.document, &format!("namespace.{namespace}.replicas"))
                .into_iter()
                .partition(|(name, _)| is_group(name, self.document));
        let data_location_count = self.sort_by_role(
            &mut locations,
            &format!("namespace.{namespace}.replication"),
        );
        OldLayout {
            groups,
            locations,
            data_location_count,
        }
    }

    fn has_policy(&self, namespace: &str, policy: &str) -> bool {
        let replication = self
            .document
            .get(&format!("namespace.{namespace}.replication"));
        replication.is_some_and(|node| node.get(policy).is_some() || node.as_str() == Some(policy))
    }

    /// Returns true if `namespace` is centralized by design. It must list exactly one individual
    /// location and have a single-origin policy, a location group such as `edges`, or
    /// `max_regions = 1`.
    fn is_central(&self, namespace: &str) -> bool {
        let old = self.old_layout(namespace);
        let is_origin = ORIGIN_POLICIES
            .iter()
            .any(|policy| self.has_policy(namespace, policy));
        let max_regions = self
            .document
            .deserialize_at::<usize>(&format!("namespace.{namespace}.limits.max_regions"));
        old.locations.len() == 1 && (is_origin || !old.groups.is_empty() || max_regions == Ok(1))
    }

    /// Assigns a node count to each region.
    fn allocate_nodes(&self, regions: &[Region], namespace: &str) -> Layout {
        let old = self.old_layout(namespace);
        let is_consensus = self.has_policy(namespace, "consensus");

        // Spread a single-region consensus group instead of copying it: three nodes moved to three
        // regions stay three nodes, not nine.
        let spreads_out = is_consensus && old.locations.len() == 1;
        let mut new = Layout::new();
        for (index, region) in regions.iter().enumerate() {
            let (_, count) = old.predecessor(index);
            new.insert(region.name.clone(), if spreads_out { 1 } else { count });
        }

        if is_consensus {
            let old_count = replica_count(&old.locations);
            let min_count = if spreads_out {
                old_count
            } else {
                old_count.min(MIN_CONSENSUS_NODES)
            };
            let missing = min_count.saturating_sub(replica_count(&new));
            let region_count = regions.len() as u32;
            for (index, count) in (0..).zip(new.values_mut()) {
                *count += missing / region_count + u32::from(index < missing % region_count);
            }
        }
        new
    }

    /// Updates the replication settings for the `new` layout. Leaves `replicas` itself unchanged.
    fn adapt_policy(&mut self, namespace: &str, new: &Layout) -> Result<Successors, Diagnostics> {
        let old = self.old_layout(namespace);
        let (groups, new): (Layout, Layout) = new
            .clone()
            .into_iter()
            .partition(|(name, _)| is_group(name, self.document));

        let mut successors: Successors = old
            .locations
            .keys()
            .map(|name| (name.clone(), Vec::new()))
            .collect();
        for (index, name) in new.keys().enumerate() {
            let (predecessor, _) = old.predecessor(index);
            successors
                .entry(predecessor.to_owned())
                .or_default()
                .push(name.clone());
        }

        let policy_path = format!("namespace.{namespace}.replication");
        self.move_roles(&policy_path, &successors, &new)?;
        self.move_lags(&policy_path, &successors)?;
        if groups.is_empty() {
            let counts = ReplicaCounts {
                old: replica_count(&old.locations),
                new: replica_count(&new),
            };
            self.adapt_quorum(&format!("{policy_path}.quorum"), &successors, counts)?;
            self.adapt_backups(&format!("{policy_path}.primary-backup"), counts, new[0])?;
        }
        Ok(successors)
    }

    /// Returns true if `path` is set and isn't a user setting that must be preserved.
    fn may_change(&self, path: &str) -> bool {
        self.document
            .get(path)
            .is_some_and(|node| !self.keeps_user_settings || self.document.is_in_preset(&node.span))
    }

    /// Adjusts primary-backup settings so that writes don't wait for more backups than exist. Skips
    /// user settings that must be preserved.
    fn adapt_backups(
        &mut self,
        path: &str,
        mut replicas: ReplicaCounts,
        primary_region_nodes: u32,
    ) -> Result<(), Diagnostics> {
        // If failover stays within the primary's region, writes only wait for backups in that
        // region.
        if self
            .document
            .deserialize_at(&format!("{path}.promote_locally"))
            == Ok(true)
            && self.may_change(&format!("{path}.mode.semi-synchronous"))
        {
            replicas.new = primary_region_nodes;
        }

        if replicas.new <= 1 {
            for key in BACKUP_KEYS {
                let path = format!("{path}.{key}");
                if self.may_change(&path) {
                    self.document.take(&path);
                }
            }
            return Ok(());
        }

        self.adapt_count(&format!("{path}.mode.semi-synchronous"), |backups| {
            backups.min(replicas.new - 1)
        })?;
        self.adapt_count(&format!("{path}.mode.dynamic"), |backups| {
            replicas.scale_quorum(backups.saturating_add(1)) - 1
        })
    }

    fn adapt_count(&mut self, path: &str, adapt: impl Fn(u32) -> u32) -> Result<(), Diagnostics> {
        match self.document.deserialize_at(path) {
            Ok(count) if self.may_change(path) && adapt(count) != count => {
                self.set(path, Value::Integer(adapt(count).into()))
            }
            _ => Ok(()),
        }
    }

    fn record_note(&mut self, namespace: &str, remark: &str) {
        let namespaces = self.notes.entry(remark.to_owned()).or_default();
        namespaces.push(namespace.to_owned());
    }

    /// Sorts `layout` with the leader first and witnesses and arbiters last. Returns the number of
    /// data-bearing locations.
    fn sort_by_role(&self, layout: &mut Layout, policy_path: &str) -> usize {
        let leaders = LEADER_KEYS.map(|key| self.names_at(&format!("{policy_path}.{key}")));
        let leaders = leaders.concat();
        let witnesses = [WITNESSES, ARBITERS]
            .map(|key| self.names_at(&format!("{policy_path}.{key}")))
            .concat();

        let hosts_leader = |location: &str| {
            leaders.iter().any(|leader| {
                leader == location || split_node_name(leader).is_some_and(|(at, _)| at == location)
            })
        };
        layout.sort_by_cached_key(|name, _| (!hosts_leader(name), witnesses.contains(name)));
        layout
            .keys()
            .filter(|name| !witnesses.contains(name))
            .count()
    }

    fn move_roles(
        &mut self,
        policy_path: &str,
        successors: &Successors,
        new: &Layout,
    ) -> Result<(), Diagnostics> {
        for key in LEADER_KEYS {
            let path = format!("{policy_path}.{key}");
            if let Some(leader) = remap_names(&self.names_at(&path), successors).first() {
                self.set(&path, Value::String(leader.clone()))?;
            }
        }

        let is_missing_node = |name: &str| {
            split_node_name(name).is_some_and(|(location, number)| {
                new.get(location)
                    .is_some_and(|&count| (count as usize) < number as usize)
            })
        };
        for key in [WITNESSES, ARBITERS, LEARNERS] {
            let path = format!("{policy_path}.{key}");
            let old_members = self.names_at(&path);
            let mut members = remap_names(&old_members, successors);
            members.retain(|name| !is_missing_node(name));
            if members != old_members {
                self.set(&path, self.list(&members))?;
            }
        }
        Ok(())
    }

    /// Reassigns each `per_replica` entry to the locations that replace its replica.
    fn move_lags(&mut self, policy_path: &str, successors: &Successors) -> Result<(), Diagnostics> {
        for policy in quoted_keys(self.document, policy_path) {
            let path = format!("{policy_path}.{policy}.per_replica");

            // Remove all entries before reinserting any, since a new name may collide with an old
            // one.
            let entries: Vec<_> = self.document.entries(&path).cloned().collect();
            if !entries.is_empty() {
                self.document.take(&path);
            }

            for entry in entries {
                let keeps_key =
                    self.keeps_user_settings && !self.document.is_in_preset(&entry.key_span);
                let names = if keeps_key {
                    vec![entry.key]
                } else {
                    remap_names(&[canonical_name(&entry.key, self.document)], successors)
                };
                for name in names {
                    let path = format!("{path}.{}", quoted(&name));
                    let mut lags = entry.node.clone();
                    if let Value::Table(lags) = &mut lags.value {
                        // Merge the user's entry with any entry already moved to this location. The
                        // user's keys win.
                        for moved in self.document.entries(&path) {
                            if lags.get(&moved.key).is_none() {
                                lags.push(moved.clone());
                            }
                        }
                    }
                    self.document.set_value(&path, &entry.key_span, lags)?;
                }
            }
        }
        Ok(())
    }

    /// Updates a quorum's regions and sizes for the new layout. A cluster-wide `r` or `w` keeps its
    /// consistency level (one, majority, or all).
    fn adapt_quorum(
        &mut self,
        path: &str,
        successors: &Successors,
        replicas: ReplicaCounts,
    ) -> Result<(), Diagnostics> {
        let regions_path = format!("{path}.regions");
        if self.may_change(&regions_path) {
            let regions = (1..=self.array_len(&regions_path))
                .map(|number| self.names_at(&format!("{regions_path}.{number}")))
                .map(|names| remap_names(&names, successors))
                .filter(|names| !names.is_empty())
                .map(|names| self.node(self.list(&names)));
            self.set(&regions_path, Value::Array(regions.collect()))?;
        }

        // Unless the scope is `all`, `r` and `w` are per-region counts, which the move doesn't
        // affect.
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
            self.adapt_count(&format!("{path}.n"), |_| copies.new)?;
        }

        if counts_all_regions {
            for key in ["r", "w"] {
                self.adapt_count(&format!("{path}.{key}"), |size| copies.scale_quorum(size))?;
            }
        }
        Ok(())
    }

    /// Retargets `site` and `network.link` entries so that service times and link delays move with
    /// their replicas.
    fn move_sites_and_links(&mut self, successors: &Successors) -> Result<(), Diagnostics> {
        for site in quoted_keys(self.document, "site") {
            let path = format!("site.{site}.at");
            let had_locations = !self.names_at(&path).is_empty();
            self.rename_list(&path, successors)?;
            if had_locations && self.names_at(&path).is_empty() {
                self.document.take(&format!("site.{site}"));
            }
        }

        for number in 1..=self.array_len("network.link") {
            self.rename_list(&format!("network.link.{number}.to"), successors)?;
        }
        Ok(())
    }

    fn rename_list(&mut self, path: &str, successors: &Successors) -> Result<(), Diagnostics> {
        let old = self.names_at(path);
        let new = remap_names(&old, successors);
        if new == old {
            return Ok(());
        }
        self.set(path, self.list(&new))
    }

    /// Returns the canonical location names in the string or array at `path`. Returns an empty list
    /// if the setting is missing or may not be changed.
    fn names_at(&self, path: &str) -> Vec<String> {
        let (Some(node), true) = (self.document.get(path), self.may_change(path)) else {
            return Vec::new();
        };
        let items = node.as_array().unwrap_or(std::slice::from_ref(node));
        let names = items.iter().filter_map(Node::as_str);
        names
            .map(|name| canonical_name(name, self.document))
            .collect()
    }

    fn array_len(&self, path: &str) -> usize {
        let list = self.document.get(path).and_then(Node::as_array);
        list.map_or(0, <[Node]>::len)
    }

    /// Converts `layout` to a TOML array if every location has one replica, or to a table of counts
    /// otherwise.
    fn layout_value(&self, layout: &Layout) -> Value {
        if layout.values().all(|&count| count == 1) {
            return self.list(&layout.keys().cloned().collect_vec());
        }

        let entries = layout.iter().map(|(name, &count)| Entry {
            key: name.clone(),
            key_span: self.span_for(name),
            node: self.node(Value::Integer(count.into())),
        });
        Value::Table(entries.collect())
    }

    fn list(&self, names: &[String]) -> Value {
        let items = names.iter().map(|name| Node {
            span: self.span_for(name),
            value: Value::String(name.clone()),
        });
        Value::Array(items.collect())
    }

    /// Returns the span for errors about `name`: its entry in the region list if present, or else
    /// the whole list.
    fn span_for(&self, name: &str) -> SourceRange {
        let region = self.regions.iter().find(|region| region.name == name);
        region
            .map_or(&self.request_span, |region| &region.span)
            .clone()
    }

    fn node(&self, value: Value) -> Node {
        Node {
            span: self.request_span.clone(),
            value,
        }
    }

    fn set(&mut self, path: &str, value: Value) -> Result<(), Diagnostics> {
        let node = self.node(value);
        self.document.set_value(path, &self.request_span, node)
    }
}

/// A namespace's replicas before the move.
struct OldLayout {
    /// Location groups, such as `edges`, whose replicas aren't relocated.
    groups: Layout,
    /// Individual locations, ordered with the leader first and witnesses last.
    locations: Layout,
    /// The number of locations that aren't witnesses or arbiters.
    data_location_count: usize,
}

impl OldLayout {
    /// Returns the name and node count of the old location that new location `index` inherits from.
    fn predecessor(&self, index: usize) -> (&str, u32) {
        let (name, &count) = self
            .locations
            .get_index(index)
            .or_else(|| {
                self.locations
                    .get_index(self.data_location_count.saturating_sub(1))
            })
            .expect("there is an old location");
        (name, count)
    }
}

/// Parses the replica layout at `path` and canonicalizes its names. Returns an empty layout if the
/// value is malformed.
fn layout_at(document: &Document, path: &str) -> Layout {
    let spec = document.deserialize_at::<ReplicasSpec>(path);
    let mut layout = Layout::new();
    for ReplicaCount { name, count } in spec.map_or(Vec::new(), |spec| spec.entries) {
        let total = layout
            .entry(canonical_name(name.get_ref(), document))
            .or_default();
        *total = total.saturating_add(count);
    }
    layout
}

/// The replication factor before and after relocating the replicas.
#[derive(Clone, Copy)]
struct ReplicaCounts {
    old: u32,
    new: u32,
}

impl ReplicaCounts {
    /// Scales a quorum `size` to the new replica count, preserving its consistency level (one,
    /// majority, or all). Any other size is capped at the new count.
    fn scale_quorum(self, size: u32) -> u32 {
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

/// Maps each old location in `names` to its new locations and removes duplicates. Keeps node
/// suffixes, such as the `.2` in `FRA.2`.
fn remap_names(names: &[String], successors: &Successors) -> Vec<String> {
    let mut new_names = Vec::new();
    for name in names {
        if let Some(new) = successors.get(name) {
            new_names.extend(new.iter().cloned());
        } else if let Some((location, number)) = split_node_name(name)
            && let Some(new) = successors.get(location)
        {
            new_names.extend(new.iter().map(|successor| format!("{successor}.{number}")));
        } else {
            new_names.push(name.clone());
        }
    }
    new_names.into_iter().unique().collect()
}
