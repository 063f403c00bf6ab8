//! One workload on several systems: `[compare] systems = […]`. The scenario defines clients, keys,
//! locations, network and faults. Each system defines replicas, replication, caches, service times,
//! limits and prices.

use serde::Deserialize;

use crate::load::system_parts::{LEGS, namespace_has, only_system};
use crate::load::variants::{Draft, VARIANTS, side_by_side};
use crate::load::workloads::{SYSTEM_KEYS, paths};
use crate::load::{Scenario, apply, failure, keys_not_merged, read_base, with_help};
use crate::text::{Diagnostic, Diagnostics, Document, Failure, Files, Node, Value, check_name};
use edgelag_core::base::Spanned;
use edgelag_core::model::replication::CustomPolicies;

/// The table that lists the systems.
pub(crate) const COMPARE: &str = "compare";

/// The systems to compare.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CompareSpec {
    /// Presets or scenario files.
    systems: Spanned<Vec<Spanned<String>>>,
}

/// Loads the scenario once for each system in its table `compare`.
pub(crate) fn load_on_systems(
    document: &Document,
    settings: &[&(String, String)],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, Failure> {
    let title = document
        .get("title")
        .and_then(Node::as_str)
        .unwrap_or_default()
        .to_owned();
    let mut notes = Vec::new();
    let scenario = side_by_side(drafts(document, settings, files, &mut notes)?, policies)?;
    notes.extend(scenario.notes);
    Ok(Scenario {
        title,
        question: document.question(),
        notes,
        ..scenario
    })
}

/// The scenario on each system in its table `compare`. Adds notes on what is left out.
pub(crate) fn drafts<'f>(
    document: &Document,
    settings: &[&(String, String)],
    files: &'f Files<'f>,
    notes: &mut Vec<String>,
) -> Result<Vec<Draft<'f>>, Failure> {
    let mut workload = document.clone();
    let compare = workload
        .take(COMPARE)
        .expect("only called for scenarios with this table");
    let to_failure = |diagnostics: Diagnostics| failure(document, diagnostics);
    if let Some(variants) = document.get(VARIANTS) {
        let problem = Diagnostic::new(
            "`variant` and `compare` cannot be combined",
            variants.span.clone(),
            "",
        );
        return Err(to_failure(problem.with_help("remove one of them").into()));
    }
    let CompareSpec { systems } = compare.deserialize().map_err(to_failure)?;
    if systems.get_ref().len() < 2 {
        let problem = Diagnostic::new(
            "a comparison needs at least two systems",
            systems.span(),
            "",
        );
        return Err(to_failure(
            problem
                .with_help("list them: systems = [\"workers-kv\", \"etcd\"]")
                .into(),
        ));
    }
    notes.extend(remove_system(&mut workload));
    let mut drafts: Vec<Draft> = Vec::new();
    for (system, name) in systems
        .get_ref()
        .iter()
        .zip(system_names(systems.get_ref()))
    {
        let is_repeated = drafts.iter().any(|draft| draft.name == name);
        let problem = check_name(&name)
            .err()
            .map(|problem| problem.message)
            .or_else(|| is_repeated.then(|| format!("`{name}` is listed twice")));
        if let Some(problem) = problem {
            return Err(to_failure(
                Diagnostic::new(problem, system.span(), "").into(),
            ));
        }
        let mut document = on_system(&workload, system, &name, files, notes)?;
        if let Some(problem) = settings
            .iter()
            .find_map(|(_, setting)| other_policy(&document, setting, &name))
        {
            let help = "to replace it, set the whole policy: replication={ … }";
            return Err(to_failure(
                Diagnostic::at(problem, system.span(), help).into(),
            ));
        }
        apply(&mut document, settings.to_vec())?;
        drafts.push(Draft {
            name,
            document,
            files,
        });
    }
    if drafts
        .iter()
        .any(|draft| namespace_has(&draft.document, "price"))
    {
        notes.extend(changed_load_note(settings));
    }
    Ok(drafts)
}

