//! Resolves the variants of a comparison, wherever they come from: the table `variant`, a list of
//! systems, or several scenario files.

use std::collections::BTreeMap;

use indexmap::IndexSet;

use edgelag_base::{Spanned, Time};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;

use super::content::FileHashes;
use super::goal_keys::check_same_objective;
use super::own_namespaces::example_client_notes;
use super::settings::{Setting, apply_settings};
use super::sweep::combinations::paths_of_chosen_replicas;
use super::system_values::values_of_case;
use super::{
    COMPARE, ContentHash, SWEEP, Scenario, VARIANTS, Variant, check_operations, complete_errors,
    finish_cases, position_of_largest,
};
use crate::check::size_limits::check_counts;
use crate::check::warnings::flows::flow_warnings;
use crate::check::warnings::workload::omitted_writes;
use crate::resolve::{CommonInputs, resolve};
use crate::sampling::advice::size_warning;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Files, LoadError, Table};

/// The advice for scenarios that cannot be compared as they are.
pub(super) const COMPARE_ON_HELP: &str =
    "to compare systems under one workload: edgelag run SCENARIO --on SYSTEM,SYSTEM";

/// A variant as a complete document, not yet deserialized.
pub(super) struct VariantDraft<'a> {
    pub(super) name: String,
    pub(super) document: Document,
    /// Opens files relative to the variant's scenario.
    pub(super) files: &'a Files<'a>,
}

/// Adds a line to each error that names the variant.
pub(super) fn add_variant_help(errors: Diagnostics, name: &str) -> Diagnostics {
    errors.with_help(&format!("this error is in the variant `{name}`"))
}

/// Resolves the drafts into one scenario with a case for each draft. All cases use the seed, the
/// number of trials and the limits of the first draft. `drafts` must not be empty.
pub(super) fn resolve_variants(
    drafts: Vec<VariantDraft>,
    policies: &CustomPolicies,
) -> Result<Scenario, LoadError> {
    let mut variants = Vec::new();
    for draft in drafts {
        variants.push(ParsedVariant::parse(draft)?);
    }

    // These notes need the variants' own values, which resolving overwrites.
    let mut notes = Vec::new();
    notes.extend(overridden_key_note(&variants, "seed", ParsedVariant::seed));
    notes.extend(overridden_key_note(&variants, "trials", |variant| {
        u64::from(variant.trials())
    }));

    let (mut cases, content) = resolve_cases(&mut variants, policies)?;
    notes.extend(different_times_note(&cases));
    notes.extend(uncompared_namespaces_note(&cases));
    notes.extend(example_client_notes(&variants[0].document));

    let mut warnings = IndexSet::new();
    for (variant, case) in variants.iter().zip(&cases) {
        warnings.extend(omitted_writes(&variant.file, case));
        warnings.extend(flow_warnings(&variant.file, case));
    }

    let first = &variants[0];
    let limits = first.file.limits;
    finish_cases(&mut cases);
    let largest = position_of_largest(&cases);
    let ParsedVariant { file, document, .. } = &variants[largest];
    check_operations(&cases, limits.operations, document)
        .map_err(|error| document.failure(error))?;
    warnings.extend(size_warning(&cases[largest], file, document));

    let title = shared_value(variants.iter().map(|variant| variant.file.title.clone()));
    let question = shared_value(variants.iter().map(|variant| variant.document.question()));
    let documents = variants.iter().map(|variant| &variant.document);
    Ok(Scenario {
        title: title.unwrap_or_default(),
        question: question.flatten().unwrap_or_default(),
        cases,
        system_values: documents.map(values_of_case).collect(),
        assumed_earlier: BTreeMap::new(),
        axes: Vec::new(),
        variants: variants.iter().map(ParsedVariant::to_variant).collect(),
        merged_toml: String::new(),
        content,
        play: Vec::new(),
        notes,
        setting_warnings: warnings.into_iter().collect(),
        max_memory: limits.memory,
        max_operations: limits.operations,
    })
}

/// The value that all items have; `None` if they differ.
fn shared_value<T: PartialEq>(mut values: impl Iterator<Item = T>) -> Option<T> {
    let first = values.next()?;
    if values.any(|value| value != first) {
        return None;
    }
    Some(first)
}

