//! Resolves how the visibility of writes is measured, with its defaults.

use std::collections::BTreeSet;

use edgelag_base::{Duration, LocationIx, Probability, Spanned, Time};
use edgelag_model::cache::TierSpec;
use edgelag_model::case::{ClientGroup, VisibilityPlan};
use edgelag_model::replication::{Policy, ReadPath};
use edgelag_model::workload::OpKind;

use crate::spec::namespaces::VisibilitySpec;
use crate::text::Diagnostic;

/// Default number of observations of followed writes for each operation of a trial. An observation
/// is one write at one location.
const TRACKING_BUDGET_PER_OPERATION: f64 = 0.2;

/// Default number of probes for each operation of a trial. A probe costs as much as a read.
const PROBES_PER_OPERATION: f64 = 0.05;

/// Lower limit of the default number of observations in a trial. Short trials can afford more
/// observations for each operation.
const MIN_OBSERVATIONS: f64 = 4_000.0;

/// Upper limit of the default number of observations in a trial. More would add little precision.
const MAX_OBSERVATIONS: f64 = 20_000.0;

/// Default maximum number of locations that probe.
const MAX_PROBE_LOCATIONS: usize = 12;

/// Maximum number of isolated writes in a trial.
const MAX_ISOLATED_WRITES: u64 = 10_000_000_000;

/// The shortest default delay of a probe, apart from 0: 1 ms.
const FIRST_DELAY_NANOS: u64 = 1_000_000;

/// The default delays of probes reach at least 10 s.
const MIN_LAST_DELAY_NANOS: u64 = 10_000_000_000;

/// What the visibility of a namespace's writes depends on.
pub(super) struct VisibilityContext<'a> {
    pub(super) client_groups: Vec<&'a ClientGroup>,
    /// The rules of all tiers of caches.
    pub(super) tiers: Vec<&'a TierSpec>,
    pub(super) policy: &'a Policy,
    /// Whether an operation may end without a response.
    pub(super) may_fail: bool,
    pub(super) warmup: Time,
    pub(super) duration: Time,
}

