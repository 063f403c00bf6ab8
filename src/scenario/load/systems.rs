//! One workload on several systems: `[compare] systems = […]`. The scenario defines clients, keys,
//! locations, network and faults. Each system defines replicas, replication, caches, service times,
//! limits and prices.

use std::slice;

use serde::Deserialize;

use edgelag_base::{Problem, Spanned};
use edgelag_model::replication::CustomPolicies;

use super::base::{Chain, PRESET_PREFIX, is_scenario_file, read_base};
use super::choices::keys_not_merged;
use super::comparison::{VariantDraft, resolve_variants};
use super::settings::{MissingKey, Setting, SettingKind, apply_settings_with};
use super::sweep::Sweep;
use super::system_parts::{extract_system, remove_system};
use super::varied_variants::{apply_fixed_settings, vary_variants};
use super::workloads::{any_namespace_has, quoted_keys};
use super::{COMPARE, SWEEP, Scenario, VARIANTS, read_limits};
use crate::spec::clients::TOTAL_RATE_KEYS;
use crate::text::{
    Diagnostic, Diagnostics, Document, Entry, Files, LoadError, Node, Value, check_name, quoted,
};

/// The systems to compare.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CompareSpec {
    /// Presets or scenario files.
    systems: Spanned<Vec<Spanned<String>>>,
}

/// Loads the scenario once for each system in its table `compare`.
pub(super) fn load_on_systems(
    document: &Document,
    settings: &[Setting],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, LoadError> {
    let mut notes = Vec::new();
    let drafts = draft_each_system(document, settings, files, &mut notes)?;

    let mut scenario = resolve_variants(drafts, policies)?;
    scenario.copy_title_and_question(document);
    notes.append(&mut scenario.notes);
    scenario.notes = notes;
    Ok(scenario)
}

/// The workload of the scenario on the system in its table `compare`, if that lists only one. The
/// result is an ordinary scenario, to which the settings are yet to be applied.
pub(super) fn on_only_system(
    document: &Document,
    settings: &[Setting],
    files: &Files,
    notes: &mut Vec<String>,
) -> Result<Option<Document>, LoadError> {
    let systems = document.get(&format!("{COMPARE}.systems"));
    if !matches!(systems.and_then(Node::as_array), Some([_])) {
        return Ok(None);
    }
    let mut drafts = combine_with_each_system(document, settings, files, notes)?;
    Ok(drafts.pop().map(|draft| draft.document))
}

/// Combines the workload of the scenario with each system in its table `compare`, and applies the
/// settings. Adds `notes` that tell the user which parts of the scenario and of the systems are not
/// used.
pub(super) fn draft_each_system<'f>(
    document: &Document,
    settings: &[Setting],
    files: &'f Files<'f>,
    notes: &mut Vec<String>,
) -> Result<Vec<VariantDraft<'f>>, LoadError> {
    let mut drafts = combine_with_each_system(document, settings, files, notes)?;
    apply_fixed_settings(&mut drafts, settings, notes)?;

    let has_prices = drafts
        .iter()
        .any(|draft| any_namespace_has(&draft.document, "price"));
    if has_prices {
        notes.extend(changed_load_note(settings, &drafts[0].document));
    }
    vary_variants(drafts, settings, notes)
}

/// Layers the workload over each system, and checks that the settings will suit that system.
fn combine_with_each_system<'f>(
    document: &Document,
    settings: &[Setting],
    files: &'f Files<'f>,
    notes: &mut Vec<String>,
) -> Result<Vec<VariantDraft<'f>>, LoadError> {
    let mut workload = document.clone();
    let systems = take_systems(&mut workload).map_err(|errors| document.failure(errors))?;

    let replaced = remove_system(&mut workload);
    if !replaced.is_empty() {
        let mut keys = Vec::new();
        for key in replaced.iter().filter_map(|path| path.rsplit('.').next()) {
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
        notes.push(format!(
            "each system replaces the store: {}",
            keys.join(", ")
        ));
    }

    let session_clients = clients_with_sessions(&workload, settings);
    let mut drafts: Vec<VariantDraft> = Vec::new();
    for (system, name) in systems.iter().zip(system_names(&systems)) {
        let fail = |problem| document.failure(Diagnostic::from_problem(problem, system.span()));
        check_system_name(&name, &drafts).map_err(fail)?;

        let base = read_system(system, &workload, files)?;
        let base = extract_system(base, &name, &workload, &session_clients, notes)?;
        let document = Document::layer(base, workload.clone(), &keys_not_merged());

        for setting in settings
            .iter()
            .flat_map(|setting| setting.with_full_paths(&document))
        {
            if let Some(problem) = policy_replacement_problem(&setting, &document, &name) {
                return Err(fail(problem));
            }
            for note in added_cache_notes(&setting, &document, &name) {
                if !notes.contains(&note) {
                    notes.push(note);
                }
            }
        }
        drafts.push(VariantDraft {
            name,
            document,
            files,
        });
    }
    Ok(drafts)
}

