//! Periodic contacts between replicas, as in gossip and anti-entropy (Demers et al.: Epidemic
//! algorithms for replicated database maintenance, PODC 1987). The schedule of contacts is the same
//! for all keys.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::exchange::Exchange;
use super::homes::Homes;
use super::replicas::ConfigError;
use crate::base::{ReplicaIx, Rng, RngStream, Span, Time, defaults};
use crate::dist::poisson;

/// Periodic contacts between replicas.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ContactsSpec {
    /// Interval between the contacts that a replica starts; above 0s.
    pub every: Span,
    /// Number of random other replicas per contact, from 1; default 1.
    #[serde(default = "defaults::number::<u16, 1>")]
    pub fan_out: u16,
    /// Direction of the data: `push`, `pull` or `both` (default).
    #[serde(default)]
    pub direction: Direction,
    /// When in each interval a replica starts its contacts; default `spread`.
    #[serde(default)]
    pub timing: Timing,
    /// Lifetime of tombstones, the marks of deleted keys; default unlimited. After it, a replica
    /// that has missed a delete gives the old value back to those that have forgotten the delete,
    /// as in Cassandra (`gc_grace_seconds`). Replicas that merge never forget deletes.
    pub tombstones: Option<Span>,
}

/// Direction of the data at a contact.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Direction {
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
pub enum Timing {
    /// Each replica at its own fixed offset.
    #[default]
    Spread,
    /// All replicas at the same time, in rounds.
    InStep,
    /// At random times, as a Poisson process.
    Poisson,
}

/// A contact between two replicas.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Contact {
    /// The time.
    pub(super) at: Time,
    /// The initiator.
    pub(super) from: ReplicaIx,
    /// The other replica.
    pub(super) to: ReplicaIx,
}

/// The contacts of the last two periods that were requested.
#[derive(Debug, Default)]
pub struct Contacts {
    period: Option<i64>,
    /// Sorted by time.
    contacts: Vec<Contact>,
    previous: (Option<i64>, Vec<Contact>),
}

impl ContactsSpec {
    /// The error in the settings for this number of replicas, if any.
    pub(super) fn problem(&self, replicas: u16) -> Option<ConfigError> {
        if self.every == Span::ZERO {
            return Some(ConfigError::new("every", "`every` must be longer than 0s"));
        }
        let others = replicas - 1;
        let problem = match (others, self.fan_out) {
            (0, _) => "periodic contacts need at least two replicas".to_owned(),
            (others, fan_out) if (1..=others).contains(&fan_out) => return None,
            (others, fan_out) => {
                format!(
                    "`fan_out` is {fan_out}; it must be from 1 to the number of other replicas, {others}"
                )
            }
        };
        Some(ConfigError::new("fan_out", problem))
    }

    /// Whether an exchange has deleted a key and its tombstone has expired.
    pub(super) fn has_expired(&self, exchange: &Exchange, now: Time) -> bool {
        exchange.version.is_absent()
            && self
                .tombstones
                .is_some_and(|lifetime| now.since(exchange.begun) >= lifetime)
    }
}

impl Contacts {
    /// The time of the next contact after `now`.
    pub(super) fn next(
        &mut self,
        spec: &ContactsSpec,
        homes: Homes,
        now: Time,
        rng_stream: RngStream,
    ) -> Time {
        let (mut period, _) = now.period(spec.every);
        loop {
            self.draw(spec, homes.ring(), period, rng_stream);
            let next = self.contacts.partition_point(|contact| contact.at <= now);
            if let Some(contact) = self.contacts.get(next) {
                return contact.at;
            }
            period += 1;
        }
    }

    /// The contacts of home replicas with one another at this instant.
    pub(super) fn at(
        &mut self,
        spec: &ContactsSpec,
        homes: Homes,
        now: Time,
        rng_stream: RngStream,
    ) -> impl Iterator<Item = &Contact> {
        self.draw(spec, homes.ring(), now.period(spec.every).0, rng_stream);
        let first = self.contacts.partition_point(|contact| contact.at < now);
        let end = self.contacts.partition_point(|contact| contact.at <= now);
        let are_homes = move |it: &&Contact| homes.contains(it.from) && homes.contains(it.to);
        self.contacts[first..end].iter().filter(are_homes)
    }

    /// Each period has its own random stream, so the result does not depend on the order of the
    /// queries.
    fn draw(&mut self, spec: &ContactsSpec, replicas: u16, period: i64, rng_stream: RngStream) {
        if self.period != Some(period) {
            std::mem::swap(&mut self.period, &mut self.previous.0);
            std::mem::swap(&mut self.contacts, &mut self.previous.1);
        }
        if self.period == Some(period) {
            return;
        }
        self.period = Some(period);
        self.contacts.clear();
        let every = spec.every.as_nanos();
        let rng_stream = rng_stream.named("contacts");
        for from in 0..replicas {
            let mut rng = rng_stream
                .substream(period as u64)
                .substream(u64::from(from))
                .rng();
            let count = match spec.timing {
                Timing::Poisson => poisson(1.0, &mut rng),
                Timing::Spread | Timing::InStep => 1,
            };
            for _ in 0..count {
                let offset = match spec.timing {
                    Timing::InStep => 0,
                    Timing::Spread => rng_stream
                        .substream(u64::from(from))
                        .rng()
                        .random_range(0..every),
                    Timing::Poisson => rng.random_range(0..every),
                };
                let at = Time::of_period(period, spec.every) + Span::from_nanos(offset);
                choose_others(ReplicaIx(from), replicas, spec.fan_out, &mut rng, |to| {
                    self.contacts.push(Contact {
                        at,
                        from: ReplicaIx(from),
                        to,
                    });
                });
            }
        }
        self.contacts.sort_unstable();
    }
}

/// Chooses `needed` of the other replicas at random, all subsets equally likely (selection
/// sampling; Knuth, TAOCP 2, algorithm 3.4.2 S).
fn choose_others(
    from: ReplicaIx,
    replicas: u16,
    needed: u16,
    rng: &mut Rng,
    mut choose: impl FnMut(ReplicaIx),
) {
    let mut needed = needed;
    let mut remaining = replicas - 1;
    for other in (0..replicas).map(ReplicaIx).filter(|&other| other != from) {
        if rng.random_range(0..remaining) < needed {
            choose(other);
            needed -= 1;
        }
        remaining -= 1;
    }
}
