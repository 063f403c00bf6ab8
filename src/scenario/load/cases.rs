//! Expands merged scenarios into cases.
//!
//! Each case is deserialized from its own document, so generated cases get the same validation as
//! handwritten scenarios.

use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use itertools::Itertools;

use edgelag_base::limits::{OPERATIONS_PER_CASE, OPERATIONS_PER_TRIAL};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;
use edgelag_plan::{Replanner, TrialTimes, has_timeline};

use super::any_of::{Alternative, AnyOf, location_losses, start_alternatives};
use super::comparison::{
    check_comparable, check_same_objective, duplicate_variant_warnings, overridden_key_note,
    uncompared_namespaces_note, window_mismatch_note,
};
use super::content::{ContentHash, FileHashes};
use super::merged::{MergedScenario, add_case_help};
use super::patch::Edit;
use super::search::{Search, SearchPoint, SearchSeries, SearchValue, SearchVariable};
use super::settings::Setting;
use super::step_errors::clarify_step_errors;
use super::structure_help::add_structure_help;
use super::sweep::{Axis, SweepPoint, combinations, join_labels, points, short_name};
use super::system_values::case_system_values;
use super::table_typos::suggest_names;
use super::{CaseInputs, SWEEP, Scenario, Variant};
use crate::check::sample_advice::{explain_size, size_warning, wait_note};
use crate::check::system_limits::exceeded_limits;
use crate::check::warnings::Warning;
use crate::check::warnings::flows::flow_warnings;
use crate::check::warnings::percentiles::percentile_warnings;
use crate::resolve::plan::OVER_BUDGET;
use crate::resolve::unknown_names::with_unknown_names;
use crate::resolve::{CommonInputs, ResolvedCase, resolve, traces};
use crate::spec::file::{LimitsSpec, ScenarioFile};
use crate::text::{Diagnostic, Diagnostics, Document, LoadError, Notice, dotted};

/// Resolves the cases for every sweep point in `scenarios`, which must not be empty. Passing more
/// than one scenario produces a comparison.
pub(super) fn resolve_cases(
    scenarios: &[MergedScenario],
    settings: &[Setting],
    policies: &CustomPolicies,
) -> Result<Scenario, LoadError> {
    let values: Vec<SearchValue> = settings.iter().filter_map(Setting::search_value).collect();
    let scenario = resolve_with_times(scenarios, &values, policies, TrialTimes::default())?;

    // Timelines must span the same period to be comparable. If they don't, resolve again with the
    // longest warm-up and duration. Searches are exempt: a case must be identical in every search
    // step, regardless of which cases are loaded with it.
    let timelines = scenario.cases.iter().filter(|case| has_timeline(case));
    let times = timelines.map(TrialTimes::from_case);
    if scenario.search.is_some() || times.clone().all_equal() {
        return Ok(scenario);
    }
    let longest = times.fold(TrialTimes::default(), TrialTimes::max);
    resolve_with_times(scenarios, &values, policies, longest)
}

/// Resolves `scenarios`. If a case doesn't set its own warm-up or duration, it gets at least the
/// value in `shared_times`.
fn resolve_with_times(
    scenarios: &[MergedScenario],
    search_values: &[SearchValue],
    policies: &CustomPolicies,
    shared_times: TrialTimes,
) -> Result<Scenario, LoadError> {
    let mut builder = ScenarioBuilder {
        is_comparison: scenarios.len() > 1,
        search_values: search_values.to_vec(),
        ..ScenarioBuilder::default()
    };

    // Use a fresh file cache per directory. `common` keys its cache by relative path, and the same
    // path can refer to different files in different directories.
    let mut hashes = Vec::new();
    for siblings in scenarios.chunk_by(|a, b| std::ptr::addr_eq(a.files, b.files)) {
        let file_hashes = FileHashes::new(siblings[0].files);
        let open = |name: &str| file_hashes.open(name);
        let mut common = CommonInputs::new(&open, policies);
        common.shared_times = shared_times;

        for scenario in siblings {
            let first_case = builder.cases.len();
            builder.add_scenario(scenario, &file_hashes, &mut common)?;
            hashes
                .push(file_hashes.content_hash(&scenario.to_toml(), &builder.cases[first_case..]));
        }
    }
    builder.into_scenario(scenarios, ContentHash::combine(&hashes))
}

