//! The output of `why` as text: the story of each read or flow, and then the fixes.

use itertools::Itertools;

use edgelag_report::{sample_in_words, shell_quote};
use edgelag_scenario::text::escape;

use super::Why;
use super::not_stale::{failed_read, trial_name};
use crate::analysis::{Example, RecordedTrial};

impl Why<'_> {
    /// Returns the title, the stories, and what was simulated, without wrapping any lines.
    pub(crate) fn to_text(self, title: &str, trial: &RecordedTrial) -> String {
        let stories = self
            .narratives()
            .map(|narrative| narrative.to_text())
            .join("\n");
        let others = match self.examples {
            [Example::FailedFlow(_), ..] => self.other_failed_flows(trial),
            _ => failed_read(trial),
        };

        let paragraphs = [escape(title), stories + &self.what_was_simulated(), others];
        paragraphs
            .iter()
            .map(|text| text.trim_end())
            .filter(|text| !text.is_empty())
            .join("\n\n")
            + "\n"
    }

    /// What follows the stories, in lines of at most 100 columns; empty without stories.
    pub fn fixes_to_text(&self) -> String {
        match self.fixes {
            Some(fixes) => format!("\n{}", fixes.to_text()),
            None if self.examples.is_empty() => String::new(),
            None => "\nNo known fix applies to this system.\n".to_owned(),
        }
    }

    /// A paragraph with the options that explain the other causes and clients; empty without any.
    fn other_failed_flows(&self, trial: &RecordedTrial) -> String {
        let mut text = String::new();
        for (index, flow) in trial.case.indexed_flows() {
            let explained = self
                .examples.iter().filter(|example| matches!(example, Example::FailedFlow(one) if one.flow().flow == index))
                .count();
            let failed = trial.flows[index].outcomes().failed;
            let causes = failed.iter().filter(|&&count| count > 0).count();

            let name = escape(&flow.name);
            let option = format!("--client {}", shell_quote(&name));
            if explained == 0 && causes > 0 {
                text += &format!("Flows of {name} also fail: {option}\n");
            } else if explained < causes {
                text += &format!(
                    "Flows of {name} also fail for other reasons: {option} --each-cause\n"
                );
            }
        }

        text
    }

    fn what_was_simulated(&self) -> String {
        let context = self.trial_context;
        let case = context.case;

        let mut text = format!(
            "From {}, seed {}",
            trial_name(case, context.trial),
            case.seed
        );
        if let Some(sample) = sample_in_words(&[case]) {
            text += &format!("; {sample}");
        }
        text.push('\n');

        let dated = case
            .populations
            .iter()
            .filter_map(|one| one.trace.as_ref())
            .find_map(|trace| Some((trace.describe_start()?, &trace.file)));
        if let Some((start, file)) = dated {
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
