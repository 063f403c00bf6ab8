//! What explains that latencies differ from measured ones, by their pattern over percentiles,
//! locations and operations.

use indexmap::IndexMap;

use super::measured_name;
use crate::text::format::seconds;
use edgelag_experiment::{Conformity, Observation, Validated};

/// The values of one metric, at one location and for one operation. Percentiles are in ascending
/// order.
type Group<'v> = &'v [Validated];

/// What differs, and which assumption of the scenario explains it.
pub(super) fn differences(values: &[Validated]) -> Vec<String> {
    let groups: Vec<Group> = values
        .chunk_by(|a, b| a.measured.is_alike(&b.measured))
        .collect();
    if let Some((least, most, load)) = wait(&groups) {
        return vec![
            format!("The store was {load} while you measured, so the simulation does not fit."),
            format!(
                "Requests waited there for {} to {} on average, from near and far alike.",
                seconds(least),
                seconds(most)
            ),
            "Measure with less traffic, or give the scenario that traffic and the real number of \
             `servers`."
                .to_owned(),
        ];
    }
    let differing: Vec<Group> = groups
        .iter()
        .copied()
        .filter(|group| differs(group))
        .collect();
    let mut causes: IndexMap<String, Vec<String>> = IndexMap::new();
    for group in &differing {
        causes
            .entry(cause(group, &groups))
            .or_default()
            .push(group_name(group));
    }
    let is_there = |group: &Group| group[0].measured.location == differing[0][0].measured.location;
    let is_one_place = differing.iter().all(is_there) && !groups.iter().all(is_there);
    let only = if is_one_place {
        " in one place only"
    } else {
        ""
    };
    let names: Vec<String> = differing.iter().map(|group| group_name(group)).collect();
    let explanations = causes.iter().map(|(cause, names)| match causes.len() {
        1 => cause.clone(),
        _ => format!("{}: {cause}", names.join(", ")),
    });
    let verdict = format!("The simulation does not fit{only}: {}.", names.join(", "));
    std::iter::once(verdict).chain(explanations).collect()
}

fn differs(group: Group) -> bool {
    group.iter().any(|value| value.verdict == Conformity::Fail)
}

/// `reads in AMS`, `AMS hit ratio`.
fn group_name(group: Group) -> String {
    let Observation {
        location,
        operation,
        metric,
        ..
    } = &group[0].measured;
    match (*metric, &location[..]) {
        ("latency", "") => format!("{operation}s"),
        ("latency", place) => format!("{operation}s in {place}"),
        _ => measured_name(&group[0].measured).replace(" p50", ""),
    }
}

/// The percentiles of a latency, and the median or else the lowest one.
fn percentiles(group: &[Validated]) -> Option<(Vec<&Validated>, &Validated)> {
    let all: Vec<&Validated> = group
        .iter()
        .filter(|value| value.measured.stat.starts_with('p'))
        .collect();
    let median = *all
        .iter()
        .find(|value| value.measured.stat == "p50")
        .or(all.first())?;
    Some((all, median))
}

/// How much longer requests take than predicted, in seconds.
fn excess(value: &Validated) -> f64 {
    value.measured.estimate.value - value.predicted.value
}

/// The least and the greatest mean wait in seconds if all requests were in the same queue, and how
/// busy the store was. The wait varies, but its mean does not depend on where requests come from
/// and what they do.
fn wait(groups: &[Group]) -> Option<(f64, f64, &'static str)> {
    /// In seconds; less shows nothing.
    const LEAST: f64 = 0.001;
    let latencies: Vec<&Group> = groups
        .iter()
        .filter(|group| group[0].measured.metric == "latency")
        .collect();
    let waits = |group: &&Group| {
        let (all, median) = percentiles(group)?;
        let typical = group
            .iter()
            .find(|value| value.measured.stat == "mean")
            .unwrap_or(median);
        let [lowest, median, wait, highest] =
            [all[0], median, typical, all[all.len() - 1]].map(excess);
        let varies = lowest < wait / 2.0 || highest > 2.0 * wait;
        (wait > LEAST && lowest > -LEAST && varies && median > wait / 10.0)
            .then_some((wait, typical.predicted.value))
    };
    let waits = latencies
        .iter()
        .map(waits)
        .collect::<Option<Vec<(f64, f64)>>>()?;
    let least =
        |values: &dyn Fn(&(f64, f64)) -> f64| waits.iter().map(values).min_by(f64::total_cmp);
    let (shortest, longest) = (least(&|wait| wait.0)?, -least(&|wait| -wait.0)?);
    let load = if shortest > least(&|wait| wait.1)? {
        "saturated"
    } else {
        "busy"
    };
    let is_common = longest < 2.0 * shortest && latencies.iter().any(|group| differs(group));
    is_common.then_some((shortest, longest, load))
}

/// What explains that the values of a group differ, and which part of the scenario to check.
fn cause(group: Group, groups: &[Group]) -> String {
    let Observation {
        location,
        operation,
        metric,
        ..
    } = &group[0].measured;
    let (all, median) = match (*metric, percentiles(group)) {
        ("latency", Some(percentiles)) => percentiles,
        ("stale_rate" | "t_visibility", _) => {
            return "Writes spread at another speed: check `replication`, `network` and the TTLs."
                .to_owned();
        }
        _ => return "Check the TTLs and keys of caches (`cache`, `keys`).".to_owned(),
    };
    let ratio = |value: &Validated| value.measured.estimate.value / value.predicted.value;
    let nearer = all.iter().take_while(|value| ratio(value) < 0.5).count();
    let shift = excess(median);
    let is_shifted = |value: &&Validated| {
        value.measured.stat[..] > *"p90"
            || (excess(value) - shift).abs() < (shift.abs() / 4.0).max(0.001)
    };
    let fits = |is_there: bool| {
        let mut others = groups
            .iter()
            .filter(|other| (other[0].measured.location == *location) == is_there);
        others.any(|other| !differs(other))
    };
    let more = if shift > 0.0 { "longer" } else { "shorter" };
    let is_predicted_nearby = match nearer {
        0 => all[0].verdict == Conformity::Fail && all[0].predicted.value == 0.0,
        _ => ratio(median) > 2.0,
    };
    let cause = match () {
        () if is_predicted_nearby => &format!(
            "The simulation answers these {operation}s from a nearby cache or replica, but your \
             system does not: check `cache` and `replicas`."
        ),
        () if !(0.003..300.0).contains(&ratio(median)) => {
            "Another unit? Write it into the names of the columns, such as `p50_us` or `p50_s`."
        }
        () if (1..all.len()).contains(&nearer) => &format!(
            "Something nearer answers a part of the {operation}s, {} % or more: a cache or a \
             replica that the scenario lacks.",
            &all[nearer - 1].measured.stat[1..]
        ),
        () if median.verdict != Conformity::Fail => {
            "Only the slowest requests differ: check rare delays, such as pauses, lost packets and \
             retries."
        }
        () if !all.iter().all(is_shifted) => {
            "The shape of their distribution differs: check the service times (`service`)."
        }
        () if fits(false) && !fits(true) => &format!(
            "All take {more} by the same time: check the round trips from there (`network`)."
        ),
        () => &format!(
            "All take {more} by the same time: check how long the store needs (`service`)."
        ),
    };
    cause.to_owned()
}
