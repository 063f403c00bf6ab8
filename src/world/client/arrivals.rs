//! The arrivals of all populations at all locations, in order of time.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;

use rustc_hash::FxHashMap;

use crate::client::replay::{Replay, TraceFields};
use crate::client::selection::Selection;
use crate::requests::{Arrival, RowTtls, draw_sub_cache};
use crate::trial::key_choice::ClientKeys;
use crate::trial::streams::Purpose;
use crate::trial::{EVENTS_BETWEEN_CHECKS, Part, Trial};
use edgelag_core::base::{KeyId, LocationIx, PopulationIx, Rng, RngStream, Time};
use edgelag_core::case::{Namespace, Stream};
use edgelag_core::engine::Priority;
use edgelag_core::model::workload::{ArrivalGenerator, ArrivalProcess, Mix, OpKind};

const _: () = assert!(size_of::<Arrival>() <= 24);

/// Operations that are drawn together, as one list for each property. The processor overlaps the
/// steps of short loops over them.
#[derive(Default)]
pub(crate) struct Batch {
    times: Vec<Time>,
    rng_streams: Vec<RngStream>,
    /// The generators that draw what each operation does.
    rngs: Vec<Rng>,
    kinds: Vec<OpKind>,
    keys: Vec<KeyId>,
}

/// The arrivals of a population, a flash crowd or a peak at one location, or those of a trace at
/// all its locations. Operations are drawn in blocks, so that the data needed for drawing stays in
/// the processor's cache.
pub(crate) struct ArrivalStream {
    pub(crate) population: PopulationIx,
    pub(crate) location: LocationIx,
    /// Index in the population's list of streams.
    stream: u32,
    /// The arrival times of the current period: before or after time zero.
    current: ArrivalTimes,
    /// The arrival times after zero, while the current period is before zero.
    after_zero: Option<Box<ArrivalTimes>>,
    /// The operations that were drawn last.
    block: Vec<Arrival>,
    /// Index of the next operation in the block.
    next: usize,
    /// Number of steps of the arrival process so far, for checks whether the trial was cancelled.
    steps: u64,
    /// The trace that is replayed, if any.
    replay: Option<Box<Replay>>,
    /// The additional fields of each operation in the block, if they are from a trace.
    trace_fields: Vec<TraceFields>,
}

/// The arrival times of one period. The period before time zero has its own random numbers, so its
/// length does not change what happens after zero.
struct ArrivalTimes {
    rng_stream: RngStream,
    arrivals: ArrivalGenerator,
    /// The end of the period.
    until: Time,
    /// Number of operations so far. It selects the random stream of the next operation.
    sequence: u64,
}

impl ArrivalTimes {
    fn new(stream: &Stream, rng_stream: RngStream, from: Time, until: Time) -> ArrivalTimes {
        let arrivals =
            ArrivalGenerator::new(&stream.process, rng_stream.substream(ARRIVALS), from, until);
        ArrivalTimes {
            rng_stream,
            arrivals,
            until,
            sequence: 0,
        }
    }
}

/// Approximate number of operations that are drawn ahead, over all streams. They are still in the
/// processor's cache when they begin.
const DRAWN_AHEAD: usize = 4096;
/// Number of operations that are merged at a time.
const MERGED_AT_ONCE: usize = 64;
/// Minimum and maximum number of operations that one stream draws at a time.
const BLOCK: std::ops::RangeInclusive<usize> = 8..=64;

/// The label of the random stream for arrival times. Operations have their sequence number, from 0,
/// as label.
const ARRIVALS: u64 = u64::MAX;

