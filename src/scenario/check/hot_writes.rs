//! Warns if most writes go to the keys that are read most, only because the scenario does not
//! choose the written keys.

use std::sync::Arc;

use crate::text::quoted;
use edgelag_core::case::{Case, Population};
use edgelag_core::model::workload::Popularity;

/// The share of the keys that are called the hottest.
const HOTTEST: f64 = 0.01;

/// The warnings of a case: the subject and the text of each.
pub(crate) fn hot_writes(case: &Case) -> impl Iterator<Item = (String, String)> {
    case.populations.iter().filter(|clients| clients.writes_per_second() > 0.0).filter_map(|clients| {
        let popularity = shared_popularity(case, clients)?;
        let share = popularity.share_of_hottest(HOTTEST)?;
        if share <= 0.5 || popularity.count() == 1 {
            return None;
        }
        let (keys, percent) = (popularity.count(), 100.0 * share);
        let hottest = (HOTTEST * f64::from(keys)).round().max(1.0);
        let text = format!(
            "clients `{}` write mostly the keys that are read most: {percent:.0} % of their writes go to {hottest} of \
             {keys} keys; set client.{}.write_keys.shuffled = true if other keys are written, or false to confirm",
            clients.name,
            quoted(&clients.name)
        );
        Some((format!("written keys of {}", clients.name), text))
    })
}

/// The popularity by which clients write and keys are read, if the scenario does not set it for
/// writes.
fn shared_popularity<'c>(case: &'c Case, clients: &'c Population) -> Option<&'c Popularity> {
    let reads_by_default =
        |other: &&Population| other.namespace == clients.namespace && other.read_keys.is_none();
    let mut readers = case.populations.iter().filter(reads_by_default);
    match (&clients.read_keys, &clients.write_keys) {
        (None, None)
            if clients.trace.is_none() && readers.any(|other| other.reads_per_second() > 0.0) =>
        {
            Some(case.namespaces[clients.namespace].catalogue.popularity())
        }
        // Users read and write their own keys.
        (Some(read), _) if read.home.is_some() => None,
        (Some(read), Some(written))
            if Arc::ptr_eq(read, written) && clients.reads_per_second() > 0.0 =>
        {
            Some(&written.popularity)
        }
        _ => None,
    }
}
