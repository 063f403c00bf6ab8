//! What a run prints on standard output, and its exit code.

use std::path::Path;
use std::process::ExitCode;

use edgelag_api::ResultsDocument;
use edgelag_experiment::Status;
use edgelag_report::{Bundle, Extent, Fact, PAGE};

use crate::args::{OutputArgs, ResultFormat};
use crate::failure::{CliError, FAILED, INCONCLUSIVE};
use crate::output::{display_path, print_document, print_json, print_message};

/// The run summary in the requested format.
pub(crate) struct Printout {
    format: ResultFormat,
    text: String,
    /// Whether any case passes the thresholds; `None` without thresholds.
    outcome: Option<Status>,
    is_partial: bool,
}

impl Printout {
    /// `folder` is where the results are written.
    pub(crate) fn new(args: &OutputArgs, bundle: &Bundle, folder: &Path) -> Printout {
        let decision = bundle.decision();
        let extent = if args.verbose {
            Extent::Everything
        } else {
            Extent::Usual
        };

        let text = match args.format {
            ResultFormat::Human if args.quiet => String::new(),
            ResultFormat::Human => {
                let report = Fact::new("Report", display_path(&folder.join(PAGE)));
                bundle.summary(&decision, extent).to_text(&[report])
            }
            ResultFormat::Json => {
                let json = serde_json::to_string_pretty(&ResultsDocument::new(bundle));
                json.expect("results are valid JSON") + "\n"
            }
            ResultFormat::Junit => bundle.junit(&decision),
            ResultFormat::Markdown => bundle
                .summary(&decision, extent)
                .to_markdown(bundle.warnings),
        };
        Printout {
            format: args.format,
            text,
            outcome: decision.outcome,
            is_partial: bundle.partial,
        }
    }

    /// Prints the summary, and returns the exit code that goes with it.
    pub(crate) fn print(&self) -> Result<ExitCode, CliError> {
        if self.format == ResultFormat::Junit && self.outcome.is_none() && !self.is_partial {
            print_message(
                "note: the scenario has no thresholds, so the report has no tests that can fail",
            );
        }
        match self.format {
            ResultFormat::Json => print_json(&self.text)?,
            ResultFormat::Human | ResultFormat::Junit | ResultFormat::Markdown => {
                print_document(&self.text)?;
            }
        }

        Ok(match self.outcome {
            None | Some(Status::Pass) => ExitCode::SUCCESS,
            Some(Status::Fail) => ExitCode::from(FAILED),
            Some(Status::Inconclusive) => ExitCode::from(INCONCLUSIVE),
        })
    }
}
