//! `--regions`: moves the replicas of a system to other places, with everything that names them.
//!
//! Replicas that are close together form a *region*, such as the zones of a data centre. The region
//! of the leader moves to the first place, and the others follow in their order. Further places get
//! a copy of the last region; regions for which no place is left are dropped. Within a region,
//! replicas keep their roles, their lags and their distances. Witnesses hold no data, so they stay
//! near the leader.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_base::geography::{Area, Coordinates, great_circle_km};
use edgelag_model::topology;

use super::base::PRESET_PREFIX;
use super::choices::CHOICES;
use super::sweep::swept_paths;
use super::workloads::quoted_keys;
use crate::presets::PLACED_BY_VENDOR;
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Value, quoted};

/// Replicas within this distance are zones of one region.
const REGION_RADIUS_KM: f64 = 100.0;

/// The keys below `replication` that name the replica that leads.
const LEADER_KEYS: [&str; 3] = [
    "primary-backup.primary",
    "consensus.leader",
    "quorum.coordinator.at",
];
const WITNESSES: &str = "consensus.witnesses";
const LEARNERS: &str = "consensus.learners";

/// The policies whose only replica is an origin, which has no copies elsewhere.
const POLICIES_OF_ORIGINS: [&str; 2] = ["single", "stores"];

/// The replicas that take the place of each old one; none if it is dropped.
type Successors = BTreeMap<String, Vec<String>>;

/// A place of the option.
struct Place {
    name: String,
    written_at: SourceRange,
}

/// Moves the replicas of all namespaces to the places in `list`, which are separated by commas.
/// Returns notes on the namespaces that do not get replicas in exactly these places, and on a
/// service whose customers cannot choose them.
pub(super) fn move_replicas(
    document: &mut Document,
    origin: &str,
    list: &str,
) -> Result<Vec<String>, Diagnostics> {
    let list = document.parse_list(origin, "", list)?;
    let places = read_places(&list.items, document)?;
    if swept_paths(document).iter().any(|path| is_replicas(path)) {
        let message = "the sweep of the scenario already places the replicas";
        let help = "leave out this option, or remove the sweep: --set sweep={}";
        return Err(Diagnostic::new_with_help(message, list.place, help).into());
    }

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
        places: &places,
        option: list.place,
        remarks: IndexMap::new(),
    };
    let mut all_successors = Successors::new();
    for namespace in &namespaces {
        for (old, new) in mover.move_namespace(namespace)? {
            all_successors.entry(old).or_default().extend(new);
        }
    }
    mover.move_sites_and_links(&all_successors)?;
    mover.remove_unused_locations(&all_successors);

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
        .and_then(|adjustable| document.sources().locate(&adjustable.place))
        .and_then(|source| source.name.strip_prefix(PRESET_PREFIX))
        .is_some_and(|preset| PLACED_BY_VENDOR.contains(&preset))
}

fn is_replicas(path: &[String]) -> bool {
    matches!(path, [top, _, key] if top == "namespace" && key == "replicas")
}

fn read_places(items: &[Node], document: &Document) -> Result<Vec<Place>, Diagnostic> {
    let mut places: Vec<Place> = Vec::new();
    for item in items {
        let written_at = item.place.clone();
        let Some(name) = item.as_str().filter(|name| !is_group(name)) else {
            let help = "name cities or cloud regions, such as FRA,aws:us-east-1";
            return Err(Diagnostic::new_with_help(
                "expected one place",
                written_at,
                help,
            ));
        };
        let name = canonical_name(name, document);
        if places.iter().any(|place| place.name == name) {
            let message = format!("`{name}` is listed twice");
            return Err(Diagnostic::unlabelled(message, written_at));
        }
        places.push(Place { name, written_at });
    }
    Ok(places)
}

/// The code of a city that is written by name, so that `Frankfurt` and `FRA` are one place. Other
/// names stay as they are; unknown ones are reported when the case is resolved.
fn canonical_name(name: &str, document: &Document) -> String {
    let is_own = document
        .get(&format!("locations.own.{}", quoted(name)))
        .is_some();
    match topology::locations_named(name)[..] {
        [city] if !is_own && !is_group(name) => city.name.to_owned(),
        _ => name.to_owned(),
    }
}

fn is_group(name: &str) -> bool {
    matches!(name, "edges" | "replicas" | "all") || Area::from_name(name).is_some()
}

