//! Lets a property test load, run, and inspect a generated scenario, and derive modified copies to
//! compare against.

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

/// The loader's error for an invalid scenario.
pub(super) struct Rejection {
    pub(super) message: String,
    /// The setting and table keys flagged by the diagnostics.
    keys: Vec<String>,
}

/// The input to a property test. Methods address settings by dotted key, such as
/// `namespace.kv.cache.edge`.
pub struct GeneratedScenario {
    settings: Settings,
    /// Trace file contents, for clients that replay a trace.
    trace: String,
    loaded: OnceCell<Result<Scenario, Rejection>>,
}

impl GeneratedScenario {
    pub(super) fn new(settings: Settings, trace: String) -> GeneratedScenario {
        GeneratedScenario {
            settings,
            trace,
            loaded: OnceCell::new(),
        }
    }

    /// Drops rejected optional settings until the scenario loads, so the generator doesn't have to
    /// duplicate the loader's validation rules. Fails if the loader rejects only required settings.
    ///
    /// Also switches to a cold start if reaching steady state would take too long.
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

    /// Returns the name and contents of each data file the scenario can reference.
    pub fn files(&self) -> [(&'static str, String); 2] {
        [
            (RTT_FILE, rtt_file().as_str().to_owned()),
            (TRACE_FILE, self.trace.clone()),
        ]
    }

    /// Resolves a file reference to the in-memory RTT matrix or trace.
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

    /// Returns whether the scenario loads. Property tests always receive a valid scenario, but
    /// editing it can break it.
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

/// Returns whether any namespace takes much longer to reach steady state than the trial itself
/// lasts.
fn settles_slowly(case: &Case) -> bool {
    const MAX_DURATIONS: u64 = 5;

    let mut settling_times = case
        .plan
        .namespaces
        .iter()
        .map(|namespace| Time::ZERO.since(namespace.starts_at));
    settling_times.any(|settling_time| {
        settling_time.as_nanos() > MAX_DURATIONS * case.plan.duration.as_nanos()
    })
}

/// Caps each cooldown (the time clients keep running after measurement ends) at half the trial
/// duration. Generated delays can be hours long, and no property depends on the cooldown length.
fn with_short_cooldown(mut scenario: Scenario) -> Scenario {
    for case in &mut scenario.cases {
        let limit = case.plan.duration.since(Time::ZERO).half();
        for namespace in &mut case.plan.namespaces {
            namespace.cooldown = namespace.cooldown.min(limit);
        }
    }
    scenario
}

/// Extracts the key from the last line of `text`, which may end partway through that key.
fn last_key(text: &str) -> &str {
    let line = text.lines().last().unwrap_or_default();
    line.split_once(" = ").map_or(line, |(key, _value)| key)
}

/// These methods run the scenario with partitioned execution.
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

    /// Runs the scenario and returns the first trial's result.
    #[track_caller]
    pub fn trial(&self) -> TrialResult {
        self.trials().remove(0)
    }

    /// Runs the scenario and returns its metric estimates as summary rows.
    #[track_caller]
    pub fn rows(&self) -> Vec<SummaryRow> {
        all_rows(&self.run(2))
    }
}

impl GeneratedScenario {
    /// Renders the scenario as TOML.
    pub fn text(&self) -> String {
        self.settings.to_string()
    }

    fn setting_count(&self) -> usize {
        self.settings.len()
    }

    /// Returns whether the scenario has a setting or table at `key`.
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

    /// Returns the fixed duration at `key`, in milliseconds. Requires a scenario generated with
    /// `Clock::Seconds`.
    #[track_caller]
    pub fn millis(&self, key: &str) -> u64 {
        let time = self.get(key).and_then(Value::as_str);
        let digits = time.and_then(|time| time.strip_suffix("ms"));
        let digits = digits.expect("the setting is a time in milliseconds");
        digits.parse().expect("they are whole")
    }

    /// Returns the location names listed at `key`.
    #[track_caller]
    pub fn locations(&self, key: &str) -> Vec<&str> {
        let list = self.get(key).and_then(Value::as_array);
        let list = list.expect("the setting is a list");
        list.iter().filter_map(Value::as_str).collect()
    }

    /// Returns how many operations the `users` client group starts per trial after warm-up. Only
    /// valid with [`super::Scenarios::with_regular_arrivals`].
    pub fn regular_operations(&self) -> u64 {
        100 * self.locations("locations.edges").len() as u64
    }

    /// Picks an element of `alternatives` using the scenario's seed, so the choice can be
    /// reproduced from the scenario's TOML alone.
    pub fn pick<T: Copy>(&self, alternatives: &[T]) -> T {
        alternatives[self.number("seed") as usize % alternatives.len()]
    }
}

/// These methods derive modified copies. `fields` uses TOML inline table syntax, such as
/// `seed = 1, trials = 2`.
impl GeneratedScenario {
    /// Returns a copy that uses weighted sampling at the minimum sample size, or `None` if the
    /// loader rejects it or sampling would save little work.
    pub fn sampled(&self) -> Option<GeneratedScenario> {
        let sampled = self.with("sample = 1000");
        (sampled.is_valid() && sampled.case().plan.sample.is_some()).then_some(sampled)
    }

    /// Returns a copy with `fields` merged in, overwriting existing keys.
    #[track_caller]
    pub fn with(&self, fields: &str) -> GeneratedScenario {
        self.with_settings(self.settings.clone().overridden_by(Settings::parse(fields)))
    }

    /// Returns a copy with `fields` prepended. Use this to shift namespace and location indices.
    #[track_caller]
    pub fn preceded_by(&self, fields: &str) -> GeneratedScenario {
        self.with_settings(Settings::parse(fields).overridden_by(self.settings.clone()))
    }

    /// Returns a copy without the setting or table at `key`.
    pub fn without(&self, key: &str) -> GeneratedScenario {
        self.with_settings(self.settings.clone().without(key))
    }

    fn with_settings(&self, settings: Settings) -> GeneratedScenario {
        GeneratedScenario::new(settings, self.trace.clone())
    }
}

/// Prints the scenario's TOML and any data files it references.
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
