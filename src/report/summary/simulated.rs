//! What was simulated: users, store, faults, prices and trials. A figure means little without them.

use std::collections::BTreeSet;
use std::ops::Range;

use indexmap::IndexMap;
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_base::{LocationIx, Span, Time};
use edgelag_experiment::{Choice, FigureValue, Verdict};
use edgelag_model::cache::{Tier, TierSpec};
use edgelag_model::case::{
    Case, Figure, Flow, FlowStep, Incident, IncidentKind, Namespace, Stream, Timing,
};
use edgelag_model::faults::{FaultEffect, FaultKind};
use edgelag_model::price::{CostItem, Price};
use edgelag_model::replication::PolicyKind;
use edgelag_model::topology;
use edgelag_model::workload::ArrivalProcess;
use edgelag_scenario::{AnyOf, Scenario};

use super::names::{
    CaseKind, arriving_clients, clients, key_of_step, place, quoted, regular_rate,
    replica_locations,
};
use super::sample::sample_of_run;
use super::tables::Extent;
use super::text::{counted, list};
use super::wording::Wording;
use crate::text::numbers::{amount, exact_time, number, percent, range, with_separators};

/// With more cities of users, the text gives their number instead of their names.
const MAX_CITIES: usize = 2;
/// With more places of replicas or faults, the text gives their number instead of their names.
const MAX_PLACES: usize = 5;
/// Further faults or peaks are only counted.
const MAX_INCIDENTS: usize = 4;
/// Further clients with steps are only counted.
const MAX_FLOWS: usize = 4;
/// The stores of more namespaces are not described.
const MAX_NAMESPACES: usize = 3;
/// Lower rates are given per hour.
const LEAST_PER_SECOND: f64 = 0.1;

/// The label of the line about a weighted sample.
pub(super) const SAMPLE: &str = "Sample";

/// One line about the run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fact {
    /// One word, such as `Users`.
    pub label: String,
    /// The rest of the line.
    pub text: String,
}

impl Fact {
    /// A line that reads `label: text`.
    pub fn new(label: &str, text: String) -> Fact {
        Fact {
            label: label.to_owned(),
            text,
        }
    }
}

/// `cases` are those of the decision, in its order.
pub(super) fn facts(
    wording: &Wording,
    scenario: &Scenario,
    cases: &[&Case],
    extent: Extent,
) -> Vec<Fact> {
    if cases.is_empty() {
        return Vec::new();
    }

    let mut facts = vec![Fact::new("Users", users(wording, cases))];
    facts.extend(flows(cases).into_iter().map(|text| Fact::new("Flow", text)));
    if wording.names.kind() == CaseKind::System && regions_differ(cases) {
        let text = "the regions differ; --regions aligns them as far as each system allows";
        facts.push(Fact::new("Store", text.to_owned()));
    } else {
        facts.push(Fact::new("Store", common_store(cases)));
    }
    if extent == Extent::Everything && cases.len() > 1 {
        for (index, case) in cases.iter().enumerate() {
            let name = wording.names.called(index);
            facts.push(Fact::new(
                "Store",
                format!("{name}: {}", store(case).join("; ")),
            ));
        }
    }

    let faults = faults_in_turn(scenario).unwrap_or_else(|| faults_in_words(cases));
    facts.push(Fact::new("Fault", faults));
    facts.push(Fact::new("Peak", in_all_cases(cases, peaks)));
    facts.push(Fact::new("Cost", unpriced_traffic(wording, cases)));
    facts.extend(within_allowance(wording, cases).map(|text| Fact::new("Cost", text)));
    facts.push(Fact::new("Run", trials(wording, cases)));

    let fewest_trials = wording
        .decision
        .profiles
        .iter()
        .map(|case| case.assessment.trials)
        .min();
    let sample = sample_of_run(cases, wording.names.noun(), fewest_trials.unwrap_or(0));
    facts.extend(sample.map(|text| Fact::new(SAMPLE, text)));
    facts.retain(|fact| !fact.text.is_empty());
    facts
}

