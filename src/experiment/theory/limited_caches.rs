//! Edge caches whose entries are evicted before their TTL ends: the approximation of Che.
//!
//! Each entry stays for the same time t after its last read (LRU) or after its fetch (FIFO). In a
//! large cache, this time hardly varies. It follows from the number of entries that fit.

use super::caches::{Cycle, Cycles, ReadBacks};
use super::{Expected, Formula};
use edgelag_core::base::NamespaceIx;
use edgelag_core::base::math::exp;
use edgelag_core::case::{Case, Measure};
use edgelag_core::model::cache::{EvictionSpec, Limit};
use edgelag_scenario::TURNOVERS;

const LRU: Formula = Formula {
    expression: "≈ (1 − e^(−λt)) / (1 + λD e^(−λt))",
    symbols: "for each key and location: λ reads per second, D the duration of a fetch; t such \
              that the sum over the keys is the number of entries",
    source: "H. Che, Y. Tung, Z. Wang, Hierarchical Web caching systems, IEEE JSAC 20(7), 2002; \
             with the fetches added",
};
const FIFO: Formula = Formula {
    expression: "≈ λt / (1 + λ(D + t))",
    source: "V. Martina, M. Garetto, E. Leonardi, A unified approach to the performance analysis \
             of caching systems, INFOCOM 2014; with the fetches added",
    ..LRU
};
/// In smaller caches, t varies too much.
const MIN_ENTRIES: f64 = 100.0;

/// The values of a namespace; `None` if the formulas do not describe it.
pub(super) fn expected(case: &Case, at: NamespaceIx) -> Option<Vec<Expected>> {
    let cycles = Cycles::of(case, at)?;
    let begins = cycles.namespace.begins;
    let is_plain = matches!(cycles.read_back(), ReadBacks::None) && cycles.rules.purge.is_none();
    if !is_plain || cycles.rules.ttl.mean < case.horizon.since(begins) {
        return None;
    }
    let (mut reads, mut hits, mut formula) = (0.0, 0.0, LRU);
    for (location, reads_here) in cycles.readers() {
        let caches = case.limited_edge(location)?;
        let rule = match caches.capacity.eviction {
            EvictionSpec::Lru => Rule::Lru,
            EvictionSpec::Fifo => Rule::Fifo,
            _ => return None,
        };
        let is_simple = matches!(caches.capacity.limit, Limit::Entries(_))
            && caches.capacity.admission.is_none();
        if !is_simple || case.edges_at(location).len() != 1 || caches.entries < MIN_ENTRIES {
            return None;
        }
        let keys = cycles.at(location, reads_here);
        let stay = rule.stay(&keys, caches.entries * f64::from(caches.count))?;
        if case.warmup.since(begins).as_secs_f64() < TURNOVERS * stay {
            return None;
        }
        let formula_here = if rule == Rule::Lru { LRU } else { FIFO };
        if reads > 0.0 && formula != formula_here {
            return None;
        }
        formula = formula_here;
        reads += reads_here;
        hits += keys
            .iter()
            .map(|(key, count)| count * key.reads * rule.held(key, stay)[0])
            .sum::<f64>();
    }
    Some(vec![Expected::of(
        case,
        at,
        Measure::EDGE_HITS,
        hits / reads,
        formula,
    )])
}

/// Which entry is evicted.
#[derive(Clone, Copy, PartialEq)]
enum Rule {
    Lru,
    Fifo,
}

impl Rule {
    /// The share of time in which a key has an entry if entries stay for `stay` seconds, and its
    /// derivative.
    fn held(self, key: &Cycle, stay: f64) -> [f64; 2] {
        let (reads, during_fetch) = (key.reads, key.reads * (key.fetch[0] + key.fetch[1]));
        match self {
            Rule::Lru => {
                let unread = exp(-reads * stay);
                let cycle = 1.0 + during_fetch * unread;
                [
                    (1.0 - unread) / cycle,
                    reads * unread * (1.0 + during_fetch) / (cycle * cycle),
                ]
            }
            Rule::Fifo => {
                let cycle = 1.0 + during_fetch + reads * stay;
                [
                    reads * stay / cycle,
                    reads * (1.0 + during_fetch) / (cycle * cycle),
                ]
            }
        }
    }

    /// The time for which entries stay if this number of them fits, in seconds, by Newton's method.
    /// `None` if all keys fit.
    fn stay(self, keys: &[(Cycle, f64)], entries: f64) -> Option<f64> {
        if entries >= keys.iter().map(|(_, count)| count).sum::<f64>() {
            return None;
        }
        let reads: f64 = keys.iter().map(|(key, count)| count * key.reads).sum();
        let mut stay = entries / reads;
        for _ in 0..100 {
            let (mut held, mut slope) = (0.0, 0.0);
            for (key, count) in keys {
                let [share, derivative] = self.held(key, stay);
                held += count * share;
                slope += count * derivative;
            }
            let next = (stay + (entries - held) / slope).clamp(stay / 2.0, stay * 2.0);
            if (next / stay - 1.0).abs() < 1e-12 {
                return Some(next);
            }
            stay = next;
        }
        None
    }
}
