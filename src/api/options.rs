//! How a scenario is run.

use std::collections::BTreeMap;
use std::num::NonZero;
use std::sync::Arc;
use std::{fmt, io};

use edgelag_core::base::SourceFile;
use edgelag_core::model::replication::{CustomPolicies, ReplicationPolicy};
use edgelag_scenario::Scenario;
use edgelag_scenario::Setting;
use edgelag_scenario::text::escape;

type ReadFile<'a> = dyn Fn(&str) -> io::Result<Vec<u8>> + Send + Sync + 'a;
type OnProgress<'a> = dyn Fn(f64) -> bool + Send + Sync + 'a;

/// How a scenario is run. The default runs the scenario as it is written, on all cores.
///
/// ```
/// # use edgelag_api::Options;
/// let options = Options::new().trials(20).set("namespace.settings.cache.edge.ttl=30s");
/// ```
#[derive(Clone, Default)]
pub struct Options<'a> {
    name: Option<String>,
    trials: Option<u32>,
    seed: Option<u64>,
    threads: Option<usize>,
    edits: Vec<String>,
    contents: BTreeMap<String, Vec<u8>>,
    read: Option<Arc<ReadFile<'a>>>,
    progress: Option<Arc<OnProgress<'a>>>,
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
    pub fn name(self, name: impl Into<String>) -> Self {
        Options {
            name: Some(name.into()),
            ..self
        }
    }

    /// Sets the number of trials. More trials give narrower intervals.
    #[must_use]
    pub fn trials(self, trials: u32) -> Self {
        Options {
            trials: Some(trials),
            ..self
        }
    }

    /// Sets the seed of all random draws.
    #[must_use]
    pub fn seed(self, seed: u64) -> Self {
        Options {
            seed: Some(seed),
            ..self
        }
    }

    /// Limits the number of threads. Fewer run if their trials together would exceed the scenario's
    /// memory limit.
    #[must_use]
    pub fn threads(self, threads: usize) -> Self {
        Options {
            threads: Some(threads),
            ..self
        }
    }

    /// Changes a key of the scenario, like `--set KEY=VALUE`. Can be called several times.
    #[must_use]
    pub fn set(mut self, edit: impl Into<String>) -> Self {
        self.edits.push(edit.into());
        self
    }

    /// Provides a file that the scenario names, such as a trace. Can be called several times.
    #[must_use]
    pub fn file(mut self, name: impl Into<String>, content: impl Into<Vec<u8>>) -> Self {
        self.contents.insert(name.into(), content.into());
        self
    }

    /// Reads all other files that the scenario names. Without this, no file is read.
    ///
    /// ```
    /// # use edgelag_api::Options;
    /// let options = Options::new().read_files(|name| std::fs::read(format!("scenarios/{name}")));
    /// ```
    #[must_use]
    pub fn read_files(self, read: impl Fn(&str) -> io::Result<Vec<u8>> + Send + Sync + 'a) -> Self {
        Options {
            read: Some(Arc::new(read)),
            ..self
        }
    }

    /// Adds a replication policy of your own. A namespace uses it with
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

    /// Calls a function with the finished share of the run, 0 to 1, from several threads. The run
    /// stops when the function returns `false`; its results are then
    /// [partial](crate::Results::is_partial).
    #[must_use]
    pub fn on_progress(self, progress: impl Fn(f64) -> bool + Send + Sync + 'a) -> Self {
        Options {
            progress: Some(Arc::new(progress)),
            ..self
        }
    }

    /// Adds a PNG of each chart to the files of the results. Needs the feature `png`.
    #[must_use]
    pub fn png(self, png: bool) -> Self {
        Options { png, ..self }
    }

    pub(super) fn scenario_name(&self) -> &str {
        self.name.as_deref().unwrap_or("scenario")
    }

    pub(super) fn thread_count(&self) -> usize {
        let cores = || std::thread::available_parallelism().map_or(1, NonZero::get);
        if cfg!(target_arch = "wasm32") {
            1
        } else {
            self.threads.unwrap_or_else(cores).max(1)
        }
    }

    /// Returns whether to continue.
    pub(super) fn report_progress(&self, share: f64) -> bool {
        self.progress
            .as_ref()
            .is_none_or(|progress| progress(share))
    }

    /// All edits, each with the name that error messages give it.
    pub(super) fn settings(&self) -> Vec<Setting> {
        let edits = self.edits.iter().map(|edit| Setting::new("edit", edit));
        let seed = self
            .seed
            .map(|seed| Setting::new("seed", format!("seed={seed}")));
        let trials = self
            .trials
            .map(|trials| Setting::new("trials", format!("trials={trials}")));
        edits.chain(seed).chain(trials).collect()
    }

    pub(super) fn file_named(&self, name: &str) -> Result<SourceFile, String> {
        match (self.contents.get(name), &self.read) {
            (Some(content), _) => Ok(content.clone().into()),
            (None, Some(read)) => read(name)
                .map(SourceFile::from)
                .map_err(|error| error.to_string()),
            (None, None) => Err("no such file is provided".to_owned()),
        }
    }

    /// The command that gives the same results.
    pub(super) fn command(&self, scenario: &Scenario) -> String {
        let verb = match scenario {
            scenario if !scenario.variants.is_empty() => "compare",
            scenario if !scenario.axes.is_empty() => "sweep",
            _ => "run",
        };
        let quoted = |word: &str| edgelag_report::shell_quote(&escape(word));
        let mut words = vec![format!(
            "edgelag {verb} {}",
            quoted(&format!("{}.toml", self.scenario_name()))
        )];
        words.extend(
            self.edits
                .iter()
                .map(|edit| format!("--set {}", quoted(edit))),
        );
        words.extend(edgelag_report::seed_and_trials(scenario));
        words.join(" ")
    }
}

impl fmt::Debug for Options<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let Options {
            name,
            trials,
            seed,
            threads,
            edits,
            png,
            ..
        } = self;
        let mut output = formatter.debug_struct("Options");
        output
            .field("name", name)
            .field("trials", trials)
            .field("seed", seed)
            .field("threads", threads);
        output
            .field("edits", edits)
            .field("png", png)
            .finish_non_exhaustive()
    }
}
