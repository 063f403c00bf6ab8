//! Helpers that run a scenario and query its CSV output.

use std::collections::BTreeMap;

use edgelag_experiment as experiment;
use edgelag_report::{Bundle, TABLES};
use edgelag_sim::Execution;
use edgelag_test_support::lab::load_with_file;

/// A CSV row, indexed by column name.
#[derive(Clone, Debug)]
pub(crate) struct Row(BTreeMap<String, String>);

impl Row {
    pub(crate) fn text(&self, column: &str) -> &str {
        self.0
            .get(column)
            .unwrap_or_else(|| panic!("no column {column}"))
    }

    pub(crate) fn number(&self, column: &str) -> f64 {
        self.text(column)
            .parse()
            .unwrap_or_else(|_| panic!("{column} is no number: {}", self.text(column)))
    }
}

/// Separate sums for the aggregate (`*`) rows and the per-location rows.
#[derive(Default)]
pub(super) struct Sums {
    pub(super) total: f64,
    pub(super) locations: f64,
}

/// A run's CSV tables, keyed by file name.
pub(crate) struct Tables(BTreeMap<String, Vec<u8>>);

impl Tables {
    #[track_caller]
    pub(crate) fn new(text: &str) -> Tables {
        Tables::with_file(text, "")
    }

    /// Runs a scenario that references an external file, using `contents` as that file's text.
    #[track_caller]
    pub(crate) fn with_file(text: &str, contents: &str) -> Tables {
        Tables::with_changes(text, contents, |_, _| {})
    }

    /// Returns tables whose curves cover the whole measurement period, including any incidents.
    pub(crate) fn for_whole_trials(text: &str) -> Tables {
        Tables::with_changes(text, "", |results, cases| {
            results.curves = cases.iter().flat_map(experiment::curves).collect();
        })
    }

    #[track_caller]
    fn with_changes(
        text: &str,
        contents: &str,
        change: fn(&mut experiment::ExperimentResults, &[experiment::CaseTrials]),
    ) -> Tables {
        let scenario = load_with_file(text, contents);
        let trials = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true)
            .expect("one thread can be started");
        let mut results = experiment::ExperimentResults::new(&trials);
        change(&mut results, &trials);

        let report = Bundle {
            name: "case",
            ..Bundle::new(&scenario, &results)
        }
        .report();
        Tables(report.tables().into_iter().collect())
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Returns all rows in table `name`. Empty tables aren't written, so a missing file yields no
    /// rows.
    pub(crate) fn all(&self, name: &str) -> Vec<Row> {
        assert!(TABLES.iter().any(|table| table.name == name), "{name}");
        let content = self.0.get(name).map_or(&[][..], Vec::as_slice);

        csv::Reader::from_reader(content)
            .deserialize()
            .map(|row| Row(row.expect("it is written as CSV")))
            .collect()
    }

    /// Returns the rows in table `name` whose `column` equals `value`.
    pub(crate) fn rows(&self, name: &str, column: &str, value: &str) -> Vec<Row> {
        let mut rows = self.all(name);
        rows.retain(|row| row.text(column) == value);
        rows
    }

    /// Sums `value` over the rows in table `name`, grouped by the `key` column. Skips per-phase
    /// rows.
    pub(super) fn sums(
        &self,
        name: &str,
        key: &str,
        value: impl Fn(&Row) -> f64,
    ) -> BTreeMap<String, Sums> {
        let mut by_key: BTreeMap<String, Sums> = BTreeMap::new();
        let covers_whole_run = |row: &Row| row.0.get("phase").is_none_or(|phase| phase == "*");
        for row in self.all(name).into_iter().filter(covers_whole_run) {
            let sums = by_key.entry(row.text(key).to_owned()).or_default();
            if row.text("location") == "*" {
                sums.total += value(&row);
            } else {
                sums.locations += value(&row);
            }
        }
        by_key
    }
}
