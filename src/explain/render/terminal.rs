//! The output of `why` as text: the story of each read or flow, and then the fixes.

use edgelag_report::{sample_in_words, shell_quote};
use edgelag_scenario::text::escape;

use super::Why;
use super::not_stale::{failed_read, trial_name};
use crate::analysis::RecordedTrial;

impl Why<'_> {
    /// The stories of the stale reads or failed flows of `trial`, and what was simulated. Sentences
    /// are not broken into lines.
    pub(crate) fn to_text(self, title: &str, trial: &RecordedTrial) -> String {
        let others = match self.flows {
            [] => failed_read(trial),
            _ => self.other_failed_flows(trial),
        };
        self.stories_text() + &others + &self.what_was_simulated(title)
    }

    /// What follows the stories, in lines of at most 100 columns; empty without stories.
    pub fn fixes_to_text(&self) -> String {
        match self.fixes {
            Some(fixes) => format!("\n{}", fixes.to_text()),
            None if self.reads.is_empty() && self.flows.is_empty() => String::new(),
            None => "\nNo known fix applies to this system.\n".to_owned(),
        }
    }

    fn stories_text(&self) -> String {
        let mut text = String::new();
        for (position, story) in self.stories().enumerate() {
            text += &format!("{}. {}\n", position + 1, escape(&story.heading));
            for sentence in &story.sentences {
                text += &format!("   {}\n", escape(sentence));
            }
            text.push('\n');
        }
        text
    }

    /// A paragraph with the options that explain the other causes and clients; empty without any.
    fn other_failed_flows(&self, trial: &RecordedTrial) -> String {
        let mut text = String::new();
        for (index, flow) in trial.case.indexed_flows() {
            let explained = self
                .flows
                .iter()
                .filter(|one| one.flow().flow == index)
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

        if !text.is_empty() {
            text.push('\n');
        }
        text
    }

    fn what_was_simulated(&self, title: &str) -> String {
        let context = self.trial_context;
        let case = context.case;

        let mut text = String::new();
        if !title.is_empty() {
            text += &format!("{}\n", escape(title));
        }
        text += &format!("seed {} · {}\n", case.seed, trial_name(case, context.trial));

        if let Some(sample) = sample_in_words(&[case]) {
            text += &format!("A weighted sample: {sample}\n");
        }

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
