//! The arrivals of all populations at all locations, in order of time.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::ops::Range;

use edgelag_base::{ClientGroupIx, KeyId, LocationIx, Rng, RngStream, Time};
use edgelag_model::case::{Namespace, TrafficStream};
use edgelag_model::workload::{ArrivalGenerator, ArrivalProcess, Mix, OpKind};

use crate::client::replay::{Replay, TraceFields};
use crate::client::schedule::Schedule;
use crate::client::selection::OpFilter;
use crate::event_queue::Priority;
use crate::requests::RowTtls;
use crate::trial::arrival::{Arrival, NextArrival, draw_sub_cache};
use crate::trial::key_choice::ClientKeys;
use crate::trial::sample::DrawnSample;
use crate::trial::streams::StreamLabel;
use crate::trial::writers::may_predraw_arrival;
use crate::trial::{CANCEL_CHECK_INTERVAL, OpScope, Trial};

/// Approximate number of operations that are drawn ahead, over all streams. They are still in the
/// processor's cache when they begin.
const LOOKAHEAD_OPS: usize = 4096;
/// Minimum number of operations that one stream draws at a time.
const MIN_BLOCK_LEN: usize = 8;
/// Maximum number of operations that one stream draws at a time.
const MAX_BLOCK_LEN: usize = 64;
/// Number of operations that are merged at a time.
const MERGE_BATCH_LEN: usize = 64;

/// The label of the random stream for arrival times. Operations have their sequence number, from 0,
/// as label.
const ARRIVAL_TIMES_LABEL: u64 = u64::MAX;

/// Merges the arrival streams in order of time.
pub(crate) struct ArrivalQueue {
    streams: Vec<ArrivalStream>,
    /// One entry for each stream that has operations left.
    heap: BinaryHeap<Reverse<HeapKey>>,
    filter: OpFilter,
    /// Number of operations that each stream draws at a time.
    block_len: usize,
    batch: Batch,
    /// The next operations in order. The first `removed` of them have been removed from the queue.
    merged: Vec<NextArrival>,
    cursor: usize,
    /// The TTLs that trace rows set for `merged`. The list ends with the last row that sets any.
    merged_ttls: Vec<Option<RowTtls>>,
}

impl ArrivalQueue {
    /// Creates a queue of the selected operations at all locations.
    pub(crate) fn from_filter(trial: &Trial, filter: OpFilter) -> ArrivalQueue {
        let streams = arrival_streams(
            trial,
            |_| true,
            filter,
            |client_group| Replay::from_client_group(trial, client_group),
        );
        ArrivalQueue::new(trial, streams, filter)
    }

    /// Creates a queue of the selected operations of some streams.
    pub(crate) fn new(
        trial: &Trial,
        mut streams: Vec<ArrivalStream>,
        filter: OpFilter,
    ) -> ArrivalQueue {
        let block_len = (LOOKAHEAD_OPS / streams.len().max(1)).clamp(MIN_BLOCK_LEN, MAX_BLOCK_LEN);

        let mut batch = Batch::default();
        let mut heap = BinaryHeap::new();
        for (index, stream) in streams.iter_mut().enumerate() {
            stream.refill(trial, block_len, filter, &mut batch);
            if let Some(first) = stream.block.first() {
                heap.push(Reverse(HeapKey::new(first, index)));
            }
        }

        let mut queue = ArrivalQueue {
            streams,
            heap,
            filter,
            block_len,
            batch,
            merged: Vec::new(),
            cursor: 0,
            merged_ttls: Vec::new(),
        };
        queue.merge(trial);
        queue
    }

    /// The time and priority of the next operation.
    #[inline]
    pub(crate) fn peek(&self) -> Option<(Time, Priority)> {
        let arrival = &self.merged.get(self.cursor)?.arrival;
        Some((arrival.at, arrival.priority()))
    }

    /// The TTLs that a trace row sets for the next operation, if any.
    #[inline]
    pub(super) fn peek_ttls(&self) -> Option<RowTtls> {
        *self.merged_ttls.get(self.cursor)?
    }

    /// The next operations, if none of them has been removed since they were merged.
    #[inline]
    pub(crate) fn just_merged(&self) -> &[NextArrival] {
        if self.cursor == 0 { &self.merged } else { &[] }
    }

    /// Removes the next operation, which must exist.
    #[inline]
    pub(crate) fn pop(&mut self, trial: &Trial) -> NextArrival {
        let first = self.merged[self.cursor];
        self.cursor += 1;
        if self.cursor == self.merged.len() {
            self.merge(trial);
        }
        first
    }

