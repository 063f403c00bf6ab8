//! Builds the summary's setup section, which recaps the simulated system, traffic, flows, faults,
//! assumptions, and trials.
//!
//! Case names already show the settings that vary, so this section focuses on the shared ones.

use std::ops::Range;

use indexmap::IndexMap;
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_base::words::pluralize;
use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};
use edgelag_experiment::{Candidate, UnitScale};
use edgelag_model::cache::{Tier, TierSpec};
use edgelag_model::case::{
    Case, Flow, FlowStep, Incident, IncidentKind, IncidentTiming, MetricKey, Namespace,
    TrafficStream, Unit,
};
use edgelag_model::faults::{FaultEffect, FaultKind};
use edgelag_model::price::{CostItem, Price};
use edgelag_model::replication::{LagStep, PolicyKind, StrongRead};
use edgelag_model::station::{ServerRole, StationOwner};
use edgelag_model::topology;
use edgelag_model::workload::{ArrivalProcess, PopularitySpec};
use edgelag_scenario::SystemValue;
use edgelag_scenario::text::escape;

use super::DecidedRun;
use super::names::{arriving_clients, baseline_rate, declared_clients, policy_name};
use super::sample::describe_sample;
use super::text::{list, list_with};
use crate::text::names::city;
use crate::text::numbers::{amount, exact_time, number, percent, range, with_separators};

/// The maximum number of locations to list by name. Longer lists collapse to a count.
const MAX_LOCATIONS: usize = 5;
/// Maximum lines per list of namespaces, flows, faults, or peaks, including a final `and N more`.
const MAX_ITEMS: usize = 4;

/// A labeled line in the summary's setup section.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SetupLine {
    /// A one-word label, such as `Traffic`.
    pub label: String,
    /// The text that follows the label.
    pub text: String,
}

impl SetupLine {
    /// Separates the phrases within `text`.
    pub(crate) const SEPARATOR: &str = " · ";

    /// Creates a setup line.
    pub fn new(label: &str, text: String) -> SetupLine {
        SetupLine {
            label: label.to_owned(),
            text,
        }
    }
}

pub(super) fn setup_lines(run: &DecidedRun) -> Vec<SetupLine> {
    let candidates = &run.decision.candidates;
    if candidates.is_empty() {
        return Vec::new();
    }

    let sizes = |candidate: &Candidate| {
        let namespaces = candidate.case().namespaces.iter();
        namespaces.map(Namespace::machines).collect_vec()
    };
    let has_same_sizes = candidates.iter().map(sizes).all_equal();

    let joined = |phrases: Vec<String>| vec![phrases.join(SetupLine::SEPARATOR)];
    let sections = [
        ("System", systems(run)),
        (
            "Traffic",
            joined(common_phrases(candidates, |candidate| {
                traffic(candidate.case())
            })),
        ),
        ("Flow", truncate_lines(flows(candidates))),
        (
            "Fault",
            common_lines(candidates, |candidate| faults(candidate, has_same_sizes)),
        ),
        (
            "Peak",
            common_lines(candidates, |candidate| peaks(candidate.case())),
        ),
        ("Cases", Vec::from_iter(placements(run))),
        ("Assumed", joined(assumptions(run))),
    ];

    let mut lines = Vec::new();
    for (label, texts) in sections {
        // A fault that is named `fault` needs no name after its label.
        let repeated = format!("{}: ", label.to_lowercase());
        for text in texts.iter().filter(|text| !text.is_empty()) {
            let text = text.strip_prefix(&repeated).unwrap_or(text);
            lines.push(SetupLine::new(label, text.to_owned()));
        }
    }
    lines
}

/// Builds the `System` and `Traffic` lines for `case`. Needs no simulation results.
pub(crate) fn setup_lines_for_case(case: &Case) -> Vec<SetupLine> {
    let systems = case.namespace_indices().map(|index| {
        let name = escape(&case.namespaces[index].name);
        format!(
            "{name}: {}",
            describe_store(case, index).join(SetupLine::SEPARATOR)
        )
    });

    let systems = truncate_lines(systems.collect()).into_iter();
    let mut lines = systems
        .map(|text| SetupLine::new("System", text))
        .collect_vec();
    lines.push(SetupLine::new(
        "Traffic",
        traffic(case).join(SetupLine::SEPARATOR),
    ));
    lines
}

