//! Periodic contacts between replicas, as in gossip and anti-entropy (Demers et al.: Epidemic
//! algorithms for replicated database maintenance, PODC 1987). The schedule of contacts is the same
//! for all keys.

use rand::RngExt;
use rand_distr::Poisson;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, ReplicaIx, Rng, RngStream, Time, defaults};

use super::config::ConfigError;
use super::homes::HomeReplicas;
use super::replica_op::ReplicaOp;
use super::sampling::SelectionSampler;

/// Periodic contacts between replicas.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GossipScheduleSpec {
    /// Interval between the contacts that a replica starts; above 0s.
    pub(crate) every: Duration,
    /// Number of random other replicas per contact, from 1; default 1.
    #[serde(default = "defaults::number::<u16, 1>")]
    pub(crate) fan_out: u16,
    /// Direction of data transfer: `push`, `pull` or `both` (default).
    #[serde(default)]
    pub(crate) direction: Direction,
    /// When in each interval a replica starts its contacts; default `spread`.
    #[serde(default)]
    pub(crate) timing: GossipTiming,
    /// Tombstone lifetime, like `gc_grace_seconds` in Cassandra; default unlimited. Once a
    /// tombstone expires, a replica that missed the delete can resurrect the old value. Merging
    /// replicas keep tombstones forever.
    pub(crate) tombstones: Option<Duration>,
}

/// Direction of data transfer during a contact.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Direction {
    /// The initiator sends its data.
    Push,
    /// The initiator requests the data of the other replica.
    Pull,
    /// Both.
    #[default]
    Both,
}

/// When in each interval a replica starts its contacts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum GossipTiming {
    /// Each replica at its own fixed offset.
    #[default]
    Spread,
    /// All replicas at the same time, in rounds.
    InStep,
    /// At random times, as a Poisson process.
    Poisson,
}

impl GossipScheduleSpec {
    /// Checks the settings for contacts among this number of replicas.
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

    /// Draws how often a replica starts contacts in one period: once, or once on average.
    fn sample_round_count(&self, period_rng: &mut Rng) -> u64 {
        match self.timing {
            GossipTiming::Spread | GossipTiming::InStep => 1,
            GossipTiming::Poisson => {
                let rounds = Poisson::new(1.0_f64).expect("the mean is positive");
                period_rng.sample(rounds) as u64
            }
        }
    }

    /// Draws the time from the start of a period to a round of contacts. `initiator_stream` is the
    /// same in all periods, so it gives a replica its fixed offset.
    fn sample_offset(&self, initiator_stream: RngStream, period_rng: &mut Rng) -> Duration {
        let period_nanos = self.every.as_nanos();
        let nanos = match self.timing {
            GossipTiming::InStep => 0,
            GossipTiming::Spread => initiator_stream.rng().random_range(0..period_nanos),
            GossipTiming::Poisson => period_rng.random_range(0..period_nanos),
        };
        Duration::from_nanos(nanos)
    }

    /// Whether replicas drop tombstones, and so can take a deleted value back.
    pub(super) fn expires_tombstones(&self) -> bool {
        self.tombstones.is_some()
    }

    /// Whether an exchange has deleted a key and its tombstone has expired.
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

/// A contact between two replicas. Contacts sort by time, and then by their replicas.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct GossipContact {
    at: Time,
    pub(super) initiator: ReplicaIx,
    pub(super) partner: ReplicaIx,
}

/// The schedule of a namespace's contacts, drawn on demand for one period of `every` at a time.
///
/// It remembers two periods, because exchanges alternate between the contacts of this instant and
/// the next contact, which may lie in the next period.
#[derive(Debug, Default)]
pub struct GossipSchedule {
    most_recent: PeriodContacts,
    least_recent: PeriodContacts,
}

impl GossipSchedule {
    /// The time of the next contact after `now`.
    pub(super) fn next_after(
        &mut self,
        spec: &GossipScheduleSpec,
        homes: HomeReplicas,
        now: Time,
        namespace_stream: RngStream,
    ) -> Time {
        let mut period = now.period(spec.every);

        // With Poisson timing, a period can pass without any contact.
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

    /// The contacts of home replicas with one another at exactly this instant.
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

    /// All contacts of a period, in order of time.
    fn contacts_in_period(
        &mut self,
        spec: &GossipScheduleSpec,
        replica_count: u16,
        period: i64,
        namespace_stream: RngStream,
    ) -> &[GossipContact] {
        // On a miss, try the other remembered period. If that misses too, the swap has put the
        // less recently used one into `last_used`, where it is overwritten.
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

/// The contacts of one period.
#[derive(Debug, Default)]
struct PeriodContacts {
    /// The number of the period; `None` until one is drawn.
    period: Option<i64>,
    /// In order of time.
    contacts: Vec<GossipContact>,
}

impl PeriodContacts {
    /// Draws the contacts of `period`, and discards the previous contacts. Each period has its own
    /// random stream, so the result does not depend on the order in which periods are drawn.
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

            // In one round, the initiator contacts `fan_out` random partners at the same instant.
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
