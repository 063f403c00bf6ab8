//! Edge caches with a TTL in front of a single replica, with or without purges.
//!
//! The entry of a key goes through cycles: a read fetches it, it can be used until its TTL ends or
//! a purge arrives, and the next read fetches it again. Reads are a Poisson process, so the share
//! of reads in a state is the share of time in it (PASTA).

use super::clients::{KeyClass, key_classes, poisson_clients, rate, rate_at};
use super::{Expected, Formula};
use edgelag_core::base::math::{exp, exp_m1};
use edgelag_core::base::{LocationIx, NamespaceIx, Span};
use edgelag_core::case::{Case, Measure, MetricName, Namespace, Population, ReadBack};
use edgelag_core::model::cache::{PurgeBy, TierSpec, TtlFrom};
use edgelag_core::model::network::{Leg, MeanDelays};
use edgelag_core::model::replication::ExchangeKind;
use edgelag_core::model::workload::OpKind;

/// Maximum number of keys times locations, so that formulas take no longer than the simulation.
const MAX_CYCLES: usize = 1_000_000;
const SYMBOLS: &str = "for each key and location: λ reads and μ writes per second, T the TTL, D \
                       the duration of a fetch";
const HITS: Formula = Formula {
    expression: "λT / (1 + λ(D + T))",
    symbols: SYMBOLS,
    source: "J. Jung, A. Berger, H. Balakrishnan, Modeling TTL-based Internet caches, INFOCOM 2003",
};
const FETCHES: Formula = Formula {
    expression: "λ / (1 + λ(D + T))",
    ..HITS
};
const STALE: Formula = Formula {
    expression: "λ(T − (1 − e^(−μT)) / μ) / (1 + λ(D + T))",
    symbols: SYMBOLS,
    source: "integral over the renewal cycle of the hit ratio; T includes the way back of \
             the fetch",
};
const BEHIND: Formula = Formula {
    expression: "λμT² / 2 / (1 + λ(D + T))",
    ..STALE
};
const MISSED_OWN: Formula = Formula {
    expression: "λ(T − d) / (1 + λ(D + T))",
    symbols: "for each key: λ reads per second where users read back, d seconds after their write; \
              T the TTL, D the duration of a fetch",
    source: "the share of time in which the entry is older than d",
};
const PURGED_HITS: Formula = Formula {
    expression: "λA / (1 + λ(D + A)), A = (1 − e^(−νT)) / ν",
    symbols: "for each key and location: λ reads and ν arriving purges per second, T the TTL, D \
              the duration of a fetch",
    source: "the renewal cycle of the hit ratio, which also ends when a purge arrives",
};
const PURGED_STALE: Formula = Formula {
    expression: "λ ∫₀ᵀ e^(−νx) (1 − e^(−ν min(x, δ) − pμx)) dx / (1 + λ(D + A))",
    symbols: "the share of time in which a cache has an outdated entry; for each key and location: \
              λ reads and μ writes per second, a share p of the purges is lost, and ν per second \
              arrive after δ seconds; T the TTL, D the duration of a fetch, A the mean time for \
              which an entry is used",
    ..PURGED_HITS
};

/// The life of one key in one cache. Rates are per second, times in seconds.
pub(super) struct Cycle {
    pub(super) reads: f64,
    writes: f64,
    ttl: f64,
    /// From a miss until the replica is read, and from there until the entry is stored.
    pub(super) fetch: [f64; 2],
    purge: Option<Purge>,
}

#[derive(Clone, Copy)]
struct Purge {
    /// From the commit until the entry is removed.
    delay: f64,
    loss: f64,
}

impl Cycle {
    /// Purges that arrive per second.
    fn purges(&self) -> f64 {
        self.purge
            .map_or(0.0, |purge| self.writes * (1.0 - purge.loss))
    }

    /// The mean time in which an entry can be used.
    fn usable(&self) -> f64 {
        decay(self.purges(), 0.0, self.ttl)
    }

    /// The mean time from one fetch to the next.
    fn length(&self) -> f64 {
        1.0 / self.reads + self.fetch[0] + self.fetch[1] + self.usable()
    }

    /// The mean time per cycle in which reads are stale. It includes reads that wait for a fetch
    /// which has already read the replica.
    fn stale(&self) -> f64 {
        let (arriving, back) = (self.purges(), self.fetch[1]);
        let lost = self.writes - arriving;
        let joined = back - decay(self.writes, 0.0, back);
        // Until then, a purge that is still under way belongs to a write after the replica was
        // read.
        let delay = self.purge.map_or(0.0, |purge| purge.delay);
        let first = (delay - back).clamp(0.0, self.ttl);
        let fresh = exp(-(arriving + lost) * back) * decay(2.0 * arriving + lost, 0.0, first)
            + exp(-arriving * delay - lost * back) * decay(arriving + lost, first, self.ttl);
        joined + self.usable() - fresh
    }

