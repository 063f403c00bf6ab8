//! Loads scenarios from files, presets, or stdin, and applies command-line overrides.

mod files;
mod input_scenario;
pub(crate) mod rerun;
mod text;

use edgelag_api::Edits;
use edgelag_model::case::Case;
use edgelag_report::ScenarioInput;
use edgelag_scenario::text::{LoadError, Severity, escape};
use edgelag_scenario::{
    Scenario, SourceText, WarningMode, WorkloadPolicy, is_scenario_file, load, load_side_by_side,
    merged_toml_with_sources,
};

use crate::args::{CasesArgs, OverrideArgs, ScenarioArgs};
use crate::failure::CliError;
use crate::terminal::{message_width, write_message};

pub use files::InputFile;
pub use input_scenario::InputScenario;
pub use text::ScenarioSource;
pub(crate) use text::find_preset;

/// A parsed scenario, along with its warnings, its input files, and the name used for its results.
pub struct LoadedScenario {
    pub name: String,
    pub scenario: Scenario,
    pub(crate) warnings: Vec<String>,
    /// The data files the scenario references. Referenced scenario files are omitted because the
    /// merged TOML already includes them.
    pub files: Vec<InputFile>,
}

impl LoadedScenario {
    /// Wraps `scenario` and prints its notes and warnings, except for warnings that the run summary
    /// covers.
    fn new(name: String, scenario: Scenario, mut files: Vec<InputFile>) -> LoadedScenario {
        let mut warnings = Vec::new();
        for notice in scenario.notices(WarningMode::Run) {
            write_message(&notice.render_for_terminal(message_width()));
            if notice.severity == Severity::Warning {
                warnings.push(notice.message().to_owned());
            }
        }

        files.retain(|file| !is_scenario_file(&file.name));
        LoadedScenario {
            name,
            scenario,
            warnings,
            files,
        }
    }

    /// Prints the warnings that `new` skipped because the run summary normally shows them. Use this
    /// in commands that don't print a summary.
    pub(crate) fn with_remaining_warnings(self) -> LoadedScenario {
        for notice in self.scenario.notices(WarningMode::Check) {
            let is_new = self
                .warnings
                .iter()
                .all(|printed| printed != notice.message());
            if notice.severity == Severity::Warning && is_new {
                write_message(&notice.render_for_terminal(message_width()));
            }
        }
        self
    }

    /// Builds the `run.json` record for each input file.
    pub(crate) fn stored_inputs(&self) -> Result<Vec<ScenarioInput>, CliError> {
        self.files
            .iter()
            .map(InputFile::to_manifest_entry)
            .collect()
    }
}

/// Loads the scenario specified by `args` and applies the command-line overrides.
///
/// # Errors
/// Fails if the scenario can't be read or is invalid once the overrides are applied.
pub fn scenario(args: &ScenarioArgs) -> Result<LoadedScenario, CliError> {
    ScenarioSource::read(&args.scenario)?.load(&args.edits)
}

/// Loads `sources` as variants in one comparison, applying `edits` to each.
fn load_variants(
    sources: &[ScenarioSource],
    edits: &OverrideArgs,
    workloads: WorkloadPolicy,
) -> Result<LoadedScenario, CliError> {
    load_many(sources, &edits.to_edits(), workloads).map(LoadedScenario::with_remaining_warnings)
}

impl ScenarioSource {
    /// Parses the scenario, applies `edits`, and prints any warnings and notes.
    pub(crate) fn load(&self, edits: &OverrideArgs) -> Result<LoadedScenario, CliError> {
        load_one(self, &edits.to_edits()).map(LoadedScenario::with_remaining_warnings)
    }

    /// Loads the scenario without printing warnings. Use this when edgelag generated the edits,
    /// since the warnings would mean nothing to the user.
    ///
    /// # Errors
    /// Fails if the edited scenario is invalid.
    pub fn load_quietly(&self, edits: &OverrideArgs) -> Result<Scenario, CliError> {
        load_one_quietly(self, &edits.to_edits())
    }
}

/// The inputs that fully determine a run's cases.
pub(crate) struct LoadRequest {
    /// The scenarios to load. Multiple scenarios form a side-by-side comparison.
    pub(crate) sources: Vec<ScenarioSource>,
    pub(crate) edits: Edits,
    /// Whether compared scenarios may have different workloads.
    pub(crate) workloads: WorkloadPolicy,
}

impl LoadRequest {
    /// Builds a request from `args`, reading each scenario without parsing it.
    pub(crate) fn new(args: &CasesArgs) -> Result<LoadRequest, CliError> {
        let paths = &args.scenarios;
        let mut edits = args.edits();
        if paths.len() > 1 && !edits.on.is_empty() {
            return Err(CliError::user(
                "`--on` needs exactly one scenario, which defines the workload",
            ));
        }
        let sources = paths
            .iter()
            .map(|path| ScenarioSource::read(path))
            .collect::<Result<Vec<_>, _>>()?;

        // Paths in `--on` are relative to the working directory, but the loader resolves them
        // against the scenario's directory. Make them absolute if the two differ.
        for system in &mut edits.on {
            if is_scenario_file(system) && !sources[0].is_in_current_dir() {
                let path = std::path::absolute(&*system)
                    .map_err(|error| CliError::io("finding the current folder", &error))?;
                *system = path.display().to_string();
            }
        }

        Ok(LoadRequest {
            sources,
            edits,
            workloads: args.workload_policy(),
        })
    }

