//! Creates the result files: tables, charts and the report page. Charts are drawn from the rows of
//! the tables.

mod beyond_limits;
mod bundle;
mod colours;
mod columns;
mod comparison;
mod cost;
mod csv_table;
mod details;
mod fault_phases;
mod format;
mod gates;
mod grid;
mod history;
mod junit;
mod key_metrics;
mod live_metrics;
mod manifest;
mod map;
mod markdown;
mod overview;
mod page;
mod parts;
mod read_backs;
mod recovery;
mod scenario_input;
mod server_load;
mod shell;
mod solve;
mod split_median;
mod sweep;
mod tables;
mod uncertainty;
mod validation;
mod verdict;
mod verification;
mod visibility_note;

pub mod chart;
mod comparison_chart;
mod comparison_heat;
mod drawn;
mod figures;
mod tradeoff;
pub mod why;

pub use bundle::Bundle;
pub use columns::{Column, TABLES, TableFile};
pub use comparison::verdict_cell;
pub use details::{every_difference, every_estimate};
pub use drawn::HAS_PNG;
pub use format::with_unit;
pub use grid::HIGHLIGHT;
pub use history::{WriteEnd, write_history};
pub use junit::junit;
pub use live_metrics::live_metrics;
pub use manifest::manifest_json;
pub use markdown::markdown;
pub use overview::overview;
pub use page::{
    COMMON_SCRIPTS, GLOBE_SCRIPT, PAGE, PageContent, PageError, THEME, WORLD_STYLE, csp_hash,
    embedded, head, page_sources, world_script,
};
pub use parts::{Part, details, reasons, sentences};
pub use scenario_input::{InputContent, ScenarioInput};
pub use shell::{seed_and_trials, shell_quote};
pub use solve::{point_reason, solution};
pub use validation::{measured_name, validation, validation_chart, validation_json};
pub use verification::Verification;

use edgelag_core::base::parallel;
use edgelag_core::case::SweepAxis;
use edgelag_experiment::{Comparison, Results, SearchResult};

/// A result file: its name and its content.
pub type ResultFile = (String, Vec<u8>);

/// Whether edgelag writes files with this name into a results folder, apart from the manifest.
pub fn is_result(name: &str) -> bool {
    name == PAGE
        || TABLES.iter().any(|table| table.name == name)
        || figures::is_chart(name)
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
    /// The estimates, curves and verdicts of gates, and which cases are the best.
    pub results: &'a Results,
    /// The differences of the variants, for `compare`.
    pub comparison: Option<&'a Comparison>,
    /// The axes of a sweep; empty for other commands.
    pub axes: &'a [SweepAxis],
    /// The solution, for `solve`.
    pub solved: Option<&'a SearchResult>,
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
        let ((charts, parts), tables) =
            parallel::join(|| drawn::charts(self, with_png), || tables::tables(self));
        (tables.into_iter().chain(charts).collect(), parts)
    }
}
