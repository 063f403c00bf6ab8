//! Namespaces that are written by a stream of changes.

use rand::RngExt;

use crate::base::{NamespaceIx, RngStream, Span, Time};
use crate::case::{Case, Population, Stream};
use crate::dist::Dist;
use crate::model::workload::{ArrivalProcess, Mix, OpKind};

/// The stream that brings the writes of one namespace to another, as change data capture does.
#[derive(Clone, Debug)]
pub struct ChangeStream {
    /// The namespace whose committed writes arrive.
    pub source: NamespaceIx,
    /// Delay from a commit there until the change is sent here; 0 if `None`.
    pub lag: Option<Dist<Span>>,
    /// Changes are collected for this time and then sent together; each at once if zero.
    pub batch: Span,
    /// Whether changes of a key can overtake one another.
    pub unordered: bool,
    /// Whether the receiving store takes changes that are older than what it has.
    pub overwrites: bool,
}

impl ChangeStream {
    /// When the change of a write is sent that commits at `committed`. `phase` determines when
    /// collected changes are sent, and `lag` the delay of this one.
    pub fn sent_at(&self, committed: Time, phase: RngStream, lag: RngStream) -> Time {
        let collected = match self.batch.as_nanos() {
            0 => 0,
            batch => {
                (phase.rng().random_range(0..batch) + batch - committed.ordinal() % batch) % batch
            }
        };
        let lag = self.lag.as_ref().map(|delay| delay.first_of(lag));
        committed + Span::from_nanos(collected) + lag.unwrap_or_default()
    }
}

impl Case {
    /// The namespaces that receive the changes of another one.
    pub fn fed_by(
        &self,
        source: NamespaceIx,
    ) -> impl Iterator<Item = (NamespaceIx, &ChangeStream)> {
        let streams = self.namespaces.iter().enumerate();
        let streams = streams.filter_map(|(at, to)| {
            Some((NamespaceIx::from_position(at), to.change_stream.as_ref()?))
        });
        streams.filter(move |(_, stream)| stream.source == source)
    }
}

impl Population {
    /// Their writes as a namespace receives them over a stream of changes. The population starts no
    /// operations itself; its rates are for predictions.
    pub fn as_changes_in(&self, namespace: NamespaceIx) -> Option<Population> {
        let writes = |stream: &Stream| {
            let per_second = stream.writes_per_second();
            let mix = changes(&stream.mix);
            Stream {
                process: ArrivalProcess::Replayed(per_second),
                per_second,
                mix,
                ..stream.clone()
            }
        };
        (self.writes_per_second() > 0.0).then(|| Population {
            name: format!("changes of {}", self.name),
            namespace,
            streams: self
                .streams
                .iter()
                .map(writes)
                .filter(|stream| stream.per_second > 0.0)
                .collect(),
            mix: changes(&self.mix),
            trace: None,
            keys_per_read: 1,
            think: None,
            expires: None,
            sessions: None,
            token: None,
            retries: None,
            timeout: None,
            hedge: None,
            ..self.clone()
        })
    }
}

/// The mix of the changes that a mix of operations causes. An update arrives as a write.
fn changes(mix: &Mix) -> Mix {
    let count = |share: f64| (share * 1e9) as u64;
    let writes = count(mix.share(OpKind::Write) + mix.share(OpKind::Update));
    Mix::of_counts([0, writes, 0, count(mix.share(OpKind::Delete))])
}
