//! Loads a scenario: layers it over what it extends, applies settings, and resolves its cases.
//!
//! Sweeps, variants and settings all edit the document. Each case is then deserialized and resolved
//! from its own copy, so it is checked like a scenario that was written by hand.

mod base;
mod choices;
mod comparison;
mod content;
mod equal_workloads;
mod goal_keys;
mod misspelt_tables;
mod own_namespaces;
mod play;
mod provenance;
mod quantity;
mod regions;
mod settings;
mod short_keys;
mod single_case;
mod step_errors;
mod sweep;
mod system_parts;
mod system_values;
mod systems;
mod topics;
mod traffic_forms;
mod variants;
mod varied_variants;
mod vary;
mod warnings;
mod weight_errors;
mod workloads;

use std::collections::BTreeMap;

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_base::Bytes;
use edgelag_base::limits::{COUNTED_IN_CASE, COUNTED_IN_TRIAL};
use edgelag_model::case::{Case, SweepAxis};
use edgelag_model::replication::CustomPolicies;

use crate::check::size_limits::{check_counts, check_total_size};
use crate::check::warnings::flows::flow_warnings;
use crate::check::warnings::percentiles::unsure_percentiles;
use crate::check::warnings::workload::omitted_writes;
use crate::resolve::unknown_names::with_unknown_names;
use crate::resolve::{CommonInputs, resolve, traces};
use crate::sampling::advice::{explain_size, size_warning};
use crate::spec::file::{LimitsSpec, ScenarioFile};
use crate::text::{Diagnostic, Diagnostics, Document, Files, LoadError};
use base::parse_with_bases;
use comparison::VariantDraft;
use content::FileHashes;
use settings::apply_settings;
use step_errors::clarify_step_errors;
use sweep::{Sweep, SweepPoint, combinations};
use system_values::{assumed_among, values_of_case};
use weight_errors::clarify_weight_errors;

pub use base::is_scenario_file;
pub use content::ContentHash;
pub use play::PlaySetting;
pub use provenance::merged_toml_with_sources;
pub use settings::Setting;
pub use single_case::SingleCase;
pub use system_values::{AssumedValues, SystemValue, values_of_preset};
pub use topics::Topic;

// The top-level tables that this module reads and removes. `ScenarioFile` does not know them.
const COMPARE: &str = "compare";
const PLAY: &str = "play";
const SWEEP: &str = "sweep";
const VARIANTS: &str = "variant";

/// A loaded scenario.
#[derive(Debug)]
pub struct Scenario {
    /// Its title, in one line; may be empty.
    pub title: String,
    /// Its question, in one line, from the comment at the top of the text; may be empty.
    pub question: String,
    /// Its cases: the points of a sweep in order, the variants, or the whole scenario.
    pub cases: Vec<Case>,
    /// The values of the system of each case; none for a case that builds on no preset.
    pub system_values: Vec<Vec<SystemValue>>,
    /// What the presets assumed from which the text was merged, if it is that of an earlier run:
    /// the [`Scenario::assumed_values`] of that run.
    pub assumed_earlier: BTreeMap<String, AssumedValues>,
    /// The swept keys, the fastest-varying one last; empty without a sweep.
    pub axes: Vec<SweepAxis>,
    /// The variants, in the order of `cases`; empty if nothing is compared.
    pub variants: Vec<Variant>,
    /// The scenario as one TOML text, after its bases and settings have been merged into it. Empty
    /// if systems or scenario files are compared, or if variants are varied; each [`Variant`] then has the only complete text.
    pub merged_toml: String,
    /// A hash of everything that the results depend on.
    pub content: ContentHash,
    /// The settings that the playground shows first.
    pub play: Vec<PlaySetting>,
    /// Notes on how the cases were put together, to show before they run.
    pub notes: Vec<String>,
    /// Warnings about settings, and about how the variants were put together.
    setting_warnings: Vec<String>,
    /// Maximum memory of the run.
    pub max_memory: Bytes,
    /// The most operations that the run may simulate.
    pub max_operations: u64,
}

