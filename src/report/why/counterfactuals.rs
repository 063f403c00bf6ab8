//! Counterfactuals: the same trial with changed settings, and whether the read is fresh then.

use itertools::Itertools;

use super::CounterfactualOutcome;
use super::read_context::{ReadContext, format_duration, format_version_count, join_with_and};
use crate::shell_quote;
use edgelag_core::base::Span;
use edgelag_experiment::why::{
    Change, ChangeResult, DurationSetting, ReadOutcome, RepeatedFetch, TestedChange,
};
use edgelag_world::HypotheticalRead;

/// The outcome of a counterfactual, with the `--set` options that reproduce it.
pub(super) fn sentence(context: &ReadContext, tested_change: &TestedChange) -> String {
    match tested_change {
        TestedChange::Single(change, result) => {
            format!(
                "{}: {} ({}).",
                change_clause(context, *change),
                format_outcome(context, result.outcome),
                format_set_options(result)
            )
        }
        TestedChange::Duration(setting, results) => duration_sentence(context, *setting, results),
        TestedChange::OtherLocations(reads) => other_locations_sentence(context, reads),
    }
}

/// The condition that a change sets, as a part of a sentence: `with R = 2`; `None` for probes at
/// other locations.
pub(super) fn condition(context: &ReadContext, tested_change: &TestedChange) -> Option<String> {
    match tested_change {
        TestedChange::Single(change, _) => {
            let clause = change_clause(context, *change);
            Some(clause.replacen("With", "with", 1))
        }
        TestedChange::Duration(setting, results) => Some(format!(
            "with {}",
            duration_condition(*setting, fresh_durations(context, results))
        )),
        TestedChange::OtherLocations(_) => None,
    }
}

/// The change, as the beginning of a sentence.
fn change_clause(context: &ReadContext, change: Change) -> String {
    match change {
        Change::NoFault(fault) => {
            format!(
                "Without the fault `{}`",
                context.case.faults[usize::from(fault)].name
            )
        }
        Change::NoHedge => "Without hedged reads".to_owned(),
        Change::KnownExpiry => "With caches that know when values expire".to_owned(),
        Change::NoUpper => "Without the upper tier".to_owned(),
        Change::NoNegative => "Without caching of \"not found\"".to_owned(),
        Change::NoStaleWhileRevalidate => "Without stale-while-revalidate".to_owned(),
        Change::NoStaleIfError => "Without stale-if-error".to_owned(),
        Change::NoCoalescing => "Without request coalescing".to_owned(),
        Change::WriteThrough => "With writes that also fill the local edge cache".to_owned(),
        Change::Purge => "With a purge of the caches on each write".to_owned(),
        Change::ReliablePurge => "With immediate purges that are never dropped".to_owned(),
        Change::PurgeLease => {
            "With purges that also discard the results of fetches in progress".to_owned()
        }
        Change::HardPurge => "With purges that remove entries".to_owned(),
        Change::R(r) => format!("With R = {r}"),
        Change::W(w) => format!("With W = {w}"),
        Change::ReadAtPrimary => "With reads at the primary".to_owned(),
        Change::Synchronous => "With synchronous replication to all backups".to_owned(),
        Change::LeaseReads => "With reads at the leader".to_owned(),
        Change::AckAll => "With writes that wait for all replicas".to_owned(),
        Change::NoLag => "Without replication lag".to_owned(),
        Change::LastingTombstones => "With tombstones that never expire".to_owned(),
        Change::NoChangeLag => "Without the lag of the stream of changes".to_owned(),
    }
}

/// The article and name of the duration that is shortened.
const fn duration_name(setting: DurationSetting) -> (&'static str, &'static str) {
    match setting {
        DurationSetting::LocalTtl => ("a", "local TTL"),
        DurationSetting::EdgeTtl => ("an", "edge TTL"),
        DurationSetting::EdgeNegativeTtl => ("an", "edge TTL for \"not found\""),
        DurationSetting::UpperTtl => ("an", "upper TTL"),
        DurationSetting::Pull => ("a", "pull interval"),
        DurationSetting::Snapshot => ("a", "snapshot interval"),
        DurationSetting::Gossip => ("a", "gossip interval"),
        DurationSetting::ChangeBatch => ("a", "batch interval of changes"),
    }
}

fn format_outcome(context: &ReadContext, outcome: ReadOutcome) -> String {
    let missed = context.facts.missed.record.version;
    match outcome {
        ReadOutcome::Fresh { version: returned } if returned < missed => format!(
            "still {}, but that is not stale: {} when the read began",
            context.format_version(returned),
            if context.facts.missed.is_expiry {
                "its value had not yet expired".to_owned()
            } else {
                format!("version {} had not yet committed", context.number(missed))
            }
        ),
        ReadOutcome::Fresh { version: returned } => {
            format!("fresh, returned {}", context.format_version(returned))
        }
        ReadOutcome::Stale { behind, overdue } => {
            format!(
                "still stale, {} behind, overdue by {}",
                format_version_count(behind),
                format_duration(overdue)
            )
        }
        ReadOutcome::Refetched(RepeatedFetch { fresh }) => {
            match (fresh, RepeatedFetch::REPETITIONS) {
                (0, all) => format!("still stale in all {all} repetitions of the fetch"),
                (fresh, all) if fresh == all => {
                    format!("fresh in all {all} repetitions of the fetch")
                }
                (fresh, all) => format!("fresh in {fresh} of {all} repetitions of the fetch"),
            }
        }
        ReadOutcome::Failed(failure) => format!("no answer ({})", failure.name().replace('_', " ")),
        ReadOutcome::NotComparable => {
            "not comparable: this client's requests depend on earlier answers, so it does not send \
             this read"
                .to_owned()
        }
    }
}