    /// Replaces `merged` with the next operations of all streams.
    fn merge(&mut self, trial: &Trial) {
        self.merged.clear();
        self.merged_ttls.clear();
        self.cursor = 0;

        while self.merged.len() < MERGE_BATCH_LEN
            && let Some(mut top) = self.heap.peek_mut()
        {
            let index = top.0.index();
            let stream = &mut self.streams[index];

            let mut location = stream.location;
            if let Some(fields) = stream.trace_fields.get(stream.next) {
                location = fields.location;
                if fields.ttls != RowTtls::default() {
                    self.merged_ttls.resize(self.merged.len(), None);
                    self.merged_ttls.push(Some(fields.ttls));
                }
            }
            self.merged.push(NextArrival {
                arrival: stream.block[stream.next],
                client_group: stream.client_group,
                location,
            });

            stream.next += 1;
            if stream.next == stream.block.len() {
                stream.refill(trial, self.block_len, self.filter, &mut self.batch);
            }
            if let Some(next) = stream.block.get(stream.next) {
                top.0 = HeapKey::new(next, index);
            } else {
                PeekMut::pop(top);
            }
        }
    }
}

/// The order of an arrival stream in the heap: by time and priority of its next operation, then by
/// its index. All three are packed into one number, which is compared without a branch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct HeapKey(u128);

impl HeapKey {
    fn new(next: &Arrival, index: usize) -> HeapKey {
        let time = u128::from(next.at.ordinal());
        let priority = u128::from(next.priority().0);
        HeapKey(time << 64 | priority << 32 | index as u128)
    }

    fn index(self) -> usize {
        self.0 as u32 as usize
    }
}

/// The arrival streams with operations of the wanted kinds at the locations that are `inside`.
/// `replay` replays the trace of a population, if it has one.
pub(crate) fn arrival_streams(
    trial: &Trial,
    includes_location: impl Fn(LocationIx) -> bool,
    filter: OpFilter,
    replay_for: impl Fn(ClientGroupIx) -> Option<Replay>,
) -> Vec<ArrivalStream> {
    let mut streams = Vec::new();
    for (position, clients) in trial.case.client_groups.iter().enumerate() {
        if clients.is_triggered() {
            continue;
        }
        let client_group = ClientGroupIx::from_position(position);

        // One stream replays the trace for all locations, because each row names its own.
        if let Some(first) = clients
            .streams
            .iter()
            .position(|stream| includes_location(stream.location))
            && let Some(replay) = replay_for(client_group)
        {
            streams.push(ArrivalStream {
                replay: Some(Box::new(replay)),
                ..ArrivalStream::new(trial, client_group, first)
            });
        }

        for (index, stream) in clients.streams.iter().enumerate() {
            let is_synthetic = !stream.process.is_replayed();
            if is_synthetic && includes_location(stream.location) && filter.allows_any(&stream.mix)
            {
                let rng_stream = arrival_rng_stream(trial, client_group, stream);
                let schedule = Schedule::new(trial, clients.namespace, stream, rng_stream, filter);
                streams.push(ArrivalStream {
                    schedule: schedule.map(Box::new),
                    ..ArrivalStream::new(trial, client_group, index)
                });
            }
        }
    }
    streams
}

/// The arrivals of a population, a flash crowd or a peak at one location, or those of a trace at
/// all its locations. Operations are drawn in blocks, so that the data needed for drawing stays in
/// the processor's cache.
pub(crate) struct ArrivalStream {
    pub(crate) client_group: ClientGroupIx,
    pub(crate) location: LocationIx,
    /// Index in the population's list of streams.
    stream_index: u32,
    /// The arrival times of the current period: before or after time zero, or between two gaps of a
    /// sample.
    current_period: ArrivalTimes,
    /// Those of the later periods, the last one first.
    remaining_periods: Vec<ArrivalTimes>,
    /// If only operations on the keys of a sample are drawn: their mix.
    sampled_mix: Option<Mix>,
    /// The operations that were drawn last.
    block: Vec<Arrival>,
    /// Index of the next operation in the block.
    next: usize,
    /// Number of steps of the arrival process so far, for checks whether the trial was canceled.
    steps: u64,
    schedule: Option<Box<Schedule>>,
    /// The trace that is replayed, if any.
    replay: Option<Box<Replay>>,
    /// The additional fields of each operation in the block, if they are from a trace.
    trace_fields: Vec<TraceFields>,
}