impl Scenario {
    /// What presets assume, which a merged text no longer shows: by the name of each variant or,
    /// without variants, under the empty name.
    pub fn assumed_values(&self) -> BTreeMap<String, AssumedValues> {
        let mut all = self.assumed_earlier.clone();
        for (index, values) in self.system_values.iter().enumerate() {
            let of_text = all.entry(self.variant_name(index).to_owned()).or_default();
            of_text.extend(assumed_among(values));
        }
        all.retain(|_, assumed| !assumed.is_empty());
        all
    }

    /// The name of the variant that is the case at this index; empty without variants.
    fn variant_name(&self, index: usize) -> &str {
        self.variants.get(index).map_or("", |variant| &variant.name)
    }

    /// Replaces the title and the question. A comparison takes them from the document that defines
    /// it, not from its variants.
    fn copy_title_and_question(&mut self, document: &Document) {
        let title = document.get("title").and_then(|title| title.as_str());
        title.unwrap_or_default().clone_into(&mut self.title);
        self.question = document.question().unwrap_or_default();
    }
}

/// One variant of a comparison, as a scenario of its own.
#[derive(Clone, Debug)]
pub struct Variant {
    /// The key in the table `variant`, or the name of the compared system or scenario file.
    pub name: String,
    /// The variant as one TOML text. It has the seed and the number of trials that the whole
    /// comparison uses.
    pub merged_toml: String,
}

/// Loads the scenario text called `name`, and applies the settings in their order. If the scenario
/// has variants, they are its cases.
///
/// # Errors
/// All errors that can be found, with the source lines that they refer to.
pub fn load(
    name: &str,
    bytes: &[u8],
    settings: &[Setting],
    files: &Files,
) -> Result<Scenario, LoadError> {
    load_with_policies(name, bytes, settings, files, &CustomPolicies::new())
}

/// As [`load`], for a scenario that may name custom policies.
///
/// # Errors
/// As for [`load`].
pub fn load_with_policies(
    name: &str,
    bytes: &[u8],
    settings: &[Setting],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, LoadError> {
    let mut document = parse_with_bases(name, bytes, files)?;
    let settings = settings::apply_comparison_settings(&mut document, settings)?;
    let play = play::take_play_settings(&mut document)?;

    let mut notes = Vec::new();
    if let Some(on_system) = systems::on_only_system(&document, &settings, files, &mut notes)? {
        document = on_system;
    }

    let mut scenario = if document.get(COMPARE).is_some() {
        systems::load_on_systems(&document, &settings, files, policies)?
    } else if document.get(VARIANTS).is_some() {
        variants::load_variants(&document, &settings, files, policies)?
    } else {
        notes.extend(apply_settings(&mut document, &settings)?.notes);
        let sweep_warnings = settings::ignored_setting_warnings(&document, &settings);
        let mut scenario = load_sweep(&mut document, files, policies)
            .map_err(|errors| document.failure(errors))?;
        scenario.setting_warnings.extend(sweep_warnings);
        scenario.notes.extend(notes);
        scenario
    };

    scenario.play = play;
    let percentile_warnings = unsure_percentiles(document.root(), "");
    scenario.setting_warnings.extend(percentile_warnings);
    Ok(scenario)
}

/// The text of a scenario, not yet parsed.
#[derive(Clone, Copy)]
pub struct SourceText<'a> {
    /// The name under which its results are shown.
    pub name: &'a str,
    /// Its path, as the user wrote it.
    pub path: &'a str,
    /// The content of the file, which should be UTF-8.
    pub bytes: &'a [u8],
    /// Opens files by their path relative to the scenario.
    pub files: &'a Files<'a>,
}

/// Whether compared scenarios may have different workloads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Workloads {
    /// Different clients, keys, locations, networks or faults are an error.
    Equal,
    /// The workloads may differ in any way.
    Any,
}

