//! Resolves a namespace's `system = "NAME"` to the preset or file that defines its store.
//!
//! The system is the namespace's base layer, yet any higher layer can select it. The loader breaks
//! this cycle with two passes: it applies all patches to discover the systems, then reapplies the
//! patches on top of those systems.

use std::collections::{BTreeMap, BTreeSet};

use edgelag_base::InputError;
use edgelag_model::cache::Tier;

use super::extends::{ExtendsChain, is_scenario_file, read_scenario_file, take_key};
use super::patch::{Edit, Patch, merge_namespace};
use super::regions;
use super::shape::Shape;
use super::workloads::namespace_paths;
use crate::check::size_limits::check_counts;
use crate::presets::{PRESET_PREFIX, Preset, preset_named, suggest_preset};
use crate::text::{
    Diagnostic, Diagnostics, Document, Entry, Files, LoadError, Node, Segment, SourceRange, Table,
    Value, quoted,
};

const SYSTEM: &str = "system";

/// Namespace settings that describe the data rather than the store.
pub(super) const WORKLOAD_KEYS: [&str; 3] = ["keys", "source", "visibility"];

/// The system selected for each namespace in a scenario.
#[derive(Default)]
pub(super) struct Systems {
    /// Every namespace in document order, including those without a system. Empty if the scenario
    /// uses no systems.
    namespaces: Vec<NamespaceSystem>,
}

struct NamespaceSystem {
    namespace: Segment,
    /// The preset name or file path. Empty if the namespace has no system.
    name: String,
    /// The namespace table that the system defines, before any patches.
    store: Node,
    /// The namespace table from the previous system. Set if one edit removes the namespace and a
    /// later edit redefines it.
    replaced_store: Option<Node>,
}

impl Systems {
    /// Loads the system that each namespace selects once `patch` is applied, and adds the systems'
    /// source text to `document`.
    pub(super) fn read(
        patch: &Patch,
        document: &mut Document,
        files: &Files,
    ) -> Result<Systems, LoadError> {
        let preview = patch.preview(document);
        check_counts(&preview).map_err(|errors| preview.load_error(errors))?;

        let mut systems = Systems::default();
        let mut stores: BTreeMap<&str, Node> = BTreeMap::new();
        for entry in preview
            .entries("namespace")
            .filter(|entry| !entry.node.is_off())
        {
            let mut name = "";
            let mut store = Node::table(Table::default(), entry.node.span.clone());
            if let Some(reference) = system_reference(&entry.node) {
                name = reference.as_str().unwrap_or_default();
                if !stores.contains_key(name) {
                    let mut chain = ExtendsChain::default();
                    stores.insert(name, read_store(reference, document, files, &mut chain)?);
                }
                store.value = stores[name].value.clone();
            }

            systems.namespaces.push(NamespaceSystem {
                namespace: Segment {
                    key: entry.key.clone(),
                    span: entry.key_span.clone(),
                },
                name: name.to_owned(),
                store,
                replaced_store: read_replaced_store(&entry.key, patch, document, files)?,
            });
        }

        if stores.is_empty() {
            systems.namespaces.clear();
        }
        Ok(systems)
    }