impl ArrivalStream {
    fn new(trial: &Trial, client_group: ClientGroupIx, index: usize) -> ArrivalStream {
        let case = trial.case;
        let clients = &case.client_groups[client_group];
        let stream = &clients.streams[index];

        let rng_stream = arrival_rng_stream(trial, client_group, stream);
        let active = case.traffic_times(clients.namespace);

        let mut periods = Vec::new();
        let mut sampled_mix = None;
        if let Some(sample) = &trial.sample {
            let SampledTraffic { process, mix } =
                SampledTraffic::from_stream(trial, client_group, stream);
            sampled_mix = mix;

            let sampled_times = active.start.max(sample.plan.unsampled_until)..active.end;
            if active.start < sampled_times.start {
                periods.push(ArrivalTimes::new(
                    &stream.process,
                    rng_stream,
                    active.start..sampled_times.start,
                ));
            }
            for (number, traffic) in (0..).zip(&sample.traffic) {
                let rng_stream = rng_stream.named("sample").substream(number);
                let times = traffic.within(&sampled_times);
                periods.push(ArrivalTimes::new(&process, rng_stream, times));
            }
        } else {
            let process = &stream.process;
            if active.start < Time::ZERO {
                let prelude_stream = rng_stream.named("before");

                // Periodic arrivals must keep their phase across time zero.
                let timing_stream = if process.period().is_some() {
                    rng_stream
                } else {
                    prelude_stream
                };
                periods.push(ArrivalTimes {
                    rng_stream: prelude_stream,
                    ..ArrivalTimes::new(process, timing_stream, active.start..Time::ZERO)
                });
            }
            let times = Time::ZERO..active.end;
            periods.push(ArrivalTimes::new(process, rng_stream, times));
        }
        periods.reverse();

        ArrivalStream {
            client_group,
            location: stream.location,
            stream_index: index as u32,
            current_period: periods.pop().expect("each trial has traffic"),
            remaining_periods: periods,
            sampled_mix,
            block: Vec::new(),
            next: 0,
            steps: 0,
            schedule: None,
            replay: None,
            trace_fields: Vec::new(),
        }
    }

    /// About `count` further reads; none at the end.
    pub(crate) fn next_reads(
        &mut self,
        trial: &Trial,
        count: usize,
        batch: &mut Batch,
    ) -> &[Arrival] {
        self.refill(trial, count, OpFilter::Scope(OpScope::Reads), batch);
        &self.block
    }