/// Describes the network model's error, if the first case uses a network profile. Readers need this
/// caveat because confidence intervals only cover sampling error.
pub(super) fn accuracy_caveat(cases: &[&Case]) -> Option<String> {
    let profile = cases.first()?.network.profile_in_use()?;
    let Some(accuracy) = profile.accuracy() else {
        return Some("Round trips are computed from distances, not measured.".to_owned());
    };
    Some(format!(
        "Round trips are computed from distances, and typically differ by {} from {}. The \
         intervals do not include this error.",
        percent(accuracy.median_error),
        accuracy.source
    ))
}

/// Calls `describe` on each candidate and returns the phrases that all candidates share.
fn common_phrases(
    candidates: &[Candidate],
    describe: impl Fn(&Candidate) -> Vec<String>,
) -> Vec<String> {
    let mut common = describe(&candidates[0]);
    for candidate in &candidates[1..] {
        let phrases = describe(candidate);
        common.retain(|phrase| phrases.contains(phrase));
    }
    common
}

/// Returns the lines shared by all candidates, plus a note if any candidate has additional ones.
fn common_lines(
    candidates: &[Candidate],
    describe: impl Fn(&Candidate) -> Vec<String>,
) -> Vec<String> {
    let common = common_phrases(candidates, &describe);
    let has_others = candidates
        .iter()
        .any(|candidate| describe(candidate).len() > common.len());

    let mut lines = truncate_lines(common);
    lines.extend(has_others.then(|| "differs between the cases".to_owned()));
    lines
}

fn truncate_lines(mut lines: Vec<String>) -> Vec<String> {
    if lines.len() > MAX_ITEMS {
        let more = lines.len() - (MAX_ITEMS - 1);
        lines.truncate(MAX_ITEMS - 1);
        lines.push(format!("and {more} more"));
    }
    lines
}

/// Describes the simulated system, one line per namespace.
fn systems(run: &DecidedRun) -> Vec<String> {
    let candidates = &run.decision.candidates;
    let namespaces = &candidates[0].case().namespaces;

    let mut lines = Vec::new();
    for (position, namespace) in namespaces.iter().enumerate() {
        let index = NamespaceIx::from_position(position);
        let mut phrases = common_phrases(candidates, |candidate| {
            let case = candidate.case();
            if case
                .namespaces
                .get(position)
                .is_none_or(|other| other.name != namespace.name)
            {
                return Vec::new();
            }
            let preset = run.scenario.inputs[candidate.position()]
                .presets
                .get(&namespace.name);
            let title = preset.map(|preset| preset.title.to_owned());
            title
                .into_iter()
                .chain(describe_store(case, index))
                .collect()
        });

        // The policies may differ, and still agree on where their leader is.
        let namespaces_here = candidates.iter().filter_map(|candidate| {
            let case = candidate.case();
            Some((case, case.namespaces.get(position)?))
        });
        let mut policies = namespaces_here
            .clone()
            .map(|(case, it)| describe_policy(case, it));
        let mut leaders = namespaces_here.filter_map(|(case, it)| leader_city(case, it));
        if !policies.all_equal()
            && let Ok(leader) = leaders.all_equal_value()
        {
            phrases.push(format!("any leader or primary is in {leader}"));
        }

        // Warn if replica placement differs between cases, since that confounds latency comparisons.
        if !phrases.iter().any(|phrase| phrase.starts_with(STORED_IN)) {
            phrases.push("replica placement differs between the cases".to_owned());
        }
        let text = phrases.join(SetupLine::SEPARATOR);
        lines.push(match namespaces.len() {
            1 => text,
            _ => format!("{}: {text}", escape(&namespace.name)),
        });
    }
    truncate_lines(lines)
}

const STORED_IN: &str = "stored in";

/// Describes the replication policy and its leader's location, for example `primary in Singapore`.
pub fn describe_policy(case: &Case, namespace: &Namespace) -> String {
    let policy = policy_label(namespace);
    let Some(location) = leader_city(case, namespace) else {
        return policy;
    };

    match namespace.policy.kind() {
        _ if !namespace.policy.balanced_leaders().is_empty() => {
            format!("{policy}, leaders spread over the nodes in {location}")
        }
        PolicyKind::Consensus(_) => format!("{policy}, initial leader in {location}"),
        _ if namespace.policy.promotes() => format!("{policy} in {location}, with failover"),
        _ => format!("{policy} in {location}"),
    }
}

