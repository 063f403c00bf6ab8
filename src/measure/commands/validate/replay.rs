//! Predicts staleness for a recorded history using trace-driven simulation. The simulator replays
//! the recorded operations, and the recorded and simulated histories then go through the same
//! analysis.

use std::path::Path;

use serde_json::json;

use edgelag_cli::args::{OverrideArgs, TrialArgs};
use edgelag_cli::failure::CliError;
use edgelag_cli::history::recording::record;
use edgelag_cli::output::{display_path, print_message};
use edgelag_cli::source::ScenarioSource;
use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_scenario::{Scenario, quoted};
use edgelag_sim::History as Trial;
use edgelag_stats::IntervalEstimate;

use super::prediction::{LocationResolver, Prediction};
use crate::commands::files::read_history;
use crate::history::MeasuredHistory;
use crate::observation::Observation;
use crate::observations::history_observations;

const NANOS_PER_SECOND: u64 = 1_000_000_000;

const FIRST_TRIAL: TrialArgs = TrialArgs {
    case: None,
    trial: 0,
};

/// Runs a scenario with its clients replaced by a recorded history's operations.
pub(super) struct Replay<'a, 'l> {
    /// The scenario to run, which must have exactly one case and one namespace.
    pub(super) scenario: &'a Scenario,
    /// The source text and overrides that produced `scenario`.
    pub(super) source: &'a mut ScenarioSource,
    pub(super) overrides: &'a OverrideArgs,
    pub(super) resolver: &'a mut LocationResolver<'l>,
}

impl Replay<'_, '_> {
    /// Computes metrics from the history at `path` and pairs each with its prediction.
    pub(super) fn predict(&mut self, path: &Path) -> Result<Vec<Prediction>, CliError> {
        let file = display_path(path);
        let history = read_history(path)?;
        for skipped in history.skipped() {
            print_message(&format!("note: {file}: skipped {skipped}"));
        }

        let mut observations = history_observations(&history)
            .map_err(|problem| CliError::user(format!("{file}: {problem}")))?;
        if observations.is_empty() {
            return Err(CliError::user(format!(
                "{file}: it has no successful reads"
            )));
        }
        for observation in &mut observations {
            observation.location = self.resolver.resolve(&observation.location)?;
        }

        let simulated = self.simulate(&history, &file)?;
        let mut predictions = Vec::new();
        for measured in observations {
            let counterpart = simulated
                .iter()
                .find(|other| other.is_same_series(&measured) && other.stat == measured.stat);
            predictions.push(Prediction {
                predicted: counterpart.map(|other| without_sampling_error(other.estimate)),
                measured,
            });
        }
        Ok(predictions)
    }

    /// Replays `history` as a trace named `file` and returns the simulated history's metrics.
    fn simulate(
        &mut self,
        history: &MeasuredHistory,
        file: &str,
    ) -> Result<Vec<Observation>, CliError> {
        let trace = self.build_trace(history)?;
        self.source.add_file(file.to_owned(), trace);

        let mut overrides = self.overrides.clone();
        overrides.set.extend([
            "client={}".to_owned(),
            self.client_override(file),
            // Start cold: the state before the history is unknown, and a probe always uses a fresh
            // key.
            "start=cold".to_owned(),
            "warmup=0s".to_owned(),
            "sample=off".to_owned(),
            format!("duration={}s", self.duration_in_seconds(history)),
        ]);
        overrides.trials = Some(1);
        let scenario = self.source.load_quietly(&overrides)?;

        let (case, trial) = record(&scenario, &FIRST_TRIAL)?;
        let simulated = trial_history(case, &trial)?;
        history_observations(&simulated).map_err(CliError::user)
    }

    fn build_trace(&mut self, history: &MeasuredHistory) -> Result<String, CliError> {
        let mut trace = "location,operation,key,time\n".to_owned();
        for operation in &history.operations {
            // Skip the setup write, since simulated keys already hold their initial value.
            if operation.is_write() && operation.version == Some(0) {
                continue;
            }

            let location = self.resolver.resolve(history.location(operation))?;
            let key = history.name(operation.key).replace('"', "\"\"");
            trace.push_str(&format!(
                "{location},{},\"{key}\",{}\n",
                operation.kind.name(),
                operation.start
            ));
        }
        Ok(trace)
    }

    /// Returns a duration long enough to include the last operation's start. It is never shorter
    /// than the scenario's own duration, so scheduled faults stay within the run.
    fn duration_in_seconds(&self, history: &MeasuredHistory) -> u64 {
        let mut end = self.scenario.cases[0].plan.duration.as_nanos();
        for operation in &history.operations {
            end = end.max(operation.start.try_into().unwrap_or(0));
        }
        end / NANOS_PER_SECOND + 1
    }

    /// Builds the override that replaces all clients with the trace in `file`.
    fn client_override(&self, file: &str) -> String {
        let case = &self.scenario.cases[0];
        let locations: Vec<&str> = case
            .locations
            .iter()
            .filter(|location| !location.is_node())
            .map(|location| location.name.as_str())
            .collect();

        // JSON strings and arrays are also valid TOML.
        let mut keys = vec![
            format!("at = {}", json!(locations)),
            format!("namespace = {}", json!(case.namespaces[0].name)),
            format!("trace = {{ file = {}, unit = \"ns\" }}", json!(file)),
        ];
        if let Some(access) = self.access_time() {
            keys.push(format!("access = {access}"));
        }
        format!("client={{ history = {{ {} }} }}", keys.join(", "))
    }

    /// Returns the first `access` setting among the scenario's client groups, as TOML. Access
    /// latency, such as process startup, affects staleness because a read that arrives later sees
    /// fresher data.
    fn access_time(&self) -> Option<String> {
        let document = self.scenario.single_case(0);
        let client_groups = &self.scenario.cases[0].client_groups;
        client_groups
            .iter()
            .find_map(|group| document.toml_at(&format!("client.{}.access", quoted(&group.name))))
    }
}

/// Strips the confidence interval from a replayed estimate. The recorded and simulated histories
/// contain the same operations, so the measurement's interval already covers the sampling error. An
/// unbounded interval is kept because it marks the value as a lower bound.
fn without_sampling_error(estimate: IntervalEstimate) -> IntervalEstimate {
    IntervalEstimate {
        interval: estimate.interval.filter(|(_, high)| high.is_infinite()),
        n: 0,
        ..estimate
    }
}

/// Converts a trial to a history by round-tripping it through the export format, so that trials and
/// files get the same analysis. Each write's end time is its commit time.
fn trial_history(case: &Case, trial: &Trial) -> Result<MeasuredHistory, CliError> {
    let mut text = Vec::new();
    write_history(
        &mut text,
        case,
        trial,
        WriteEnd::Commit,
        HistoryColumns::Observed,
    )
    .map_err(CliError::user)?;
    MeasuredHistory::read(text).map_err(CliError::user)
}