    /// The arrival process and the mix of operations, as the scenario defines them.
    pub(crate) fn stream<'c>(&self, trial: &'c Trial) -> &'c TrafficStream {
        &trial.case.client_groups[self.client_group].streams[self.stream_index as usize]
    }

    /// Replaces the block with about `count` selected operations; with none at the end, or if the
    /// trial was canceled.
    fn refill(&mut self, trial: &Trial, count: usize, filter: OpFilter, batch: &mut Batch) {
        self.block.clear();
        self.next = 0;
        if let Some(schedule) = &mut self.schedule {
            self.block
                .extend(std::iter::from_fn(|| schedule.next(trial)).take(count));
            return;
        }
        if let Some(replay) = &mut self.replay {
            self.trace_fields.clear();
            replay.read(
                trial,
                count,
                filter,
                &mut self.block,
                &mut self.trace_fields,
            );
            return;
        }

        let namespace = trial.case.client_groups[self.client_group].namespace;
        while self.block.len() < count.div_ceil(2) || self.next_arrival_may_tie() {
            if !self.draw_times(count, batch) {
                break;
            }
            if self.current_period.until <= trial.unsampled_until() {
                self.draw_operations(trial, filter, batch);
            } else if let Some(mix) = self.sampled_mix {
                self.draw_sampled_operations(trial, &mix, batch);
            } else {
                self.draw_operations(trial, filter, batch);
                if let Some(sample) = &trial.sample {
                    self.retain_sampled(trial, sample);
                }
            }
            if filter.depends_on_key() {
                self.block
                    .retain(|arrival| filter.includes(namespace, arrival.kind, arrival.key));
            }

            self.steps += count as u64;
            let is_check_due = self.steps % CANCEL_CHECK_INTERVAL < count as u64;
            if is_check_due && trial.is_canceled() {
                self.block.clear();
                return;
            }
        }

        // Operations of one instant begin by priority, as those of different streams do.
        if self.block.windows(2).any(|pair| pair[0].at == pair[1].at) {
            self.block
                .sort_by_key(|arrival| (arrival.at, arrival.priority()));
        }
    }

    /// Drops the operations on other keys from the block, and the writes that were drawn in
    /// advance.
    fn retain_sampled(&mut self, trial: &Trial, sample: &DrawnSample) {
        let clients = &trial.case.client_groups[self.client_group];
        self.block.retain(|&Arrival { key, kind, .. }| {
            let is_pregenerated = may_predraw_arrival(trial.case, clients, kind)
                && sample.replaces_periodic_writes(clients.namespace, key);
            trial.key_weight(clients.namespace, key) > 0 && !is_pregenerated
        });
    }

    /// Whether the next operation may begin at the same instant as the last one of the block.
    fn next_arrival_may_tie(&self) -> bool {
        self.block
            .last()
            .is_some_and(|last| last.at == self.current_period.generator.next_time())
    }

    /// Fills a batch with the times and random streams of the operations in the next steps of the
    /// arrival process. Returns false at its end.
    fn draw_times(&mut self, steps: usize, batch: &mut Batch) -> bool {
        while self.current_period.is_over() {
            let Some(next_period) = self.remaining_periods.pop() else {
                return false;
            };
            self.current_period = next_period;
        }
        self.current_period.draw(steps, batch);
        true
    }

    /// Draws operations on the keys of the sample for the times of a batch, and adds them to the
    /// block.
    fn draw_sampled_operations(&mut self, trial: &Trial, mix: &Mix, batch: &Batch) {
        let clients = &trial.case.client_groups[self.client_group];
        let namespace = &trial.case.namespaces[clients.namespace];
        let may_be_replaced = self.stream(trial).is_regular() && !clients.has_shifting_keys();
        let is_pregenerated = |kind, key, at| {
            let mut sample = trial.sample.iter();
            may_be_replaced
                && sample.any(|sample| sample.replaces_arrival(trial.case, clients, kind, key, at))
        };
        let keys = &trial.sampled_keys[self.client_group];

        for (&at, &rng_stream) in batch.times.iter().zip(&batch.rng_streams) {
            let mut rng = StreamLabel::OpParams.stream(rng_stream).rng();
            let kind = mix.sample(&mut rng);
            let key = keys.for_kind(kind).draw(self.location, &mut rng);
            let key = key.expect("the mix has only kinds with keys");
            if is_pregenerated(kind, key, at) {
                continue;
            }

            self.block.push(Arrival {
                at,
                rng_stream,
                key,
                sub_cache: draw_sub_cache(namespace, &mut rng),
                kind,
            });
        }
    }

    /// Draws what happens at the times of a batch, and adds the wanted kinds to the block.
    fn draw_operations(&mut self, trial: &Trial, filter: OpFilter, batch: &mut Batch) {
        let stream = self.stream(trial);
        let sampler = OperationSampler {
            mix: &stream.mix,
            fixed_key: stream.key(),
            ..OperationSampler::new(trial, self.client_group, self.location)
        };
        let wants_reads = filter.allows_kind(OpKind::Read);

        // Most operations are reads, so all keys are drawn as those of reads. The other operations
        // are drawn again, one by one.
        sampler.draw_kinds(batch);
        batch.keys.clear();
        batch
            .keys
            .resize(batch.times.len(), sampler.fixed_key.unwrap_or(KeyId(0)));
        if wants_reads && sampler.fixed_key.is_none() {
            let keys = sampler.keys.for_kind(OpKind::Read);
            keys.sample_each(
                self.location,
                &batch.times,
                &mut batch.rngs,
                &mut batch.keys,
            );
        }

        let starts = batch.times.iter().zip(&batch.rng_streams);
        let contents = batch.kinds.iter().zip(&batch.keys);
        for (((&at, &rng_stream), (&kind, &key)), rng) in starts.zip(contents).zip(&mut batch.rngs)
        {
            if kind == OpKind::Read && wants_reads {
                self.block.push(Arrival {
                    at,
                    rng_stream,
                    key,
                    sub_cache: draw_sub_cache(sampler.namespace, rng),
                    kind,
                });
            } else if filter.allows_kind(kind) {
                self.block.push(sampler.draw(at, rng_stream));
            }
        }
    }
}

/// The random stream of the operations of one stream of a population.
pub(super) fn arrival_rng_stream(
    trial: &Trial,
    client_group: ClientGroupIx,
    stream: &TrafficStream,
) -> RngStream {
    let base = trial.streams.clients(client_group.index(), stream.location);
    match (&stream.crowd, &stream.peak) {
        (Some(crowd), _) => base.named("flash").named(&crowd.name),
        (None, Some(peak)) => base.named("peak").named(peak),
        (None, None) => base,
    }
}

/// The arrivals of a stream that a sample draws, without the reads of hot keys.
struct SampledTraffic {
    process: ArrivalProcess,
    /// `None` if operations are drawn as usual, and dropped unless their key is in the sample.
    mix: Option<Mix>,
}