impl VisibilityContext<'_> {
    /// Builds the plan from `spec` and the defaults. `probe_locations` is the resolved `spec.from`;
    /// if it is `None`, some of the locations that read send the probes.
    pub(super) fn resolve(
        &self,
        spec: &VisibilitySpec,
        probe_locations: Option<Vec<LocationIx>>,
        errors: &mut Vec<Diagnostic>,
    ) -> VisibilityPlan {
        let readers = self.reader_locations();
        let from = probe_locations.unwrap_or_else(|| pick_evenly(&readers, MAX_PROBE_LOCATIONS));

        let lifetime = self.stale_lifetime();
        let mut delays = match &spec.delays {
            Some(delays) => delays.get_ref().clone(),
            None => default_delays(lifetime),
        };
        delays.sort_unstable();
        delays.dedup();

        // Where writes are tracked, no metric or chart needs probes.
        let probes_requested = spec.delays.is_some() || spec.from.is_some();
        let probed_fraction = spec.writes.unwrap_or_else(|| {
            if probes_requested || !self.can_track_writes() {
                self.affordable_fraction(PROBES_PER_OPERATION, delays.len() * from.len())
            } else {
                Probability::ZERO
            }
        });
        let tracked_fraction = if self.can_track_writes() {
            spec.writes.unwrap_or_else(|| {
                self.affordable_fraction(
                    TRACKING_BUDGET_PER_OPERATION,
                    readers.len() * self.tracking_cost(),
                )
            })
        } else {
            Probability::ZERO
        };

        let mut isolated_writes = 0;
        if let Some(count) = &spec.isolated_writes
            && *count.get_ref() > 0
        {
            self.check_isolated_writes(count, errors);
            isolated_writes = *count.get_ref();
        }

        VisibilityPlan {
            delays,
            from,
            probed_fraction,
            isolated_writes,
            readers,
            tracked_fraction,
            examples_until: self.duration.earlier_by(lifetime).max(Time::ZERO),
        }
    }

    /// The locations at which clients read, in ascending order. If no client reads, the
    /// locations of all clients are used instead.
    fn reader_locations(&self) -> Vec<LocationIx> {
        let mut locations = BTreeSet::new();
        for group in &self.client_groups {
            if group.mix.fraction(OpKind::Read) + group.mix.fraction(OpKind::Update) > 0.0 {
                locations.extend(&group.at);
            }
        }

        if locations.is_empty() {
            for group in &self.client_groups {
                locations.extend(&group.at);
            }
        }
        locations.into_iter().collect()
    }

    /// Returns how many ordinary observations it costs to track one write at one location.
    ///
    /// Each refill of the first tier triggers a check. With a 20-second TTL in front of a 9-hour one,
    /// that adds up to 1,600 checks per write.
    fn tracking_cost(&self) -> usize {
        const ORDINARY_REFILLS: f64 = 50.0;
        const MAX_COST: f64 = 20.0;

        let Some(shortest) = self
            .tiers
            .iter()
            .map(|tier| tier.lifetimes().mean_until_renewal())
            .min()
        else {
            return 1;
        };
        let refills = self.stale_lifetime().as_nanos() / shortest.as_nanos().max(1);
        (refills as f64 / ORDINARY_REFILLS).clamp(1.0, MAX_COST) as usize
    }

    /// How long an overwritten value is usually still served from caches.
    fn stale_lifetime(&self) -> Duration {
        let mut lifetime = Duration::ZERO;
        for tier in &self.tiers {
            lifetime += tier_stale_lifetime(tier);
        }

        // If nothing ends it, the second half of the trial shows as much as can be seen.
        if lifetime == Duration::MAX {
            return self.duration.since(self.warmup).half();
        }
        lifetime
    }

    /// Whether the time at which a write becomes visible can be derived from the state of the
    /// replicas.
    ///
    /// This fails in two cases. If the policy does not send each write to all replicas, the write
    /// never reaches some of them. If replicas answer reads with another version than they hold,
    /// their state does not show what a read would return.
    fn can_track_writes(&self) -> bool {
        let policy = &self.policy;
        policy.reaches_all() && policy.read_path() != ReadPath::OtherVersion
    }

    /// The share of the writes that can be observed within the default number of observations.
    fn affordable_fraction(
        &self,
        budget_per_operation: f64,
        observations_per_write: usize,
    ) -> Probability {
        let seconds = self.duration.since(self.warmup).as_secs_f64();
        let operations_per_second: f64 = self
            .client_groups
            .iter()
            .map(|group| group.operations_per_second())
            .sum();
        let budget = (budget_per_operation * operations_per_second * seconds)
            .clamp(MIN_OBSERVATIONS, MAX_OBSERVATIONS);

        let writes = (self.writes_per_second() * seconds).max(1.0);
        let observations_for_all_writes = writes * observations_per_write.max(1) as f64;
        Probability::new((budget / observations_for_all_writes).min(1.0))
            .unwrap_or(Probability::ONE)
    }

    fn writes_per_second(&self) -> f64 {
        self.client_groups
            .iter()
            .map(|group| group.writes_per_second())
            .sum()
    }

    /// Reports each reason why this namespace cannot simulate isolated writes.
    fn check_isolated_writes(&self, count: &Spanned<u64>, errors: &mut Vec<Diagnostic>) {
        let mut report = |message: &str, help: &str| {
            errors.push(Diagnostic::new_with_help(message, count.span(), help));
        };

        let count = *count.get_ref();
        if count > MAX_ISOLATED_WRITES {
            report(
                &format!("`isolated_writes` is {count}; the limit is {MAX_ISOLATED_WRITES}"),
                "increase `trials` instead; each trial draws its own isolated writes",
            );
        }

        if !self.tiers.is_empty() {
            report(
                "isolated writes need direct reads from replicas, but this namespace has caches",
                "remove `isolated_writes`; probes and reads measure visibility behind caches",
            );
        }

        if !self.policy.is_isolable() {
            report(
                "this replication policy does not support isolated writes",
                "remove `isolated_writes`; probes and reads measure visibility under this policy",
            );
        } else if !self.policy.reaches_all() {
            report(
                "isolated writes must reach all replicas, but this policy does not send writes to \
                 all",
                "send writes to all replicas (writes_to = \"all\"), or remove `isolated_writes`",
            );
        }

        if self.may_fail {
            report(
                "isolated writes cannot fail, but requests to this namespace can",
                "remove `isolated_writes`; they ignore faults, timeouts and quotas",
            );
        }

        if self.writes_per_second() == 0.0 {
            report(
                "isolated writes need clients that write, but no client writes to this namespace",
                "add writes to a mix, such as { read = 0.99, write = 0.01 }",
            );
        }
    }
}

/// How long one tier usually serves an overwritten value. A purge removes it long before its TTL
/// ends, mostly within the interval of batches and twice its mean delay.
fn tier_stale_lifetime(tier: &TierSpec) -> Duration {
    let max_lifetime = tier.lifetimes().max_until_renewal();
    match &tier.purge {
        Some(purge) if purge.may_arrive() => max_lifetime
            .min(purge.batch + Duration::from_nanos_f64(2.0 * purge.mean_delay(max_lifetime))),
        _ => max_lifetime,
    }
}

/// At most `max_count` of the locations, at equal steps through the list.
fn pick_evenly(locations: &[LocationIx], max_count: usize) -> Vec<LocationIx> {
    let count = locations.len().min(max_count);
    (0..count)
        .map(|step| locations[step * locations.len() / count])
        .collect()
}

/// The default delays of probes, for caches that serve overwritten values for `lifetime`. The list
/// is unsorted and can contain duplicates.
fn default_delays(lifetime: Duration) -> Vec<Duration> {
    let mut delays = vec![Duration::ZERO];

    // 1 ms, 2 ms, 5 ms, 10 ms, 20 ms and so on, until a delay reaches `last`.
    let last = Duration::from_nanos((2 * lifetime.as_nanos()).max(MIN_LAST_DELAY_NANOS));
    'decades: for decade in 0..15 {
        for step in [1, 2, 5] {
            let delay = Duration::from_nanos(step * FIRST_DELAY_NANOS * 10u64.pow(decade));
            delays.push(delay);
            if delay >= last {
                break 'decades;
            }
        }
    }

    // Visibility changes most within the lifetime, so add steps of a tenth of the lifetime, up to
    // just after its end.
    for tenths in 1..=11 {
        delays.push(Duration::from_nanos(lifetime.as_nanos() / 10 * tenths));
    }
    delays
}