    /// Loads the scenario and prints its warnings and notes.
    pub(crate) fn load(&self) -> Result<LoadedScenario, CliError> {
        match &self.sources[..] {
            [source] => load_one(source, &self.edits),
            sources => load_many(sources, &self.edits, self.workloads),
        }
    }

    /// Loads the scenario using `edits` instead of the request's edits. Prints nothing.
    pub(crate) fn load_with(&self, edits: &Edits) -> Result<Scenario, CliError> {
        match &self.sources[..] {
            [source] => load_one_quietly(source, edits),
            sources => load_many_quietly(sources, edits, self.workloads),
        }
    }

    /// Renders each scenario as merged TOML, annotating every value with its source.
    pub(crate) fn annotated_toml(&self) -> Result<String, CliError> {
        let settings = self.edits.settings();
        let mut texts = Vec::new();
        for source in &self.sources {
            let open = |name: &str| source.open_file(name);
            let text = merged_toml_with_sources(&source.origin, &source.bytes, &settings, &open);
            texts.push(text.map_err(|errors| load_error(&errors, &self.sources))?);
        }
        Ok(texts.join("\n"))
    }
}

fn load_one(source: &ScenarioSource, edits: &Edits) -> Result<LoadedScenario, CliError> {
    let scenario = load_one_quietly(source, edits)?;
    let name = edits.results_name(&source.name);
    Ok(LoadedScenario::new(name, scenario, source.opened_files()))
}

fn load_one_quietly(source: &ScenarioSource, edits: &Edits) -> Result<Scenario, CliError> {
    let open = |name: &str| source.open_file(name);
    load(&source.origin, &source.bytes, &edits.settings(), &open)
        .map(|scenario| edits.extend_cases(scenario))
        .map_err(|errors| load_error(&errors, std::slice::from_ref(source)))
}

fn load_many_quietly(
    sources: &[ScenarioSource],
    edits: &Edits,
    workloads: WorkloadPolicy,
) -> Result<Scenario, CliError> {
    let names = unique_names(sources);
    let openers: Vec<_> = sources
        .iter()
        .map(|source| |name: &str| source.open_file(name))
        .collect();

    let mut texts = Vec::new();
    for (index, source) in sources.iter().enumerate() {
        texts.push(SourceText {
            name: &names[index],
            path: &source.origin,
            bytes: &source.bytes,
            files: &openers[index],
        });
    }
    load_side_by_side(&texts, &edits.settings(), workloads)
        .map(|scenario| edits.extend_cases(scenario))
        .map_err(|errors| load_error(&errors, sources))
}

fn load_many(
    sources: &[ScenarioSource],
    edits: &Edits,
    workloads: WorkloadPolicy,
) -> Result<LoadedScenario, CliError> {
    let scenario = load_many_quietly(sources, edits, workloads)?;
    let names = unique_names(sources);

    let mut files = Vec::new();
    for (source, name) in sources.iter().zip(&names) {
        // `--vary` expands a scenario into several variants, each named after the scenario plus the
        // varied values.
        let varied_prefix = format!("{name} ");
        for variant in &scenario.variants {
            if variant.name == *name || variant.name.starts_with(&varied_prefix) {
                let variant_files = source
                    .opened_files()
                    .into_iter()
                    .map(|file| file.with_variant(&variant.name));
                files.extend(variant_files);
            }
        }
    }

    let name = edits.results_name(&comparison_name(&names));
    Ok(LoadedScenario::new(name, scenario, files))
}

/// Returns a unique name for each source, adding a numeric suffix to duplicates (`kv`, `kv-2`).
fn unique_names(sources: &[ScenarioSource]) -> Vec<String> {
    let mut names = Vec::new();
    for source in sources {
        let mut name = source.name.clone();
        let mut number = 1;
        while names.contains(&name) {
            number += 1;
            name = format!("{}-{number}", source.name);
        }
        names.push(name);
    }
    names
}

/// The maximum number of scenarios listed in a comparison's name.
const MAX_LISTED_SCENARIOS: usize = 3;

fn comparison_name(names: &[String]) -> String {
    match names.split_at_checked(MAX_LISTED_SCENARIOS) {
        Some((head, rest)) if !rest.is_empty() => {
            format!("{}-and-{}-more", head.join("-vs-"), rest.len())
        }
        _ => names.join("-vs-"),
    }
}

/// Converts load errors to a `CliError`: an I/O error if any source hit an I/O failure, and a user
/// error otherwise.
fn load_error(errors: &LoadError, sources: &[ScenarioSource]) -> CliError {
    let rendered = errors.render_for_terminal(message_width());
    let message = format!("{}\n", rendered.trim_end());
    if sources.iter().any(ScenarioSource::has_io_failure) {
        CliError::Io(message)
    } else {
        CliError::User(message)
    }
}

/// Verifies that the scenario's trace files haven't changed since it was loaded.
///
/// # Errors
/// Fails if a trace file changed or became unreadable during the run.
pub fn check_traces(scenario: &Scenario) -> Result<(), CliError> {
    scenario.cases.iter().try_for_each(check_case_traces)
}

/// Verifies that no trace file in `case` changed or became unreadable during replay.
pub(crate) fn check_case_traces(case: &Case) -> Result<(), CliError> {
    for client_group in &case.client_groups {
        if let Some(trace) = &client_group.trace
            && let Some(reason) = trace.read_error()
        {
            let action = format!("replaying {}", escape(&trace.file));
            return Err(CliError::io(action, &std::io::Error::other(reason)));
        }
    }
    Ok(())
}