    /// Returns the presets in use, keyed by namespace name.
    pub(super) fn presets(&self) -> BTreeMap<String, &'static Preset> {
        let systems = self.namespaces.iter();
        systems
            .filter_map(|system| Some((system.namespace.key.clone(), preset_named(&system.name)?)))
            .collect()
    }

    /// Adapts each preset to its namespace's `replicas` setting in `document`.
    pub(super) fn adapt_to_replicas(&self, document: &mut Document) -> Result<(), Diagnostics> {
        for system in self
            .namespaces
            .iter()
            .filter(|system| preset_named(&system.name).is_some())
        {
            if let Some(replicas) = system.store.get("replicas") {
                regions::follow_replicas(document, &quoted(&system.namespace.key), replicas)?;
            }
        }
        Ok(())
    }

    /// Replaces inherited settings that depend on the replica layout, such as quorum sizes, with a
    /// `system` reference to their preset. This lets the settings keep tracking `replicas` after
    /// the document is saved and reloaded.
    pub(super) fn restore_preset_references(&self, document: &mut Document) {
        for (namespace, preset) in self.presets() {
            let namespace = quoted(&namespace);
            for path in regions::inherited_layout_paths(document, &namespace) {
                document.take(&path);
            }

            let span = document.span_at(&format!("namespace.{namespace}"));
            let name = Node {
                span: span.clone(),
                value: Value::String(preset.name.to_owned()),
            };
            // This fails if the namespace isn't a table, which the resolver reports later.
            _ = document.set_value(&format!("namespace.{namespace}.{SYSTEM}"), &span, name);
        }
    }

    /// Returns the namespaces whose store settings have no user overrides in the fully merged
    /// `document`.
    pub(super) fn unmodified_namespaces(&self, document: &Document) -> BTreeSet<String> {
        let is_unmodified = |system: &&NamespaceSystem| {
            let path = format!("namespace.{}", quoted(&system.namespace.key));
            document.entries(&path).all(|entry| {
                WORKLOAD_KEYS.contains(&entry.key.as_str()) || is_inherited(entry, &system.store)
            })
        };
        self.namespaces
            .iter()
            .filter(is_unmodified)
            .map(|system| system.namespace.key.clone())
            .collect()
    }

    /// Applies `edit` to `root`, first filling in any missing namespace from its preset.
    pub(super) fn apply(&self, edit: &Edit, root: &mut Node) -> Result<(), Diagnostic> {
        // Look for missing namespaces before every edit, because `edit` may redefine a namespace
        // that an earlier edit removed.
        for NamespaceSystem {
            namespace,
            store,
            replaced_store,
            ..
        } in &self.namespaces
        {
            let existing = root
                .get("namespace")
                .and_then(|namespaces| namespaces.get(&namespace.key));
            let store = match existing {
                None => replaced_store.as_ref().unwrap_or(store),
                Some(node) if node.is_off() => store,
                Some(_) => continue,
            };
            namespace_edit(namespace, store.clone()).apply(root)?;
        }
        edit.apply(root)
    }

    /// Rejects a case whose merged `document` replaces a system's replication policy. The results
    /// would otherwise be attributed to a system that was never simulated.
    pub(super) fn check_policies(&self, document: &Document) -> Result<(), Diagnostic> {
        for system in &self.namespaces {
            let path = format!("namespace.{}.replication", quoted(&system.namespace.key));
            let (Some(system_policy), Some(merged_policy)) =
                (system.store.get("replication"), document.get(&path))
            else {
                continue;
            };

            // An override can replace the policy even if the policy name stays the same: a bare
            // `"quorum"` resets the system's settings to the policy defaults.
            if let Some((name, _)) = selected_choice(system_policy)
                && let Some((merged_name, span)) = selected_choice(merged_policy)
                && (merged_name != name
                    || (has_settings(system_policy) && !has_settings(merged_policy)))
            {
                let message = format!(
                    "`{merged_name}` would replace the `{name}` policy of `{}`",
                    system.name
                );
                let help = "a namespace has either a `system` or a `replication` policy of its own; \
                            use variants to compare the two";
                return Err(Diagnostic::new_with_help(message, span.clone(), help));
            }
        }
        Ok(())
    }

    /// Rejects cache settings in `document` for a tier that exists in `other` but not in `self`.
    /// Otherwise, an edit meant to tune one system's cache would add a cache to a system that lacks
    /// it.
    pub(super) fn check_no_added_caches(
        &self,
        other: &Systems,
        document: &Document,
    ) -> Result<(), Diagnostic> {
        for (system, other_system) in self.namespaces.iter().zip(&other.namespaces) {
            for tier in Tier::ALL.map(Tier::name) {
                let path = format!("namespace.{}.cache.{tier}", quoted(&system.namespace.key));
                if let Some(added_cache) = document.get(&path).filter(|cache| !cache.is_off())
                    && !system.has_cache(tier)
                    && other_system.has_cache(tier)
                {
                    let message = format!(
                        "`cache.{tier}` applies to `{}`, but `{}` has no such cache",
                        other_system.name, system.name
                    );
                    let help = "remove it, or give each system its own settings in a variant: \
                                [variant.NAME] system = …";
                    return Err(Diagnostic::new_with_help(
                        message,
                        added_cache.span.clone(),
                        help,
                    ));
                }
            }
        }
        Ok(())
    }
}

