//! Prints the run summary to stdout and maps the verdict to an exit code.

use std::path::Path;
use std::process::ExitCode;

use edgelag_api::ResultsDocument;
use edgelag_experiment::Status;
use edgelag_report::{Bundle, PAGE, SetupLine, Verbosity};

use crate::args::{OutputArgs, ResultFormat};
use crate::failure::{CliError, FAILED, INCONCLUSIVE};
use crate::output::{display_path, print_document, print_json, print_message};

/// A run summary, rendered in the requested output format.
pub(crate) struct RenderedSummary {
    format: ResultFormat,
    text: String,
    /// The overall verdict across all cases, or `None` if the scenario has no thresholds.
    verdict: Option<Status>,
    is_partial: bool,
}

impl RenderedSummary {
    /// Renders the summary. The human-readable format points the user to the report in
    /// `results_dir`.
    pub(crate) fn new(args: &OutputArgs, bundle: &Bundle, results_dir: &Path) -> RenderedSummary {
        let decision = bundle.decision();
        let verbosity = if args.verbose {
            Verbosity::Everything
        } else {
            Verbosity::Normal
        };

        let text = match args.format {
            ResultFormat::Human if args.quiet => String::new(),
            ResultFormat::Human => {
                let report = SetupLine::new("Report", display_path(&results_dir.join(PAGE)));
                bundle.summary(&decision, verbosity).to_text(&[report])
            }
            ResultFormat::Json => {
                let json = serde_json::to_string_pretty(&ResultsDocument::new(bundle));
                json.expect("results are valid JSON") + "\n"
            }
            ResultFormat::Junit => bundle.junit(&decision),
            ResultFormat::Markdown => bundle
                .summary(&decision, verbosity)
                .to_markdown(bundle.warnings),
        };
        RenderedSummary {
            format: args.format,
            text,
            verdict: decision.verdict,
            is_partial: bundle.partial,
        }
    }

    /// Prints the summary and returns the exit code for its verdict.
    pub(crate) fn print(&self) -> Result<ExitCode, CliError> {
        if self.format == ResultFormat::Junit && self.verdict.is_none() && !self.is_partial {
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

        Ok(match self.verdict {
            None | Some(Status::Pass) => ExitCode::SUCCESS,
            Some(Status::Fail) => ExitCode::from(FAILED),
            Some(Status::Inconclusive) => ExitCode::from(INCONCLUSIVE),
        })
    }
}