fn leader_city(case: &Case, namespace: &Namespace) -> Option<String> {
    let leader = namespace.policy.initial_leader()?;
    let at = namespace.placement.at[leader];
    (namespace.placement.count() > 1).then(|| city(&case.locations[at]))
}

fn policy_label(namespace: &Namespace) -> String {
    let mut policy = policy_name(namespace).to_owned();
    if let PolicyKind::Quorum(quorum) = namespace.policy.kind()
        && namespace.placement.count() > 1
    {
        let sizes = quorum.sizes_in_scope();
        policy += &format!(" (R={}, W={})", sizes.r, sizes.w);
    }
    policy
}

fn describe_store(case: &Case, index: NamespaceIx) -> Vec<String> {
    let namespace = &case.namespaces[index];
    let placement = &namespace.placement;
    let nodes = placement
        .replicas()
        .map(|replica| placement.enclosing_location(replica))
        .counts();
    let names = location_names(case, nodes.keys().copied())
        .into_iter()
        .zip(nodes.values());
    let names = names.map(|(name, &count)| match count {
        1 => name,
        _ => format!("{name} ×{count}"),
    });
    let names = names.sorted().collect_vec();
    let mut phrases = vec![
        describe_policy(case, namespace),
        format!("{STORED_IN} {}", list_or_count(&names)),
    ];

    for tier in Tier::ALL {
        phrases.extend(
            namespace
                .tier(tier)
                .map(|rules| describe_cache(tier, rules)),
        );
    }
    phrases.extend((case.starts_cold && namespace.has_caches()).then(|| "cold start".to_owned()));
    phrases.extend(concurrency_limits(case, index));
    phrases
}

/// Describes a cache tier, for example `edge cache: TTL 10 s, purges, coalescing`.
fn describe_cache(tier: Tier, spec: &TierSpec) -> String {
    let coalescing = if spec.coalesce {
        "coalescing"
    } else {
        "no coalescing"
    };
    let rules = format!("{}, {coalescing}", cache_rules(spec));
    match spec.sub_caches {
        ..=1 => format!("{} cache: {rules}", tier.name()),
        count => format!("{count} {} caches per location: {rules}", tier.name()),
    }
}

/// Describes when a cache tier's entries expire, for example `TTL 10 s, purges`.
pub fn cache_rules(spec: &TierSpec) -> String {
    let time = |span: Duration| exact_time(span.as_secs_f64());

    let mut rules = Vec::new();
    if !spec.ttl.is_never() {
        rules.push(match spec.ttl.distribution() {
            None => format!("TTL {}", time(spec.ttl.mean)),
            Some(ttl) if ttl.max() < Duration::MAX => {
                format!("TTL {} to {}", time(ttl.min()), time(ttl.max()))
            }
            Some(ttl) => format!("mean TTL {}", time(Duration::from_nanos_f64(ttl.mean()))),
        });
    }
    rules.extend(
        spec.ttl_capped
            .then(|| "TTL capped by the next tier".to_owned()),
    );
    rules.extend(
        spec.sliding_ttl
            .map(|ttl| format!("sliding TTL {}", time(ttl))),
    );
    rules.extend(
        spec.refresh_every
            .map(|interval| format!("refresh every {}", time(interval))),
    );
    if rules.is_empty() {
        rules.push("no TTL".to_owned());
    }
    rules.extend(spec.purge.as_ref().map(|purge| {
        if purge.may_be_lost() {
            format!("purges, {} lost", percent(purge.loss.as_f64()))
        } else {
            "purges".to_owned()
        }
    }));
    rules.join(", ")
}

/// Describes the concurrency limits that apply to a namespace, such as `concurrency 8 per replica`.
fn concurrency_limits(case: &Case, index: NamespaceIx) -> Vec<String> {
    let mut counts: IndexMap<(&str, u32), Vec<u32>> = IndexMap::new();
    for station in case.stations.iter().filter(|station| station.serves(index)) {
        let owner = match station.owner {
            StationOwner::Location => "location",
            StationOwner::Namespace(_, ServerRole::Replicas) => "replica",
            StationOwner::Namespace(_, ServerRole::Edge) => "edge cache",
            StationOwner::Namespace(_, ServerRole::Upper) => "upper cache",
        };
        counts
            .entry((owner, station.sharding.machines))
            .or_default()
            .extend(station.concurrency);
    }

    let phrase = |((owner, machines), counts): ((&str, u32), Vec<u32>)| {
        let (min, max) = counts.into_iter().minmax().into_option()?;
        let count = range(&min.to_string(), &max.to_string());
        Some(match machines {
            1 => format!("concurrency {count} per {owner}"),
            _ => format!("{machines} machines per {owner}, each with concurrency {count}"),
        })
    };
    counts.into_iter().filter_map(phrase).collect()
}

