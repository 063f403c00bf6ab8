//! Reads the tables of a run.

use std::collections::BTreeMap;

use edgelag_experiment as experiment;
use edgelag_report::{Bundle, TABLES};
use edgelag_world::Execution;

use crate::lab::load_with_file;

/// A row by column name.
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

/// The tables of a run by name.
pub(crate) struct Tables(BTreeMap<String, Vec<u8>>);

impl Tables {
    #[track_caller]
    pub(crate) fn of(text: &str) -> Tables {
        Tables::with_file(text, "")
    }

    /// The tables of a scenario that reads a file.
    #[track_caller]
    pub(crate) fn with_file(text: &str, file: &str) -> Tables {
        let scenario = load_with_file(text, file);
        let outcomes = experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true)
            .expect("one thread can be started");
        let results = experiment::Results::of(&outcomes);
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

    /// A table without rows has no file.
    pub(crate) fn all(&self, name: &str) -> Vec<Row> {
        assert!(TABLES.iter().any(|table| table.name == name), "{name}");
        let content = self.0.get(name).map_or(&[][..], Vec::as_slice);

        let mut reader = csv::Reader::from_reader(content);
        let rows = reader
            .deserialize()
            .map(|row| Row(row.expect("it is written as CSV")));
        rows.collect()
    }

    /// The rows with this value in a column.
    pub(crate) fn rows(&self, name: &str, column: &str, value: &str) -> Vec<Row> {
        let mut rows = self.all(name);
        rows.retain(|row| row.text(column) == value);
        rows
    }

    /// By key: the sum over the rows of the total, and the sum over the rows of single locations.
    pub(crate) fn sums<const K: usize>(
        &self,
        name: &str,
        key: &str,
        of: impl Fn(&Row) -> [f64; K],
    ) -> Vec<(String, [f64; K], [f64; K])> {
        let mut sums: BTreeMap<String, [[f64; K]; 2]> = BTreeMap::new();
        for row in self.all(name) {
            let sum = sums
                .entry(row.text(key).to_owned())
                .or_insert([[0.0; K]; 2]);
            let place = usize::from(row.text("location") != "*");
            for (sum, value) in sum[place].iter_mut().zip(of(&row)) {
                *sum += value;
            }
        }

        sums.into_iter()
            .map(|(key, [all, places])| (key, all, places))
            .collect()
    }
}
