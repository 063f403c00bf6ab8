//! Predicts what the reads of a recorded history saw of its writes. The simulation repeats the
//! operations, and the same rules check both histories.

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

/// A scenario whose clients are replaced by the operations of histories.
pub(super) struct Replay<'a, 'l> {
    /// It has one case with one namespace.
    pub(super) scenario: &'a Scenario,
    /// The text and the changes that `scenario` was loaded from.
    pub(super) source: &'a mut ScenarioSource,
    pub(super) overrides: &'a OverrideArgs,
    pub(super) resolver: &'a mut LocationResolver<'l>,
}

impl Replay<'_, '_> {
    /// The values that the history in a file shows, each with its prediction.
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

    /// Runs the operations as a trace with the name `file`, and checks the simulated history.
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
            // Nothing is known before the history, and a probe's key is new.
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
            // A simulated key has its initial value from the start.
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

    /// After the start of the last operation, and not before the duration of the scenario, which
    /// may have faults until then.
    fn duration_in_seconds(&self, history: &MeasuredHistory) -> u64 {
        let mut end = self.scenario.cases[0].duration.as_nanos();
        for operation in &history.operations {
            end = end.max(operation.start.try_into().unwrap_or(0));
        }
        end / NANOS_PER_SECOND + 1
    }

    /// The assignment that replaces all clients by the trace in `file`.
    fn client_override(&self, file: &str) -> String {
        let case = &self.scenario.cases[0];
        let locations: Vec<&str> = case
            .locations
            .iter()
            .filter(|location| !location.is_node())
            .map(|location| location.name.as_str())
            .collect();

        // Strings and lists of JSON are also TOML.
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

    /// The first `access` of the scenario's clients, as TOML. The time until a read reaches its
    /// location, such as the start of a command, makes it fresher.
    fn access_time(&self) -> Option<String> {
        let document = self.scenario.single_case(0);
        let client_groups = &self.scenario.cases[0].client_groups;
        client_groups
            .iter()
            .find_map(|group| document.toml_at(&format!("client.{}.access", quoted(&group.name))))
    }
}

/// Both histories have the same operations, so their variation counts once, in the measured value.
/// An interval without an upper end stays: it says that the value is only a lower bound.
fn without_sampling_error(estimate: IntervalEstimate) -> IntervalEstimate {
    IntervalEstimate {
        interval: estimate.interval.filter(|(_, high)| high.is_infinite()),
        n: 0,
        ..estimate
    }
}

/// The operations of a trial as they are read from its export, so that the same rules check trials
/// and files. Writes end at their commit.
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
