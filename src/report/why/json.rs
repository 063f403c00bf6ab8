//! The facts and counterfactuals as JSON. Times are in nanoseconds since the start of the trial.

use serde_json::{Value, json};

use super::read_context::ReadContext;
use super::table::pick_name;
use super::{LineKind, Why};
use edgelag_core::base::{Span, Time};
use edgelag_experiment::why::{
    CacheEntry, Change, ChangeResult, DurationSetting, Explanation, ReadHistory, ReadOutcome,
    Redirection, RedirectionReason, RepeatedFetch, TestedChange,
};

pub(super) fn json(why: &Why) -> String {
    let case = why.trial_context.case;
    let all = json!({
        "scenario": why.scenario,
        "case": case.label,
        "seed": case.seed,
        "trial": why.trial_context.trial,
        "settings_of_the_case": why.trial_context.single_case.settings,
        "reads": why.reads.iter().map(|read| read_entry(why, read)).collect::<Vec<_>>(),
    });
    serde_json::to_string_pretty(&all).expect("facts are valid JSON") + "\n"
}

fn read_entry(why: &Why, read: &Explanation) -> Value {
    let context = ReadContext::of(why.trial_context.case, &read.facts);
    let lines = why.lines(read);
    let lines_of = |kind| {
        lines
            .iter()
            .filter(|line| line.kind == kind)
            .map(|line| line.text.clone())
            .collect::<Vec<_>>()
    };
    let ReadHistory {
        read: record,
        served,
        missed,
        value_path,
        ..
    } = &read.facts;
    let holders = read.facts.holders.iter().map(|holder| {
        json!({
            "replica": context.location_name(holder.at),
            "since_ns": holder.since.map(Time::signed_nanos),
        })
    });
    let mut entry = json!({
        "pick": pick_name(read),
        "among": read.pick.among,
        "namespace": context.namespace().name,
        "key": record.key.0,
        "key_name": read.facts.key_name,
        "location": context.client_location(),
        "served_at": context.location_name(served.at),
        "detours": served.detours.iter().map(|it| detour_entry(&context, it)).collect::<Vec<_>>(),
        "begun_ns": record.begun.signed_nanos(),
        "ended_ns": record.ended.signed_nanos(),
        "version": record.version.number(),
        "newest": read.facts.newest.number(),
        "behind": read.facts.behind,
        "overdue_ns": read.facts.overdue.as_nanos(),
        "cause": read.facts.cause.name(),
        "missed": {
            "version": missed.record.version.number(),
            "from": context.location_name(missed.record.location),
            "begun_ns": missed.record.begun.signed_nanos(),
            "coordinator": context.location_name(missed.coordinator),
            "committed_ns": missed.committed.signed_nanos(),
            "answered_ns": known_nanos(missed.record.ended),
        },
        "replicas": holders.collect::<Vec<_>>(),
        "edge_entry": value_path.edge.as_ref().map(|entry| cache_entry(&context, entry)),
        "upper_entry": value_path.upper.as_ref().map(|entry| cache_entry(&context, entry)),
        "verdict": lines_of(LineKind::Verdict).pop(),
        "heading": lines_of(LineKind::Heading).concat(),
        "sentences": lines_of(LineKind::Sentence),
        "advice": lines_of(LineKind::Advice),
        "counterfactuals":
            read.tried.iter().map(|it| counterfactual(&context, it)).collect::<Vec<_>>(),
    });
    if missed.is_expiry {
        entry["missed"]["expired_ns"] = missed.committed.signed_nanos().into();
    }
    entry
}

fn known_nanos(at: Time) -> Option<i64> {
    (at != Time::NEVER).then_some(at.signed_nanos())
}

fn cache_entry(context: &ReadContext, entry: &CacheEntry) -> Value {
    json!({
        "at": context.location_name(entry.at),
        "version": entry.version.number(),
        "since_ns": entry.since.signed_nanos(),
        "until_ns": entry.expires.signed_nanos(),
    })
}

fn detour_entry(context: &ReadContext, detour: &Redirection) -> Value {
    let (why, fault, since) = match detour.why {
        RedirectionReason::Hedged { .. } => ("hedged", None, None),
        RedirectionReason::Down { fault, since } => (
            "down",
            Some(&context.case.faults[usize::from(fault)].name),
            Some(since.signed_nanos()),
        ),
    };
    json!({
        "from": context.location_name(detour.from),
        "to": context.location_name(detour.to),
        "sent_ns": detour.sent.signed_nanos(),
        "came_ns": detour.arrived.signed_nanos(),
        "why": why,
        "fault": fault,
        "down_since_ns": since,
    })
}