/// Accumulates resolved cases and their metadata into a `Scenario`.
#[derive(Default)]
struct ScenarioBuilder {
    is_comparison: bool,
    search_values: Vec<SearchValue>,
    search: Option<Search>,
    any_of: Vec<AnyOf>,
    cases: Vec<Case>,
    inputs: Vec<CaseInputs>,
    variants: Vec<Variant>,

    /// The [`SweepPoint::indices`] of each case.
    indices: Vec<Vec<usize>>,
    titles: IndexSet<String>,
    /// The first case's limits, which apply to the whole run.
    limits: Option<LimitsSpec>,
    /// Each case's original seed, before a comparison overrides it.
    seeds: Vec<u64>,
    /// Whether any case sets `duration`.
    has_explicit_duration: bool,
    /// The highest simulated operation count among the cases, paired with that case's document.
    largest: Option<(f64, Document)>,
    size_warning: Option<Notice>,
    warnings: Vec<Notice>,
}

/// The merged scenario and sweep point that produce a case. `point.label` becomes the case label.
#[derive(Clone)]
struct CaseOrigin<'d, 'f> {
    scenario: &'d MergedScenario<'f>,
    /// The merged document, including the sweep table.
    source: Arc<Document>,
    point: SweepPoint,
}

impl CaseOrigin<'_, '_> {
    /// Narrows this origin and its `document` down to one alternative.
    fn with_alternative(
        &self,
        alternative: &Alternative,
        document: &Document,
    ) -> Result<(Self, Document), LoadError> {
        let mut origin = self.clone();
        origin.point.label = join_labels(&origin.point.label, &alternative.label);
        origin.point.patch.extend(&alternative.patch);

        let mut document = document.clone();
        let result = alternative.patch.apply(document.root_mut());
        result.map_err(|error| origin.load_error(error.into(), &document))?;
        Ok((origin, document))
    }
    /// Converts a case's diagnostics into a `LoadError`, adding unknown-name errors and hints based
    /// on the full document.
    fn load_error(&self, errors: Diagnostics, document: &Document) -> LoadError {
        let errors = with_unknown_names(errors, document);
        let errors = add_structure_help(errors, document);
        let errors = suggest_names(errors, document);
        let mut errors = clarify_step_errors(errors, document);
        if self.scenario.axes.iter().any(Axis::has_combinations) {
            errors = combinations::add_help_for_roles(errors, document);
        }
        document.load_error(add_case_help(errors, &self.point.label))
    }
}

impl ScenarioBuilder {
    fn add_scenario(
        &mut self,
        scenario: &MergedScenario,
        file_hashes: &FileHashes,
        common: &mut CommonInputs,
    ) -> Result<(), LoadError> {
        let label = |axis: &Axis, index: usize| {
            format!(
                "{}={}",
                short_name(axis, &scenario.axes),
                axis.value_names[index]
            )
        };
        let source = Arc::new(scenario.with_sweep());
        for mut point in points(&scenario.axes, label) {
            point.label = join_labels(&scenario.name, &point.label);
            let with_case_help = |error: Diagnostic| add_case_help(error.into(), &point.label);
            let mut document = scenario.at_point(&point).map_err(|errors| {
                scenario
                    .document
                    .load_error(add_case_help(errors, &point.label))
            })?;

            let variable = SearchVariable::take(&mut document, &scenario.axes)
                .and_then(|variable| self.start_series(variable, &point.label, &document))
                .map_err(|error| document.load_error(with_case_help(error)))?;
            let origin = CaseOrigin {
                scenario,
                source: Arc::clone(&source),
                point,
            };
            match variable {
                Some(variable) => {
                    self.add_series(&origin, &variable, &document, file_hashes, common)?;
                }
                None => self.add_point(&origin, document, common)?,
            }
        }

        self.warn(percentile_warnings(source.root(), ""), &source);
        Ok(())
    }

