//! Scenario overrides, shared by the library and the CLI so that both apply them the same way.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use edgelag_model::case::Extension;
use edgelag_report::{seed_and_trial_flags, shell_quote};
use edgelag_scenario::text::escape;
use edgelag_scenario::{Scenario, SearchValue, Setting, Shortlist};

/// Overrides to apply when loading a scenario. Unless noted, each field mirrors the CLI flag of the
/// same name.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Edits {
    /// Presets or scenario files to run the workload on.
    pub on: Vec<String>,
    /// Replica locations.
    pub regions: Vec<String>,
    /// Assignments in `key=value` form.
    pub set: Vec<String>,
    /// Sweeps in `key=value,value,…` form.
    pub vary: Vec<String>,
    /// Thresholds, such as `stale_rate < 1%`.
    pub require: Vec<String>,
    /// Metric or setting to minimize.
    pub minimize: Option<String>,
    /// Metric or setting to maximize.
    pub maximize: Option<String>,
    /// Metrics to show at the top of the summary.
    pub show: Vec<String>,
    /// Simulated time per trial, including the unit.
    pub duration: Option<String>,
    /// Whether to skip invalid trace rows.
    pub skip_bad_rows: bool,
    /// Random seed.
    pub seed: Option<u64>,
    /// Trials per case.
    pub trials: Option<u32>,
    /// Multiplier for the per-case compute budget.
    pub effort: Option<String>,
    /// Values to try in the current search step. This field has no CLI flag.
    pub search_values: Vec<SearchValue>,
    /// The finalists from the replica placement search, to be run as cases. This field has no CLI
    /// flag.
    pub shortlist: Shortlist,
    /// The time to add to the trials that proved too short, by case label. This field has no CLI
    /// flag.
    pub extensions: BTreeMap<String, Extension>,
}

impl Edits {
    /// Converts the overrides to loader settings. Later settings take precedence, so `--set` can
    /// adjust the replica locations from `--regions`.
    pub fn settings(&self) -> Vec<Setting> {
        let mut settings = Vec::new();
        if !self.regions.is_empty() {
            settings.push(Setting::regions(&self.regions));
        }
        if let Some(duration) = &self.duration {
            settings.push(Setting::new("--duration", format!("duration={duration}")));
        }
        settings.extend(self.set.iter().map(Setting::from_set));

        if let Some(seed) = self.seed {
            settings.push(Setting::new("--seed", format!("seed={seed}")));
        }
        if self.skip_bad_rows {
            settings.push(Setting::new("--skip-bad-rows", "skip_bad_rows=true"));
        }
        if let Some(trials) = self.trials {
            settings.push(Setting::new("--trials", format!("trials={trials}")));
        }

        if let Some(effort) = &self.effort {
            settings.push(Setting::new("--effort", format!("effort={effort}")));
        }
        if !self.require.is_empty() {
            settings.push(Setting::require(&self.require));
        }
        settings.extend(self.minimize.as_deref().map(Setting::minimize));
        settings.extend(self.maximize.as_deref().map(Setting::maximize));
        if !self.show.is_empty() {
            settings.push(Setting::show(&self.show));
        }

        settings.extend(self.vary.iter().map(Setting::vary));
        if !self.on.is_empty() {
            settings.push(Setting::on(&self.on));
        }
        settings.extend(self.search_values.iter().map(Setting::from_search));
        if !self.shortlist.placements.is_empty() {
            settings.push(Setting::from_shortlist(&self.shortlist));
        }
        settings
    }

    /// Plans again each case in `scenario` that has an extension. Call this on every scenario that
    /// was loaded with these edits.
    pub fn extend_cases(&self, mut scenario: Scenario) -> Scenario {
        for (case, inputs) in scenario.cases.iter_mut().zip(&scenario.inputs) {
            if let Some(&extension) = self.extensions.get(&case.label)
                && let Some(replanner) = &inputs.replanner
                && let Some(extended) = replanner.extend(case, extension)
            {
                *case = extended;
            }
        }
        scenario
    }

    /// Returns a copy with `search_values` replaced, for loading one search step.
    #[must_use]
    pub(crate) fn with_search_values(&self, values: &[SearchValue]) -> Edits {
        Edits {
            search_values: values.to_vec(),
            ..self.clone()
        }
    }

    /// Derives the output name from the scenario's `name`. `--on` and `--vary` change which cases
    /// run, so they add a suffix to avoid overwriting the original scenario's output directory.
    pub fn results_name(&self, name: &str) -> String {
        let mut name = name.to_owned();
        match &self.on[..] {
            [] => {}
            // Use a distinct name so that drilling into one system doesn't overwrite the
            // multi-system comparison.
            [system] => {
                let path = Path::new(system);
                name.push_str("-on-");
                name.push_str(&path.file_stem().unwrap_or_default().to_string_lossy());
            }
            _ => name.push_str("-on-systems"),
        }
        if !self.vary.is_empty() {
            name.push_str("-varied");
        }
        name
    }

    /// Formats an `edgelag SUBCOMMAND ARGUMENTS …` command line that reproduces these overrides.
    /// The seed and trial count come from the loaded `scenario`.
    pub fn command(&self, subcommand: &str, arguments: &[String], scenario: &Scenario) -> String {
        let mut words = vec!["edgelag".to_owned(), subcommand.to_owned()];
        words.extend(arguments.iter().map(|argument| quote(argument)));

        for (option, list) in [("--on", &self.on), ("--regions", &self.regions)] {
            if !list.is_empty() {
                words.push(format!("{option} {}", quote(&list.join(","))));
            }
        }

        let repeated = [
            ("--vary", &self.vary[..]),
            ("--require", &self.require[..]),
            ("--minimize", self.minimize.as_slice()),
            ("--maximize", self.maximize.as_slice()),
            ("--show", &self.show[..]),
            ("--duration", self.duration.as_slice()),
            ("--effort", self.effort.as_slice()),
            ("--set", &self.set[..]),
        ];
        for (option, values) in repeated {
            for value in values {
                words.push(format!("{option} {}", quote(value)));
            }
        }

        if self.skip_bad_rows {
            words.push("--skip-bad-rows".to_owned());
        }
        words.extend(seed_and_trial_flags(scenario));
        words.join(" ")
    }
}

/// Escapes control characters in `word`, then shell-quotes it.
pub fn quote(word: &str) -> String {
    shell_quote(&escape(word))
}