fn traffic(case: &Case) -> Vec<String> {
    let mut phrases = Vec::new();

    // Closed-loop request rates are an output of the simulation, not an input.
    if case.closed_loop_clients().next().is_some() {
        phrases.push("closed-loop clients".to_owned());
    } else {
        phrases.push(format_rate(
            baseline_rate(case, TrafficStream::reads_per_second),
            "read",
        ));
        phrases.extend(writes(case));
    }

    let users = arriving_clients(case).flat_map(|group| group.at.iter().copied());
    phrases.push(format!(
        "from {}",
        list_or_count(&location_names(case, users.unique()))
    ));
    phrases.push(describe_keys(case));

    let mut streams = arriving_clients(case).flat_map(|group| &group.streams);
    if streams.any(|stream| stream.process.has_daily_cycle()) {
        phrases.push("follows the time of day".to_owned());
    }
    // Every trial replays the same trace, so confidence intervals exclude traffic variance.
    if arriving_clients(case).all(|group| group.trace.is_some()) {
        phrases.push("the same trace in each trial".to_owned());
    }
    phrases
}

fn writes(case: &Case) -> Vec<String> {
    let miss_fillers = case
        .client_groups
        .iter()
        .filter(|group| group.fills_misses_for.is_some());
    let expiries = miss_fillers
        .filter_map(|group| group.expires.as_ref())
        .map(|expiry| expiry.median().as_secs_f64());
    let mut phrases: Vec<String> = expiries
        .map(|seconds| {
            format!(
                "a write after each miss, kept for {}",
                amount(MetricKey::FLOW_P50, seconds)
            )
        })
        .unique()
        .collect();

    let per_second = baseline_rate(case, TrafficStream::writes_per_second);
    if per_second > 0.0 || phrases.is_empty() {
        phrases.insert(0, format_rate(per_second, "write"));
    }
    phrases
}

/// Formats a rate, choosing the smallest time unit that makes the number roughly 1 or greater.
pub(super) fn format_rate(per_second: f64, noun: &str) -> String {
    if per_second == 0.0 {
        return format!("no {noun}s");
    }
    let scale = UnitScale::for_value(Unit::PerSecond, per_second);
    pluralize(number(per_second / scale.size), noun) + scale.suffix
}

/// Describes the key count and read skew.
fn describe_keys(case: &Case) -> String {
    let count = pluralize(with_separators(case.declared_keys() as f64), "key");
    if case.declared_keys() == 1 {
        return count;
    }

    let readers = declared_clients(case)
        .filter(|clients| clients.reads_per_second() > 0.0 && clients.trace.is_none());
    let skews = readers.map(|clients| {
        match clients
            .read_keys
            .as_ref()
            .map_or(
                case.namespaces[clients.namespace].catalog.popularity(),
                |keys| &keys.popularity,
            )
            .spec()
        {
            PopularitySpec::Uniform => "uniform".to_owned(),
            PopularitySpec::Zipf(exponent) => format!("Zipf {exponent}"),
            PopularitySpec::HotSpot { .. } => "hot spot".to_owned(),
            PopularitySpec::Latest { .. } => "skewed to the latest".to_owned(),
        }
    });
    match skews.unique().join(", ").as_str() {
        "" => count,
        skews => format!("{count} ({skews})"),
    }
}

/// Describes each flow on one line, including step details only if all cases agree on them.
fn flows(candidates: &[Candidate]) -> Vec<String> {
    let mut lines = Vec::new();
    for flow in &candidates[0].case().flows {
        let descriptions = common_phrases(candidates, |candidate| {
            let case = candidate.case();
            let counterpart = case.flows.iter().find(|other| other.name == flow.name);
            counterpart.map_or_else(Vec::new, |counterpart| flow_descriptions(case, counterpart))
        });
        let description = descriptions
            .first()
            .map_or("differs between the cases", String::as_str);
        lines.push(format!("{}: {description}", escape(&flow.name)));
    }
    lines
}

