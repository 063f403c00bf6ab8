//! Whether a pass has measured the load that it has assumed. Waits and refusals can change the load,
//! by retries, hedged reads and fetches that take longer.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use edgelag_model::case::Case;

use crate::full_load::loads::Loads;
use crate::trial::congestion::Resource;

/// The standard errors by which the load of one segment may change. There can be thousands.
const ERRORS_OF_A_SEGMENT: f64 = 4.0;
/// The standard errors by which the total load may change. Passes share most random numbers, so
/// they differ much less than independent samples would.
const ERRORS_OF_ALL: f64 = 1.0;

/// For each congested resource, the runs of bins that share their measurements.
pub(super) type Segments = BTreeMap<Resource, Vec<Range<usize>>>;

/// The resource whose load differs most between two passes, if they differ by more than their noise.
pub(super) fn changed_resource(
    case: &Case,
    loads: [&Loads; 2],
    segments: [&Segments; 2],
) -> Option<Resource> {
    let resources: BTreeSet<Resource> = segments.iter().flat_map(|it| it.keys()).copied().collect();

    let mut most_changed = None;
    let mut most_errors = 0.0;
    let mut of_sites = Vec::new();
    let mut of_quotas = Vec::new();
    for resource in resources {
        let [Some(old), Some(new)] = loads.map(|loads| loads.of(case, resource)) else {
            continue;
        };
        let errors_in = |bins: Range<usize>| {
            let [old, new] = [&old, &new].map(|(queue, it)| it.work(bins.clone(), queue));
            let error = (old.variance + new.variance).sqrt();
            (new.seconds - old.seconds) / error.max(f64::MIN_POSITIVE)
        };

        let mut bins = 0;
        for segment in segments.iter().filter_map(|it| it.get(&resource)).flatten() {
            bins = segment.end;
            let errors = errors_in(segment.clone()).abs();
            if errors > most_errors {
                most_errors = errors;
                most_changed = Some(resource);
            }
        }
        match resource {
            Resource::Servers(_) | Resource::Link(_) => of_sites.push(errors_in(0..bins)),
            Resource::Quota { .. } => of_quotas.push(errors_in(0..bins)),
        }
    }

    // Sites have requests of their own, whereas partitions share most measurements.
    let sum = |errors: &[f64]| errors.iter().sum::<f64>().abs();
    let has_changed = most_errors > ERRORS_OF_A_SEGMENT
        || sum(&of_sites) > ERRORS_OF_ALL * (of_sites.len() as f64).sqrt()
        || sum(&of_quotas) > ERRORS_OF_ALL * of_quotas.len() as f64;
    if has_changed { most_changed } else { None }
}
