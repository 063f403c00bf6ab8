//! Arguments that control where and how results are written.

use std::path::{Path, PathBuf};

use clap::{Args as ClapArgs, ValueEnum, ValueHint};

use edgelag_report::{is_explanation, is_result};

use crate::failure::CliError;
use crate::progress::ProgressDisplay;
use crate::results_dir::{ForeignFiles, ResultsDir};

const OUTPUT: &str = "Output";

/// Output options shared by `run` and `report`.
#[derive(Debug, ClapArgs)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a flag of the command line"
)]
pub(crate) struct OutputArgs {
    /// Results folder [default: results/SCENARIO]
    #[arg(short, long, value_name = "DIR", value_hint = ValueHint::DirPath, help_heading = OUTPUT)]
    pub(crate) out: Option<PathBuf>,
    /// Write to the folder even if it has unrelated or edited files. Results overwrite files with
    /// the same name, but never inputs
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
    /// Returns `true` if the requested output can only be built from saved trials, not from a
    /// finished run's result files.
    pub(crate) fn needs_trials(&self) -> bool {
        let needs_new_files = self.out.is_some() || self.each_trial;
        needs_new_files || self.verbose || self.format != ResultFormat::Human
    }

    pub(crate) fn progress_display(&self) -> ProgressDisplay {
        ProgressDisplay::from_flags(self.quiet, self.no_progress)
    }

    /// Opens and locks the results directory. Files created or edited outside edgelag are protected
    /// unless `--force` was passed.
    pub(crate) fn open(&self, path: &Path) -> Result<ResultsDir, CliError> {
        let foreign_files = ForeignFiles::from_force(self.force);
        ResultsDir::open(path, foreign_files, |name| self.may_write(name))
    }

    /// Returns `true` if the run might write a file called `name`. The check is conservative
    /// because the exact set of tables and charts is unknown until the trials finish.
    fn may_write(&self, name: &str) -> bool {
        let is_png = Path::new(name)
            .extension()
            .is_some_and(|extension| extension == "png");
        is_result(name) && !is_explanation(name) && (self.png || !is_png)
    }
}

/// The format used to print results to stdout.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum ResultFormat {
    /// The verdict and a table
    Human,
    /// All estimates, differences, and thresholds (see `edgelag generate schema results` for the
    /// format)
    Json,
    /// Thresholds as tests, in JUnit XML
    Junit,
    /// The verdict, a table, and the thresholds, for a CI job summary
    Markdown,
}