/// Returns a detailed and a brief description of `flow`, in that order.
fn flow_descriptions(case: &Case, flow: &Flow) -> Vec<String> {
    let steps = |describe: fn(&Case, &FlowStep) -> String| {
        flow.steps
            .iter()
            .map(|step| describe(case, step))
            .join(", then ")
    };
    let users = &case.client_groups[flow.steps[0].client_group].at;
    let origin = list_or_count(&location_names(case, users.iter().copied()));
    vec![
        format!("from {origin}, {}", steps(describe_step)),
        steps(step_label),
    ]
}

fn step_label(case: &Case, step: &FlowStep) -> String {
    let key = step
        .key_name
        .as_ref()
        .unwrap_or(&case.namespaces[step.namespace].name);
    format!("{} {}", step.kind.name(), escape(key))
}

/// Describes a flow step in full, for example `read db in Tokyo after 200 ms (3 retries)`.
fn describe_step(case: &Case, step: &FlowStep) -> String {
    let time = |span: Duration| exact_time(span.as_secs_f64());

    let mut text = step_label(case, step);
    if !step.at.is_empty() {
        let names = location_names(case, step.at.iter().copied());
        text += &match &names[..] {
            [only] => format!(" in {only}"),
            _ => format!(" in one of {} locations", step.at.len()),
        };
    }
    if let Some(after) = &step.after {
        text += &match (after.min(), after.max()) {
            (min, max) if min == max => format!(" after {}", time(max)),
            (_, Duration::MAX) => {
                let median = amount(MetricKey::FLOW_P50, after.median().as_secs_f64());
                format!(" after a random time (median {median})")
            }
            (min, max) => format!(" after {} to {}", time(min), time(max)),
        };
    }

    let mut details = Vec::new();
    if step.keys > 1 {
        details.push(format!("{} keys", step.keys));
    }
    if let Some(requirement) = step.requirement {
        let keep = requirement.keep.filter(|&keep| keep > Duration::ZERO);
        details.extend(keep.map(|keep| format!("old versions kept for {}", time(keep))));
        if requirement.by_version {
            details.push("by version".to_owned());
        }
    }
    details.extend(step.retries.map(|rule| match rule.retries {
        1 => "1 retry".to_owned(),
        count => format!("{count} retries"),
    }));
    details.extend(step.fallback.map(|fallback| match fallback {
        StrongRead::Primary => "falls back to the primary".to_owned(),
        StrongRead::Quorum => "falls back to a quorum".to_owned(),
    }));

    if details.is_empty() {
        return text;
    }
    format!("{text} ({})", details.join(", "))
}

/// Describes each fault on one line, with all of its alternative locations and start times. Says
/// how many machines there are only if all candidates agree, which they don't in a search.
fn faults(candidate: &Candidate, has_same_sizes: bool) -> Vec<String> {
    let mut faults: IndexMap<(String, FaultKind), Vec<(&Case, Incident)>> = IndexMap::new();
    for results in candidate
        .cases
        .iter()
        .sorted_by_key(|results| results.position)
    {
        for incident in results.case.incidents() {
            if let IncidentKind::Fault(kind) = incident.kind {
                let key = (escape(&incident.name), kind);
                faults
                    .entry(key)
                    .or_default()
                    .push((results.case, incident));
            }
        }
    }

    let mut lines = Vec::new();
    for ((name, kind), alternatives) in faults {
        let describe_each = |describe: fn(&Case, &Incident) -> String| {
            let texts = alternatives
                .iter()
                .map(|(case, incident)| describe(case, incident));
            texts.unique().collect_vec()
        };
        let targets = describe_each(fault_target);
        let starts = describe_each(describe_start);

        let (case, incident) = &alternatives[0];
        let timing = match incident.periods() {
            [period] if starts.len() > 1 => format!(
                "{}, {}",
                describe_period(case, period),
                list_with(&starts, "or")
            ),
            _ => describe_timing(case, incident),
        };
        let rule = if targets.len() > 1 || starts.len() > 1 {
            "; the worst counts"
        } else {
            ""
        };
        let incidents = alternatives.iter();
        let mut machines = MachineCounts::new(incidents.map(|(case, it)| (*case, it)));
        machines.total = machines.total.filter(|_| has_same_sizes);
        let description = format_fault(kind, &list_with(&targets, "or"), machines);
        lines.push(format!("{name}: {description} {timing}{rule}"));
    }
    lines
}