    /// Starts an empty search series for this sweep point, unless `variable` is `None`. Fails if
    /// only some sweep points have a search, or if the searches differ in setting or direction.
    fn start_series(
        &mut self,
        variable: Option<SearchVariable>,
        label: &str,
        document: &Document,
    ) -> Result<Option<SearchVariable>, Diagnostic> {
        let Some(variable) = variable else {
            let Some(search) = &self.search else {
                return Ok(None);
            };
            let message = format!("there is no `{}` to search for", search.setting);
            return Err(Diagnostic::unlabeled(
                message,
                document.span_at(search.key()),
            ));
        };

        let minimize = variable.key == "minimize";
        let search = self.search.get_or_insert_with(|| Search {
            setting: variable.setting.clone(),
            minimize,
            series: Vec::new(),
        });
        let follows_other_cases = search.series.is_empty() && !self.cases.is_empty();
        if follows_other_cases || search.setting != variable.setting || search.minimize != minimize
        {
            let message = "the cases have different objectives";
            let help = "set `minimize` or `maximize` once, for all cases";
            return Err(Diagnostic::new_with_help(message, variable.span, help));
        }

        search.series.push(SearchSeries {
            label: label.to_owned(),
            scale: variable.scale.clone(),
            start: variable.start.clone(),
            points: Vec::new(),
        });
        Ok(Some(variable))
    }

    /// Adds cases to the current search series for each value the search wants to try. A rejected
    /// value is recorded with its reason and gets no cases.
    fn add_series(
        &mut self,
        origin: &CaseOrigin,
        variable: &SearchVariable,
        document: &Document,
        file_hashes: &FileHashes,
        common: &mut CommonInputs,
    ) -> Result<(), LoadError> {
        let series_index = self
            .search
            .as_ref()
            .map_or(0, |search| search.series.len() - 1);

        let mut points = Vec::new();
        for value in variable.values_for(series_index, &self.search_values) {
            let mut document = document.clone();
            let patch = variable
                .set(&value, &mut document)
                .map_err(|errors| document.load_error(errors))?;

            let mut origin = origin.clone();
            origin.point.label = join_labels(&origin.point.label, &variable.label(&value));
            origin.point.patch.extend(&patch);
            let text = document.to_toml();

            // An invalid starting value is an error, because the user chose it. Other invalid
            // values just bound the search.
            let first = self.cases.len();
            let rejection = if value == variable.start {
                None
            } else {
                find_rejection(&document, common)
            };
            if rejection.is_none() {
                self.add_point(&origin, document, common)?;
            }

            let content = file_hashes.content_hash(&text, &self.cases[first..]);
            points.push(SearchPoint {
                value,
                is_too_large: rejection
                    .as_ref()
                    .is_some_and(|rejection| rejection.is_too_large),
                cases: rejection.map_or(Ok(first..self.cases.len()), |rejection| {
                    Err(rejection.reason)
                }),
                content: content.with_label(&origin.point.label),
            });
        }

        if let Some(search) = &mut self.search {
            search.series[series_index].points = points;
        }
        Ok(())
    }

    /// Adds the cases for a sweep point: one per location if a fault uses `any_of`, and one per
    /// start time to try.
    fn add_point(
        &mut self,
        origin: &CaseOrigin,
        document: Document,
        common: &mut CommonInputs,
    ) -> Result<(), LoadError> {
        let first = self.cases.len();
        let losses = location_losses(&document, self.counted_cases(), common)
            .map_err(|errors| origin.load_error(errors, &document))?;
        let mut locations = Vec::new();
        if losses.is_empty() {
            self.add_start_times(origin, document, common)?;
        } else {
            for (location, loss) in &losses {
                let (origin, document) = origin.with_alternative(loss, &document)?;
                self.add_start_times(&origin, document, common)?;
                locations.resize(self.cases.len() - first, location.clone());
            }
        }

        if !losses.is_empty() || self.cases.len() > first + 1 {
            self.any_of.push(AnyOf {
                label: origin.point.label.clone(),
                cases: first..self.cases.len(),
                locations,
            });
        }
        Ok(())
    }