impl NamespaceSystem {
    fn has_cache(&self, tier: &str) -> bool {
        let cache = self.store.get("cache").and_then(|tiers| tiers.get(tier));
        cache.is_some_and(|cache| !cache.is_off())
    }
}

/// Strips the `system` key from every namespace. Call this after merging the systems in.
pub(super) fn remove_system_keys(document: &mut Document) {
    for path in namespace_paths(document, &[SYSTEM]) {
        document.take(&path);
    }
}

/// Returns true if `path` is a full or short path to a namespace's `system` key.
pub(super) fn is_system_path(path: &[Segment]) -> bool {
    let keys: Vec<&str> = path.iter().map(|segment| segment.key.as_str()).collect();
    match keys[..] {
        [SYSTEM] | ["namespace", _, SYSTEM] => true,
        [namespace, SYSTEM] => !Shape::scenario().has_field(namespace),
        _ => false,
    }
}

/// Returns true if `entry` and all its descendants come from the `original` table, judging by their
/// source spans.
fn is_inherited(entry: &Entry, original: &Node) -> bool {
    original.get(&entry.key).is_some_and(|original| {
        let mut children = entry.node.as_table().into_iter().flatten();
        entry.node.span == original.span && children.all(|child| is_inherited(child, original))
    })
}

/// Loads the previous system for `namespace` if `patch` removes the namespace. Edits before the
/// removal, such as `ttl=30s`, target that system, and their keys may not exist in its replacement.
fn read_replaced_store(
    namespace: &str,
    patch: &Patch,
    document: &mut Document,
    files: &Files,
) -> Result<Option<Node>, LoadError> {
    let is_removal = |edit: &Edit| {
        edit.value.is_off()
            && edit
                .path
                .iter()
                .map(|segment| segment.key.as_str())
                .eq(["namespace", namespace])
    };
    let Some(removal) = patch.edits.iter().position(is_removal) else {
        return Ok(None);
    };

    let before_removal = Patch {
        edits: patch.edits[..removal].to_vec(),
    }
    .preview(document);
    let reference = before_removal
        .get(&format!("namespace.{}", quoted(namespace)))
        .and_then(system_reference);
    reference
        .map(|reference| read_store(reference, document, files, &mut ExtendsChain::default()))
        .transpose()
}

fn system_reference(table: &Node) -> Option<&Node> {
    table.get(SYSTEM).filter(|reference| !reference.is_off())
}

/// Returns the name and span of the enum variant that `choice` selects, written as either
/// `"quorum"` or `{ quorum = … }`.
fn selected_choice(choice: &Node) -> Option<(&str, &SourceRange)> {
    match choice.as_table() {
        Some(table) => table
            .iter()
            .next()
            .map(|Entry { key, key_span, .. }| (key.as_str(), key_span)),
        None => choice.as_str().map(|name| (name, &choice.span)),
    }
}

/// Returns true if `choice` includes settings for its enum variant instead of just naming it.
fn has_settings(choice: &Node) -> bool {
    let mut alternatives = choice.as_table().into_iter().flatten();
    alternatives.any(|alternative| !alternative.node.is_empty_table())
}