fn counterfactual(context: &ReadContext, tested_change: &TestedChange) -> Value {
    let sentence = super::counterfactuals::sentence(context, tested_change);
    let trials: Vec<Value> = match tested_change {
        TestedChange::Single(_, result) => vec![result_entry(result)],
        TestedChange::Duration(_, results) => results
            .iter()
            .map(|(duration, result)| with_duration(*duration, result))
            .collect(),
        TestedChange::OtherLocations(reads) => reads
            .iter()
            .map(|read| {
                let behind = read.result.map(|answer| answer.verdict.behind);
                let version = read.result.map(|answer| answer.version.number());
                json!({
                    "location": context.location_name(read.location),
                    "behind": behind,
                    "version": version
                })
            })
            .collect(),
    };
    json!({ "what": tested_change_name(tested_change), "sentence": sentence, "trials": trials })
}

fn tested_change_name(tested_change: &TestedChange) -> &'static str {
    match tested_change {
        TestedChange::Single(change, _) => change_name(*change),
        TestedChange::Duration(DurationSetting::LocalTtl, _) => "local_ttl",
        TestedChange::Duration(DurationSetting::EdgeTtl, _) => "edge_ttl",
        TestedChange::Duration(DurationSetting::EdgeNegativeTtl, _) => "edge_negative_ttl",
        TestedChange::Duration(DurationSetting::UpperTtl, _) => "upper_ttl",
        TestedChange::Duration(DurationSetting::Pull, _) => "pull",
        TestedChange::Duration(DurationSetting::Snapshot, _) => "snapshot",
        TestedChange::Duration(DurationSetting::Gossip, _) => "gossip",
        TestedChange::Duration(DurationSetting::ChangeBatch, _) => "change_batch",
        TestedChange::OtherLocations(_) => "elsewhere",
    }
}

const fn change_name(change: Change) -> &'static str {
    match change {
        Change::NoUpper => "no_upper",
        Change::NoNegative => "no_negative",
        Change::NoStaleWhileRevalidate => "no_stale_while_revalidate",
        Change::NoStaleIfError => "no_stale_if_error",
        Change::NoCoalescing => "no_coalescing",
        Change::WriteThrough => "write_through",
        Change::Purge => "purge",
        Change::ReliablePurge => "sure_purge",
        Change::PurgeLease => "purge_lease",
        Change::HardPurge => "hard_purge",
        Change::R(_) => "r",
        Change::W(_) => "w",
        Change::ReadAtPrimary => "read_at_primary",
        Change::Synchronous => "synchronous",
        Change::LeaseReads => "lease_reads",
        Change::AckAll => "ack_all",
        Change::NoLag => "no_lag",
        Change::LastingTombstones => "lasting_tombstones",
        Change::NoChangeLag => "no_change_lag",
        Change::NoFault(_) => "no_fault",
        Change::NoHedge => "no_hedge",
        Change::KnownExpiry => "known_expiry",
    }
}

fn with_duration(duration: Span, result: &ChangeResult) -> Value {
    let mut entry = result_entry(result);
    entry["length_ns"] = duration.as_nanos().into();
    entry
}

fn result_entry(result: &ChangeResult) -> Value {
    let (outcome, behind, overdue, version) = match result.outcome {
        ReadOutcome::Fresh { version } => ("fresh", Some(0), None, Some(version.number())),
        ReadOutcome::Stale { behind, overdue } => {
            ("stale", Some(behind), Some(overdue.as_nanos()), None)
        }
        ReadOutcome::Refetched(repeated) => match repeated.is_fresh() {
            Some(true) => ("fresh", None, None, None),
            Some(false) => ("stale", None, None, None),
            None => ("varies", None, None, None),
        },
        ReadOutcome::Failed(failure) => (failure.name(), None, None, None),
        ReadOutcome::NotComparable => ("not_comparable", None, None, None),
    };
    let mut entry = json!({
        "settings": result.settings,
        "outcome": outcome,
        "version": version,
        "behind": behind,
        "overdue_ns": overdue,
    });
    if let ReadOutcome::Refetched(RepeatedFetch { fresh }) = result.outcome {
        entry["fresh_repetitions"] = fresh.into();
        entry["repetitions"] = RepeatedFetch::REPETITIONS.into();
    }
    entry
}
