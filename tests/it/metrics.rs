//! The table of metrics, and the texts generated from it.

mod users;

use std::fs;

use edgelag_core::case::{METRICS, Metric};

use crate::edgelag::Folder;
use crate::repository::root;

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

/// All shares must take their number of independent chances from `experiment/trials/effective_sample.rs`.
/// Otherwise one event that affects many operations could count as many independent ones, and
/// bounds would be too narrow.
#[test]
fn independent_chances_are_counted_in_one_module() {
    let mut folders = vec![root().join("src")];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            if path.ends_with("experiment/trials/effective_sample.rs")
                || path.components().any(|part| part.as_os_str() == "stats")
            {
                continue;
            }

            let text = fs::read_to_string(&path).unwrap_or_default();
            let uses = text
                .split("use crate::stats::")
                .skip(1)
                .filter_map(|rest| rest.split(';').next());
            let names =
                uses.flat_map(|list| list.split(|c: char| !c.is_alphanumeric() && c != '_'));
            let takes = |name: &&str| ["share", "sampled_share"].contains(name);
            assert_eq!(
                names.filter(takes).count(),
                0,
                "{} makes shares of its own",
                path.display()
            );
        }
    }
}