/// The clients of a workload that will have sessions once the settings are applied.
pub(super) fn clients_with_sessions<'w>(
    workload: &'w Document,
    settings: &[Setting],
) -> Vec<&'w Entry> {
    let mut preview = workload.clone();
    for setting in settings {
        if setting.kind == SettingKind::Value {
            // A setting may be meant for the systems. Its errors are reported when they get it.
            let _ = apply_settings_with(&mut preview, slice::from_ref(setting), MissingKey::Skip);
        }
    }

    let mut clients = Vec::new();
    for client in workload.entries("client") {
        let sessions = preview.get(&format!("client.{}.sessions", quoted(&client.key)));
        if sessions.is_some() {
            clients.push(client);
        }
    }
    clients
}

/// Removes the table `compare`, and returns the presets and files that it lists.
fn take_systems(document: &mut Document) -> Result<Vec<Spanned<String>>, Diagnostics> {
    let compare = document
        .take(COMPARE)
        .expect("only called for scenarios with this table");
    if let Some(variants) = document.get(VARIANTS) {
        let message = "`variant` and `compare` cannot be combined";
        return Err(Diagnostic::new_with_help(
            message,
            variants.place.clone(),
            "remove one of them",
        )
        .into());
    }

    let CompareSpec { systems } = compare.deserialize()?;
    if systems.get_ref().is_empty() {
        let message = "the list of systems is empty";
        let help = "list them: systems = [\"workers-kv\", \"etcd\"]";
        return Err(Diagnostic::new_with_help(message, systems.span(), help).into());
    }
    Ok(systems.get_ref().clone())
}

/// Names each system after its preset, or after its file without the extension. Files with the same
/// name keep as many folders as tell them apart: `a/kv.toml` and `b/kv.toml` become `a/kv` and
/// `b/kv`.
fn system_names(systems: &[Spanned<String>]) -> Vec<String> {
    let paths: Vec<Vec<&str>> = systems
        .iter()
        .map(|system| path_components(system.get_ref()))
        .collect();

    paths
        .iter()
        .map(|path| shortest_unique_suffix(path, &paths).join("/"))
        .collect()
}

