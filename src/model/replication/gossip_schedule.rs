//! Decides when replicas contact each other for gossip and anti-entropy. All keys share one
//! schedule.
//!
//! See Demers et al., "Epidemic Algorithms for Replicated Database Maintenance," PODC 1987.

use rand::RngExt;
use rand_distr::Poisson;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, ReplicaIx, Rng, RngStream, Time, defaults};

use super::config::ConfigError;
use super::homes::HomeReplicas;
use super::replica_op::ReplicaOp;
use super::sampling::SelectionSampler;

/// The schedule on which replicas contact their peers to sync data.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GossipScheduleSpec {
    /// Interval between a replica's gossip rounds; above 0s.
    pub(crate) every: Duration,
    /// Number of random peers a replica contacts per round, 1 or more; default 1.
    #[serde(default = "defaults::number::<u16, 1>")]
    pub(crate) fan_out: u16,
    /// Data transfer direction: `push`, `pull`, or `both`; default `both`.
    #[serde(default)]
    pub(crate) direction: Direction,
    /// How gossip rounds are timed within each interval; default `spread`.
    #[serde(default)]
    pub(crate) timing: GossipTiming,
    /// Tombstone lifetime, like `gc_grace_seconds` in Cassandra; default unlimited. Once a
    /// tombstone expires, a replica that missed the delete can resurrect the old value. Merging
    /// replicas keep tombstones forever.
    pub(crate) tombstones: Option<Duration>,
}

/// Which way data flows when a replica contacts a peer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Direction {
    /// The initiator sends its data to the peer.
    Push,
    /// The initiator fetches the peer's data.
    Pull,
    /// The initiator both pushes and pulls.
    #[default]
    Both,
}

/// How gossip rounds are timed within each interval.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum GossipTiming {
    /// Rounds are staggered: each replica has its own fixed offset.
    #[default]
    Spread,
    /// All replicas gossip at the same time, in lockstep.
    InStep,
    /// Each replica gossips at random times, following a Poisson process.
    Poisson,
}

impl GossipScheduleSpec {
    /// Validates the schedule for a cluster of `replica_count` replicas.
    pub(super) fn check(&self, replica_count: u16) -> Result<(), ConfigError> {
        if self.every == Duration::ZERO {
            return Err(ConfigError::new("every", "`every` must be longer than 0s"));
        }

        let peer_count = replica_count - 1;
        if peer_count == 0 {
            let problem = "periodic contacts need at least two replicas";
            return Err(ConfigError::new("fan_out", problem));
        }

        let fan_out = self.fan_out;
        if !(1..=peer_count).contains(&fan_out) {
            let problem = format!(
                "`fan_out` is {fan_out}; it must be from 1 to the number of other replicas, \
                 {peer_count}"
            );
            return Err(ConfigError::new("fan_out", problem));
        }

        Ok(())
    }

    /// Samples how many gossip rounds a replica starts in one period. Poisson timing averages one
    /// round, and the other timings give exactly one.
    fn sample_round_count(&self, period_rng: &mut Rng) -> u64 {
        match self.timing {
            GossipTiming::Spread | GossipTiming::InStep => 1,
            GossipTiming::Poisson => {
                let rounds = Poisson::new(1.0_f64).expect("the mean is positive");
                period_rng.sample(rounds) as u64
            }
        }
    }

    /// Samples a round's offset within its period. `Spread` timing uses `initiator_stream`, which
    /// doesn't vary by period, so each replica keeps a fixed offset.
    fn sample_offset(&self, initiator_stream: RngStream, period_rng: &mut Rng) -> Duration {
        let period_nanos = self.every.as_nanos();
        let nanos = match self.timing {
            GossipTiming::InStep => 0,
            GossipTiming::Spread => initiator_stream.rng().random_range(0..period_nanos),
            GossipTiming::Poisson => period_rng.random_range(0..period_nanos),
        };
        Duration::from_nanos(nanos)
    }

    /// Returns true if tombstones are garbage-collected, which can resurrect deleted values.
    pub(super) fn expires_tombstones(&self) -> bool {
        self.tombstones.is_some()
    }

    /// Returns true if `replica_op` is a delete whose tombstone has expired by `now`.
    pub(super) fn tombstone_has_expired(&self, replica_op: &ReplicaOp, now: Time) -> bool {
        let Some(lifetime) = self.tombstones else {
            return false;
        };

        replica_op.version.is_absent() && now.since(replica_op.started_at) >= lifetime
    }
}

impl Direction {
    pub(super) fn pushes(self) -> bool {
        self != Direction::Pull
    }

