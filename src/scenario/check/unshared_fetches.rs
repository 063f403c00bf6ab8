//! Warns if reads of a key wait for one another, because a cache coalesces them but cannot store
//! what it fetches.

use std::collections::BTreeMap;

use crate::check::overload::{FULL, replicas_asked};
use crate::text::quoted;
use edgelag_core::base::{KeyId, LocationIx, Time, Version};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::cache::{Snapshot, TierSpec};
use edgelag_core::model::network::{Leg, MeanDelays};
use edgelag_core::model::replication::ExchangeKind;
use edgelag_core::model::site::ServiceKind;

/// The warnings of a case: the subject and the text of each. Estimated from means.
pub(crate) fn unshared_fetches(case: &Case) -> impl Iterator<Item = (String, String)> {
    let delays = MeanDelays::new(&case.network, case.simulated());
    case.populations.iter().filter_map(move |clients| {
        let namespace = &case.namespaces[clients.namespace];
        let edge = namespace.edge.as_ref()?;
        let upper = namespace.upper.as_ref();
        let loads = |rules: &TierSpec, is_upper: bool| {
            let (key, answer) = never_shared(rules, namespace).filter(|_| rules.coalesce)?;
            let popularity = clients.read_keys.as_ref().map(|keys| &keys.popularity);
            let share = popularity
                .unwrap_or_else(|| namespace.catalogue.popularity())
                .share(key, Time::ZERO);
            let mut loads: BTreeMap<LocationIx, f64> = BTreeMap::new();
            for stream in &clients.streams {
                let reads = stream.reads_per_second() * share;
                let (at, reads) = match upper.filter(|_| is_upper) {
                    None => (stream.location, reads),
                    // An edge cache that stores the answer asks once in each TTL.
                    Some(upper) => {
                        let hits = if never_shared(edge, namespace).is_some() {
                            0.0
                        } else {
                            reads * edge.ttl.mean.as_secs_f64()
                        };
                        (
                            upper.at[usize::from(upper.serving[stream.location])],
                            reads / (1.0 + hits),
                        )
                    }
                };
                *loads.entry(at).or_default() += reads / f64::from(rules.sub_caches);
            }
            let loads = loads
                .into_iter()
                .map(|(at, rate)| (at, rate, fetch_seconds(case, namespace, &delays, at)));
            let (at, rate, seconds) = loads.max_by(|a, b| (a.1 * a.2).total_cmp(&(b.1 * b.2)))?;
            (rate * seconds >= FULL)
                .then(|| warning(case, namespace, (is_upper, answer), (at, rate, seconds)))
        };
        loads(edge, false).or_else(|| loads(&upper?.rules, true))
    })
}

/// The most popular key that a cache fetches again for each read, and the answer that it cannot
/// store; `None` if it stores all answers.
fn never_shared(rules: &TierSpec, namespace: &Namespace) -> Option<(KeyId, &'static str)> {
    let is_shared = |is_absent| {
        let answer = Snapshot::of_replica(Version::new(0, is_absent), Time::ZERO);
        rules.shares(answer, Time::ZERO, rules.ttl.longest)
    };
    let absent = 1.0 - namespace.catalogue.existing().as_f64();
    // Of 1/absent keys, one is absent on average.
    let first_absent = || ((1.0 / absent) as u32).min(namespace.catalogue.count() as u32) - 1;
    match () {
        () if absent < 1.0 && !is_shared(false) => Some((KeyId(0), "values")),
        () if absent > 0.0 && !is_shared(true) => Some((KeyId(first_absent()), "\"not found\"")),
        () => None,
    }
}

fn warning(
    case: &Case,
    namespace: &Namespace,
    (is_upper, answer): (bool, &str),
    (at, rate, seconds): (LocationIx, f64, f64),
) -> (String, String) {
    let name = &namespace.name;
    let tier = if is_upper { "upper" } else { "edge" };
    let text = format!(
        "reads of the same key of `{name}` wait for one another in {}: the {tier} cache does not store {answer}, so they \
         cannot share a fetch, and {rate:.0} reads a second need {:.0} ms each; set namespace.{}.cache.{tier}.coalesce = \
         false",
        case.locations[at].name,
        seconds * 1e3,
        quoted(name)
    );
    (format!("fetches of {name}"), text)
}

/// Mean duration of a fetch from the replica that answers first, at least.
fn fetch_seconds(case: &Case, namespace: &Namespace, delays: &MeanDelays, from: LocationIx) -> f64 {
    let coordinator = namespace
        .policy
        .coordinator(ExchangeKind::Read, from, &namespace.placement);
    let hop = |from, to| {
        if from == to {
            0.0
        } else {
            delays.round_trip([Leg::Request, Leg::Response], from, to)
        }
    };
    let service =
        |at: LocationIx| case.station(at)?.mean_service[ServiceKind::ReplicaRead as usize];
    let answers = replicas_asked(namespace, from).into_iter();
    let first = answers
        .map(|(at, _)| hop(coordinator, at) + service(at).unwrap_or(0.0))
        .reduce(f64::min);
    hop(from, coordinator) + first.unwrap_or(0.0)
}