    /// Adds one case per start time to try. Together they get the budget of one case.
    fn add_start_times(
        &mut self,
        origin: &CaseOrigin,
        document: Document,
        common: &mut CommonInputs,
    ) -> Result<(), LoadError> {
        let starts = start_alternatives(&document, self.counted_cases(), common)
            .map_err(|errors| origin.load_error(errors, &document))?;
        if starts.is_empty() {
            return self.add_labeled_case(origin, document, common);
        }

        let first = self.cases.len();
        for start in &starts {
            let (origin, document) = origin.with_alternative(start, &document)?;
            self.add_labeled_case(&origin, document, common)?;
        }
        for case in &mut self.cases[first..] {
            case.plan.rounds = case.plan.rounds.shared_by(starts.len() as u32);
        }
        Ok(())
    }

    /// Returns the number of cases that count toward the case limit. A search applies the limit to
    /// each value that it tries.
    fn counted_cases(&self) -> usize {
        if self.search_values.is_empty() {
            self.cases.len()
        } else {
            0
        }
    }

    fn add_labeled_case(
        &mut self,
        origin: &CaseOrigin,
        mut document: Document,
        common: &mut CommonInputs,
    ) -> Result<(), LoadError> {
        let CaseOrigin {
            scenario,
            source,
            point,
        } = origin;
        let label = &point.label;
        let replanner = self
            .add_case(&mut document, label, common)
            .map_err(|errors| origin.load_error(errors, &document))?;

        let mut settings = point_settings(point);
        settings.extend(
            self.search
                .as_ref()
                .map(|search| format!("{}=off", search.key())),
        );
        self.inputs.push(CaseInputs {
            system_values: case_system_values(&document),
            presets: scenario.systems.presets(),
            unmodified_systems: scenario.systems.unmodified_namespaces(&document),
            settings,
            document: Arc::clone(source),
            replanner,
        });

        if self.is_comparison {
            self.variants.push(Variant {
                is_in_table: *label == scenario.variant,
                name: label.clone(),
                merged_toml: document.to_toml(),
            });
            return Ok(());
        }

        self.indices.push(point.indices.clone());
        Ok(())
    }

    fn add_case(
        &mut self,
        document: &mut Document,
        label: &str,
        common: &mut CommonInputs,
    ) -> Result<Option<Replanner>, Diagnostics> {
        let mut file: ScenarioFile = document.deserialize()?;
        check_systems_are_merged(&file)?;
        self.seeds.push(file.seed);
        self.has_explicit_duration |= file.duration.is_some();
        if self.pairs_trials() && self.apply_common_seed(document)? {
            file = document.deserialize()?;
        }

        let ResolvedCase { case, replanner } = resolve(&file, document, label, common)?;
        if let Some(first) = self.cases.first() {
            if self.is_comparison {
                check_comparable(first, &case, document)?;
            }
            check_same_objective(first, &case, document)?;
        }

        self.warn(flow_warnings(&file, &case), document);
        if self.size_warning.is_none() {
            self.size_warning = size_warning(&case, &file, document).or_else(|| wait_note(&case));
        }
        let operations = case.simulated_operations();
        if self
            .largest
            .as_ref()
            .is_none_or(|(max_operations, _)| operations > *max_operations)
        {
            self.largest = Some((operations, document.clone()));
        }

        self.limits.get_or_insert(file.limits);
        self.titles.insert(file.title);
        self.cases.push(case);

        // Different trace settings can yield identical rows. Deduplicate as we go to keep peak
        // memory down.
        let last_two = self.cases.len().saturating_sub(2);
        traces::deduplicate(&mut self.cases[last_two..]);
        Ok(replanner)
    }

    fn warn(&mut self, warnings: Vec<Warning>, document: &Document) {
        self.warnings
            .extend(warnings.into_iter().map(|warning| warning.locate(document)));
    }

    /// Returns whether the cases are compared using paired trials.
    fn pairs_trials(&self) -> bool {
        self.is_comparison && self.search.is_none()
    }