/// Says what sets an incident's start time apart from the others that were tried.
fn describe_start(case: &Case, incident: &Incident) -> String {
    let Some(period) = incident.periods().first() else {
        return String::new();
    };

    if case.has_daily_curve() {
        return format!("at {} UTC", period.start.time_of_day());
    }

    let incidents = case.timed_incidents();
    let peaks = incidents.iter().filter(|other| other.kind.is_peak());
    let overlapping = peaks
        .flat_map(|peak| peak.periods().iter().map(move |times| (peak, times)))
        .filter(|(_, times)| times.start < period.end && period.start < times.end);
    match overlapping.min_by_key(|(_, times)| times.start) {
        Some((peak, times)) if times.start < period.start => {
            format!("during {}", escape(&peak.name))
        }
        Some((peak, _)) => format!("from before {}", escape(&peak.name)),
        None => "outside the peaks".to_owned(),
    }
}

fn peaks(case: &Case) -> Vec<String> {
    let incidents = case.incidents();
    let peaks = incidents.iter().filter(|incident| incident.kind.is_peak());
    let texts = peaks.map(|peak| {
        let global_peak = case.peaks.iter().find(|spec| spec.name == peak.name);
        let size = match global_peak {
            Some(spec) if peak.kind == IncidentKind::Peak => {
                format!("{}× the traffic", number(spec.factor))
            }
            _ if peak.kind == IncidentKind::FlashCrowd => {
                format!("{} more reads/s", number(added_rate(case, peak)))
            }
            _ => format!("bursts of {} operations/s", number(added_rate(case, peak))),
        };
        format!(
            "{}: {size} {}",
            escape(&peak.name),
            describe_timing(case, peak)
        )
    });
    texts.unique().collect()
}

/// Returns the peak rate of a flash crowd or burst in operations per second, summed over all
/// locations.
fn added_rate(case: &Case, peak: &Incident) -> f64 {
    let mut total = 0.0;
    for client_group in declared_clients(case) {
        for stream in &client_group.streams {
            let name = match &stream.crowd {
                Some(crowd) => &crowd.name,
                None => &client_group.name,
            };
            if let ArrivalProcess::Pulses { rate, .. } = stream.process
                && *name == peak.name
            {
                total += rate;
            }
        }
    }
    total
}

/// Describes a fault, for example `Singapore and Tokyo partitioned`.
pub(super) fn describe_fault(case: &Case, fault: &Incident, kind: FaultKind) -> String {
    let machines = MachineCounts::new([(case, fault)].into_iter());
    format_fault(kind, &fault_target(case, fault), machines)
}

/// Names a fault's target, for example `Singapore and Tokyo` or `cache in Tokyo`.
fn fault_target(case: &Case, incident: &Incident) -> String {
    let mut faults = case
        .faults
        .iter()
        .filter(|fault| fault.name == incident.name);
    let is_cache_only = faults.any(|fault| {
        matches!(
            fault.effect,
            FaultEffect::Site {
                caches_only: true,
                ..
            }
        )
    });
    let component = if is_cache_only { "cache in " } else { "" };
    format!(
        "{component}{}",
        list_or_count(&fault_locations(case, incident))
    )
}

/// How many machines per replica a fault is limited to, and how many there are. Each is `None` unless
/// it's the same in all cases.
#[derive(Clone, Copy)]
struct MachineCounts {
    hit: Option<u32>,
    total: Option<u32>,
    hits_several_replicas: bool,
}

impl MachineCounts {
    fn new<'a>(alternatives: impl Iterator<Item = (&'a Case, &'a Incident)>) -> MachineCounts {
        let (mut hit, mut totals) = (Vec::new(), Vec::new());
        let mut hits_several_replicas = false;
        for (case, incident) in alternatives {
            for index in case.namespace_indices() {
                let faults = case.faults_affecting(index).map(|(_, fault)| fault);
                for fault in faults.filter(|fault| fault.name == incident.name) {
                    hit.push(fault.effect.machines());
                    totals.push(case.namespaces[index].machines());

                    let replicas = case.namespaces[index].placement.at.iter();
                    let is_hit = |&&at: &&LocationIx| fault.effect.machines_at(index, at).is_some();
                    hits_several_replicas |= replicas.filter(is_hit).count() > 1;
                }
            }
        }
        MachineCounts {
            hit: hit.into_iter().all_equal_value().ok().flatten(),
            total: totals.into_iter().all_equal_value().ok(),
            hits_several_replicas,
        }
    }
}

