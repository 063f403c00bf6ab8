//! Which keys clients use: those that are popular in the namespace, or others.

use crate::base::{NamespaceIx, Span};
use crate::case::{Case, Population};
use crate::model::workload::{HomeKeys, OpKind, Popularity};

/// Keys that a population uses in its own way.
#[derive(Clone, Debug)]
pub struct PopulationKeys {
    /// How its operations are distributed over the keys.
    pub popularity: Popularity,
    /// The random stream of the order in which the keys are popular. `None`: by number, as in the
    /// namespace.
    pub order: Option<&'static str>,
    /// The keys of each location, if operations use mostly those. `popularity` then describes all
    /// keys approximately.
    pub home: Option<HomeKeys>,
}

impl Population {
    /// The keys for operations of this kind; `None` for the popularity of the namespace.
    pub fn keys_for(&self, kind: OpKind) -> Option<&PopulationKeys> {
        let keys = match kind {
            OpKind::Read | OpKind::List => &self.read_keys,
            OpKind::Write | OpKind::Update | OpKind::Delete => &self.write_keys,
        };
        keys.as_deref()
    }
}

/// The popularities by which the clients of a namespace choose their keys, each with its share of
/// the operations.
#[derive(Clone, Debug)]
pub struct KeyMix<'a>(Vec<(&'a Popularity, f64)>);

impl<'a> KeyMix<'a> {
    /// The keys of reads, including those of updates.
    pub fn of_reads(case: &'a Case, at: NamespaceIx) -> KeyMix<'a> {
        KeyMix::new(case, at, &[OpKind::Read, OpKind::Update])
    }

    fn new(case: &'a Case, at: NamespaceIx, kinds: &[OpKind]) -> KeyMix<'a> {
        let common = case.namespaces[at].catalogue.popularity();
        let clients = case.clients(at);
        let (mut total, mut own) = (0.0, Vec::<(&Popularity, f64)>::new());
        for (clients, &kind) in
            clients.flat_map(|clients| kinds.iter().map(move |kind| (clients, kind)))
        {
            let rates = clients
                .streams
                .iter()
                .map(|stream| stream.per_second * stream.mix.share(kind));
            let rate: f64 = rates.sum();
            total += rate;
            let Some(PopulationKeys { popularity, .. }) =
                clients.keys_for(kind).filter(|_| rate > 0.0)
            else {
                continue;
            };
            match own
                .iter_mut()
                .find(|(known, _)| std::ptr::eq(*known, popularity))
            {
                Some((_, sum)) => *sum += rate,
                None => own.push((popularity, rate)),
            }
        }
        own.iter_mut().for_each(|(_, rate)| *rate /= total);
        let rest = 1.0 - own.iter().map(|(_, share)| share).sum::<f64>();
        KeyMix(
            std::iter::once((common, rest))
                .chain(own)
                .filter(|(_, share)| *share > 1e-9)
                .collect(),
        )
    }

    /// The expected number of distinct keys among this many operations, if all begin within
    /// `within`. If the clients use different keys, it is an upper bound.
    pub fn distinct(&self, operations: f64, within: Span) -> f64 {
        match self.0[..] {
            [(popularity, _)] => popularity.distinct(operations, within),
            ref several => {
                let distinct = several
                    .iter()
                    .map(|(keys, share)| keys.distinct(operations * share, within));
                distinct.sum::<f64>().min(f64::from(several[0].0.count()))
            }
        }
    }
}