/// All durations tried, grouped by outcome.
fn duration_sentence(
    context: &ReadContext,
    setting: DurationSetting,
    results: &[(Span, ChangeResult)],
) -> String {
    let Some((longest, _)) = results.last() else {
        return String::new();
    };
    let unit = unit(*longest);
    let durations_with = |outcome: &str| -> Vec<String> {
        let matching = results
            .iter()
            .filter(|(_, result)| outcome_label(context, result.outcome) == outcome);
        matching
            .map(|(duration, _)| in_unit(*duration, unit))
            .collect()
    };
    let groups = OUTCOMES
        .into_iter()
        .map(|outcome| (outcome, durations_with(outcome)))
        .filter(|(_, durations)| !durations.is_empty());
    let fresh = fresh_durations(context, results);
    let parts = groups.map(|(outcome, durations)| {
        let all_fresh = outcome == OUTCOMES[0] && matches!(fresh, FreshDurations::UpTo(..));
        let covers_all = durations.len() == results.len() || all_fresh;
        if covers_all {
            format!(
                "{outcome} at every value tried ({} {})",
                durations.join(", "),
                unit.1
            )
        } else {
            format!("{outcome} at {} {}", join_with_and(&durations), unit.1)
        }
    });
    let parts: Vec<String> = parts.collect();
    let settings =
        representative_result(context, results).map_or_else(String::new, format_set_options);
    format!(
        "With {}: {} ({settings}).",
        duration_condition(setting, fresh),
        parts.join("; ")
    )
}

