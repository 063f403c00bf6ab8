//! Resolves how the visibility of writes is measured, with its defaults.

use std::ops::RangeInclusive;

use crate::spec::file::VisibilitySpec;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, Probability, Span, Time};
use edgelag_core::case::{Population, UpperTier, VisibilityPlan};
use edgelag_core::model::cache::TierSpec;
use edgelag_core::model::replication::{Policy, ReadPath};
use edgelag_core::model::workload::OpKind;

/// Default number of probes, and of followed pairs of a write and a location, for each operation of
/// a trial.
const OBSERVED_SHARE: f64 = 0.2;
/// Limits of this number. In short trials the cost hardly matters; in long ones more would add no
/// precision.
const OBSERVED: RangeInclusive<f64> = 4_000.0..=20_000.0;
/// Default maximum number of locations that probe.
const PROBING_LOCATIONS: usize = 12;
/// Maximum number of isolated writes in a trial.
const MAX_ISOLATED_WRITES: u64 = 10_000_000_000;

/// What the visibility of a namespace's writes depends on.
pub(crate) struct VisibilityContext<'a> {
    pub(crate) populations: &'a [&'a Population],
    /// TTL of the local caches; zero without them.
    pub(crate) local_ttl: Span,
    pub(crate) edge: Option<&'a TierSpec>,
    pub(crate) upper: Option<&'a UpperTier>,
    pub(crate) policy: &'a Policy,
    pub(crate) may_fail: bool,
    pub(crate) warmup: Time,
    pub(crate) horizon: Time,
}

/// Fills in the defaults, and checks the number of isolated writes.
pub(crate) fn visibility(
    spec: &VisibilitySpec,
    probe_locations: Option<Vec<LocationIx>>,
    context: &VisibilityContext,
    errors: &mut Vec<Diagnostic>,
) -> VisibilityPlan {
    let readers = readers(context.populations);
    let from = probe_locations.unwrap_or_else(|| pick_evenly(&readers, PROBING_LOCATIONS));
    let lifetime = lifetime(context);
    let delays = match &spec.delays {
        Some(delays) => {
            let mut delays = delays.get_ref().clone();
            delays.sort_unstable();
            delays.dedup();
            delays
        }
        None => default_delays(lifetime),
    };
    let writes = writes_per_trial(context);
    let capabilities = context.policy.capabilities();
    let operations: f64 = context
        .populations
        .iter()
        .map(|clients| clients.operations_per_second())
        .sum();
    let observed =
        (OBSERVED_SHARE * operations * seconds(context)).clamp(*OBSERVED.start(), *OBSERVED.end());
    let share = |count_per_write: usize| {
        let all = writes * count_per_write.max(1) as f64;
        spec.writes.unwrap_or_else(|| {
            Probability::new((observed / all).min(1.0)).unwrap_or(Probability::ONE)
        })
    };
    VisibilityPlan {
        probed_share: share(delays.len() * from.len()),
        // Writes that are not sent to all replicas never spread. And if replicas answer reads with
        // other versions than they hold, their state does not show what a location would serve.
        followed_share: if capabilities.reaches_all && capabilities.reads != ReadPath::OtherVersion
        {
            share(readers.len())
        } else {
            Probability::ZERO
        },
        follow_until: context.horizon.before(lifetime).max(Time::ZERO),
        delays,
        from,
        isolated_writes: isolated_writes(spec, context, errors),
        readers,
    }
}

