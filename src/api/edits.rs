//! What a run changes in its scenario: the options that the library and the command share.

use std::path::Path;

use serde::{Deserialize, Serialize};

use edgelag_report::{seed_and_trial_flags, shell_quote};
use edgelag_scenario::text::escape;
use edgelag_scenario::{Scenario, SearchValue, Setting, Shortlist};

/// The changes to a scenario. Each field holds the values of the option with its name.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Edits {
    /// The presets or scenario files on which the workload runs.
    pub on: Vec<String>,
    /// The replica locations.
    pub regions: Vec<String>,
    /// Assignments `key=value`.
    pub set: Vec<String>,
    /// Lists of values `key=value,value,…`.
    pub vary: Vec<String>,
    /// Thresholds, such as `stale_rate < 1%`.
    pub require: Vec<String>,
    /// The metric or setting whose lowest value is sought.
    pub minimize: Option<String>,
    /// The metric or setting whose highest value is sought.
    pub maximize: Option<String>,
    /// The metrics to the top of the summary.
    pub show: Vec<String>,
    /// The simulated time of a trial, with its unit.
    pub duration: Option<String>,
    /// Whether invalid rows of traces are skipped.
    pub skip_bad_rows: bool,
    /// The seed of all random draws.
    pub seed: Option<u64>,
    /// The number of trials of each case.
    pub trials: Option<u32>,
    /// The factor by which the budget of each case is scaled.
    pub effort: Option<String>,
    /// The values of one step of a search. No option sets them.
    pub search_values: Vec<SearchValue>,
    /// The placements that a search has chosen as the cases. No option sets them.
    pub shortlist: Shortlist,
}

impl Edits {
    /// The settings for the loader. Each overrides those before it, so `--set` can change what
    /// `--regions` has placed.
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

    /// The same changes for a step of a search.
    #[must_use]
    pub(crate) fn with_search_values(&self, values: &[SearchValue]) -> Edits {
        Edits {
            search_values: values.to_vec(),
            ..self.clone()
        }
    }

    /// The name of the results of the scenario `name`. Other cases than those of the file get
    /// another name, so that their folder does not replace that of the scenario's own results.
    pub fn results_name(&self, name: &str) -> String {
        let mut name = name.to_owned();
        match &self.on[..] {
            [] => {}
            // A closer look at one system must not replace the comparison that led to it.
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

    /// The command line `edgelag VERB ARGUMENTS …` that makes these changes, with the seed and the
    /// number of trials of the loaded scenario.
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

/// Quotes a word for a shell, with its control characters escaped.
pub fn quote(word: &str) -> String {
    shell_quote(&escape(word))
}