/// How to scale the costs of a load that is changed, usually to save time.
fn changed_load_note(settings: &[&(String, String)]) -> Option<String> {
    let mut paths = settings
        .iter()
        .filter_map(|(_, setting)| Some(setting.split_once('=')?.0.trim()));
    let path = paths.find(|path| path.starts_with("client.") && path.contains(".arrivals"))?;
    Some(format!(
        "costs are those of the load after `--set {path}=…`; for the original load, multiply those of requests and traffic \
         by the same factor, but not those of storage, replicas and base. Hits and stale reads depend on the load, too"
    ))
}

/// The problem of a setting for an option of another replication policy than the system has. It
/// would replace the policy.
fn other_policy(document: &Document, setting: &str, name: &str) -> Option<String> {
    let (path, _) = setting.split_once('=')?;
    let (namespace, option) = path.split_once(".replication.")?;
    let (wanted, _) = option.split_once('.')?;
    let own = document
        .get(&format!("{namespace}.replication"))?
        .as_table()?;
    let is_other = own.get(wanted).is_none() && own.into_iter().next().is_some();
    is_other.then(|| {
        format!(
            "`{name}` has no `replication.{wanted}`, so `{}` would replace its policy",
            path.trim()
        )
    })
}

/// The names of systems: of their presets, or of their files without extension. Files of the same
/// name also have the folders by which they differ.
fn system_names(systems: &[Spanned<String>]) -> Vec<String> {
    let paths: Vec<Vec<&str>> = systems
        .iter()
        .map(|system| path_parts(system.get_ref()))
        .collect();
    let is_unique = |end: &&[&str]| paths.iter().filter(|path| path.ends_with(end)).count() == 1;
    let name = |path: &Vec<&str>| {
        let mut ends = (0..path.len()).rev().map(|start| &path[start..]);
        ends.find(is_unique).unwrap_or(path).join("/")
    };
    paths.iter().map(name).collect()
}

/// The folders and the name of a system. A name cannot contain `..`.
fn path_parts(system: &str) -> Vec<&str> {
    let path = system.trim_start_matches("preset:");
    let parts = path
        .strip_suffix(".toml")
        .unwrap_or(path)
        .split('/')
        .filter(|part| !matches!(*part, "" | "."));
    parts
        .map(|part| if part == ".." { "…" } else { part })
        .collect()
}

/// Removes the system from a scenario, so that only its workload remains. Returns a note on what
/// was removed.
fn remove_system(document: &mut Document) -> Option<String> {
    let common = ["site", LEGS].map(str::to_owned).into_iter();
    let all = common.chain(paths(document, "namespace", &SYSTEM_KEYS));
    let removed: Vec<String> = all
        .filter(|path| document.take(path).is_some())
        .map(|path| format!("`{path}`"))
        .collect();
    (!removed.is_empty()).then(|| {
        format!(
            "each system replaces {} of the scenario",
            removed.join(", ")
        )
    })
}

/// The workload, stored in a system.
fn on_system(
    workload: &Document,
    system: &Spanned<String>,
    name: &str,
    files: &Files,
    notes: &mut Vec<String>,
) -> Result<Document, Failure> {
    let reference = system.get_ref();
    let is_preset = !reference.ends_with(".toml") && !reference.starts_with("preset:");
    let path = if is_preset {
        format!("preset:{reference}")
    } else {
        reference.clone()
    };
    let path = Node {
        span: system.span(),
        value: Value::String(path),
    };
    let base = read_base(
        &path,
        workload,
        files,
        &mut vec![format!("{COMPARE}.systems")],
    );
    let base = base.map_err(|error| {
        if is_preset {
            let help = "to use a scenario file, add its extension .toml";
            Failure {
                diagnostics: with_help(error.diagnostics, help),
                ..error
            }
        } else {
            error
        }
    })?;
    Ok(Document::layer(
        only_system(base, name, workload, notes)?,
        workload.clone(),
        &keys_not_merged(),
    ))
}