/// The case of each variant, and a hash of everything that they depend on.
fn resolve_cases(
    variants: &mut [ParsedVariant],
    policies: &CustomPolicies,
) -> Result<(Vec<Case>, ContentHash), LoadError> {
    let first = &variants[0];
    let seed = first.seed();
    let trials = first.trials();

    let mut cases: Vec<Case> = Vec::new();
    let mut hashes = Vec::new();
    // `common` caches files by their relative name. For a variant in another folder, the same name
    // may mean another file, so that variant needs a new cache.
    for neighbours in variants.chunk_by_mut(|a, b| std::ptr::addr_eq(a.files, b.files)) {
        let file_hashes = FileHashes::new(neighbours[0].files);
        let open = |name: &str| file_hashes.open(name);
        let mut common = CommonInputs::new(&open, policies);

        for variant in neighbours {
            variant.set_seed_and_trials(seed, trials)?;

            let document = &variant.document;
            let case =
                resolve(&variant.file, document, &variant.name, &mut common).map_err(|errors| {
                    let errors = complete_errors(errors, document);
                    document.failure(add_variant_help(errors, &variant.name))
                })?;
            if let Some(first_case) = cases.first() {
                check_comparable(first_case, &case, document)
                    .and_then(|()| check_same_objective(&case, first_case, document))
                    .map_err(|error| document.failure(error))?;
            }
            hashes.push(file_hashes.content_hash(&document.to_toml(), std::slice::from_ref(&case)));
            cases.push(case);
        }
    }
    Ok((cases, ContentHash::of_all(&hashes)))
}

/// A draft together with its deserialized content.
struct ParsedVariant<'a> {
    name: String,
    document: Document,
    files: &'a Files<'a>,
    /// The deserialized document.
    file: ScenarioFile,
}

impl<'a> ParsedVariant<'a> {
    fn parse(draft: VariantDraft<'a>) -> Result<Self, LoadError> {
        let VariantDraft {
            name,
            mut document,
            files,
        } = draft;

        check_single_case(&document, &name).map_err(|error| document.failure(error))?;
        // `--set sweep={}` leaves an empty table.
        document.take(SWEEP);

        let file = deserialize(&document)
            .map_err(|errors| document.failure(add_variant_help(errors, &name)))?;
        Ok(ParsedVariant {
            name,
            document,
            files,
            file,
        })
    }

    fn seed(&self) -> u64 {
        self.file.seed
    }

    fn trials(&self) -> u32 {
        *self.file.trials.get_ref()
    }

    /// Overrides the seed and the number of trials. The document is changed, too, so that running
    /// the text of the variant reproduces its results.
    fn set_seed_and_trials(&mut self, seed: u64, trials: u32) -> Result<(), LoadError> {
        const ORIGIN: &str = "the first variant";

        if self.seed() == seed && self.trials() == trials {
            return Ok(());
        }
        self.file.seed = seed;
        self.file.trials = Spanned::new(self.file.trials.span(), trials);

        let settings = [
            Setting::new(ORIGIN, format!("seed={seed}")),
            Setting::new(ORIGIN, format!("trials={trials}")),
        ];
        apply_settings(&mut self.document, &settings)?;
        Ok(())
    }

    fn to_variant(&self) -> Variant {
        Variant {
            name: self.name.clone(),
            merged_toml: self.document.to_toml(),
        }
    }
}

/// Checks the size of a document, and deserializes it.
fn deserialize(document: &Document) -> Result<ScenarioFile, Diagnostics> {
    check_counts(document)?;
    document
        .deserialize()
        .map_err(|errors| complete_errors(errors, document))
}