    pub(super) fn pulls(self) -> bool {
        self != Direction::Push
    }
}

/// One scheduled sync between two replicas, ordered by time, then initiator, then partner.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct GossipContact {
    at: Time,
    pub(super) initiator: ReplicaIx,
    pub(super) partner: ReplicaIx,
}

/// A namespace's gossip schedule, generated lazily, one gossip period at a time.
///
/// The schedule keeps a two-entry LRU cache of periods. Replica ops alternate between looking up
/// the contacts due now and the next contact, which may fall in the following period, so a single
/// entry would thrash.
#[derive(Debug, Default)]
pub struct GossipSchedule {
    most_recent: PeriodContacts,
    least_recent: PeriodContacts,
}

impl GossipSchedule {
    /// Returns the time of the first gossip exchange strictly after `now`.
    pub(super) fn next_after(
        &mut self,
        spec: &GossipScheduleSpec,
        homes: HomeReplicas,
        now: Time,
        namespace_stream: RngStream,
    ) -> Time {
        let mut period = now.period(spec.every);

        // Poisson timing can leave a period empty, so keep searching.
        loop {
            let contacts =
                self.contacts_in_period(spec, homes.ring_size(), period, namespace_stream);
            let next_index = contacts.partition_point(|contact| contact.at <= now);
            if let Some(next) = contacts.get(next_index) {
                return next.at;
            }
            period += 1;
        }
    }

    /// Returns the contacts scheduled for exactly `now` in which both replicas belong to `homes`.
    pub(super) fn contacts_at(
        &mut self,
        spec: &GossipScheduleSpec,
        homes: HomeReplicas,
        now: Time,
        namespace_stream: RngStream,
    ) -> impl Iterator<Item = &GossipContact> {
        let period = now.period(spec.every);
        let contacts = self.contacts_in_period(spec, homes.ring_size(), period, namespace_stream);

        let start = contacts.partition_point(|contact| contact.at < now);
        let end = contacts.partition_point(|contact| contact.at <= now);
        contacts[start..end].iter().filter(move |contact| {
            homes.contains(contact.initiator) && homes.contains(contact.partner)
        })
    }

    /// Returns the gossip contacts in `period`, sorted by time. Memoizes the last two periods used.
    fn contacts_in_period(
        &mut self,
        spec: &GossipScheduleSpec,
        replica_count: u16,
        period: i64,
        namespace_stream: RngStream,
    ) -> &[GossipContact] {
        // If `most_recent` holds another period, swap the two entries. If neither matches,
        // overwrite the least recently used one.
        if self.most_recent.period != Some(period) {
            std::mem::swap(&mut self.most_recent, &mut self.least_recent);
        }
        if self.most_recent.period != Some(period) {
            self.most_recent
                .generate(spec, replica_count, period, namespace_stream);
        }

        &self.most_recent.contacts
    }
}

/// The cached gossip contacts for one period.
#[derive(Debug, Default)]
struct PeriodContacts {
    /// The period index, or `None` if the entry is still empty.
    period: Option<i64>,
    /// Sorted by time.
    contacts: Vec<GossipContact>,
}

impl PeriodContacts {
    /// Overwrites this entry with the contacts for `period`. Each period has its own RNG stream, so
    /// the schedule doesn't depend on generation order.
    fn generate(
        &mut self,
        spec: &GossipScheduleSpec,
        replica_count: u16,
        period: i64,
        namespace_stream: RngStream,
    ) {
        self.period = Some(period);
        self.contacts.clear();

        let stream = namespace_stream.named("contacts");
        let period_start = Time::from_period(period, spec.every);

        for initiator in (0..replica_count).map(ReplicaIx) {
            let label = u64::from(initiator.0);
            let mut period_rng = stream.substream(period as u64).substream(label).rng();
            let initiator_stream = stream.substream(label);

            // In each round, the initiator contacts `fan_out` random partners simultaneously.
            for _ in 0..spec.sample_round_count(&mut period_rng) {
                let at = period_start + spec.sample_offset(initiator_stream, &mut period_rng);
                let mut sampler = SelectionSampler {
                    needed: spec.fan_out,
                    remaining: replica_count - 1,
                };
                for partner in (0..replica_count).map(ReplicaIx) {
                    if partner != initiator && sampler.accept_next(&mut period_rng) {
                        self.contacts.push(GossipContact {
                            at,
                            initiator,
                            partner,
                        });
                    }
                }
            }
        }

        self.contacts.sort_unstable();
    }
}
