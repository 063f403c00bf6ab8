//! Renders `why` output for the terminal: narratives first, then fixes.

use itertools::Itertools;

use edgelag_model::case::{FlowFailure, MetricKey, MetricSelector};
use edgelag_report::{describe_sample, shell_quote};
use edgelag_scenario::text::escape;

use super::WhyReport;
use super::not_stale::{describe_failed_read, trial_name};
use crate::analysis::{Example, RecordedTrial};

impl WhyReport<'_> {
    /// Renders the title, narratives, and trial details without line wrapping.
    pub(crate) fn to_text(self, title: &str, trial: &RecordedTrial) -> String {
        let narratives = self
            .narratives()
            .map(|narrative| narrative.to_text())
            .join("\n");
        let other_failures = match self.examples {
            [Example::FailedFlow(_), ..] => self.other_failed_flows(trial),
            _ => describe_failed_read(trial),
        };

        let paragraphs = [
            escape(title),
            narratives + &self.describe_trial(),
            self.describe_assumption().unwrap_or_default(),
            other_failures,
        ];
        paragraphs
            .iter()
            .map(|text| text.trim_end())
            .filter(|text| !text.is_empty())
            .join("\n\n")
            + "\n"
    }

    /// Names the preset's assumption if it alone makes the example's flow miss its own write.
    fn describe_assumption(&self) -> Option<String> {
        let Example::FailedFlow(failed) = self.examples.first()? else {
            return None;
        };
        let case = self.trial_context.case;
        let flows = MetricSelector::new(MetricKey::FLOW_FAILURES)
            .in_flow(&case.flows[failed.flow().flow].name);

        let write_through = case.deciding_write_through(&flows)?.as_f64();
        (failed.flow().cause == FlowFailure::ReadYourWrites).then(|| {
            format!(
                "These failures follow from the preset's assumed write_through = {write_through}, the \
                 share of writes that update their own edge cache."
            )
        })
    }

    /// Renders the fixes section for a 100-column terminal. If no fixes were tested, the section
    /// says that no known fix applies. With neither fixes nor examples, it's empty.
    pub fn fixes_to_text(&self) -> String {
        match self.fixes {
            Some(fixes) => format!("\n{}", fixes.to_text()),
            None if self.examples.is_empty() && self.load_problem.is_none() => String::new(),
            None => "\nNo known fix applies to this system.\n".to_owned(),
        }
    }

    /// Suggests flags for investigating failed flows whose client or cause isn't among the
    /// examples. Returns an empty string if the examples cover every failing client and cause.
    fn other_failed_flows(&self, trial: &RecordedTrial) -> String {
        let mut text = String::new();
        for (index, flow) in trial.case.indexed_flows() {
            let example_count = self
                .examples.iter().filter(|example| matches!(example, Example::FailedFlow(failure) if failure.flow().flow == index))
                .count();
            let failure_counts = trial.flows[index].outcomes().failed;
            let causes = failure_counts.iter().filter(|&&count| count > 0).count();

            let name = escape(&flow.name);
            let flag = format!("--client {}", shell_quote(&name));
            if example_count == 0 && causes > 0 {
                text += &format!("Flows of {name} also fail: {flag}\n");
            } else if example_count < causes {
                text +=
                    &format!("Flows of {name} also fail for other reasons: {flag} --each-cause\n");
            }
        }

        text
    }

    fn describe_trial(&self) -> String {
        let context = self.trial_context;
        let case = context.case;

        let mut text = format!(
            "From {}, seed {}",
            trial_name(case, context.trial),
            case.seed
        );
        if let Some(sample) = describe_sample(&[case]) {
            text += &format!("; {sample}");
        }
        text.push('\n');

        let trace_start = case
            .client_groups
            .iter()
            .filter_map(|group| group.trace.as_ref())
            .find_map(|trace| Some((trace.describe_start()?, &trace.file)));
        if let Some((start, file)) = trace_start {
            text += &format!("0 s is {start} in {}\n", escape(file));
        }

        let settings = &context.single_case.settings;
        if !settings.is_empty() {
            text += "To run this case alone, use";
            for setting in settings {
                text += &format!(" --set '{}'", escape(setting));
            }
            text.push('\n');
        }
        text
    }
}