/// Edits one document.
struct Mover<'a> {
    document: &'a mut Document,
    places: &'a [Place],
    /// Where the option is written. All new values come from there.
    option: SourceRange,
    /// Notes without their subject, each with the namespaces that it is about.
    remarks: IndexMap<String, Vec<String>>,
}

impl Mover<'_> {
    fn move_namespace(&mut self, namespace: &str) -> Result<Successors, Diagnostics> {
        let replicas_path = format!("namespace.{namespace}.replicas");
        let policy_path = format!("namespace.{namespace}.replication");
        let (groups, replicas): (Vec<String>, Vec<String>) = self
            .names_at(&replicas_path)
            .into_iter()
            .partition(|name| is_group(name));

        let regions = self.regions(&replicas, &policy_path);
        if regions.is_empty() {
            self.remark(
                namespace,
                "cannot be moved: its replicas are not listed by place",
            );
            return Ok(Successors::new());
        }

        let mut places = self.places;
        let is_origin = POLICIES_OF_ORIGINS.iter().any(|policy| {
            self.document
                .get(&format!("{policy_path}.{policy}"))
                .is_some()
        });
        let is_central =
            regions.len() == 1 && (replicas.len() > 1 || is_origin || !groups.is_empty());
        if is_central && places.len() > 1 {
            places = &places[..1];
            let only = &places[0].name;
            self.remark(
                namespace,
                &format!("is stored in one region, so it moves to {only} only"),
            );
        }
        if !groups.is_empty() {
            let groups = groups.join("`, `");
            self.remark(namespace, &format!("also keeps its replicas at `{groups}`"));
        }

        let mut successors: Successors = replicas
            .iter()
            .map(|old| (old.clone(), Vec::new()))
            .collect();
        let mut new_regions = Vec::new();
        for (index, place) in places.iter().enumerate() {
            let old_region = &regions[index.min(regions.len() - 1)];
            let new_region = self.copy_region(old_region, place)?;
            for (old, new) in old_region.iter().zip(&new_region) {
                successors.entry(old.clone()).or_default().push(new.clone());
            }
            new_regions.push(new_region);
        }

        let new_replicas = new_regions.concat();
        self.move_roles(&policy_path, &successors)?;
        self.move_lags(&policy_path, &successors)?;
        if groups.is_empty() {
            let counts = ReplicaCounts {
                old: replicas.len() as u32,
                new: new_replicas.len() as u32,
            };
            self.adapt_quorum(&format!("{policy_path}.quorum"), &new_regions, counts)?;
        }
        self.move_outages(namespace, &successors)?;
        self.set(&replicas_path, self.list(&[new_replicas, groups].concat()))?;
        Ok(successors)
    }

    fn remark(&mut self, namespace: &str, remark: &str) {
        let subjects = self.remarks.entry(remark.to_owned()).or_default();
        subjects.push(namespace.to_owned());
    }

    /// Groups replicas into regions. The leader is the first replica of the first region.
    fn regions(&self, replicas: &[String], policy_path: &str) -> Vec<Vec<String>> {
        let leaders = LEADER_KEYS.map(|key| self.names_at(&format!("{policy_path}.{key}")));
        let leaders = leaders.concat();
        let witnesses = self.names_at(&format!("{policy_path}.{WITNESSES}"));

        let mut regions: Vec<Vec<String>> = Vec::new();
        for replica in replicas
            .iter()
            .sorted_by_key(|name| !leaders.contains(name))
        {
            let region = if witnesses.contains(replica) {
                regions.first_mut()
            } else {
                let is_near = |region: &&mut Vec<String>| self.are_near(&region[0], replica);
                regions.iter_mut().find(is_near)
            };
            match region {
                Some(region) => region.push(replica.clone()),
                None => regions.push(vec![replica.clone()]),
            }
        }
        regions
    }

    fn are_near(&self, first: &str, second: &str) -> bool {
        match (self.coordinates(first), self.coordinates(second)) {
            (Some(first), Some(second)) => great_circle_km(first, second) <= REGION_RADIUS_KM,
            _ => false,
        }
    }

    fn coordinates(&self, location: &str) -> Option<Coordinates> {
        let path = format!("locations.own.{}", quoted(location));
        if self.document.get(&path).is_none() {
            return topology::find(location).map(|location| location.coordinates);
        }

        let latitude = self.document.deserialize_at(&format!("{path}.latitude"));
        let longitude = self.document.deserialize_at(&format!("{path}.longitude"));
        Coordinates::new(latitude.ok()?, longitude.ok()?).ok()
    }

    /// The replicas of a region at another place. The first one is at the place itself; the others
    /// become new locations around it, `FRA-2` and so on.
    fn copy_region(
        &mut self,
        region: &[String],
        place: &Place,
    ) -> Result<Vec<String>, Diagnostics> {
        let mut copies = vec![place.name.clone()];
        for zone in &region[1..] {
            let (Some(old_centre), Some(old_zone), Some(new_centre)) = (
                self.coordinates(&region[0]),
                self.coordinates(zone),
                self.coordinates(&place.name),
            ) else {
                let message = format!(
                    "the replica `{zone}` cannot be placed near `{}`",
                    place.name
                );
                let help = "choose a place with coordinates; `edgelag list places` shows them";
                return Err(
                    Diagnostic::new_with_help(message, place.written_at.clone(), help).into(),
                );
            };

            let north = old_zone.latitude_deg() - old_centre.latitude_deg();
            let east = old_zone.longitude_deg() - old_centre.longitude_deg();
            let latitude = (new_centre.latitude_deg() + north).clamp(-90.0, 90.0);
            let longitude = (new_centre.longitude_deg() + east + 180.0).rem_euclid(360.0) - 180.0;

            let name = format!("{}-{}", place.name, copies.len() + 1);
            let path = format!("locations.own.{}", quoted(&name));
            self.set(&format!("{path}.latitude"), Value::Float(latitude))?;
            self.set(&format!("{path}.longitude"), Value::Float(longitude))?;
            copies.push(name);
        }
        Ok(copies)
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
        for key in [WITNESSES, LEARNERS] {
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
                    self.document.set_value(
                        &path,
                        &entry.key_place,
                        entry.node.clone(),
                        CHOICES,
                    )?;
                }
            }
        }
        Ok(())
    }

    /// Keeps the meaning of the sizes of a quorum: one, a majority, or all.
    fn adapt_quorum(
        &mut self,
        path: &str,
        regions: &[Vec<String>],
        replicas: ReplicaCounts,
    ) -> Result<(), Diagnostics> {
        let regions_path = format!("{path}.regions");
        if self.document.get(&regions_path).is_some() {
            let lists = regions.iter().map(|region| self.node(self.list(region)));
            self.set(&regions_path, Value::Array(lists.collect()))?;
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

    /// An outage follows its replica, unless it names a place that still has one.
    fn move_outages(
        &mut self,
        namespace: &str,
        successors: &Successors,
    ) -> Result<(), Diagnostics> {
        let mut moved = successors.clone();
        for place in self.places {
            if successors.values().flatten().contains(&place.name) {
                moved.remove(&place.name);
            }
        }
        // An outage of a dropped replica is reported as an error, not dropped with it.
        moved.retain(|_, new| !new.is_empty());

        let path = format!("namespace.{namespace}.outages");
        for number in 1..=self.length_of(&path) {
            self.rename_list(&format!("{path}.{number}.replicas"), &moved)?;
        }
        Ok(())
    }

    /// Service times and the delays of single links belong to the replicas for which they are given.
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

    /// Removes the own locations that only had old replicas.
    fn remove_unused_locations(&mut self, successors: &Successors) {
        for old in successors.keys() {
            if !self.document.root().mentions(old) {
                self.document
                    .take(&format!("locations.own.{}", quoted(old)));
            }
        }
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

    /// A list of names. Those of the option keep their position, for errors about unknown places.
    fn list(&self, names: &[String]) -> Value {
        let mut items = Vec::new();
        for name in names {
            let mut item = self.node(Value::String(name.clone()));
            if let Some(place) = self.places.iter().find(|place| place.name == *name) {
                item.place = place.written_at.clone();
            }
            items.push(item);
        }
        Value::Array(items)
    }

    fn node(&self, value: Value) -> Node {
        Node {
            place: self.option.clone(),
            value,
        }
    }

    fn set(&mut self, path: &str, value: Value) -> Result<(), Diagnostics> {
        let node = self.node(value);
        self.document.set_value(path, &self.option, node, CHOICES)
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

/// Replaces each replica among the names by its successors.
fn renamed(names: &[String], successors: &Successors) -> Vec<String> {
    let mut new_names = Vec::new();
    for name in names {
        match successors.get(name) {
            Some(new) => new_names.extend(new),
            None => new_names.push(name),
        }
    }
    new_names.into_iter().unique().cloned().collect()
}
