//! The table `variant`: each of its entries edits the scenario into one side of a comparison.

use std::collections::BTreeMap;

use edgelag_model::replication::CustomPolicies;

use super::base::{Chain, merge_into_base, read_base};
use super::choices::{CHOICES, keys_not_merged};
use super::comparison::{VariantDraft, add_variant_help, resolve_variants};
use super::misspelt_tables::TableNames;
use super::settings::{Setting, SettingKind};
use super::system_parts::extract_system;
use super::systems::clients_with_sessions;
use super::traffic_forms::{remove_replaced_traffic, remove_traffic_replaced_by};
use super::varied_variants::{apply_fixed_settings, vary_variants};
use super::workloads::{SYSTEM_KEYS, namespace_paths};
use super::{Scenario, VARIANTS, read_limits};
use crate::check::size_limits::check_total_size;
use crate::text::{
    Diagnostic, Diagnostics, Document, Entry, Files, LoadError, Node, SimilarNames, SourceRange,
    Table, check_name,
};

/// Keys that cannot differ between variants.
const SHARED_KEYS: [&str; 4] = ["seed", "trials", "title", "limits"];

const EXAMPLE: &str = "write the edits of a variant as dotted keys: \
                       [variant.NAME] \"namespace.kv.cache.edge.ttl\" = \"30s\"";

/// Loads a scenario that has the table `variant`.
pub(super) fn load_variants(
    document: &Document,
    settings: &[Setting],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, LoadError> {
    let mut warnings = Vec::new();
    let mut notes = Vec::new();
    let drafts = draft_each_variant(document, settings, files, &mut warnings, &mut notes)?;
    warnings.extend(equal_variant_warnings(&drafts));

    let mut scenario = resolve_variants(drafts, policies)?;
    scenario.copy_title_and_question(document);
    scenario.notes.extend(notes);
    // A varied variant has no entry of its own in the table `variant`.
    if settings
        .iter()
        .all(|setting| setting.kind != SettingKind::Values)
    {
        scenario.merged_toml = document.to_toml();
    }
    scenario.setting_warnings.extend(warnings);
    Ok(scenario)
}

/// Builds the document of each variant in three steps. If the variant has the key `extends`, the
/// scenario is first layered over the system that this key names. Then the edits of the variant are
/// applied, and finally the settings.
pub(super) fn draft_each_variant<'f>(
    document: &Document,
    settings: &[Setting],
    files: &'f Files<'f>,
    warnings: &mut Vec<String>,
    notes: &mut Vec<String>,
) -> Result<Vec<VariantDraft<'f>>, LoadError> {
    let mut scenario = document.clone();
    let variants = scenario
        .take(VARIANTS)
        .expect("only called for scenarios with variants");
    let variants =
        validate_variants(&variants, &scenario).map_err(|errors| document.failure(errors))?;

    let mut drafts = Vec::new();
    for variant in variants {
        let document = apply_variant(&scenario, variant, files, warnings)?;
        drafts.push(VariantDraft {
            name: variant.key.clone(),
            document,
            files,
        });
    }

    apply_fixed_settings(&mut drafts, settings, notes)?;
    vary_variants(drafts, settings, notes)
}

/// Checks the number of variants, their names and the form of their edits. Returns `node`, the
/// value of the key `variant`, as a table.
fn validate_variants<'a>(node: &'a Node, scenario: &Document) -> Result<&'a Table, Diagnostics> {
    let place = &node.place;
    let Some(variants) = node.as_table() else {
        let message = "`variant` must be a table of tables";
        return Err(Diagnostic::new_with_help(message, place.clone(), EXAMPLE).into());
    };

    let count = variants.len();
    let max_cases = read_limits(scenario)?.cases;
    if count as u64 > max_cases {
        let message = format!("the scenario has {count} variants; the limit is {max_cases} cases");
        let help = "remove some, or raise the limit: [limits] cases = …";
        return Err(Diagnostic::new_with_help(message, place.clone(), help).into());
    }

    let mut errors = Vec::new();
    if count < 2 {
        errors.push(too_few_variants_error(variants, place));
    }
    let mut names = SimilarNames::default();
    for variant in variants {
        check_variant_name(variant, &mut names, &mut errors);
        check_edits(variant, &mut errors);
    }
    Diagnostics::check(errors)?;

    check_total_size(scenario, count, max_cases, place)?;
    Ok(variants)
}

fn too_few_variants_error(variants: &Table, place: &SourceRange) -> Diagnostic {
    let Some(only) = variants.iter().next() else {
        return Diagnostic::new_with_help("the table `variant` is empty", place.clone(), EXAMPLE);
    };

    let name = &only.key;
    let message = format!("`{name}` is the only variant; a comparison needs at least two");
    let help = "add an empty variant for the unchanged scenario: [variant.baseline]";
    Diagnostic::new_with_help(message, only.key_place.clone(), help)
}