    /// The time per cycle weighted by the number of missed versions, without purges.
    fn behind(&self) -> f64 {
        let oldest = self.ttl + self.fetch[1];
        self.writes * oldest * oldest / 2.0
    }

    /// The mean time per cycle in which the entry can be used and was read longer than `age` ago.
    fn older_than(&self, age: f64) -> f64 {
        (self.ttl + self.fetch[1] - age).clamp(0.0, self.ttl)
    }
}

/// The integral of exp(−rate · x) between two times.
fn decay(rate: f64, from: f64, to: f64) -> f64 {
    let length = to - from;
    match rate * length {
        exponent if exponent < 1e-12 => exp(-rate * from) * length,
        exponent => -exp(-rate * from) * exp_m1(-exponent) / rate,
    }
}

/// The values of a namespace; `None` if the formulas do not describe it.
pub(super) fn expected(case: &Case, at: NamespaceIx) -> Option<Vec<Expected>> {
    let cycles = Cycles::of(case, at)?;
    let rules = cycles.rules;
    if case.limits_caches() || case.warmup.since(cycles.namespace.begins) < rules.ttl.mean {
        return None;
    }
    let value = |measure, value, formula| Expected::of(case, at, measure, value, formula);
    match cycles.read_back() {
        // Reads that follow writes are no random sample, so the share of stale reads has another
        // formula.
        ReadBacks::Some(read_back) => {
            let missed = cycles.missed_own(read_back)?;
            Some(vec![value(
                Measure::rate(OpKind::Read, MetricName::StaleReadBacks),
                missed,
                MISSED_OWN,
            )])
        }
        ReadBacks::Unsupported => None,
        ReadBacks::None => {
            let cycles = cycles.all();
            let sum = |time: fn(&Cycle) -> f64| -> f64 {
                cycles
                    .iter()
                    .map(|(cycle, count)| count * time(cycle) / cycle.length())
                    .sum()
            };
            let reads: f64 = cycles
                .iter()
                .map(|(cycle, count)| count * cycle.reads)
                .sum();
            let mean = |time: fn(&Cycle) -> f64| -> f64 {
                let weighted = cycles
                    .iter()
                    .map(|(cycle, count)| count * cycle.reads * time(cycle) / cycle.length());
                weighted.sum::<f64>() / reads
            };
            let (hits, stale) = match rules.purge {
                None => (HITS, STALE),
                Some(_) => (PURGED_HITS, PURGED_STALE),
            };
            let mut values = vec![
                value(
                    Measure::rate(OpKind::Read, MetricName::HitRatio),
                    mean(Cycle::usable),
                    hits,
                ),
                value(
                    Measure::rate(OpKind::Read, MetricName::StaleRate),
                    mean(Cycle::stale),
                    stale,
                ),
            ];
            if rules.purge.is_none() {
                values.push(value(
                    Measure::mean(OpKind::Read, MetricName::Behind),
                    mean(Cycle::behind),
                    BEHIND,
                ));
                values.push(value(
                    Measure::rate(OpKind::Read, MetricName::OriginRequests),
                    sum(|_| 1.0),
                    FETCHES,
                ));
            }
            Some(values)
        }
    }
}

/// Longer delays of messages count as this, for their means.
const MAX_DELAY: Span = Span::from_nanos(60_000_000_000);

/// Whether entries live from their fill until their TTL ends or a purge of their key arrives. A
/// purge must also keep fetches that are under way from storing an old value.
fn is_plain(rules: &TierSpec) -> bool {
    let is_simple = |purge: &edgelag_core::model::cache::PurgeSpec| {
        purge.by == PurgeBy::Key && purge.lease && purge.repeat_after.is_none()
    };
    rules.ttl_from == TtlFrom::Fill
        && !rules.ttl.is_random()
        && rules.negative
        && rules.negative_ttl.is_none()
        && rules.coalesce
        && rules.ttl.longest > Span::ZERO
        && [rules.refresh_ahead, rules.stale_while_revalidate] == [Span::ZERO; 2]
        && rules.write_through.as_f64() == 0.0
        && rules.purge.as_ref().is_none_or(is_simple)
}

/// The reads with which users check their own writes.
pub(super) enum ReadBacks<'a> {
    None,
    Some(&'a ReadBack),
    Unsupported,
}

/// The caches of a namespace.
pub(super) struct Cycles<'a> {
    pub(super) namespace: &'a Namespace,
    pub(super) rules: &'a TierSpec,
    clients: Vec<&'a Population>,
    classes: Vec<KeyClass>,
    network: MeanDelays<'a>,
}