fn format_fault(kind: FaultKind, locations: &str, machines: MachineCounts) -> String {
    let state = if kind == FaultKind::SiteSlow {
        "slow"
    } else {
        "down"
    };
    let each = if machines.hits_several_replicas {
        " per replica"
    } else {
        ""
    };
    match (machines.hit, machines.total) {
        (Some(hit), Some(total @ 2..)) => {
            return format!("{hit} of {total} machines{each} in {locations} {state}");
        }
        (Some(hit), _) => {
            return format!("{}{each} in {locations} {state}", pluralize(hit, "machine"));
        }
        (None, Some(total @ 2..)) if kind == FaultKind::ReplicaDown => {
            return format!("replica of {total} machines in {locations} down");
        }
        (None, _) => {}
    }

    match kind {
        FaultKind::ReplicaDown => format!("replica in {locations} down"),
        FaultKind::SiteDown => format!("{locations} down"),
        FaultKind::SiteSlow => format!("{locations} slow"),
        FaultKind::Partition => format!("{locations} partitioned"),
        FaultKind::LinkDown => format!("link {locations} down"),
        FaultKind::LinkSlow => format!("link {locations} slow"),
        FaultKind::LinkLossy => format!("link {locations} lossy"),
        FaultKind::Clock => format!("wrong clock in {locations}"),
        FaultKind::StoreErrors => "store returns errors".to_owned(),
        FaultKind::ChangesPaused => "changes paused".to_owned(),
    }
}

/// Returns the names of a fault's locations. A link fault yields a single string with both
/// endpoints.
fn fault_locations(case: &Case, incident: &Incident) -> Vec<String> {
    let fault = case.faults.iter().find(|fault| fault.name == incident.name);
    let Some(fault) =
        fault.filter(|fault| fault.kind != FaultKind::Partition && fault.location.is_none())
    else {
        return location_names(case, incident.locations.iter().copied());
    };
    let FaultEffect::Link { ends, .. } = &fault.effect else {
        return location_names(case, incident.locations.iter().copied());
    };

    let end = |is_included: &[bool]| {
        if !is_included.contains(&false) {
            return "anywhere".to_owned();
        }
        let positions = is_included.iter().positions(|&is_included| is_included);
        list_or_count(&location_names(
            case,
            positions.map(LocationIx::from_position),
        ))
    };
    let arrow = if ends.one_way { "→" } else { "–" };
    vec![format!("{} {arrow} {}", end(&ends.from), end(&ends.to))]
}

fn describe_timing(case: &Case, incident: &Incident) -> String {
    let periods = match &incident.timing {
        IncidentTiming::Fixed(periods) => periods,
        IncidentTiming::Constant => return "throughout".to_owned(),
        IncidentTiming::Random => return "at random times".to_owned(),
    };
    match &periods[..] {
        [] => "after the end".to_owned(),
        [only] => describe_period(case, only) + &overlap_suffix(case, &incident.name, only),
        [first, ..] => format!(
            "{} times, first {}",
            periods.len(),
            describe_period(case, first)
        ),
    }
}

/// Returns an `, overlapping NAME` suffix if another incident is active when `period` starts. The
/// table can't separate the impact of overlapping incidents.
fn overlap_suffix(case: &Case, name: &str, period: &Range<Time>) -> String {
    if case.faults.len() > Case::MAX_NAMED_INCIDENTS {
        return String::new();
    }

    let is_active = |other: &Incident| {
        other.name != name
            && other
                .periods()
                .iter()
                .any(|active| active.contains(&period.start))
    };
    match case.timed_incidents().into_iter().find(is_active) {
        Some(other) => format!(", overlapping {}", escape(&other.name)),
        None => String::new(),
    }
}

/// Describes how long a period lasts. Omits the start time, because edgelag may pick a different
/// one per case.
fn describe_period(case: &Case, Range { start, end }: &Range<Time>) -> String {
    match (*start > Time::ZERO, *end < case.plan.duration) {
        (false, false) => "throughout".to_owned(),
        (true, false) => "until the end".to_owned(),
        (_, true) => format!("for {}", exact_time(end.since(*start).as_secs_f64())),
    }
}

fn location_names(case: &Case, indices: impl Iterator<Item = LocationIx>) -> Vec<String> {
    let indices = topology::without_covered_nodes(&case.locations, &indices.collect_vec());
    indices
        .iter()
        .unique()
        .map(|&index| city(&case.locations[index]))
        .collect()
}