impl ArrivalStream {
    fn new(trial: &Trial, population: PopulationIx, index: usize) -> ArrivalStream {
        let stream = &trial.case.populations[population].streams[index];
        let regular = trial.streams.clients(population.index(), stream.location);
        let rng_stream = match (&stream.crowd, &stream.peak) {
            (Some(crowd), _) => regular.named("flash").named(&crowd.name),
            (None, Some(peak)) => regular.named("peak").named(peak),
            (None, None) => regular,
        };
        let case = trial.case;
        let begins = case.namespaces[case.populations[population].namespace.index()].begins;
        let after_zero = ArrivalTimes::new(stream, rng_stream, Time::ZERO, case.horizon);
        let (current, after_zero) = if begins < Time::ZERO {
            let before_zero =
                ArrivalTimes::new(stream, rng_stream.named("before"), begins, Time::ZERO);
            (before_zero, Some(Box::new(after_zero)))
        } else {
            (after_zero, None)
        };
        ArrivalStream {
            population,
            location: stream.location,
            stream: index as u32,
            current,
            after_zero,
            block: Vec::new(),
            next: 0,
            steps: 0,
            replay: None,
            trace_fields: Vec::new(),
        }
    }

    /// The replayed operations of a population. `index` is that of the stream at their location, if
    /// they have only one.
    fn replayed(
        trial: &Trial,
        population: PopulationIx,
        index: usize,
        replay: Replay,
    ) -> ArrivalStream {
        ArrivalStream {
            replay: Some(Box::new(replay)),
            ..ArrivalStream::new(trial, population, index)
        }
    }

    /// About `count` further reads; none at the end.
    pub(crate) fn next_reads(
        &mut self,
        trial: &Trial,
        count: usize,
        batch: &mut Batch,
    ) -> &[Arrival] {
        self.draw(trial, (count, Selection::Part(Part::Reads)), batch);
        &self.block
    }

    /// The arrival process and the mix of operations, as the scenario defines them.
    pub(crate) fn stream<'c>(&self, trial: &'c Trial) -> &'c Stream {
        &trial.case.populations[self.population].streams[self.stream as usize]
    }

    /// Replaces the block with about `count` wanted operations; with none at the end, or if the
    /// trial was cancelled.
    fn draw(&mut self, trial: &Trial, (count, selection): (usize, Selection), batch: &mut Batch) {
        self.block.clear();
        self.next = 0;
        if let Some(replay) = &mut self.replay {
            self.trace_fields.clear();
            return replay.read(
                trial,
                (count, selection),
                &mut self.block,
                &mut self.trace_fields,
            );
        }
        let namespace = trial.case.populations[self.population].namespace;
        while (self.block.len() < count.div_ceil(2) || self.continues_instant())
            && self.draw_times(count, batch)
        {
            self.add(trial, selection, batch);
            if !matches!(selection, Selection::Part(_)) {
                self.block.retain(|operation| {
                    selection.includes(namespace, operation.kind, operation.key)
                });
            }
            self.steps += count as u64;
            if self.steps % EVENTS_BETWEEN_CHECKS < count as u64 && trial.is_cancelled() {
                self.block.clear();
                break;
            }
        }
        // Operations of one instant begin by priority, as those of different streams do.
        if self.block.windows(2).any(|next| next[0].at == next[1].at) {
            self.block
                .sort_by_key(|operation| (operation.at, operation.turn()));
        }
    }

    /// Adds the wanted operations of a batch with times to the block.
    fn add(&mut self, trial: &Trial, selection: Selection, batch: &mut Batch) {
        let Batch {
            times,
            rng_streams,
            rngs,
            kinds,
            keys,
        } = batch;
        let namespace =
            &trial.case.namespaces[trial.case.populations[self.population].namespace.index()];
        let (stream, choice, location) = (
            self.stream(trial),
            &trial.keys[self.population],
            self.location,
        );
        let (mix, only_key, wants_reads) =
            (&stream.mix, stream.key(), selection.wants(OpKind::Read));
        rngs.clear();
        rngs.extend(
            rng_streams
                .iter()
                .map(|&rng_stream| Purpose::What.of(rng_stream).rng()),
        );
        kinds.clear();
        kinds.extend(rngs.iter_mut().map(|rng| mix.sample(rng)));
        keys.clear();
        keys.resize(times.len(), only_key.unwrap_or(KeyId(0)));
        // Most operations are reads. The keys of the others are drawn again, one by one.
        if only_key.is_none() && wants_reads {
            choice
                .of(OpKind::Read)
                .sample_each(location, times, rngs, keys);
        }
        let all = times.iter().zip(rng_streams).zip(rngs).zip(kinds).zip(keys);
        for ((((&at, &mut rng_stream), rng), &mut kind), &mut key) in all {
            if kind == OpKind::Read && wants_reads {
                self.block.push(Arrival {
                    at,
                    rng_stream,
                    key,
                    sub: draw_sub_cache(namespace, rng),
                    kind,
                });
            } else if selection.wants(kind) {
                self.block.push(draw(
                    mix,
                    only_key,
                    (namespace, choice),
                    (location, at),
                    rng_stream,
                ));
            }
        }
    }

    /// Whether the next operation may begin at the same instant as the last one of the block.
    fn continues_instant(&self) -> bool {
        self.block
            .last()
            .is_some_and(|last| last.at == self.current.arrivals.next_time())
    }

    /// Draws the times and random streams of the operations in the next steps of the arrival
    /// process. Returns false at its end.
    fn draw_times(
        &mut self,
        steps: usize,
        Batch {
            times, rng_streams, ..
        }: &mut Batch,
    ) -> bool {
        while self.current.arrivals.next_time() >= self.current.until {
            let Some(next) = self.after_zero.take() else {
                return false;
            };
            self.current = *next;
        }
        let ArrivalTimes {
            rng_stream,
            arrivals,
            sequence,
            until,
        } = &mut self.current;
        arrivals.take_until(steps, *until, times);
        let first = *sequence;
        *sequence += times.len() as u64;
        rng_streams.clear();
        rng_streams.extend((first..*sequence).map(|number| rng_stream.substream(number)));
        true
    }
}

