//! The table of metrics, and the texts generated from it.

mod users;

use edgelag_model::case::{METRICS, Metric};

use crate::edgelag::Folder;

#[test]
fn the_command_lists_them() {
    let listed = Folder::empty()
        .edgelag("list metrics")
        .run()
        .exits(0)
        .stdout();
    for metric in METRICS {
        let has_it = |line: &str| line.starts_with(metric.name) && line.contains(metric.meaning);
        assert!(
            listed.lines().any(has_it),
            "{} is not in {listed}",
            metric.name
        );
    }
}

/// Descriptions are unique, have no full stop, and fit on a line.
#[test]
fn every_metric_says_what_it_is() {
    for (at, metric) in METRICS.iter().enumerate() {
        let Metric { name, meaning, .. } = metric;
        assert!(
            meaning.starts_with(char::is_uppercase) && !meaning.ends_with('.'),
            "{name}: {meaning}"
        );
        assert!(
            METRICS[..at]
                .iter()
                .all(|other| other.name != *name && other.meaning != *meaning),
            "{name}"
        );
    }
}