fn list_or_count(locations: &[String]) -> String {
    if locations.len() > MAX_LOCATIONS {
        format!("{} locations", locations.len())
    } else {
        list(locations)
    }
}

/// Lists the assumptions that presets and the model make where data is missing, plus any charges
/// excluded from cost estimates.
fn assumptions(run: &DecidedRun) -> Vec<String> {
    let candidates = &run.decision.candidates;
    let mut values = candidates
        .iter()
        .flat_map(|candidate| &run.scenario.inputs[candidate.position()].system_values);

    let mut phrases = Vec::new();
    if values.any(SystemValue::is_assumed) {
        let presets = candidates
            .iter()
            .flat_map(|candidate| run.scenario.inputs[candidate.position()].presets.values());
        let name = presets
            .map(|preset| preset.name)
            .all_equal_value()
            .unwrap_or("NAME");
        phrases.push(format!(
            "unpublished values: see `edgelag list presets {name}`"
        ));
    }
    if run.cases().into_iter().any(random_lag_feeds_queue) {
        phrases.push("lag comes in stalls".to_owned());
    }

    let cost = |case: usize| {
        candidates[case]
            .value(MetricKey::MONTHLY_COST)
            .ok()
            .map(|cost| cost.value())
    };
    let prices = |case: usize| {
        candidates[case]
            .case()
            .namespaces
            .iter()
            .flat_map(|namespace| &namespace.price)
    };
    let priced_cases = (0..candidates.len())
        .filter(|&case| cost(case).is_some())
        .collect_vec();
    let mut add = |text: &str, applies: &dyn Fn(usize) -> bool| {
        let cases = priced_cases
            .iter()
            .copied()
            .filter(|&case| applies(case))
            .collect_vec();
        match cases.len() {
            0 => {}
            count if count == priced_cases.len() => phrases.push(text.to_owned()),
            _ => phrases.push(format!("{text} for {}", run.names.group(&cases))),
        }
    };
    add("costs exclude egress", &|case| {
        !prices(case).all(has_egress)
    });
    add("usage within the plan's allowance, fee excluded", &|case| {
        cost(case) == Some(0.0) && prices(case).any(Price::has_allowance)
    });
    phrases
}

/// Returns true if an ordered replication log with random lag feeds concurrency-limited servers.
/// Only then does it matter how successive lags are correlated. The lag distribution doesn't
/// specify that, so the model has to make an assumption.
fn random_lag_feeds_queue(case: &Case) -> bool {
    case.namespace_indices().any(|index| {
        let Namespace {
            policy, placement, ..
        } = &case.namespaces[index];
        let varies = |replica| {
            let lags = policy.lags()?;
            let lag = &lags.distributions()[lags.distribution_index(LagStep::Receive, replica)?];
            Some(lag.as_constant().is_none())
        };
        policy.keeps_message_order()
            && !concurrency_limits(case, index).is_empty()
            && placement
                .replicas()
                .any(|replica| varies(replica) == Some(true))
    })
}

fn has_egress(price: &Price) -> bool {
    let mut items = price.items.iter().map(|(item, _)| item);
    items.any(|item| matches!(item, CostItem::Egress | CostItem::OriginBytes))
}

/// Says how the cases were picked, if they are replica placements.
fn placements(run: &DecidedRun) -> Option<String> {
    let placements = run.scenario.placements.as_ref()?;
    let count = with_separators(placements.count as f64);
    Some(if placements.tried as u64 == placements.count {
        format!("the best of all {count} placements in a first trial")
    } else {
        format!(
            "not exhaustive: the best of {} tried placements, out of {count}",
            placements.tried
        )
    })
}

pub(super) fn trials_line(run: &DecidedRun) -> SetupLine {
    let counts = run
        .decision
        .candidates
        .iter()
        .map(|candidate| candidate.assessment.trials);
    let (min, max) = counts.minmax().into_option().unwrap_or_default();
    let count = pluralize(range(&min.to_string(), &max.to_string()), "trial");

    let cases = run.cases();
    let durations = cases.iter().map(|case| case.plan.duration.as_secs_f64());
    let (shortest, longest) = durations.minmax().into_option().unwrap_or_default();
    let length = range(&exact_time(shortest), &exact_time(longest));

    let mut phrases = vec![format!("{count} of {length}")];
    phrases.extend(describe_sample(&cases));
    SetupLine::new("Run", phrases.join(SetupLine::SEPARATOR))
}