/// The arrival streams with operations of the wanted kinds at the locations that are `inside`.
/// `replay` replays the trace of a population, if it has one.
pub(crate) fn arrival_streams(
    trial: &Trial,
    inside: impl Fn(LocationIx) -> bool,
    selection: Selection,
    replay: impl Fn(PopulationIx) -> Option<Replay>,
) -> Vec<ArrivalStream> {
    let mut arrival_streams = Vec::new();
    for (index, clients) in trial.case.populations.iter().enumerate() {
        let population = PopulationIx::from_position(index);
        if let Some(first) = clients
            .streams
            .iter()
            .position(|stream| inside(stream.location))
        {
            let replay = replay(population);
            arrival_streams.extend(
                replay.map(|replay| ArrivalStream::replayed(trial, population, first, replay)),
            );
        }
        let has_wanted = |mix: &Mix| {
            OpKind::ALL
                .into_iter()
                .any(|kind| selection.wants(kind) && mix.share(kind) > 0.0)
        };
        for (at, stream) in clients.streams.iter().enumerate() {
            let arrives = !matches!(stream.process, ArrivalProcess::Replayed(_));
            if arrives && inside(stream.location) && has_wanted(&stream.mix) {
                arrival_streams.push(ArrivalStream::new(trial, population, at));
            }
        }
    }
    arrival_streams
}

/// Draws an operation that begins at this location and time: its kind, its key unless `key` is
/// given, and its sub-cache.
pub(crate) fn draw(
    mix: &Mix,
    key: Option<KeyId>,
    (namespace, keys): (&Namespace, &ClientKeys),
    (location, at): (LocationIx, Time),
    rng_stream: RngStream,
) -> Arrival {
    let mut rng = Purpose::What.of(rng_stream).rng();
    let kind = mix.sample(&mut rng);
    let key = key.unwrap_or_else(|| keys.of(kind).sample(location, at, &mut rng));
    Arrival {
        at,
        rng_stream,
        key,
        sub: draw_sub_cache(namespace, &mut rng),
        kind,
    }
}

/// An operation that begins soon, with its population and location.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NextArrival {
    pub(crate) arrival: Arrival,
    pub(crate) population: PopulationIx,
    pub(crate) location: LocationIx,
}

const _: () = assert!(size_of::<NextArrival>() <= 32);

/// The order of an arrival stream in the heap: by time and priority of its next operation, then by
/// its index. All three are packed into one number, which is compared without a branch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Head(u128);

impl Head {
    fn new(next: &Arrival, index: usize) -> Head {
        Head(u128::from(next.at.ordinal()) << 64 | u128::from(next.turn().0) << 32 | index as u128)
    }

    fn index(self) -> usize {
        self.0 as u32 as usize
    }
}