/// Checks that the document of a variant has exactly one case.
fn check_single_case(document: &Document, name: &str) -> Result<(), Diagnostic> {
    const TABLES_WITH_HELP: [(&str, &str); 3] = [
        (
            SWEEP,
            "remove the sweep with --set sweep={}, and name its values with --vary KEY=A,B",
        ),
        (
            VARIANTS,
            "compare the variants of one scenario, or several scenarios without variants",
        ),
        (
            COMPARE,
            "compare the systems that one scenario lists, or several scenarios without such a list",
        ),
    ];

    for (key, help) in TABLES_WITH_HELP {
        if let Some(node) = document.get(key)
            && !node.as_table().is_some_and(Table::is_empty)
        {
            let message =
                format!("`{name}` cannot be one side of a comparison: it has a `{key}` table");
            return Err(Diagnostic::new_with_help(message, node.place.clone(), help));
        }
    }

    if let Some(path) = paths_of_chosen_replicas(document).first() {
        let message = format!("`{name}` cannot be one side of a comparison: it chooses replicas");
        let help = "list the replicas, or run it without variants";
        return Err(Diagnostic::new_with_help(
            message,
            document.place_of(path),
            help,
        ));
    }
    Ok(())
}

/// Checks that `case` has a namespace in common with the `first` case; otherwise nothing can be
/// compared. The error points into `document`, from which `case` was resolved.
fn check_comparable(first: &Case, case: &Case, document: &Document) -> Result<(), Diagnostic> {
    let first_names = namespace_names(first);
    let names = namespace_names(case);
    if names.iter().any(|name| first_names.contains(name)) {
        return Ok(());
    }

    let message = format!(
        "`{}` and `{}` have no namespace name in common",
        first.label, case.label
    );
    let help = format!(
        "only namespaces with the same name are compared: `{}` has {}, `{}` has {}",
        first.label,
        first_names.join(", "),
        case.label,
        names.join(", "),
    );
    Err(
        Diagnostic::new_with_help(message, document.place_of("namespace"), help)
            .with_help(COMPARE_ON_HELP),
    )
}

fn namespace_names(case: &Case) -> Vec<&str> {
    case.namespaces
        .iter()
        .map(|namespace| namespace.name.as_str())
        .collect()
}

/// A note that all variants use the first variant's value of `key`, if their own values differ.
fn overridden_key_note<'a>(
    variants: &[ParsedVariant<'a>],
    key: &str,
    value_of: fn(&ParsedVariant<'a>) -> u64,
) -> Option<String> {
    let (first, others) = variants.split_first()?;
    let used = value_of(first);

    let mut overridden = Vec::new();
    for variant in others {
        let value = value_of(variant);
        if value != used {
            overridden.push(format!("`{}` has {value}", variant.name));
        }
    }

    if overridden.is_empty() {
        return None;
    }
    Some(format!(
        "all variants run with `{key}` = {used}, the value of `{}`; {}",
        first.name,
        overridden.join(", ")
    ))
}

/// A note that the variants are measured over different times, if they are.
fn different_times_note(cases: &[Case]) -> Option<String> {
    let first = cases.first()?;
    let has_same_times = |case: &Case| case.warmup == first.warmup && case.horizon == first.horizon;
    if cases.iter().all(has_same_times) {
        return None;
    }

    let mut intervals = Vec::new();
    for case in cases {
        let start = case.warmup.since(Time::ZERO).as_secs_f64();
        let end = case.horizon.since(Time::ZERO).as_secs_f64();
        intervals.push(format!("`{}` from {start} s to {end} s", case.label));
    }
    Some(format!(
        "the variants are measured over different times: {}",
        intervals.join(", ")
    ))
}

/// A note on namespaces that only one side of a comparison has.
fn uncompared_namespaces_note(cases: &[Case]) -> Option<String> {
    let (first, others) = cases.split_first()?;

    let mut uncompared = Vec::new();
    for case in cases {
        // Each variant is compared with the first one only.
        let counterparts = if case.label == first.label {
            others
        } else {
            std::slice::from_ref(first)
        };
        let compared: Vec<&str> = counterparts.iter().flat_map(namespace_names).collect();

        for name in namespace_names(case) {
            if !compared.contains(&name) {
                uncompared.push(format!("`{name}` of `{}`", case.label));
            }
        }
    }

    if uncompared.is_empty() {
        return None;
    }
    Some(format!(
        "not compared, because the other variant has no namespace of that name: {}",
        uncompared.join(", ")
    ))
}
