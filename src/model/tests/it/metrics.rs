//! Tests the metric definitions in `METRICS`.

use edgelag_model::case::{METRICS, MetricDefinition};

/// Names and descriptions must be unique. Descriptions must be capitalized and have no trailing
/// period.
#[test]
fn metric_definitions_are_unique_and_well_formed() {
    for (index, metric) in METRICS.iter().enumerate() {
        let MetricDefinition { name, meaning, .. } = metric;
        assert!(
            meaning.starts_with(char::is_uppercase) && !meaning.ends_with('.'),
            "{name}: {meaning}"
        );
        assert!(
            METRICS[..index]
                .iter()
                .all(|other| other.name != *name && other.meaning != *meaning),
            "{name}"
        );
    }
}