/// Isolated writes need reads directly from replicas, and writes that reach all replicas.
fn isolated_writes(
    spec: &VisibilitySpec,
    context: &VisibilityContext,
    errors: &mut Vec<Diagnostic>,
) -> u64 {
    let Some(spec_count) = spec
        .isolated_writes
        .as_ref()
        .filter(|spec_count| *spec_count.get_ref() > 0)
    else {
        return 0;
    };
    let count = *spec_count.get_ref();
    let mut report =
        |problem: &str, help: &str| errors.push(Diagnostic::at(problem, spec_count.span(), help));
    if count > MAX_ISOLATED_WRITES {
        let problem = format!("`isolated_writes` is {count}; the limit is {MAX_ISOLATED_WRITES}");
        report(
            &problem,
            "increase `trials` instead; each trial draws its own isolated writes",
        );
    }
    if context.edge.is_some() || context.upper.is_some() {
        let help = "remove `isolated_writes`; probes and reads measure visibility behind caches";
        report(
            "isolated writes need reads directly from replicas, but this namespace has caches",
            help,
        );
    }
    if !context.policy.is_isolable() {
        let help =
            "remove `isolated_writes`; probes and reads measure visibility under this policy";
        report(
            "this replication policy does not support isolated writes",
            help,
        );
    } else if !context.policy.capabilities().reaches_all {
        let help = "send writes to all replicas (writes_to = \"all\"), or remove `isolated_writes`";
        report(
            "isolated writes must reach all replicas, but this policy does not send writes to all",
            help,
        );
    }
    if context.may_fail {
        let help = "remove `isolated_writes`; they ignore outages, timeouts and quotas";
        report(
            "isolated writes cannot fail, but requests of this namespace can",
            help,
        );
    }
    if writes_per_second(context) == 0.0 {
        let help = "add writes to a mix, such as { read = 0.99, write = 0.01 }";
        report(
            "isolated writes need clients that write, but no client writes to this namespace",
            help,
        );
    }
    count
}

/// How long an overwritten value is usually still served from caches.
fn lifetime(context: &VisibilityContext) -> Span {
    let edge = context.edge.map_or(Span::ZERO, cache_lifetime);
    context.local_ttl
        + edge
        + context
            .upper
            .map_or(Span::ZERO, |upper| cache_lifetime(&upper.rules))
}

/// A purge usually removes an entry long before its TTL ends.
fn cache_lifetime(rules: &TierSpec) -> Span {
    let longest = rules.longest_use();
    match rules.purge.as_ref().filter(|purge| purge.arrives()) {
        Some(purge) => longest.min(Span::from_nanos_f64(2.0 * purge.mean_delay(longest))),
        None => longest,
    }
}

fn readers(populations: &[&Population]) -> Vec<LocationIx> {
    let reads = |population: &Population| {
        population.mix.share(OpKind::Read) + population.mix.share(OpKind::Update) > 0.0
    };
    let mut readers: Vec<LocationIx> = Vec::new();
    let reading_populations = populations.iter().filter(|population| reads(population));
    for population in reading_populations {
        readers.extend(&population.at);
    }
    if readers.is_empty() {
        populations
            .iter()
            .for_each(|population| readers.extend(&population.at));
    }
    readers.sort_unstable();
    readers.dedup();
    readers
}

fn pick_evenly(locations: &[LocationIx], max_count: usize) -> Vec<LocationIx> {
    let count = locations.len().min(max_count);
    (0..count)
        .map(|at| locations[at * locations.len() / count])
        .collect()
}

/// 0, then 1, 2 and 5 of each decade from 1 ms up to twice the lifetime of a cached value, at least
/// up to 10 s; and tenths of that lifetime, where most changes occur.
fn default_delays(lifetime: Span) -> Vec<Span> {
    let last = Span::from_nanos((2 * lifetime.as_nanos()).max(10_000_000_000));
    let steps =
        (0..15).flat_map(|decade| [1u64, 2, 5].map(|step| step * 1_000_000 * 10u64.pow(decade)));
    let mut delays = vec![Span::ZERO];
    for nanos in steps {
        delays.push(Span::from_nanos(nanos));
        if Span::from_nanos(nanos) >= last {
            break;
        }
    }
    delays.extend((1..=11).map(|tenth| Span::from_nanos(lifetime.as_nanos() / 10 * tenth)));
    delays.sort_unstable();
    delays.dedup();
    delays
}

fn writes_per_trial(context: &VisibilityContext) -> f64 {
    (writes_per_second(context) * seconds(context)).max(1.0)
}

/// Duration of the measured part of a trial.
fn seconds(context: &VisibilityContext) -> f64 {
    context.horizon.since(context.warmup).as_secs_f64()
}

/// Writes per second over all populations.
fn writes_per_second(context: &VisibilityContext) -> f64 {
    context
        .populations
        .iter()
        .map(|population| population.writes_per_second())
        .sum()
}
