//! Arguments for the results folder and the output.

use std::path::{Path, PathBuf};

use clap::{Args as ClapArgs, ValueEnum, ValueHint};

use edgelag_report::{is_explanation, is_result};

use crate::failure::CliError;
use crate::progress::ProgressDisplay;
use crate::results_dir::{ForeignFiles, ResultsDir};

const OUTPUT: &str = "Output";

/// Options of the results and the output.
#[derive(Debug, ClapArgs)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a flag of the command line"
)]
pub(crate) struct OutputArgs {
    /// Results folder [default: results/SCENARIO]
    #[arg(short, long, value_name = "DIR", value_hint = ValueHint::DirPath, help_heading = OUTPUT)]
    pub(crate) out: Option<PathBuf>,
    /// Write to a folder that has unrelated or edited files, overwriting any with the same names as
    /// result files. Inputs are never overwritten
    #[arg(long, help_heading = OUTPUT, hide_short_help = true)]
    pub(crate) force: bool,
    /// Also write the charts as PNG
    #[arg(long, help_heading = OUTPUT, hide_short_help = true)]
    pub(crate) png: bool,
    /// Also write trials.csv: the value of each metric in each trial
    #[arg(long, help_heading = OUTPUT, hide_short_help = true)]
    pub(crate) each_trial: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = ResultFormat::Human, help_heading = OUTPUT)]
    pub(crate) format: ResultFormat,
    /// Don't show progress
    #[arg(long, help_heading = OUTPUT, hide_short_help = true)]
    pub(crate) no_progress: bool,
    /// Don't print results or progress
    #[arg(short, long, help_heading = OUTPUT)]
    pub(crate) quiet: bool,
    /// Print every case and metric
    #[arg(short, long, conflicts_with = "quiet", help_heading = OUTPUT)]
    pub(crate) verbose: bool,
}

impl OutputArgs {
    /// Whether an option asks for other files or another text than a results folder has.
    pub(crate) fn needs_trials(&self) -> bool {
        let needs_new_files = self.out.is_some() || self.png || self.each_trial;
        needs_new_files || self.verbose || self.format != ResultFormat::Human
    }

    pub(crate) fn progress_display(&self) -> ProgressDisplay {
        ProgressDisplay::from_flags(self.quiet, self.no_progress)
    }

    /// Opens the results folder. Files of others in it are an error without `--force`.
    pub(crate) fn open(&self, path: &Path) -> Result<ResultsDir, CliError> {
        let foreign_files = ForeignFiles::from_force(self.force);
        ResultsDir::open(path, foreign_files, |name| self.may_write(name))
    }

    /// Whether a run may write a file of this name. Which tables and charts it has shows only after
    /// its trials.
    fn may_write(&self, name: &str) -> bool {
        let is_png = Path::new(name)
            .extension()
            .is_some_and(|extension| extension == "png");
        is_result(name) && !is_explanation(name) && (self.png || !is_png)
    }
}

/// Output formats of results.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum ResultFormat {
    /// The verdict and a table
    Human,
    /// All estimates, differences and thresholds; `edgelag generate schema results` describes the
    /// format
    Json,
    /// Thresholds as tests, in JUnit XML
    Junit,
    /// The verdict, a table and the thresholds, for the summary of a CI job
    Markdown,
}