/// The tested durations with which the read is fresh.
#[derive(Clone, Copy)]
enum FreshDurations {
    /// All up to this one, with the unit of the longest tested one.
    UpTo(Span, (u64, &'static str)),
    /// Some, but not all that are shorter than the longest of them.
    Some,
    None,
}

fn fresh_durations(context: &ReadContext, results: &[(Span, ChangeResult)]) -> FreshDurations {
    let is_fresh = |(_, result): &(Span, ChangeResult)| returns_missed(context, result.outcome);
    let fresh_count = results.iter().filter(|result| is_fresh(result)).count();
    match (&results[..fresh_count], results.last()) {
        ([], _) | (_, None) => FreshDurations::None,
        (shortest @ [.., (last, _)], Some((longest, _))) if shortest.iter().all(is_fresh) => {
            FreshDurations::UpTo(*last, unit(*longest))
        }
        _ => FreshDurations::Some,
    }
}

fn duration_condition(setting: DurationSetting, fresh: FreshDurations) -> String {
    let (article, noun) = duration_name(setting);
    match fresh {
        FreshDurations::UpTo(Span::ZERO, unit) => format!("{article} {noun} of 0 {}", unit.1),
        FreshDurations::UpTo(last, unit) => {
            format!(
                "{article} {noun} of {} {} or less",
                in_unit(last, unit),
                unit.1
            )
        }
        FreshDurations::Some => format!("a shorter {noun}, outcomes vary"),
        FreshDurations::None => format!("a shorter {noun}"),
    }
}

/// The outcomes of a duration, the desired one first.
const OUTCOMES: [&str; 6] = [
    "fresh",
    "still stale",
    "fresh in some repetitions of the fetch",
    "fresh only because the missed write had not yet committed,",
    "no answer",
    "not comparable",
];

fn outcome_label(context: &ReadContext, outcome: ReadOutcome) -> &'static str {
    if returns_missed(context, outcome) {
        return OUTCOMES[0];
    }
    match outcome {
        ReadOutcome::Refetched(repeated) if repeated.is_fresh().is_none() => OUTCOMES[2],
        ReadOutcome::Stale { .. } | ReadOutcome::Refetched(_) => OUTCOMES[1],
        ReadOutcome::Fresh { .. } => OUTCOMES[3],
        ReadOutcome::Failed(_) => OUTCOMES[4],
        ReadOutcome::NotComparable => OUTCOMES[5],
    }
}

/// Whether the read returns the missed version or a newer one. A read that began before the commit
/// does not count.
fn returns_missed(context: &ReadContext, outcome: ReadOutcome) -> bool {
    let missed = context.facts.missed.record.version;
    match outcome {
        ReadOutcome::Fresh { version } => version >= missed,
        ReadOutcome::Refetched(repeated) => repeated.is_fresh() == Some(true),
        _ => false,
    }
}

fn is_stale(outcome: ReadOutcome) -> bool {
    match outcome {
        ReadOutcome::Stale { .. } => true,
        ReadOutcome::Refetched(repeated) => repeated.is_fresh() == Some(false),
        _ => false,
    }
}

/// The unit for a span: its length in nanoseconds and its symbol.
fn unit(span: Span) -> (u64, &'static str) {
    let nanos = span.as_nanos();
    let units = [(1_000_000_000, "s"), (1_000_000, "ms"), (1_000, "µs")];
    let fitting = units.into_iter().find(|(size, _)| nanos >= *size);
    fitting.unwrap_or((1, if nanos == 0 { "s" } else { "ns" }))
}

/// The exact value of a span in a unit, without the unit's symbol.
fn in_unit(span: Span, (size, _): (u64, &str)) -> String {
    let (nanos, decimals) = (span.as_nanos(), size.ilog10() as usize);
    let digits = format!("{}.{:0decimals$}", nanos / size, nanos % size);
    digits
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

/// The most locations that are named per outcome.
const MAX_NAMED: usize = 12;

fn other_locations_sentence(context: &ReadContext, reads: &[HypotheticalRead]) -> String {
    let names = |is_included: fn(&HypotheticalRead) -> bool| {
        let mut names: Vec<String> = reads
            .iter()
            .filter(|read| is_included(read))
            .map(|read| context.location_name(read.location).to_owned())
            .collect();
        let more = names.len().saturating_sub(MAX_NAMED);
        names.truncate(MAX_NAMED);
        names.extend((more > 0).then(|| format!("{more} more")));
        join_with_and(&names)
    };
    let parts = [
        (
            "fresh",
            names(|read| read.result.is_some_and(|answer| answer.verdict.behind == 0)),
        ),
        (
            "stale",
            names(|read| read.result.is_some_and(|answer| answer.verdict.behind > 0)),
        ),
        ("no answer", names(|read| read.result.is_none())),
    ];
    let parts: Vec<String> = parts
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(outcome, names)| format!("{outcome} in {names}"))
        .collect();
    format!(
        "Probes at other locations at the same moment: {}.",
        parts.join("; ")
    )
}

/// The outcome for the `outcome` column; `None` for probes at other locations, which have one
/// outcome each. A duration with varying outcomes is undecided: which values are fresh depends on
/// when the cache happens to fetch the key.
pub(super) fn counterfactual_outcome(
    context: &ReadContext,
    tested_change: &TestedChange,
) -> Option<CounterfactualOutcome> {
    let outcome = shown_result(context, tested_change)?.outcome;
    let varies = match tested_change {
        TestedChange::Duration(_, results) => {
            matches!(fresh_durations(context, results), FreshDurations::Some)
        }
        TestedChange::Single(..) | TestedChange::OtherLocations(_) => false,
    };
    Some(match outcome {
        _ if varies => CounterfactualOutcome::Open,
        _ if returns_missed(context, outcome) => CounterfactualOutcome::Fresh,
        _ if is_stale(outcome) => CounterfactualOutcome::Stale,
        _ => CounterfactualOutcome::Open,
    })
}

/// The `--set` options that reproduce the counterfactual.
pub(super) fn settings(context: &ReadContext, tested_change: &TestedChange) -> String {
    shown_result(context, tested_change).map_or_else(String::new, format_set_options)
}

/// The result whose settings are shown.
fn shown_result<'t>(
    context: &ReadContext,
    tested_change: &'t TestedChange,
) -> Option<&'t ChangeResult> {
    match tested_change {
        TestedChange::Single(_, result) => Some(result),
        TestedChange::Duration(_, results) => representative_result(context, results),
        TestedChange::OtherLocations(_) => None,
    }
}

/// The longest duration at which the read is fresh, otherwise the shortest one tried.
fn representative_result<'t>(
    context: &ReadContext,
    results: &'t [(Span, ChangeResult)],
) -> Option<&'t ChangeResult> {
    let fresh = results
        .iter()
        .rfind(|(_, result)| returns_missed(context, result.outcome));
    fresh.or(results.first()).map(|(_, result)| result)
}

fn format_set_options(result: &ChangeResult) -> String {
    result
        .settings
        .iter()
        .map(|setting| format!("--set {}", shell_quote(setting)))
        .join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_formatted_exactly() {
        let formatted = |nanos, longest| {
            let unit = unit(Span::from_nanos(longest));
            format!("{} {}", in_unit(Span::from_nanos(nanos), unit), unit.1)
        };
        assert_eq!(
            [
                formatted(0, 0),
                formatted(0, 5_000_000),
                formatted(60_000_000_000, 60_000_000_000)
            ],
            ["0 s", "0 ms", "60 s"]
        );
        assert_eq!(
            [
                formatted(200_000_000, 8_300_000_000),
                formatted(1_050_000, 2_000_000)
            ],
            ["0.2 s", "1.05 ms"]
        );
        assert_eq!(formatted(7, 9), "7 ns");
    }
}
