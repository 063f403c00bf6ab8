//! Creates the result files: tables, charts and the report page. Charts are drawn from the rows of
//! the tables.

mod answer;
mod bundle;
pub mod charts;
mod files;
mod page;
mod text;
mod validation;
mod verification;
pub mod why;

pub use answer::comparison::verdict_cell;
pub use answer::details::{every_difference, every_estimate};
pub use answer::junit::junit;
pub use answer::live_metrics::live_metrics;
pub use answer::markdown::markdown;
pub use answer::overview::overview;
pub use answer::parts::{Part, details, reasons, sentences};
pub use bundle::Bundle;
pub use charts::drawn::HAS_PNG;
pub use files::columns::{Column, TABLES, TableFile};
pub use files::history::{WriteEnd, write_history};
pub use files::manifest::manifest_json;
pub use files::scenario_input::{InputContent, ScenarioInput};
pub use page::{
    COMMON_SCRIPTS, GLOBE_SCRIPT, PAGE, PageContent, PageError, THEME, WORLD_STYLE, csp_hash,
    embedded, head, page_sources, world_script,
};
pub use text::format::with_unit;
pub use text::grid::HIGHLIGHT;
pub use text::shell::{seed_and_trials, shell_quote};
pub use validation::{measured_name, validation, validation_chart, validation_json};
pub use verification::Verification;

use edgelag_core::base::parallel;
use edgelag_core::case::SweepAxis;
use edgelag_experiment::{Comparison, Results};

/// A result file: its name and its content.
pub type ResultFile = (String, Vec<u8>);

/// Whether edgelag writes files with this name into a results folder, apart from the manifest.
pub fn is_result(name: &str) -> bool {
    name == PAGE
        || TABLES.iter().any(|table| table.name == name)
        || charts::is_chart(name)
        || why::is_ours(name)
}

/// The data of a report.
#[derive(Clone, Copy, Debug)]
pub struct Report<'a> {
    /// The name of the scenario, from its file name.
    pub scenario: &'a str,
    /// The title; may be empty.
    pub title: &'a str,
    /// The warnings about the scenario.
    pub warnings: &'a [String],
    /// The requested trials of each case.
    pub trials: u32,
    /// The estimates, curves and verdicts of goals, and which cases are the best.
    pub results: &'a Results,
    /// The differences of the variants, for `compare`.
    pub comparison: Option<&'a Comparison>,
    /// The axes of a sweep; empty for other commands.
    pub axes: &'a [SweepAxis],
    /// If trials are missing: the numbers of finished and of requested trials.
    pub partial: Option<(u64, u64)>,
}

impl std::ops::Deref for Report<'_> {
    type Target = Results;

    fn deref(&self) -> &Results {
        self.results
    }
}

impl Report<'_> {
    /// All tables and charts, in the order of writing, and a part of the page for each chart.
    pub fn files(&self, with_png: bool) -> (Vec<ResultFile>, Vec<Part>) {
        let ((charts, parts), tables) = parallel::join(
            || charts::drawn::charts(self, with_png),
            || files::tables::tables(self),
        );
        (tables.into_iter().chain(charts).collect(), parts)
    }
}
