//! One generated scenario, and the variations of it that properties compare.

use std::cell::OnceCell;
use std::fmt;

use toml::Value;

use edgelag_base::SourceFile;
use edgelag_base::Time;
use edgelag_experiment::{self as experiment, CaseTrials, SummaryRow};
use edgelag_model::case::Case;
use edgelag_scenario::{self as scenario, Scenario};
use edgelag_sim::Execution;
use edgelag_sim::counters::TrialResult;

use super::client::TRACE_FILE;
use super::network::{RTT_FILE, rtt_file};
use super::settings::Settings;
use crate::lab::all_rows;

const SCENARIO_FILE: &str = "case.toml";

/// Why the loader rejects a scenario.
pub(super) struct Rejection {
    pub(super) message: String,
    /// The keys of the settings and tables that the errors point to.
    keys: Vec<String>,
}

/// A scenario that a property is checked on. Keys are dotted, as in `namespace.kv.cache.edge`.
pub struct GeneratedScenario {
    settings: Settings,
    /// The content of the trace that clients may replay.
    trace: String,
    loaded: OnceCell<Result<Scenario, Rejection>>,
}

/// Loading.
impl GeneratedScenario {
    pub(super) fn new(settings: Settings, trace: String) -> GeneratedScenario {
        GeneratedScenario {
            settings,
            trace,
            loaded: OnceCell::new(),
        }
    }

    /// Drops the optional settings that the loader rejects. So the generator does not repeat the
    /// loader's rules about which settings fit together.
    pub(super) fn repaired(mut self) -> Result<GeneratedScenario, Rejection> {
        loop {
            let rejection = match self.load() {
                Ok(scenario) if settles_slowly(&scenario.cases[0]) => {
                    self = self.with("start = 'cold'");
                    continue;
                }
                Ok(scenario) => {
                    self.loaded = OnceCell::from(Ok(scenario));
                    return Ok(self);
                }
                Err(rejection) => rejection,
            };

            let count_before = self.setting_count();
            for key in &rejection.keys {
                self.settings.drop_optional(key);
            }
            if self.setting_count() == count_before {
                return Err(rejection);
            }
        }
    }

    /// The names and contents of the files that the scenario may name.
    pub fn files(&self) -> [(&'static str, String); 2] {
        [
            (RTT_FILE, rtt_file().as_str().to_owned()),
            (TRACE_FILE, self.trace.clone()),
        ]
    }

    /// Opens a file that the scenario names.
    pub fn open(&self, name: &str) -> Result<SourceFile, String> {
        match name {
            RTT_FILE => Ok(rtt_file().as_str().into()),
            _ => Ok(self.trace.as_str().into()),
        }
    }

    fn load(&self) -> Result<Scenario, Rejection> {
        let text = self.text();
        let read_file = |name: &str| self.open(name);
        scenario::load(SCENARIO_FILE, text.as_bytes(), &[], &read_file)
            .map(with_short_cooldown)
            .map_err(|failure| {
                let keys = failure
                    .diagnostics
                    .iter()
                    .filter_map(|error| failure.sources.locate(&error.primary.span))
                    .filter(|span| span.name == SCENARIO_FILE)
                    .map(|span| last_key(&text[..span.range.end]).to_owned())
                    .collect();
                Rejection {
                    message: failure.to_string(),
                    keys,
                }
            })
    }

    /// Only a variation can be invalid.
    pub fn is_valid(&self) -> bool {
        self.loaded.get_or_init(|| self.load()).is_ok()
    }

    #[track_caller]
    pub fn scenario(&self) -> &Scenario {
        match self.loaded.get_or_init(|| self.load()) {
            Ok(scenario) => scenario,
            Err(rejection) => panic!("{}", rejection.message),
        }
    }

    #[track_caller]
    pub fn case(&self) -> &Case {
        &self.scenario().cases[0]
    }
}

/// Whether reaching the steady state would take a property far longer than its trial.
fn settles_slowly(case: &Case) -> bool {
    const MAX_DURATIONS: u64 = 5;

    let mut settling_times = case
        .namespaces
        .iter()
        .map(|namespace| Time::ZERO.since(namespace.starts_at));
    settling_times
        .any(|settling_time| settling_time.as_nanos() > MAX_DURATIONS * case.duration.as_nanos())
}

/// Limits the cooldown to half a trial. Generated waits can last for hours, and the properties hold
/// for a cooldown of any length.
fn with_short_cooldown(mut scenario: Scenario) -> Scenario {
    for case in &mut scenario.cases {
        let limit = case.duration.since(Time::ZERO).half();
        for namespace in &mut case.namespaces {
            namespace.cooldown = namespace.cooldown.min(limit);
        }
    }
    scenario
}

/// The key, or the start of a key, in the last line of a text.
fn last_key(text: &str) -> &str {
    let line = text.lines().last().unwrap_or_default();
    line.split_once(" = ").map_or(line, |(key, _value)| key)
}

/// Running, by the direct execution.
impl GeneratedScenario {
    #[track_caller]
    pub fn run(&self, threads: usize) -> Vec<CaseTrials<'_>> {
        let cases = &self.scenario().cases;
        match experiment::run(cases, threads, Execution::Partitioned, &|_| true) {
            Ok(trials) => trials,
            Err(error) => panic!("{error}"),
        }
    }