impl SampledTraffic {
    fn from_stream(
        trial: &Trial,
        client_group: ClientGroupIx,
        stream: &TrafficStream,
    ) -> SampledTraffic {
        let scaled_by = |fraction, mix| SampledTraffic {
            process: stream.process.scaled_by(fraction),
            mix,
        };
        if !stream.process.is_poisson() {
            return scaled_by(1.0, None);
        }
        if stream.key().is_some() {
            // A flash crowd reads one key. If that is thinned, `HotReads` has all its reads.
            let clients = &trial.case.client_groups[client_group];
            let is_thinned = trial.case.may_thin_reads(clients);
            return scaled_by(if is_thinned { 0.0 } else { 1.0 }, None);
        }

        let keys = &trial.sampled_keys[client_group];
        let sampled_fraction = |kind| keys.for_kind(kind).fraction_at(stream.location);
        let fraction = OpKind::ALL
            .into_iter()
            .map(|kind| stream.mix.fraction(kind) * sampled_fraction(kind))
            .sum();
        scaled_by(fraction, stream.mix.reweighted(sampled_fraction))
    }
}

/// The arrival times of one period. The period before time zero has its own random numbers, so its
/// length does not change what happens after zero.
struct ArrivalTimes {
    rng_stream: RngStream,
    generator: ArrivalGenerator,
    /// The end of the period.
    until: Time,
    /// Number of operations so far. It selects the random stream of the next operation.
    sequence: u64,
}

impl ArrivalTimes {
    fn new(process: &ArrivalProcess, rng_stream: RngStream, times: Range<Time>) -> ArrivalTimes {
        let times_stream = rng_stream.substream(ARRIVAL_TIMES_LABEL);
        ArrivalTimes {
            rng_stream,
            generator: ArrivalGenerator::new(process, times_stream, times.start, times.end),
            until: times.end,
            sequence: 0,
        }
    }

    fn is_over(&self) -> bool {
        self.generator.next_time() >= self.until
    }

    /// Replaces the times and random streams of a batch with those of the next steps.
    fn draw(&mut self, steps: usize, batch: &mut Batch) {
        self.generator
            .take_until(steps, self.until, &mut batch.times);

        let numbers = self.sequence..self.sequence + batch.times.len() as u64;
        self.sequence = numbers.end;
        let parent = self.rng_stream;
        batch.rng_streams.clear();
        batch
            .rng_streams
            .extend(numbers.map(|number| parent.substream(number)));
    }
}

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

/// Draws what the operations of a population at one location do.
pub(super) struct OperationSampler<'a> {
    namespace: &'a Namespace,
    location: LocationIx,
    mix: &'a Mix,
    keys: &'a ClientKeys<'a>,
    /// The key of all operations, as in a flash crowd; `None` if each draws its own.
    fixed_key: Option<KeyId>,
}

impl<'a> OperationSampler<'a> {
    /// Creates a sampler with the regular mix and keys of a population.
    pub(super) fn new(
        trial: &'a Trial,
        client_group: ClientGroupIx,
        location: LocationIx,
    ) -> OperationSampler<'a> {
        let clients = &trial.case.client_groups[client_group];
        OperationSampler {
            namespace: &trial.case.namespaces[clients.namespace],
            location,
            mix: &clients.mix,
            keys: &trial.keys[client_group],
            fixed_key: None,
        }
    }

    /// Draws the kind, the key and the sub-cache of an operation that begins at `at`.
    pub(super) fn draw(&self, at: Time, rng_stream: RngStream) -> Arrival {
        let mut rng = StreamLabel::OpParams.stream(rng_stream).rng();
        let kind = self.mix.sample(&mut rng);
        let key = match self.fixed_key {
            Some(key) => key,
            None => self.keys.for_kind(kind).sample(self.location, at, &mut rng),
        };

        Arrival {
            at,
            rng_stream,
            key,
            sub_cache: draw_sub_cache(self.namespace, &mut rng),
            kind,
        }
    }

    /// The first step of [`OperationSampler::draw`], for all operations of a batch.
    fn draw_kinds(&self, batch: &mut Batch) {
        let rngs = batch
            .rng_streams
            .iter()
            .map(|&stream| StreamLabel::OpParams.stream(stream).rng());
        batch.rngs.clear();
        batch.rngs.extend(rngs);

        let kinds = batch.rngs.iter_mut().map(|rng| self.mix.sample(rng));
        batch.kinds.clear();
        batch.kinds.extend(kinds);
    }
}