impl<'a> Cycles<'a> {
    /// The edge caches in front of a single replica; `None` if more than reads, writes and purges
    /// influences them.
    pub(super) fn of(case: &'a Case, at: NamespaceIx) -> Option<Cycles<'a>> {
        let namespace = &case.namespaces[at];
        let rules = namespace.edge.as_ref().filter(|rules| is_plain(rules))?;
        let clients = poisson_clients(case, at)?;
        let only_reads_and_writes = [OpKind::Update, OpKind::Delete]
            .iter()
            .all(|&kind| rate(&clients, kind) == 0.0);
        let is_alone = namespace.placement.count() == 1
            && namespace.local.is_none()
            && namespace.upper.is_none();
        if !(only_reads_and_writes && is_alone && case.sites.is_empty()) {
            return None;
        }
        let classes = key_classes(case, at);
        let is_small = classes.len() * case.locations.len() <= MAX_CYCLES;
        let network = MeanDelays::new(&case.network, MAX_DELAY);
        is_small.then_some(Cycles {
            namespace,
            rules,
            clients,
            classes,
            network,
        })
    }

    pub(super) fn read_back(&self) -> ReadBacks<'a> {
        let read_backs = self
            .clients
            .iter()
            .filter_map(|it| it.sessions.as_ref()?.read_back.as_ref());
        match read_backs.collect::<Vec<_>>()[..] {
            [] => ReadBacks::None,
            [only] => ReadBacks::Some(only),
            _ => ReadBacks::Unsupported,
        }
    }

    /// The cycles of all keys in all caches, each with its number.
    fn all(&self) -> Vec<(Cycle, f64)> {
        self.readers()
            .into_iter()
            .flat_map(|(at, reads)| self.at(at, reads))
            .collect()
    }

    /// The locations with readers, and their reads per second.
    pub(super) fn readers(&self) -> Vec<(LocationIx, f64)> {
        let mut locations: Vec<LocationIx> = self
            .clients
            .iter()
            .flat_map(|clients| clients.at.iter().copied())
            .collect();
        locations.sort_unstable();
        locations.dedup();
        let with_reads = locations
            .into_iter()
            .map(|at| (at, rate_at(&self.clients, OpKind::Read, at)));
        with_reads.filter(|&(_, reads)| reads > 0.0).collect()
    }

    /// The cycles of all keys at a location with this number of reads per second.
    pub(super) fn at(&self, location: LocationIx, reads: f64) -> Vec<(Cycle, f64)> {
        let sub_caches = f64::from(self.rules.sub_caches);
        let writes = rate(&self.clients, OpKind::Write);
        let (fetch, replica) = (self.fetch(location), self.namespace.placement.at[0]);
        let purge = self.rules.purge.as_ref().map(|purge| Purge {
            delay: self.way(Leg::Request, replica, location) + purge.mean_delay(MAX_DELAY) / 1e9,
            loss: purge.loss.as_f64(),
        });
        let cycle = |class: &KeyClass| Cycle {
            reads: reads * class.share / sub_caches,
            writes: writes * class.share,
            ttl: self.rules.ttl.mean.as_secs_f64(),
            fetch,
            purge,
        };
        self.classes
            .iter()
            .map(|class| (cycle(class), class.keys * sub_caches))
            .collect()
    }

    /// The mean time to the replica and back.
    fn fetch(&self, location: LocationIx) -> [f64; 2] {
        let Namespace {
            policy, placement, ..
        } = self.namespace;
        let (coordinator, replica) = (
            policy.coordinator(ExchangeKind::Read, location, placement),
            placement.at[0],
        );
        let inner = |leg| {
            if policy.coordinator_stores() && coordinator == replica {
                0.0
            } else {
                self.network.one_way(leg, coordinator, replica)
            }
        };
        [
            self.way(Leg::Request, location, coordinator) + inner(Leg::ReadRequest),
            self.way(Leg::Response, location, coordinator) + inner(Leg::ReadResponse),
        ]
    }

    /// The mean time of a message; zero within one location, which needs none.
    fn way(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> f64 {
        if initiator == responder {
            0.0
        } else {
            self.network.one_way(leg, initiator, responder)
        }
    }

    /// The share of read-backs that miss their user's write. The users must write where the replica
    /// is, so that the answer to a write takes no time.
    fn missed_own(&self, read_back: &ReadBack) -> Option<f64> {
        let after = read_back.after.as_constant()?.as_secs_f64();
        let writes = rate(&self.clients, OpKind::Write);
        let at_replica = rate_at(&self.clients, OpKind::Write, self.namespace.placement.at[0]);
        if self.rules.purge.is_some() || at_replica < writes {
            return None;
        }
        let location = read_back.at?;
        let reads = rate_at(&self.clients, OpKind::Read, location) + writes;
        let cycles = self.at(location, reads);
        let missed = cycles
            .iter()
            .map(|(cycle, count)| count * cycle.writes * cycle.older_than(after) / cycle.length());
        Some(
            missed.sum::<f64>()
                / cycles
                    .iter()
                    .map(|(cycle, count)| count * cycle.writes)
                    .sum::<f64>(),
        )
    }
}