    #[track_caller]
    pub fn trials(&self) -> Vec<TrialResult> {
        self.run(1).remove(0).trials
    }

    /// The first trial.
    #[track_caller]
    pub fn trial(&self) -> TrialResult {
        self.trials().remove(0)
    }

    /// The estimates.
    #[track_caller]
    pub fn rows(&self) -> Vec<SummaryRow> {
        all_rows(&self.run(2))
    }
}

/// Reading settings.
impl GeneratedScenario {
    /// The scenario as TOML.
    pub fn text(&self) -> String {
        self.settings.to_string()
    }

    /// The number of settings.
    fn setting_count(&self) -> usize {
        self.settings.len()
    }

    /// Whether it has this setting or table.
    pub fn has(&self, key: &str) -> bool {
        self.settings.has(key)
    }

    pub fn get(&self, key: &str) -> Option<&Value> {
        self.settings.get(key)
    }

    #[track_caller]
    pub fn number(&self, key: &str) -> u64 {
        let number = self.get(key).and_then(Value::as_integer);
        number.expect("the setting is an integer") as u64
    }

    /// A constant time in milliseconds, with `Clock::Seconds`.
    #[track_caller]
    pub fn millis(&self, key: &str) -> u64 {
        let time = self.get(key).and_then(Value::as_str);
        let digits = time.and_then(|time| time.strip_suffix("ms"));
        let digits = digits.expect("the setting is a time in milliseconds");
        digits.parse().expect("they are whole")
    }

    /// A list of locations.
    #[track_caller]
    pub fn locations(&self, key: &str) -> Vec<&str> {
        let list = self.get(key).and_then(Value::as_array);
        let list = list.expect("the setting is a list");
        list.iter().filter_map(Value::as_str).collect()
    }

    /// The operations of `users` in a trial of [`super::Scenarios::with_regular_arrivals`].
    pub fn regular_operations(&self) -> u64 {
        100 * self.locations("locations.edges").len() as u64
    }

    /// An arbitrary choice of a property. It follows from the seed, so that the printed scenario
    /// determines it.
    pub fn pick<T: Copy>(&self, alternatives: &[T]) -> T {
        alternatives[self.number("seed") as usize % alternatives.len()]
    }
}

/// Variations. `fields` are written as in an inline table: `seed = 1, trials = 2`.
impl GeneratedScenario {
    /// The same with the smallest weighted sample; `None` if that is rejected, or would save
    /// little.
    pub fn sampled(&self) -> Option<GeneratedScenario> {
        let sampled = self.with("sample = 1000");
        (sampled.is_valid() && sampled.case().sample.is_some()).then_some(sampled)
    }

    /// Adds settings, which replace those with the same keys.
    #[track_caller]
    pub fn with(&self, fields: &str) -> GeneratedScenario {
        self.with_settings(self.settings.clone().overridden_by(Settings::parse(fields)))
    }

    /// Adds settings before all others, which changes the indices of namespaces and locations.
    #[track_caller]
    pub fn preceded_by(&self, fields: &str) -> GeneratedScenario {
        self.with_settings(Settings::parse(fields).overridden_by(self.settings.clone()))
    }

    /// Removes a setting or a whole table.
    pub fn without(&self, key: &str) -> GeneratedScenario {
        self.with_settings(self.settings.clone().without(key))
    }

    fn with_settings(&self, settings: Settings) -> GeneratedScenario {
        GeneratedScenario::new(settings, self.trace.clone())
    }
}

/// The scenario, followed by the files that it names.
impl fmt::Debug for GeneratedScenario {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.text();
        write!(out, "{text}")?;
        if text.contains(TRACE_FILE) {
            write!(out, "\n{TRACE_FILE}:\n{}", self.trace)?;
        }
        if text.contains(RTT_FILE) {
            write!(out, "\n{RTT_FILE}:\n{}", rtt_file())?;
        }
        Ok(())
    }
}