    /// Overrides the current case's seed with the first case's so that their trials are paired
    /// (common random numbers). Returns whether `document` changed.
    fn apply_common_seed(&self, document: &mut Document) -> Result<bool, Diagnostics> {
        if self.seeds.last() == self.seeds.first() {
            return Ok(false);
        }

        let first_seed = self.seeds[0].to_string();
        let (path, value) = document.parse_assignment("the first variant", "seed", &first_seed)?;
        Edit { path, value }.apply(document.root_mut())?;
        Ok(true)
    }

    fn into_scenario(
        mut self,
        scenarios: &[MergedScenario],
        content: ContentHash,
    ) -> Result<Scenario, LoadError> {
        let limits = self.limits.unwrap_or_default();
        finish_cases(&mut self.cases);
        // A search applies the operation limit to each value it tries, so skip the run-wide check.
        if let Some((_, document)) = &self.largest
            && self.search_values.is_empty()
        {
            check_operations(&self.cases, limits.operations, document)
                .map_err(|error| document.load_error(error))?;
        }

        let mut notes = collect_notes(scenarios);
        let mut axes = Vec::new();
        let mut merged_toml = String::new();
        if let [scenario] = scenarios {
            for (position, axis) in scenario.axes.iter().enumerate() {
                let indices = self
                    .indices
                    .iter()
                    .map(|point_indices| point_indices[position])
                    .collect();
                axes.push(axis.to_axis(short_name(axis, &scenario.axes), indices));
            }
            axes.extend(self.search.as_ref().map(Search::to_axis));
            merged_toml = scenario.to_toml();
        } else if self.pairs_trials() {
            notes.extend(overridden_key_note("seed", &self.cases, &self.seeds));
            if self.has_explicit_duration {
                notes.extend(window_mismatch_note(&self.cases));
            }
            notes.extend(uncompared_namespaces_note(&self.cases));
            self.warnings
                .extend(duplicate_variant_warnings(&self.variants));
        }

        let question = scenarios
            .iter()
            .map(|scenario| &scenario.question)
            .all_equal_value();
        Ok(Scenario {
            title: self.titles.into_iter().exactly_one().unwrap_or_default(),
            question: question.ok().cloned().flatten().unwrap_or_default(),
            cases: self.cases,
            inputs: self.inputs,
            axes,
            variants: self.variants,
            any_of: self.any_of,
            search: self.search,
            placements: scenarios[0].placements.clone(),
            merged_toml,

            content,
            notes,
            setting_warnings: self
                .size_warning
                .into_iter()
                .chain(self.warnings)
                .unique_by(|warning| warning.message().to_owned())
                .collect(),
            max_memory: limits.memory,
            max_operations: limits.operations,
        })
    }
}

/// The reason a search can't evaluate a candidate value.
struct Rejection {
    reason: String,
    is_too_large: bool,
}

fn find_rejection(document: &Document, common: &mut CommonInputs) -> Option<Rejection> {
    let mut is_too_large = false;
    let mut resolve_alone = || -> Result<Case, Diagnostics> {
        let file: ScenarioFile = document.deserialize()?;
        let case = resolve(&file, document, "", common)?.case;
        check_operations(
            std::slice::from_ref(&case),
            file.limits.operations,
            document,
        )
        .inspect_err(|_| is_too_large = true)?;
        Ok(case)
    };

    let reason = match resolve_alone() {
        Ok(case) => {
            case.namespace_indices()
                .flat_map(|index| exceeded_limits(&case, index))
                .next()?
                .text
        }
        Err(errors) => errors.iter().next()?.message.clone(),
    };
    Some(Rejection {
        is_too_large: is_too_large || reason == OVER_BUDGET,
        reason,
    })
}

/// Returns the `key=value` assignments that narrow a sweep down to `point`.
fn point_settings(point: &SweepPoint) -> Vec<String> {
    let mut settings = Vec::new();
    if !point.patch.edits.is_empty() {
        settings.push(format!("{SWEEP}={{}}"));
    }
    for Edit { path, value } in &point.patch.edits {
        settings.push(format!("{}={}", dotted(path), value.to_inline()));
    }
    settings
}

