//! How a scenario is run.

use std::collections::BTreeMap;
use std::num::NonZero;
use std::sync::Arc;
use std::{fmt, io};

use edgelag_base::SourceFile;
use edgelag_model::replication::{CustomPolicies, ReplicationPolicy};
use edgelag_scenario::Scenario;

use crate::edits::Edits;

type ReadFile<'a> = dyn Fn(&str) -> io::Result<Vec<u8>> + Send + Sync + 'a;
type OnProgress<'a> = dyn Fn(f64) -> bool + Send + Sync + 'a;

/// Options for a run. By default, the scenario runs as written, on all cores. Most methods match
/// the `edgelag run` flag of the same name, and error messages use the flag names.
///
/// ```
/// # use edgelag_api::Options;
/// let options = Options::new().trials(20).vary("ttl=5s,30s,60s");
/// ```
#[derive(Clone, Default)]
pub struct Options<'a> {
    name: Option<String>,
    threads: Option<usize>,
    files: BTreeMap<String, Vec<u8>>,
    file_reader: Option<Arc<ReadFile<'a>>>,
    progress: Option<Arc<OnProgress<'a>>>,
    pub(super) edits: Edits,
    pub(super) policies: CustomPolicies,
    pub(super) png: bool,
}

impl<'a> Options<'a> {
    /// The scenario as it is written, on all cores.
    pub fn new() -> Options<'a> {
        Options::default()
    }

    /// Names the scenario in tables and error messages: `quickstart` for `quickstart.toml`. The
    /// default is `scenario`.
    #[must_use]
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Runs the workload on these presets or scenario files, such as `["workers-kv", "my.toml"]`.
    #[must_use]
    pub fn on(mut self, systems: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.edits.on.extend(systems.into_iter().map(Into::into));
        self
    }

    /// Puts every system's replicas in these locations, with the leader in the first. The
    /// [warnings](crate::Results::warnings) name the systems that do not fit there.
    #[must_use]
    pub fn regions(mut self, regions: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.edits
            .regions
            .extend(regions.into_iter().map(Into::into));
        self
    }

    /// Tries several values of a key, such as `ttl=5s,30s,60s`. Several calls try all combinations.
    #[must_use]
    pub fn vary(mut self, values: impl Into<String>) -> Self {
        self.edits.vary.push(values.into());
        self
    }

    /// Adds a threshold, such as `staleness.max < 5s`. Can be called several times. The scenario's
    /// own thresholds still apply.
    #[must_use]
    pub fn require(mut self, threshold: impl Into<String>) -> Self {
        self.edits.require.push(threshold.into());
        self
    }

    /// Chooses the passing case with the lowest value of a metric, such as `cost`, or
    /// [solves](crate::Results::solved) for a setting, such as `concurrency`. Replaces any other
    /// objective.
    #[must_use]
    pub fn minimize(mut self, metric: impl Into<String>) -> Self {
        self.edits.minimize = Some(metric.into());
        self.edits.maximize = None;
        self
    }

    /// Like [`Options::minimize`], but for the highest value of a metric or a setting, such as
    /// `hit_ratio`, `ttl` or `traffic`.
    #[must_use]
    pub fn maximize(mut self, metric: impl Into<String>) -> Self {
        self.edits.maximize = Some(metric.into());
        self.edits.minimize = None;
        self
    }

    /// Adds a metric to the top of the summary, such as `staleness.p99`.
    #[must_use]
    pub fn show(mut self, metric: impl Into<String>) -> Self {
        self.edits.show.push(metric.into());
        self
    }

    /// Changes a key of the scenario, such as `ttl=30s`. You can shorten a key to any unique
    /// suffix. Can be called several times.
    #[must_use]
    pub fn set(mut self, edit: impl Into<String>) -> Self {
        self.edits.set.push(edit.into());
        self
    }

    /// Sets the simulated time of each trial, such as `10min`.
    #[must_use]
    pub fn duration(mut self, time: impl Into<String>) -> Self {
        self.edits.duration = Some(time.into());
        self
    }

    /// Fixes the number of trials, which edgelag otherwise chooses.
    #[must_use]
    pub fn trials(mut self, trials: u32) -> Self {
        self.edits.trials = Some(trials);
        self
    }

    /// Multiplies the budget, which is about 20 CPU seconds per case. It must be greater than 0.
    #[must_use]
    pub fn effort(mut self, factor: f64) -> Self {
        self.edits.effort = Some(factor.to_string());
        self
    }

    /// Sets the random seed.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.edits.seed = Some(seed);
        self
    }

    /// Limits the number of threads. Results do not depend on it.
    #[must_use]
    pub fn threads(mut self, threads: usize) -> Self {
        self.threads = Some(threads);
        self
    }

    /// Provides a file that the scenario references, such as a trace. Can be called several times.
    #[must_use]
    pub fn file(mut self, name: impl Into<String>, content: impl Into<Vec<u8>>) -> Self {
        self.files.insert(name.into(), content.into());
        self
    }

    /// Reads all other files that the scenario references. Without this, no file is read.
    ///
    /// ```
    /// # use edgelag_api::Options;
    /// let options = Options::new().read_files(|name| std::fs::read(format!("scenarios/{name}")));
    /// ```
    #[must_use]
    pub fn read_files(
        mut self,
        read: impl Fn(&str) -> io::Result<Vec<u8>> + Send + Sync + 'a,
    ) -> Self {
        self.file_reader = Some(Arc::new(read));
        self
    }

    /// Adds a custom replication policy. A namespace uses it with
    /// `replication.custom = "NAME"`.
    #[must_use]
    pub fn policy(
        mut self,
        name: impl Into<String>,
        policy: impl ReplicationPolicy + 'static,
    ) -> Self {
        self.policies.insert(name.into(), Arc::new(policy));
        self
    }

    /// Sets a progress callback, called from multiple threads with the fraction completed (0 to 1).
    /// Return `false` to stop the run with [partial](crate::Results::is_partial) results. A search
    /// or a run with a target precision may finish before progress reaches 1.
    #[must_use]
    pub fn on_progress(mut self, progress: impl Fn(f64) -> bool + Send + Sync + 'a) -> Self {
        self.progress = Some(Arc::new(progress));
        self
    }

    /// Adds a PNG of each chart to the result files. Requires the `png` feature.
    #[must_use]
    pub fn png(mut self, png: bool) -> Self {
        self.png = png;
        self
    }

    pub(super) fn scenario_name(&self) -> &str {
        self.name.as_deref().unwrap_or("scenario")
    }

    /// What messages and commands call the text of the scenario.
    pub(super) fn file_name(&self) -> String {
        format!("{}.toml", self.scenario_name())
    }

    pub(super) fn thread_count(&self) -> usize {
        if cfg!(target_arch = "wasm32") {
            return 1;
        }
        match self.threads {
            Some(threads) => threads.max(1),
            None => std::thread::available_parallelism().map_or(1, NonZero::get),
        }
    }

    /// Returns whether to continue.
    pub(super) fn report_progress(&self, fraction: f64) -> bool {
        self.progress
            .as_ref()
            .is_none_or(|progress| progress(fraction))
    }

    pub(super) fn open_file(&self, name: &str) -> Result<SourceFile, String> {
        if let Some(content) = self.files.get(name) {
            return Ok(content.clone().into());
        }
        let Some(read) = &self.file_reader else {
            return Err("no such file is provided".to_owned());
        };
        read(name)
            .map(SourceFile::from)
            .map_err(|error| error.to_string())
    }

    /// The command that gives the same results.
    pub(super) fn command(&self, scenario: &Scenario) -> String {
        self.edits.command("run", &[self.file_name()], scenario)
    }
}

impl fmt::Debug for Options<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter
            .debug_struct("Options")
            .field("name", &self.name)
            .field("edits", &self.edits)
            .field("threads", &self.threads)
            .field("png", &self.png)
            .finish_non_exhaustive()
    }
}