/// Merges the arrival streams in order of time. The heap contains one entry for each stream.
pub(crate) struct ArrivalQueue {
    arrival_streams: Vec<ArrivalStream>,
    heap: BinaryHeap<Reverse<Head>>,
    selection: Selection,
    /// Number of operations that each stream draws at a time.
    block_len: usize,
    batch: Batch,
    /// The next operations in order. The first `removed` of them have been removed from the queue.
    merged: Vec<NextArrival>,
    removed: usize,
    /// The TTLs that trace rows set for merged operations, by the random stream of the operation.
    ttls: FxHashMap<u64, RowTtls>,
}

impl ArrivalQueue {
    /// Creates a queue of the selected operations at all locations.
    pub(crate) fn of(trial: &Trial, selection: Selection) -> ArrivalQueue {
        let all = arrival_streams(
            trial,
            |_| true,
            selection,
            |population| Replay::of(trial, population),
        );
        ArrivalQueue::new(trial, all, selection)
    }

    /// Creates a queue of the selected operations of the arrival streams.
    pub(crate) fn new(
        trial: &Trial,
        arrival_streams: Vec<ArrivalStream>,
        selection: Selection,
    ) -> ArrivalQueue {
        let block_len =
            (DRAWN_AHEAD / arrival_streams.len().max(1)).clamp(*BLOCK.start(), *BLOCK.end());
        let (heap, batch, merged, ttls) = Default::default();
        let mut queue = ArrivalQueue {
            arrival_streams,
            heap,
            selection,
            block_len,
            batch,
            merged,
            removed: 0,
            ttls,
        };
        for index in 0..queue.arrival_streams.len() {
            queue.arrival_streams[index].draw(trial, (block_len, selection), &mut queue.batch);
            if let Some(first) = queue.arrival_streams[index].block.first() {
                queue.heap.push(Reverse(Head::new(first, index)));
            }
        }
        queue.merge(trial);
        queue
    }

    /// The time and priority of the next operation.
    #[inline]
    pub(crate) fn next(&self) -> Option<(Time, Priority)> {
        self.merged
            .get(self.removed)
            .map(|next| (next.arrival.at, next.arrival.turn()))
    }

    /// The next operations, if none of them has been removed since they were merged.
    #[inline]
    pub(crate) fn just_merged(&self) -> &[NextArrival] {
        if self.removed == 0 { &self.merged } else { &[] }
    }

    /// Removes the next operation, which must exist.
    #[inline]
    pub(crate) fn pop(&mut self, trial: &Trial) -> NextArrival {
        let first = self.merged[self.removed];
        self.removed += 1;
        if self.removed == self.merged.len() {
            self.merge(trial);
        }
        first
    }

    /// Removes and returns the TTLs that a trace row sets for an operation, if any.
    #[inline]
    pub(crate) fn take_ttls(&mut self, rng_stream: RngStream) -> Option<RowTtls> {
        if self.ttls.is_empty() {
            None
        } else {
            self.ttls.remove(&rng_stream.bits())
        }
    }

    fn merge(&mut self, trial: &Trial) {
        self.merged.clear();
        self.removed = 0;
        while self.merged.len() < MERGED_AT_ONCE
            && let Some(mut top) = self.heap.peek_mut()
        {
            let index = top.0.index();
            let stream = &mut self.arrival_streams[index];
            let (arrival, population) = (stream.block[stream.next], stream.population);
            let fields = stream.trace_fields.get(stream.next);
            let location = fields.map_or(stream.location, |fields| fields.location);
            self.merged.push(NextArrival {
                arrival,
                population,
                location,
            });
            if let Some(ttls) = fields
                .map(|fields| fields.ttls)
                .filter(|&ttls| ttls != RowTtls::default())
            {
                self.ttls.insert(arrival.rng_stream.bits(), ttls);
            }
            stream.next += 1;
            if stream.next == stream.block.len() {
                stream.draw(trial, (self.block_len, self.selection), &mut self.batch);
            }
            match stream.block.get(stream.next) {
                Some(next) => top.0 = Head::new(next, index),
                None => {
                    PeekMut::pop(top);
                }
            }
        }
    }
}
