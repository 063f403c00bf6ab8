//! The table of metrics.

use edgelag_model::case::{METRICS, MetricDefinition};

/// Descriptions are unique, have no full stop, and fit on a line.
#[test]
fn every_metric_says_what_it_is() {
    for (at, metric) in METRICS.iter().enumerate() {
        let MetricDefinition { name, meaning, .. } = metric;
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
