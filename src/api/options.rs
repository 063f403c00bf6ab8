//! A builder for configuring a run.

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
    /// Creates the default options, which run the scenario unmodified on all cores.
    pub fn new() -> Options<'a> {
        Options::default()
    }

    /// Sets the scenario name used in tables and error messages, such as `quickstart` for
    /// `quickstart.toml`. Defaults to `scenario`.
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

    /// Places every system's replicas in `regions`, with the leader in the first. Systems that
    /// don't support this placement are listed in the [warnings](crate::Results::warnings).
    #[must_use]
    pub fn regions(mut self, regions: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.edits
            .regions
            .extend(regions.into_iter().map(Into::into));
        self
    }

    /// Sweeps a key over a list of values, such as `ttl=5s,30s,60s`. Multiple calls sweep the
    /// Cartesian product.
    #[must_use]
    pub fn vary(mut self, values: impl Into<String>) -> Self {
        self.edits.vary.push(values.into());
        self
    }

    /// Adds a threshold, such as `staleness.max < 5s`, on top of any that the scenario defines. May
    /// be called repeatedly.
    #[must_use]
    pub fn require(mut self, threshold: impl Into<String>) -> Self {
        self.edits.require.push(threshold.into());
        self
    }

    /// Sets the objective to minimize, replacing any existing objective. Given a metric such as
    /// `cost`, the run picks the passing case with the lowest value. Given a setting such as
    /// `concurrency`, it [solves](crate::Results::solved) for the lowest value that passes.
    #[must_use]
    pub fn minimize(mut self, metric: impl Into<String>) -> Self {
        self.edits.minimize = Some(metric.into());
        self.edits.maximize = None;
        self
    }

    /// Sets a metric or setting to maximize, such as `hit_ratio`, `ttl`, or `traffic`. See
    /// [`Options::minimize`] for details.
    #[must_use]
    pub fn maximize(mut self, metric: impl Into<String>) -> Self {
        self.edits.maximize = Some(metric.into());
        self.edits.minimize = None;
        self
    }

    /// Shows a metric, such as `staleness.p99`, at the top of the summary.
    #[must_use]
    pub fn show(mut self, metric: impl Into<String>) -> Self {
        self.edits.show.push(metric.into());
        self
    }

    /// Overrides a scenario key, as in `ttl=30s`. Keys can be abbreviated to any unique suffix. May
    /// be called repeatedly.
    #[must_use]
    pub fn set(mut self, edit: impl Into<String>) -> Self {
        self.edits.set.push(edit.into());
        self
    }

    /// Sets the simulated time per trial, such as `10min`.
    #[must_use]
    pub fn duration(mut self, time: impl Into<String>) -> Self {
        self.edits.duration = Some(time.into());
        self
    }

    /// Sets a fixed trial count. By default, edgelag chooses the count adaptively.
    #[must_use]
    pub fn trials(mut self, trials: u32) -> Self {
        self.edits.trials = Some(trials);
        self
    }

    /// Scales the default budget of about 20 CPU seconds per case. `factor` must be positive.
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

    /// Sets the maximum thread count. This doesn't affect the results.
    #[must_use]
    pub fn threads(mut self, threads: usize) -> Self {
        self.threads = Some(threads);
        self
    }

    /// Supplies the contents of a file that the scenario references, such as a trace. Call it once
    /// per file.
    #[must_use]
    pub fn file(mut self, name: impl Into<String>, content: impl Into<Vec<u8>>) -> Self {
        self.files.insert(name.into(), content.into());
        self
    }

    /// Sets a callback that loads any referenced file not supplied through `file`. The library
    /// never reads from disk on its own.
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

    /// Registers a custom replication policy, which namespaces can select with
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

    /// Sets whether the output files include a PNG of each chart. Requires the `png` feature.
    #[must_use]
    pub fn png(mut self, png: bool) -> Self {
        self.png = png;
        self
    }

    pub(super) fn scenario_name(&self) -> &str {
        self.name.as_deref().unwrap_or("scenario")
    }

    /// Returns the scenario file name to show in diagnostics and command lines.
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

    /// Invokes the progress callback, if any. Returns `false` if the run should stop.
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

    /// Formats the equivalent `edgelag run` command line.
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