fn namespace_edit(namespace: &Segment, table: Node) -> Edit {
    let section = Segment {
        key: "namespace".to_owned(),
        span: namespace.span.clone(),
    };
    Edit {
        path: vec![section, namespace.clone()],
        value: table,
    }
}

/// Loads the preset or file named by `reference` as a namespace table. A system with its own
/// `system` key is merged on top of that parent system.
fn read_store(
    reference: &Node,
    document: &mut Document,
    files: &Files,
    chain: &mut ExtendsChain,
) -> Result<Node, LoadError> {
    let fail = |problem| {
        document.load_error(Diagnostic::from_input_error(
            problem,
            reference.span.clone(),
        ))
    };
    let name = reference.as_str().ok_or_else(|| {
        fail(InputError::new(
            "expected the name of a preset, such as \"etcd\"",
        ))
    })?;

    let text = if is_scenario_file(name) {
        let path = chain.push(name).map_err(fail)?;
        let bytes = read_scenario_file(&path, files).map_err(fail)?;
        Document::from_private_bytes(name, &bytes)?
    } else {
        let preset = preset_named(name).ok_or_else(|| {
            fail(InputError::new(format!("unknown system `{name}`")).help(suggest_preset(name)))
        })?;
        Document::parse(&format!("{PRESET_PREFIX}{name}"), preset.text)?
    };
    let mut store = document.include(text);

    check_store_keys(&store, name).map_err(|error| document.load_error(error))?;
    let Some(parent) = take_key(&mut store, SYSTEM) else {
        return Ok(store);
    };
    let mut merged = read_store(&parent, document, files, chain)?;
    merge_namespace(&mut merged, store).map_err(|error| document.load_error(error))?;
    Ok(merged)
}

/// Rejects a system definition that sets scenario-level or workload keys.
fn check_store_keys(store: &Node, name: &str) -> Result<(), Diagnostic> {
    let scenario = Shape::scenario();
    let namespace = Shape::namespace();
    for Entry { key, key_span, .. } in store.as_table().into_iter().flatten() {
        let is_scenario_key = scenario.has_field(key) && !namespace.has_field(key);
        if is_scenario_key || WORKLOAD_KEYS.contains(&key.as_str()) {
            let message = format!("`{name}` is not a system: it sets `{key}`");
            let help = "a system can only set the namespace keys that describe the store; \
                        for an example, run `edgelag list presets etcd`";
            return Err(Diagnostic::new_with_help(message, key_span.clone(), help));
        }
    }
    Ok(())
}

/// Returns each system's display name, which is its preset name or file stem. Colliding names keep
/// just enough parent directories to be unique: `a/kv.toml` and `b/kv.toml` become `a/kv` and
/// `b/kv`.
pub(super) fn system_names(systems: &[&str]) -> Vec<String> {
    let paths: Vec<Vec<&str>> = systems.iter().copied().map(path_components).collect();
    paths
        .iter()
        .map(|path| shortest_unique_suffix(path, &paths).join("/"))
        .collect()
}

/// Splits a system's path into its directories and file stem.
fn path_components(system: &str) -> Vec<&str> {
    let path = system.strip_suffix(".toml").unwrap_or(system);

    let mut components = Vec::new();
    for component in path.split('/') {
        match component {
            "" | "." => {}
            // `check_name` rejects names that contain `..`.
            ".." => components.push("…"),
            _ => components.push(component),
        }
    }
    components
}

/// Returns the shortest suffix of `path` that is unique in `paths`, falling back to the whole path.
/// `paths` must include `path`.
fn shortest_unique_suffix<'a>(path: &'a [&'a str], paths: &[Vec<&str>]) -> &'a [&'a str] {
    for start in (0..path.len()).rev() {
        let suffix = &path[start..];
        if paths.iter().filter(|path| path.ends_with(suffix)).count() == 1 {
            return suffix;
        }
    }
    path
}
