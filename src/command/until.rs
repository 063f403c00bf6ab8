//! `--until`: adds trials until estimates are as precise as requested.

use super::args::UntilArg;
use super::failure::CliError;
use super::output::{pluralize, print_message};
use super::rerun;
use edgelag_core::case::Precision;
use edgelag_scenario::Scenario;

impl UntilArg {
    /// The command line with this option, if it is set.
    pub(super) fn add_to(&self, command: String) -> String {
        match &self.until {
            Some(until) => format!("{command} --until {}", rerun::quote(until)),
            None => command,
        }
    }

    /// The requested precision.
    pub(super) fn precision(&self, scenario: &Scenario) -> Result<Option<Precision>, CliError> {
        let Some(text) = &self.until else {
            return Ok(None);
        };
        if scenario
            .cases
            .iter()
            .any(|case| !case.uncertainty.inputs.is_empty())
        {
            let problem =
                "--until cannot add trials to a scenario with uncertain numbers; set --trials";
            return Err(CliError::user(problem));
        }
        let precision = edgelag_scenario::precision(text, &scenario.cases[0]);
        precision
            .map(Some)
            .map_err(|problem| CliError::user(format!("--until: {problem}")))
    }
}

/// Says how many trials the requested precision took, or that they did not give it for `imprecise`
/// of `cases`.
pub(super) fn report(trials: usize, (imprecise, cases): (usize, usize), quiet: bool) {
    let trials = pluralize(trials, "trial");
    if imprecise > 0 {
        let cases = if cases > 1 {
            format!(" for {imprecise} of {cases} cases")
        } else {
            String::new()
        };
        print_message(&format!(
            "warning: {trials} did not give the requested precision{cases}\n  = help: use a longer \
             horizon, or more --trials"
        ));
    } else if !quiet {
        print_message(&format!("{trials} gave the requested precision"));
    }
}