/// Loads several scenarios as the variants of one comparison. The settings apply to each of them.
///
/// # Errors
/// As for [`load`], and scenarios that cannot be compared.
pub fn load_side_by_side(
    texts: &[SourceText],
    settings: &[Setting],
    allowed: Workloads,
) -> Result<Scenario, LoadError> {
    let mut drafts = Vec::new();
    for text in texts {
        let mut document = parse_with_bases(text.path, text.bytes, text.files)?;
        // A comparison has no sliders, so the table `play` is only checked and removed.
        play::take_play_settings(&mut document)?;
        drafts.push(VariantDraft {
            name: text.name.to_owned(),
            document,
            files: text.files,
        });
    }

    let mut notes = Vec::new();
    varied_variants::apply_fixed_settings(&mut drafts, settings, &mut notes)?;
    if allowed == Workloads::Equal {
        equal_workloads::check_equal_workloads(&drafts)?;
    }
    let drafts = varied_variants::vary_variants(drafts, settings, &mut notes)?;

    let mut scenario = comparison::resolve_variants(drafts, &CustomPolicies::new())?;
    scenario.notes.extend(notes);
    Ok(scenario)
}

/// Removes the table `sweep` from the document, and resolves one case for each point of that sweep.
/// A scenario without a sweep has a single point.
fn load_sweep(
    document: &mut Document,
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, Diagnostics> {
    sweep::add_combinations_of_replicas(document)?;
    let merged_toml = document.to_toml();
    let sweep_table = document.take(SWEEP);
    check_counts(document)?;
    let mut limits = read_limits(document)?;

    let mut sweep = Sweep::single_point();
    if let Some(table) = sweep_table {
        sweep = Sweep::read(&table, limits.cases)
            .map_err(|errors| with_unknown_names(errors, document))?;
        check_total_size(document, sweep.points.len(), limits.cases, &table.place)?;
    }

    let file_hashes = FileHashes::new(files);
    let open = |name: &str| file_hashes.open(name);
    let mut common = CommonInputs::new(&open, policies);

    let mut cases = Vec::new();
    let mut system_values = Vec::new();
    let mut title = String::new();
    let mut warnings = IndexSet::new();
    let mut too_large = None;
    for point in &sweep.points {
        let at_point = point.apply_to(document)?;
        system_values.push(values_of_case(&at_point));

        let (case, file) = resolve_point(&at_point, point, &mut common)?;
        if let Some(first) = cases.first() {
            goal_keys::check_same_objective(&case, first, document)?;
        }
        warnings.extend(omitted_writes(&file, &case));
        warnings.extend(flow_warnings(&file, &case));
        too_large = too_large.or_else(|| size_warning(&case, &file, &at_point));
        cases.push(case);

        // Two cases may read a trace with different settings and still get the same rows. Share
        // those rows now, so that the copies do not pile up in memory.
        let last_two = cases.len().saturating_sub(2);
        traces::share_content(&mut cases[last_two..]);

        // `title` and `limits` can be swept, too. The last point wins.
        title = file.title;
        limits = file.limits;
    }

    let content = file_hashes.content_hash(&merged_toml, &cases);
    finish_cases(&mut cases);
    check_operations(&cases, limits.operations, document)?;

    Ok(Scenario {
        title,
        question: document.question().unwrap_or_default(),
        cases,
        system_values,
        assumed_earlier: BTreeMap::new(),
        axes: sweep.axes,
        variants: Vec::new(),
        merged_toml,
        content,
        play: Vec::new(),
        notes: own_namespaces::example_client_notes(document),
        setting_warnings: too_large.into_iter().chain(warnings).collect(),
        max_memory: limits.memory,
        max_operations: limits.operations,
    })
}

/// The case at one point of a sweep, and the file from which it was resolved. `document` has
/// the values of that point.
fn resolve_point(
    document: &Document,
    point: &SweepPoint,
    common: &mut CommonInputs,
) -> Result<(Case, ScenarioFile), Diagnostics> {
    let file: ScenarioFile = document
        .deserialize()
        .map_err(|errors| complete_errors(errors, document))?;

    let case = resolve(&file, document, &point.label, common).map_err(|errors| {
        let mut errors = add_point_help(complete_errors(errors, document), point);
        if point.is_combination {
            errors = combinations::add_help_for_roles(errors, document);
        }
        errors
    })?;
    Ok((case, file))
}

/// The errors of a case, with what its whole document adds to them.
fn complete_errors(errors: Diagnostics, document: &Document) -> Diagnostics {
    let errors = with_unknown_names(errors, document);
    let errors = clarify_weight_errors(errors, document);
    clarify_step_errors(errors, document)
}

/// Adds a line to each error that names the point of the sweep, if there is a sweep.
fn add_point_help(errors: Diagnostics, point: &SweepPoint) -> Diagnostics {
    let label = &point.label;
    if label.is_empty() {
        return errors;
    }
    errors.with_help(&format!("this error is at the point {label} of the sweep"))
}

/// Reads only the table `limits`. It is read first, because it bounds the work of reading
/// everything else.
fn read_limits(document: &Document) -> Result<LimitsSpec, Diagnostics> {
    match document.get("limits") {
        Some(limits) if !limits.is_off() => document.deserialize_at("limits"),
        _ => Ok(LimitsSpec::default()),
    }
}

/// Completes the cases of a scenario once all of them are resolved: equal traces are stored only
/// once, and the cases share the limit of operations.
fn finish_cases(cases: &mut [Case]) {
    traces::share_content(cases);
    divide_limit_of_operations(cases);
}

/// Gives each case an equal share of `limits.operations`, which holds for the whole run. Each case
/// has already divided it among its trials.
fn divide_limit_of_operations(cases: &mut [Case]) {
    let count = cases.len() as u64;
    for case in cases {
        case.limits.operations /= count;
    }
}

/// The position of the first case with the most work in a trial.
fn position_of_largest(cases: &[Case]) -> usize {
    let operations = cases.iter().map(Case::simulated_operations);
    operations
        .position_min_by(|a, b| b.total_cmp(a))
        .unwrap_or_default()
}

/// Rejects runs with more than `limit` simulated operations, over all cases and trials. `document`
/// is that of the largest case.
fn check_operations(cases: &[Case], limit: u64, document: &Document) -> Result<(), Diagnostic> {
    let limit = limit as f64;
    let operations: f64 = cases
        .iter()
        .map(|case| case.simulated_operations() * f64::from(case.trials))
        .sum();
    if operations <= limit {
        for case in cases {
            check_countable(case, document)?;
        }
        return Ok(());
    }

    let message =
        format!("the run would have {operations:.1e} operations; the limit is {limit:.1e}");
    let error = Diagnostic::unlabelled(message, document.place_of("horizon"));
    let largest = &cases[position_of_largest(cases)];
    Err(explain_size(error, largest, document)
        .with_help(
            "shorten the horizon, or reduce trials or isolated writes; this widens the intervals, \
             whereas lower rates would change hits and stale reads",
        )
        .with_help(
            "or raise the limit, and spread the trials with --shard: [limits] operations = …",
        ))
}

/// Rejects a case whose sample would stand for more operations than its counts can hold.
fn check_countable(case: &Case, document: &Document) -> Result<(), Diagnostic> {
    let refusal = |what: &str, operations: f64, most: f64, help: &str| {
        let message = format!(
            "{what} would stand for {operations:.1e} operations; at most {most:.0e} can be counted"
        );
        Err(Diagnostic::new_with_help(
            message,
            document.place_of("horizon"),
            help,
        ))
    };

    let in_trial = case.operations();
    if in_trial > COUNTED_IN_TRIAL {
        return refusal("a trial", in_trial, COUNTED_IN_TRIAL, "shorten the horizon");
    }

    let in_case = in_trial * f64::from(case.trials);
    if in_case > COUNTED_IN_CASE {
        let help = "run fewer trials, or shorten the horizon";
        return refusal("the trials of a case", in_case, COUNTED_IN_CASE, help);
    }
    Ok(())
}