/// The folders and the name of a system.
fn path_components(system: &str) -> Vec<&str> {
    let path = system.trim_start_matches(PRESET_PREFIX);
    let path = path.strip_suffix(".toml").unwrap_or(path);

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

/// The shortest suffix of `path` that no other path in `all` ends with. `all` includes `path`
/// itself. If every suffix is shared, the whole path is returned.
fn shortest_unique_suffix<'a>(path: &'a [&'a str], all: &[Vec<&str>]) -> &'a [&'a str] {
    for start in (0..path.len()).rev() {
        let suffix = &path[start..];
        if all.iter().filter(|path| path.ends_with(suffix)).count() == 1 {
            return suffix;
        }
    }
    path
}

fn check_system_name(name: &str, earlier: &[VariantDraft]) -> Result<(), Problem> {
    check_name(name)?;
    if earlier.iter().any(|draft| draft.name == name) {
        return Err(Problem::new(format!("`{name}` is listed twice")));
    }
    Ok(())
}

/// Reads a system of the list. Unlike in `extends`, the name of a preset needs no prefix.
fn read_system(
    system: &Spanned<String>,
    workload: &Document,
    files: &Files,
) -> Result<Document, LoadError> {
    let written = system.get_ref();
    let is_bare_name = !is_scenario_file(written) && !written.starts_with(PRESET_PREFIX);
    let prefix = if is_bare_name { PRESET_PREFIX } else { "" };
    let reference = Node {
        place: system.span(),
        value: Value::String(format!("{prefix}{written}")),
    };

    let chain = Chain::starting_at_key(format!("{COMPARE}.systems"));
    read_base(&reference, workload, files, chain).map_err(|mut failure| {
        if is_bare_name {
            let help = "to use a scenario file, add its extension .toml";
            failure.diagnostics = failure.diagnostics.with_help(help);
        }
        failure
    })
}

/// Detects a setting that would silently replace the replication policy of a system.
///
/// For example, `namespace.kv.replication.quorum.r=2` is meant to change one option. On a system
/// with the policy `log`, it would replace that policy with a quorum. `name` is what the message
/// calls the system.
fn policy_replacement_problem(setting: &Setting, system: &Document, name: &str) -> Option<Problem> {
    let (path, _) = setting.assignment.split_once('=')?;
    let (namespace, below_replication) = path.split_once(".replication.")?;
    let (policy, _) = below_replication.split_once('.')?;

    let replication = system.table(&format!("{namespace}.replication"))?;
    if replication.is_empty() || replication.get(policy).is_some() {
        return None;
    }

    let message = format!(
        "`{name}` has no `replication.{policy}`, so `{}` would replace its policy",
        path.trim()
    );
    Some(Problem::new(message).help("to replace it, set the whole policy: replication={ … }"))
}

/// A note on each tier of caches that a setting adds to a system. The setting may be meant for
/// another system only.
fn added_cache_notes(setting: &Setting, system: &Document, name: &str) -> Vec<String> {
    let mut notes = Vec::new();
    for changed in preview_cases(setting, system).into_iter().flatten() {
        for namespace in quoted_keys(system, "namespace") {
            for tier in ["edge", "upper"] {
                let path = format!("namespace.{namespace}.cache.{tier}");
                if system.table(&path).is_none() && changed.table(&path).is_some() {
                    notes.push(format!(
                        "`{name}` has no {tier} cache; {} adds one, whose cost is not included",
                        setting.origin
                    ));
                }
            }
        }
    }
    notes
}

/// The system with each value of a setting. Errors are reported when the setting is really applied.
fn preview_cases(setting: &Setting, system: &Document) -> Option<impl Iterator<Item = Document>> {
    let mut preview = system.clone();
    // What the scenario's own sweep changes is not due to the setting.
    preview.take(SWEEP);
    apply_settings_with(&mut preview, slice::from_ref(setting), MissingKey::Skip).ok()?;

    let sweep = match preview.take(SWEEP) {
        Some(table) => Sweep::read(&table, read_limits(&preview).ok()?.cases).ok()?,
        None => Sweep::single_point(),
    };
    let points = sweep.points.into_iter();
    Some(points.filter_map(move |point| point.apply_to(&preview).ok()))
}

fn is_rate_of_client(path: &str) -> bool {
    let is_rate = |key| key == "arrivals" || TOTAL_RATE_KEYS.contains(&key);
    path.starts_with("client.") && path.split('.').skip(2).any(is_rate)
}

/// A note on how to scale the costs, if a setting changes the arrival rate of a client. Users often
/// lower the rate only to shorten the run, and still want the costs of the original load.
fn changed_load_note(settings: &[Setting], document: &Document) -> Option<String> {
    let settings: Vec<Setting> = settings
        .iter()
        .filter(|setting| setting.kind == SettingKind::Value)
        .flat_map(|setting| setting.with_full_paths(document))
        .collect();
    let path = settings
        .iter()
        .filter_map(|setting| setting.assignment.split_once('='))
        .map(|(path, _)| path.trim())
        .find(|path| is_rate_of_client(path))?;

    Some(format!(
        "costs are those of the load after `--set {path}=…`; for the original load, multiply those \
         of requests and traffic by the same factor, but not those of storage, replicas and base. \
         Hits and stale reads depend on the load, too"
    ))
}
