//! Warns of random faults that hardly occur in all trials together, and of lost disks where there
//! are none. Gates on these faults would pass for the wrong reason.

use indexmap::IndexMap;

use crate::check::faults::has_replica_at;
use edgelag_core::base::geography::great_circle_km;
use edgelag_core::case::Case;
use edgelag_core::model::faults::{Disk, FaultEffect, Schedule};

/// With this expected number of faults, one run in twenty has none.
const FEW: f64 = 3.0;

/// The warnings of a case: the subject and the text of each.
pub(crate) fn harmless_faults(case: &Case) -> impl Iterator<Item = (String, String)> {
    rare_faults(case)
        .chain(disks_without_replicas(case))
        .chain(regions_nearby(case))
}

/// A cloud region within this distance of a failed site is probably in the same place.
const SAME_PLACE_KM: f64 = 60.0;

fn regions_nearby(case: &Case) -> impl Iterator<Item = (String, String)> {
    let mut warnings = IndexMap::new();
    for fault in &case.faults {
        let FaultEffect::Site {
            at,
            caches_only: false,
            ..
        } = &fault.effect
        else {
            continue;
        };
        let (down, up): (Vec<_>, Vec<_>) = case
            .locations
            .iter()
            .enumerate()
            .partition(|(index, _)| at.iter().any(|at| at.index() == *index));
        for ((_, down), (_, up)) in down
            .iter()
            .flat_map(|down| up.iter().map(move |up| (down, up)))
        {
            let distance = down
                .coordinates
                .zip(up.coordinates)
                .map(|(a, b)| great_circle_km(a, b));
            if up.name.contains(':') && distance.is_some_and(|km| km < SAME_PLACE_KM) {
                let (name, down, up) = (&fault.name, &down.name, &up.name);
                let text = format!(
                    "fault `{name}` leaves {up} up, in the same place as {down}; for both: at = [\"{down}\", \"{up}\"]"
                );
                warnings.insert(text.clone(), text);
            }
        }
    }
    warnings.into_iter()
}

fn rare_faults(case: &Case) -> impl Iterator<Item = (String, String)> {
    let seconds = case.horizon.since(case.warmup).as_secs_f64() * f64::from(case.trials);
    let mut expected: IndexMap<&str, f64> = IndexMap::new();
    for fault in &case.faults {
        if let Schedule::Drawn { rate, .. } = &fault.schedule {
            *expected.entry(&fault.name).or_default() += rate.as_per_second() * seconds;
        }
    }
    expected.into_iter().filter(|&(_, count)| count < FEW).map(|(name, count)| {
        let count = if count < 0.1 { "less than 0.1".to_owned() } else { format!("about {count:.1}") };
        let text = format!(
            "fault `{name}` occurs {count} times in all trials together, so the results hardly show it; set a longer \
             horizon, more trials, or a fixed time with `at`"
        );
        (format!("rare {name}"), text)
    })
}

fn disks_without_replicas(case: &Case) -> impl Iterator<Item = (String, String)> {
    let mut has_disk: IndexMap<&str, bool> = IndexMap::new();
    for fault in &case.faults {
        if let FaultEffect::Site {
            at,
            disk: Disk::Lost,
            ..
        } = &fault.effect
        {
            *has_disk.entry(&fault.name).or_default() |= case
                .namespaces
                .iter()
                .any(|namespace| has_replica_at(namespace, at));
        }
    }
    has_disk.into_iter().filter(|(_, has_disk)| !has_disk).map(|(name, _)| {
        let text = format!(
            "fault `{name}` destroys no data: its locations have no replicas, so `disk` has no effect"
        );
        (format!("disks of {name}"), text)
    })
}