/// The faults and peaks of these cases with their times; `None` if they differ between the cases.
pub(super) fn incidents_in_words(cases: &[&Case]) -> Option<String> {
    let both = |case: &Case| [faults(case), peaks(case)].concat();
    let are_equal = cases.iter().map(|case| both(case)).all_equal();
    are_equal.then(|| in_all_cases(cases, both))
}

/// The intervals cover only chance, so the reader has to learn the error of the network model.
pub(super) fn accuracy(cases: &[&Case]) -> Option<String> {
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

/// The descriptions that hold for all cases. What varies is in their names.
fn common_to(cases: &[&Case], describe: impl Fn(&Case) -> Vec<String>) -> Vec<String> {
    let mut common = describe(cases[0]);
    for case in &cases[1..] {
        let descriptions = describe(case);
        common.retain(|description| descriptions.contains(description));
    }
    common
}

fn users(wording: &Wording, cases: &[&Case]) -> String {
    let mut parts = common_to(cases, |case| vec![cities(case)]);

    // The rates of a closed loop are a result.
    let has_closed_loop = cases
        .iter()
        .any(|case| case.closed_loop_clients().next().is_some());
    if has_closed_loop {
        let profiles: Vec<_> = wording.decision.profiles.iter().collect();
        let load = wording.values(&profiles, &Figure::Throughput.into());
        parts.push(load.replace("/s", " operations/s"));
    } else {
        parts.extend(common_to(cases, traffic).into_iter().take(1));
    }

    if cases.iter().all(|case| follows_day(case)) {
        parts.push("traffic follows the time of day".to_owned());
    }

    // The intervals then do not cover the variation of the traffic.
    let mut populations = cases.iter().flat_map(|case| arriving_clients(case));
    if populations.all(|population| population.trace.is_some()) {
        parts.push("the same trace in each trial".to_owned());
    }

    parts.extend(common_to(cases, |case| vec![keys(case)]));
    parts.join("; ")
}

fn cities(case: &Case) -> String {
    let locations = arriving_clients(case).flat_map(|population| &population.at);
    let locations: Vec<LocationIx> = locations.copied().unique().collect();
    let names = places(case, locations.iter().copied());

    // Two cities can share a name, so the names must not be counted.
    if locations.len() > MAX_CITIES {
        let are_cities = names.iter().all(|name| !name.starts_with('"'));
        let noun = if are_cities { "cities" } else { "places" };
        format!("in {} {noun}", locations.len())
    } else {
        format!("in {}", list(&names))
    }
}

/// The rates, and then the mix alone, which may be common to cases whose rates differ.
fn traffic(case: &Case) -> Vec<String> {
    let operations = regular_rate(case, |stream| stream.per_second);
    let writes = regular_rate(case, Stream::writes_per_second);
    if operations == 0.0 {
        return Vec::new();
    }

    let mut rates = Vec::new();
    rates.extend(rate(regular_rate(case, Stream::reads_per_second), "read"));
    rates.extend(rate(writes, "write"));
    let has_bursts = case
        .incidents()
        .iter()
        .any(|incident| incident.kind == IncidentKind::Bursts);
    let average = if has_bursts || follows_day(case) {
        " on average"
    } else {
        ""
    };

    let mix = format!(
        "{} of the operations are writes",
        percent(writes / operations)
    );
    if rates.is_empty() {
        return vec![mix];
    }
    vec![format!("{}{average}", list(&rates)), mix]
}

fn follows_day(case: &Case) -> bool {
    arriving_clients(case)
        .flat_map(|population| &population.streams)
        .any(|stream| stream.process.follows_day())
}

fn rate(per_second: f64, noun: &str) -> Option<String> {
    let (count, unit) = match per_second {
        ..=0.0 => return None,
        ..LEAST_PER_SECOND => (number(per_second * 3_600.0), "h"),
        _ => (number(per_second), "s"),
    };
    Some(format!("{}/{unit}", counted(&count, noun)))
}

/// Changes such as deployments are often rarer than one in an hour.
fn rate_of_flows(per_second: f64) -> Option<String> {
    let per_hour = per_second * 3_600.0;
    if per_hour <= 0.0 || per_hour > 0.99 {
        return rate(per_second, "flow");
    }

    let count = number(per_hour * 24.0);
    Some(format!("{}/day", counted(&count, "flow")))
}

/// A line for each client with steps, with as many details as all cases share.
fn flows(cases: &[&Case]) -> Vec<String> {
    let mut lines = Vec::new();
    for flow in &cases[0].flows {
        let forms = common_to(cases, |case| {
            let same = case
                .indexed_flows()
                .find(|(_, other)| other.name == flow.name);
            same.map_or_else(Vec::new, |(_, same)| forms_of_flow(case, same))
        });
        let differs = || format!("{} differs between the cases", quoted(&flow.name));
        lines.push(forms.into_iter().next().unwrap_or_else(differs));
    }

    if lines.len() > MAX_FLOWS {
        let more = lines.len() - (MAX_FLOWS - 1);
        lines.truncate(MAX_FLOWS - 1);
        lines.push(format!("and {more} more"));
    }
    lines
}

/// Descriptions of a flow, each with fewer details than the one before.
fn forms_of_flow(case: &Case, flow: &Flow) -> Vec<String> {
    let name = quoted(&flow.name) + &origin_of_flow(case, flow);
    let steps = |describe: fn(&Case, &FlowStep) -> String| {
        flow.steps
            .iter()
            .map(|step| describe(case, step))
            .join(", then ")
    };

    // The rate of a closed loop is a result.
    let first = &flow.steps[0];
    let clients = &case.populations[first.population];
    let streams = clients.streams.iter().filter(|stream| stream.is_regular());
    let operations: f64 = streams.map(|stream| stream.per_second).sum();
    let how_often = match rate_of_flows(operations / f64::from(first.keys)) {
        Some(rate) if !clients.has_closed_loop() => format!(" ({rate})"),
        _ => String::new(),
    };

    vec![
        format!("{name}{how_often}: {}", steps(step_with_details)),
        format!("{name}: {}", steps(step_with_details)),
        format!("{name}{how_often}: {}", steps(bare_step)),
        format!("{name}: {}", steps(bare_step)),
    ]
}

/// Such as ` from Paris`, if the flow begins in one place and continues elsewhere.
fn origin_of_flow(case: &Case, flow: &Flow) -> String {
    let moves = flow.steps.iter().any(|step| !step.at.is_empty());
    match case.populations[flow.steps[0].population].at[..] {
        [only] if moves => format!(" from {}", places(case, [only].into_iter()).concat()),
        _ => String::new(),
    }
}

fn bare_step(case: &Case, step: &FlowStep) -> String {
    format!("{} {}", step.kind.name(), key_of_step(case, step))
}

/// Such as `read "db" in Tokyo after 200 ms (3 retries)`.
fn step_with_details(case: &Case, step: &FlowStep) -> String {
    let time = |span: Span| exact_time(span.as_secs_f64());

    let mut text = bare_step(case, step);
    if !step.at.is_empty() {
        let names = places(case, step.at.iter().copied());
        text += &match &names[..] {
            [only] => format!(" in {only}"),
            _ => format!(" in one of {} places", step.at.len()),
        };
    }
    if let Some(after) = &step.after {
        text += &match (after.least(), after.most()) {
            (least, most) if least == most => format!(" after {}", time(most)),
            (_, Span::MAX) => {
                let median = amount(Figure::FLOW_P50, after.median().as_secs_f64());
                format!(" after a random time (median {median})")
            }
            (least, most) => format!(" after {} to {}", time(least), time(most)),
        };
    }

    let mut remarks = Vec::new();
    if step.keys > 1 {
        remarks.push(format!("{} keys", step.keys));
    }
    if let Some(requirement) = step.requirement {
        let keep = requirement.keep.filter(|&keep| keep > Span::ZERO);
        remarks.extend(keep.map(|keep| format!("old versions kept for {}", time(keep))));
        if requirement.by_version {
            remarks.push("by version".to_owned());
        }
    }
    remarks.extend(step.retries.map(|rule| match rule.retries {
        1 => "1 retry".to_owned(),
        count => format!("{count} retries"),
    }));

    if remarks.is_empty() {
        return text;
    }
    format!("{text} ({})", remarks.join(", "))
}

fn keys(case: &Case) -> String {
    let count = case.declared_keys() as f64;
    counted(&with_separators(count), "key")
}

/// Whether the cases have their replicas in different countries. Two providers in one country are
/// near enough.
fn regions_differ(cases: &[&Case]) -> bool {
    let countries = |case: &&Case| -> BTreeSet<&str> {
        let built_in = replica_locations(case).filter_map(|it| topology::find(&it.name));
        built_in.map(|location| location.country).collect()
    };
    !cases.iter().map(countries).all_equal()
}

/// What the stores of all cases have in common, even if they list their places in different orders.
fn common_store(cases: &[&Case]) -> String {
    let mut parts = common_to(cases, store);
    let places = |case: &&Case| replica_locations(case).map(place).collect::<BTreeSet<_>>();
    let of_first = store(cases[0]).remove(0);
    if cases.iter().map(places).all_equal() && !parts.contains(&of_first) {
        parts.insert(0, of_first);
    }
    parts.join("; ")
}

/// The places of the replicas first, then policy and caches.
pub(super) fn store(case: &Case) -> Vec<String> {
    let names: Vec<String> = replica_locations(case).map(place).unique().collect();
    let mut parts = vec![format!("in {}", list_or_count(&names))];

    if let [namespace] = &case.namespaces[..] {
        parts.extend(replication(namespace));
        parts.extend(caches(namespace));
    } else if !case.flows.is_empty() && case.namespaces.len() <= MAX_NAMESPACES {
        // Flows break because their namespaces differ.
        for namespace in &case.namespaces {
            let rules: Vec<String> = replication(namespace)
                .into_iter()
                .chain(caches(namespace))
                .collect();
            if !rules.is_empty() {
                parts.push(format!("{}: {}", quoted(&namespace.name), rules.join(", ")));
            }
        }
    }
    parts
}

fn replication(namespace: &Namespace) -> Option<String> {
    let name = match namespace.policy.kind() {
        PolicyKind::Quorum(quorum) => match quorum.sizes() {
            Some(sizes) => return Some(format!("quorum R={} W={}", sizes.r, sizes.w)),
            None => "quorums by region",
        },
        PolicyKind::PrimaryBackup(_) => "primary-backup",
        PolicyKind::MultiPrimary(_) => "multi-primary",
        PolicyKind::Consensus(_) => "consensus",
        PolicyKind::Gossip(_) => "gossip",
        PolicyKind::Single(_) if namespace.placement.count() > 1 => "each key in one of them",
        PolicyKind::Single(_) => "one copy",
        PolicyKind::Stores(_) | PolicyKind::Custom(_) => return None,
    };
    Some(name.to_owned())
}

fn caches(namespace: &Namespace) -> Vec<String> {
    let mut parts = Vec::new();
    if let Some(local) = namespace
        .local
        .as_ref()
        .filter(|local| local.sub_caches > 1)
    {
        parts.push(format!("{} processes in each place", local.sub_caches));
    }

    for (tier, name) in Tier::ALL.into_iter().zip(["local", "edge", "second-tier"]) {
        if let Some(rules) = namespace.tier(tier) {
            parts.extend(rules_of_tier(name, rules));
        }
    }
    parts
}

/// What ends the entries of a tier.
fn rules_of_tier(name: &str, rules: &TierSpec) -> Vec<String> {
    let time = |span: Span| exact_time(span.as_secs_f64());

    let mut parts = Vec::new();
    if !rules.ttl.is_never() {
        parts.push(format!("{name} TTL {}", time(rules.ttl.mean)));
    } else if rules.sliding_ttl.is_none() && rules.refresh_every.is_none() && !rules.ttl_capped {
        parts.push(format!("no {name} TTL"));
    }
    if rules.ttl_capped {
        parts.push(format!("{name} TTL capped by the next tier"));
    }
    if let Some(ttl) = rules.sliding_ttl {
        parts.push(format!("sliding {name} TTL {}", time(ttl)));
    }
    if let Some(interval) = rules.refresh_every {
        parts.push(format!("{name} refresh every {}", time(interval)));
    }

    if let Some(purge) = &rules.purge {
        let mut text = format!("{name} purges");
        if purge.batch > Span::ZERO {
            text += &format!(" every {}", time(purge.batch));
        }
        if purge.may_be_lost() {
            text += &format!(", {} lost", percent(purge.loss.as_f64()));
        }
        parts.push(text);
    }
    parts
}

/// The faults with their places and times; empty without any.
pub(super) fn faults_in_words(cases: &[&Case]) -> String {
    in_all_cases(cases, faults)
}

/// The faults of a scenario with `any_of`; `None` without.
fn faults_in_turn(scenario: &Scenario) -> Option<String> {
    const RULE: &str = "one at a time, and the worst value counts";

    let describe = |group: &AnyOf| faults_of_any(&scenario.cases[group.cases.clone()]).join("; ");
    match scenario.any_of.iter().map(describe).all_equal_value() {
        Ok(faults) => Some(format!("{faults}; {RULE}")),
        Err(_) => (!scenario.any_of.is_empty()).then(|| RULE.to_owned()),
    }
}

/// The incidents that all cases have, and a remark if some have others.
fn in_all_cases(cases: &[&Case], describe: fn(&Case) -> Vec<String>) -> String {
    let mut parts = common_to(cases, describe);
    let has_others = cases.iter().any(|case| describe(case).len() > parts.len());

    let more = parts.len().saturating_sub(MAX_INCIDENTS);
    if more > 0 {
        parts.truncate(MAX_INCIDENTS);
        parts.push(format!("and {more} more"));
    }
    if has_others {
        let remark = if parts.is_empty() {
            "differs"
        } else {
            "others differ"
        };
        parts.push(format!("{remark} between the cases"));
    }
    parts.join("; ")
}

fn faults(case: &Case) -> Vec<String> {
    faults_of_any(std::slice::from_ref(case))
}

fn faults_of_any(cases: &[Case]) -> Vec<String> {
    // Faults of one kind at one time are one fault in several places.
    let mut grouped: IndexMap<(FaultKind, String), Vec<String>> = IndexMap::new();
    for case in cases {
        for incident in case.incidents() {
            if let IncidentKind::Fault(kind) = incident.kind {
                let places = grouped
                    .entry((kind, when(case, &incident.timing)))
                    .or_default();
                places.extend(fault_places(case, &incident));
            }
        }
    }

    let mut texts = Vec::new();
    for ((kind, when), places) in grouped {
        let places: Vec<String> = places.into_iter().unique().collect();
        texts.push(format!(
            "{} {when}",
            fault_words(kind, &list_or_count(&places))
        ));
    }
    texts
}

fn peaks(case: &Case) -> Vec<String> {
    let incidents = case.incidents();
    let peaks = incidents.iter().filter(|incident| incident.kind.is_peak());
    let texts = peaks.map(|peak| {
        let of_all_traffic = case.peaks.iter().find(|known| known.name == peak.name);
        let size = match of_all_traffic {
            Some(known) if peak.kind == IncidentKind::Peak => {
                format!("{} times the traffic", number(known.factor))
            }
            _ if peak.kind == IncidentKind::FlashCrowd => {
                format!("{} more reads/s", number(added_rate(case, peak)))
            }
            _ => format!("bursts of {} operations/s", number(added_rate(case, peak))),
        };
        format!("{size} {}", when(case, &peak.timing))
    });
    texts.unique().collect()
}

/// The operations per second at the height of a flash crowd or a burst, in all places together.
fn added_rate(case: &Case, peak: &Incident) -> f64 {
    let mut total = 0.0;
    for population in clients(case) {
        for stream in &population.streams {
            let name = match &stream.crowd {
                Some(crowd) => &crowd.name,
                None => &population.name,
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

fn fault_words(kind: FaultKind, places: &str) -> String {
    match kind {
        FaultKind::ReplicaDown => format!("replica in {places} down"),
        FaultKind::SiteDown => format!("{places} down"),
        FaultKind::SiteSlow => format!("{places} slow"),
        FaultKind::Partition => format!("{places} cut off"),
        FaultKind::LinkDown => format!("link {places} down"),
        FaultKind::LinkSlow => format!("link {places} slow"),
        FaultKind::LinkLossy => format!("link {places} lossy"),
        FaultKind::Clock => format!("wrong clock in {places}"),
        FaultKind::StoreErrors => "store returns errors".to_owned(),
        FaultKind::ChangesPaused => "changes paused".to_owned(),
    }
}

/// The places of a fault or, for links, one text with both ends.
fn fault_places(case: &Case, incident: &Incident) -> Vec<String> {
    let fault = case.faults.iter().find(|fault| fault.name == incident.name);
    let Some(fault) =
        fault.filter(|fault| fault.kind != FaultKind::Partition && fault.location.is_none())
    else {
        return places(case, incident.places.iter().copied());
    };
    let FaultEffect::Link { ends, .. } = &fault.effect else {
        return places(case, incident.places.iter().copied());
    };

    let end = |is_included: &[bool]| {
        if !is_included.contains(&false) {
            return "anywhere".to_owned();
        }
        let positions = is_included.iter().positions(|&is_included| is_included);
        list_or_count(&places(case, positions.map(LocationIx::from_position)))
    };
    let arrow = if ends.one_way { "→" } else { "–" };
    vec![format!("{} {arrow} {}", end(&ends.from), end(&ends.to))]
}

fn when(case: &Case, timing: &Timing) -> String {
    let Timing::Fixed(periods) = timing else {
        return "at random times".to_owned();
    };
    match &periods[..] {
        [] => "after the end".to_owned(),
        [only] => period_in_words(case, only),
        [first, ..] => format!(
            "{} times, first {}",
            periods.len(),
            period_in_words(case, first)
        ),
    }
}

fn period_in_words(case: &Case, Range { start, end }: &Range<Time>) -> String {
    let from = exact_time(start.as_secs_f64());
    let to = exact_time(end.as_secs_f64());
    if *end >= case.duration {
        format!("from {from} to the end")
    } else if from == to {
        format!(
            "for {} at {from}",
            exact_time(end.since(*start).as_secs_f64())
        )
    } else {
        format!("from {from} to {to}")
    }
}

fn places(case: &Case, locations: impl Iterator<Item = LocationIx>) -> Vec<String> {
    let locations = topology::without_covered_nodes(&case.locations, &locations.collect_vec());
    let names = locations.iter().map(|&at| place(&case.locations[at]));
    names.unique().collect()
}

fn list_or_count(places: &[String]) -> String {
    if places.len() > MAX_PLACES {
        format!("{} places", places.len())
    } else {
        list(places)
    }
}

/// What the costs that are shown leave out; empty if all of them include traffic, even if it is
/// free.
fn unpriced_traffic(wording: &Wording, cases: &[&Case]) -> String {
    let priced: Vec<usize> = wording
        .decision
        .profiles
        .iter()
        .positions(|profile| profile.value(Figure::Cost).is_some())
        .collect();
    let mut incomplete = priced.clone();
    incomplete.retain(|&case| !cases[case].namespaces.iter().all(has_price_of_traffic));

    let text = "without traffic to users";
    if incomplete.is_empty() {
        String::new()
    } else if incomplete == priced {
        text.to_owned()
    } else {
        format!("{text} for {}", wording.names.group(&incomplete, "and"))
    }
}

/// Explains a bill of 0 for a service that is not free.
fn within_allowance(wording: &Wording, cases: &[&Case]) -> Option<String> {
    let mut covered = Vec::new();
    for (index, profile) in wording.decision.profiles.iter().enumerate() {
        let cost = profile.value(Figure::Cost).map(FigureValue::value);
        let mut prices = cases[index].namespaces.iter().flat_map(|it| &it.price);
        if cost == Some(0.0) && prices.any(Price::has_allowance) {
            covered.push(index);
        }
    }
    if covered.is_empty() {
        return None;
    }

    let mut text = "within the plan's allowance".to_owned();
    if covered.len() < cases.len() {
        text += &format!(" for {}", wording.names.group(&covered, "and"));
    }
    Some(text + "; its fee is not counted")
}

/// Warnings about rankings of the verdict that do not compare like with like.
pub(super) fn unequal_terms(wording: &Wording, cases: &[&Case]) -> Vec<String> {
    let warnings = [
        unequal_regions(wording, cases),
        unequal_prices(wording, cases),
    ];
    warnings.into_iter().flatten().collect()
}

fn unequal_regions(wording: &Wording, cases: &[&Case]) -> Option<String> {
    let decision = wording.decision;
    let mut figures: Vec<Figure> = decision
        .shown
        .subjects
        .iter()
        .map(|subject| subject.figure)
        .collect();
    if let Verdict::Choice(Choice::Several { drawbacks, .. }) = &decision.verdict {
        figures.extend(drawbacks.iter().map(|drawback| drawback.figure));
    }

    let ranks_latency = figures
        .iter()
        .any(|figure| matches!(figure, Figure::Read(_) | Figure::Write(_)));
    if !ranks_latency || wording.names.kind() != CaseKind::System {
        return None;
    }

    // A system that is not allowed takes no part in the ranking.
    let mut ranked: Vec<usize> = (0..cases.len()).collect();
    ranked.retain(|&case| !decision.profiles[case].assessment.is_forbidden());
    if !regions_differ(&ranked.iter().map(|&case| cases[case]).collect_vec()) {
        return None;
    }

    let places = |case: usize| replica_locations(cases[case]).count();
    let by_places = ranked.into_iter().minmax_by_key(|&case| places(case));
    let (smallest, largest) = by_places.into_option()?;
    if places(smallest) == places(largest) {
        return Some("the systems are in different regions, which affects latency.".to_owned());
    }
    Some(format!(
        "{} has replicas in {} places and {} in {}, which affects latency.",
        wording.names.called(largest),
        places(largest),
        wording.names.called(smallest),
        places(smallest)
    ))
}

/// Only if the cheapest cases lack a part of the bill that others have.
fn unequal_prices(wording: &Wording, cases: &[&Case]) -> Option<String> {
    let decision = wording.decision;
    let mut cheapest = match &decision.verdict {
        Verdict::Differences(all) => all
            .iter()
            .find(|line| line.figure == Figure::Cost)?
            .best
            .clone(),
        verdict if decision.objective.as_ref()?.selection.figure == Figure::Cost => {
            verdict.chosen().to_vec()
        }
        _ => return None,
    };

    let is_complete = |case: usize| cases[case].namespaces.iter().all(has_price_of_traffic);
    cheapest.retain(|&case| !is_complete(case));
    if cheapest.is_empty() || !(0..cases.len()).any(is_complete) {
        return None;
    }

    let is_priced = |case: usize| decision.profiles[case].value(Figure::Cost).is_some();
    let incomplete = (0..cases.len()).filter(|&case| is_priced(case) && !is_complete(case));
    let others = match incomplete.count().saturating_sub(cheapest.len()) {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    let names = wording.names.group(&cheapest, "and");
    Some(format!(
        "cost is without traffic to users for {names}{others}."
    ))
}

fn has_price_of_traffic(namespace: &Namespace) -> bool {
    namespace
        .price
        .iter()
        .flat_map(|price| &price.parts)
        .any(|(item, _)| matches!(item, CostItem::Egress | CostItem::OriginBytes))
}

fn trials(wording: &Wording, cases: &[&Case]) -> String {
    let counts = wording
        .decision
        .profiles
        .iter()
        .map(|case| case.assessment.trials);
    let (fewest, most) = counts.minmax().into_option().unwrap_or_default();
    let count = match (fewest, most) {
        (1, 1) => "1 trial".to_owned(),
        _ if fewest == most => format!("{most} trials"),
        _ => format!("{fewest} to {most} trials"),
    };

    let durations = cases.iter().map(|case| case.duration).minmax();
    let (shortest, longest) = durations.into_option().unwrap_or((Time::ZERO, Time::ZERO));
    let shortest = exact_time(shortest.as_secs_f64());
    let length = range(&shortest, &exact_time(longest.as_secs_f64()));

    format!("{count} of {length}")
}