/// Collects the notes from `scenarios`. In a comparison, each distinct note appears once, prefixed
/// with the scenarios it applies to.
fn collect_notes(scenarios: &[MergedScenario]) -> Vec<String> {
    if let [only] = scenarios {
        return only.notes.clone();
    }

    let mut names_by_note: IndexMap<&str, Vec<String>> = IndexMap::new();
    for scenario in scenarios {
        for note in &scenario.notes {
            names_by_note
                .entry(note)
                .or_default()
                .push(format!("`{}`", scenario.name));
        }
    }

    let mut notes = Vec::new();
    for (note, names) in names_by_note {
        notes.push(format!("in {}, {note}", names.join(", ")));
    }
    notes
}

/// Rejects a `system` key inside a swept table. Systems are merged before sweep values are applied,
/// so the key would have no effect.
fn check_systems_are_merged(file: &ScenarioFile) -> Result<(), Diagnostic> {
    match file
        .namespace
        .values()
        .find_map(|namespace| namespace.system.as_ref())
    {
        Some(system) => Err(Diagnostic::new_with_help(
            "`system` cannot be varied together with other keys",
            system.span(),
            "put it on a separate axis, or use variants: [variant.NAME] system = …",
        )),
        None => Ok(()),
    }
}

/// Deduplicates traces and splits the operation limit across cases. Call this once all cases are
/// resolved.
fn finish_cases(cases: &mut [Case]) {
    traces::deduplicate(cases);
    split_operation_limit(cases);
}

/// Splits the run-wide `limits.operations` evenly across cases. Each case's limit has already been
/// divided by its trial count.
fn split_operation_limit(cases: &mut [Case]) {
    let count = cases.len() as u64;
    for case in cases {
        case.plan.limits.operations /= count;
    }
}

/// Returns the index of the case with the most simulated operations per trial. The first case wins
/// ties.
fn largest_case_index(cases: &[Case]) -> usize {
    let operations = cases.iter().map(Case::simulated_operations);
    operations
        .position_min_by(|a, b| b.total_cmp(a))
        .unwrap_or_default()
}

/// Rejects a run whose first round would simulate more than `limit` operations across all cases, or
/// whose counters could overflow. `document` must belong to the largest case.
fn check_operations(cases: &[Case], limit: u64, document: &Document) -> Result<(), Diagnostic> {
    let limit = limit as f64;
    let operations: f64 = cases
        .iter()
        .map(|case| case.simulated_operations() * f64::from(case.plan.rounds.first()))
        .sum();
    if operations <= limit {
        for case in cases {
            check_counter_overflow(case, document)?;
        }
        return Ok(());
    }

    let message =
        format!("the run would have {operations:.1e} operations; the limit is {limit:.1e}");
    let error = Diagnostic::unlabeled(message, document.span_at("duration"));
    let largest = &cases[largest_case_index(cases)];
    Err(explain_size(error, largest, document)
        .with_help(
            "shorten the duration, or reduce trials or isolated writes; this widens the intervals, \
             whereas lower rates would change hits and stale reads",
        )
        .with_help(
            "or raise the limit, and spread the trials with --shard: [limits] operations = …",
        ))
}

/// Rejects a case whose weighted sample represents enough operations to overflow the counters.
fn check_counter_overflow(case: &Case, document: &Document) -> Result<(), Diagnostic> {
    let reject = |scope: &str, operations: f64, limit: f64, help: &str| {
        let message = format!(
            "{scope} would represent {operations:.1e} operations; at most {limit:.0e} can be counted"
        );
        Err(Diagnostic::new_with_help(
            message,
            document.span_at("duration"),
            help,
        ))
    };

    let trial_operations = case.operations();
    if trial_operations > OPERATIONS_PER_TRIAL {
        return reject(
            "a trial",
            trial_operations,
            OPERATIONS_PER_TRIAL,
            "shorten the duration",
        );
    }

    let case_operations = trial_operations * f64::from(case.plan.rounds.first());
    if case_operations > OPERATIONS_PER_CASE {
        let help = "run fewer trials, or shorten the duration";
        return reject(
            "the trials of a case",
            case_operations,
            OPERATIONS_PER_CASE,
            help,
        );
    }
    Ok(())
}