fn check_variant_name<'a>(
    variant: &'a Entry,
    earlier_names: &mut SimilarNames<'a>,
    errors: &mut Vec<Diagnostic>,
) {
    if let Err(problem) = check_name(&variant.key) {
        errors.push(Diagnostic::from_problem(problem, variant.key_place.clone()));
    }
    if let Some(similar) = earlier_names.add(&variant.key) {
        let message = format!(
            "the name of this variant differs from `{similar}` only in upper and lower case"
        );
        errors.push(Diagnostic::unlabelled(message, variant.key_place.clone()));
    }
}

fn check_edits(variant: &Entry, errors: &mut Vec<Diagnostic>) {
    let Some(edits) = variant.node.as_table() else {
        let message = format!("the variant `{}` must be a table of edits", variant.key);
        errors.push(Diagnostic::new_with_help(
            message,
            variant.node.place.clone(),
            EXAMPLE,
        ));
        return;
    };

    for edit in edits {
        if SHARED_KEYS.contains(&edit.key.as_str()) {
            let message = format!("`{}` cannot differ between variants", edit.key);
            let help = "set it at the top level of the scenario";
            errors.push(Diagnostic::new_with_help(
                message,
                edit.key_place.clone(),
                help,
            ));
        }
    }
}

/// Returns a copy of the scenario with the system and the edits of one variant.
fn apply_variant(
    scenario: &Document,
    variant: &Entry,
    files: &Files,
    warnings: &mut Vec<String>,
) -> Result<Document, LoadError> {
    let name = &variant.key;
    let mut edits = variant.node.as_table().cloned().unwrap_or_default();
    let mut document = scenario.clone();

    if let Some(extends) = edits.take("extends") {
        let chain = Chain::starting_at_key(format!("{VARIANTS}.{name}"));
        let base = read_base(&extends, scenario, files, chain)?;
        let session_clients = clients_with_sessions(scenario, &[]);
        let system = extract_system(base, name, scenario, &session_clients, warnings)?;
        warnings.extend(overridden_system_warning(name, &extends, scenario, &system));
        document = merge_into_base(system, document);
    }

    apply_edits(&mut document, &edits)
        .map_err(|errors| document.failure(add_variant_help(errors, name)))?;
    Ok(document)
}

/// Applies the edits of a variant. Edits with a plain key are merged into the document first. Then
/// each edit with a quoted path as its key, such as `"namespace.kv.replicas"`, replaces the value
/// at that path.
fn apply_edits(document: &mut Document, edits: &Table) -> Result<(), Diagnostics> {
    let mut merged_edits = edits.clone();
    merged_edits.retain(|key| !is_path(key));
    if let Some(clients) = merged_edits.get("client") {
        remove_replaced_traffic(document, clients);
    }
    document.layer_table(merged_edits, &keys_not_merged());

    let names_before = TableNames::of(document);
    for edit in edits.iter().filter(|edit| is_path(&edit.key)) {
        document.set_value(&edit.key, &edit.key_place, edit.node.clone(), CHOICES)?;
        remove_traffic_replaced_by(document, &edit.key);
    }
    names_before.check_created_tables(document)
}

fn is_path(key: &str) -> bool {
    key.contains('.')
}

/// Warns if the scenario overrides parts of the system that the variant `name` extends. The
/// scenario is layered over that system, so its own replication, caches or prices win, which the
/// user may not expect.
fn overridden_system_warning(
    name: &str,
    extends: &Node,
    scenario: &Document,
    system: &Document,
) -> Option<String> {
    // Overriding `replicas` is usually intended, so it gets no warning.
    let mut keys = SYSTEM_KEYS.to_vec();
    keys.retain(|&key| key != "replicas");

    let mut kept = Vec::new();
    for path in namespace_paths(scenario, &keys) {
        if let Some(of_scenario) = scenario.get(&path)
            && let Some(of_system) = system.get(&path)
            && of_scenario.to_inline() != of_system.to_inline()
        {
            kept.push(format!("`{path}`"));
        }
    }

    if kept.is_empty() {
        return None;
    }
    Some(format!(
        "the variant `{name}` keeps {} of the scenario instead of that of {}; to compare systems \
         under one workload, use `edgelag run SCENARIO --on SYSTEM,…`",
        kept.join(", "),
        extends.as_str().unwrap_or_default()
    ))
}

/// Warnings about variants that do not differ.
fn equal_variant_warnings(drafts: &[VariantDraft]) -> Vec<String> {
    let mut first_with_text: BTreeMap<String, &str> = BTreeMap::new();
    let mut warnings = Vec::new();
    for VariantDraft { name, document, .. } in drafts {
        let first = *first_with_text.entry(document.to_toml()).or_insert(name);
        if first != name {
            warnings.push(format!("the variants `{first}` and `{name}` are equal"));
        }
    }
    warnings
}
