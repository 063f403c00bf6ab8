//! Generates open-loop arrivals in time order across all client groups and locations.
//!
//! Each stream generates operations in blocks, and `ArrivalQueue` does a k-way merge over the
//! streams.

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
use crate::request::RowTtls;
use crate::trial::arrival::{Arrival, NextArrival, draw_sub_cache};
use crate::trial::key_choice::ClientKeys;
use crate::trial::sample::DrawnSample;
use crate::trial::streams::StreamLabel;
use crate::trial::{CANCEL_CHECK_INTERVAL, OpScope, Trial};

/// Approximate number of operations to buffer across all streams. Kept small so that each operation
/// is still in the CPU cache when it starts.
const LOOKAHEAD_OPS: usize = 4096;
/// Lower bound on a stream's target block size, in operations.
const MIN_BLOCK_LEN: usize = 8;
/// Upper bound on a stream's target block size, in operations.
const MAX_BLOCK_LEN: usize = 64;
/// Maximum number of operations per merge pass.
const MERGE_BATCH_LEN: usize = 64;

/// The RNG substream label for arrival times. Operations use their zero-based sequence numbers as
/// labels, so `u64::MAX` avoids a collision.
const ARRIVAL_TIMES_LABEL: u64 = u64::MAX;

/// A time-ordered k-way merge of arrival streams.
pub(crate) struct ArrivalQueue {
    streams: Vec<ArrivalStream>,
    /// A min-heap with one entry per unexhausted stream.
    heap: BinaryHeap<Reverse<HeapKey>>,
    filter: OpFilter,
    /// Target number of operations per stream refill.
    block_len: usize,
    batch: Batch,
    /// Merged operations in arrival order. Entries before `cursor` have already been popped.
    merged: Vec<NextArrival>,
    cursor: usize,
    /// TTL overrides from trace rows, parallel to `merged` but without trailing `None`s.
    merged_ttls: Vec<Option<RowTtls>>,
}

impl ArrivalQueue {
    /// Creates a queue of the operations matching `filter`, across all locations.
    pub(crate) fn from_filter(trial: &Trial, filter: OpFilter) -> ArrivalQueue {
        let streams = arrival_streams(
            trial,
            |_| true,
            filter,
            |client_group| Replay::from_client_group(trial, client_group),
        );
        ArrivalQueue::new(trial, streams, filter)
    }

    /// Creates a queue of the operations in `streams` that match `filter`.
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

    /// Returns the next operation's time and priority without removing it.
    #[inline]
    pub(crate) fn peek(&self) -> Option<(Time, Priority)> {
        let arrival = &self.merged.get(self.cursor)?.arrival;
        Some((arrival.at, arrival.priority()))
    }

    /// Returns the TTL overrides from the next operation's trace row, if any.
    #[inline]
    pub(super) fn peek_ttls(&self) -> Option<RowTtls> {
        *self.merged_ttls.get(self.cursor)?
    }

    /// Returns the latest merged batch so the caller can prefetch its data. Empty after the batch's
    /// first pop.
    #[inline]
    pub(crate) fn just_merged(&self) -> &[NextArrival] {
        if self.cursor == 0 { &self.merged } else { &[] }
    }

    /// Removes and returns the next operation. Panics if the queue is empty.
    #[inline]
    pub(crate) fn pop(&mut self, trial: &Trial) -> NextArrival {
        let first = self.merged[self.cursor];
        self.cursor += 1;
        if self.cursor == self.merged.len() {
            self.merge(trial);
        }
        first
    }

    /// Refills `merged` with the earliest remaining operations across all streams.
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

/// A stream's sort key: its next operation's time and priority, with the stream index as a
/// tiebreaker. Packing them into one integer makes comparisons branchless.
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

/// Builds the arrival streams that can produce operations matching `filter` at locations accepted
/// by `includes_location`. `replay_for` returns a client group's trace replay, if it has one.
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

        // Each trace row carries its own location, so one stream covers the whole trace.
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

/// A single source of arrivals: a client group, flash crowd, or peak at one location, or a trace
/// across all its locations.
///
/// Operations are generated in blocks to keep the generator's data hot in the CPU cache.
pub(crate) struct ArrivalStream {
    pub(crate) client_group: ClientGroupIx,
    pub(crate) location: LocationIx,
    /// Index into the client group's `streams`.
    stream_index: u32,
    /// Arrival times for the current period. A new period starts at time zero or, under sampling,
    /// at each sampled time window.
    current_period: ArrivalTimes,
    /// A stack of the remaining periods, with the next one on top.
    remaining_periods: Vec<ArrivalTimes>,
    /// The operation mix over the sampled keys, if this stream generates operations for those keys
    /// only.
    sampled_mix: Option<Mix>,
    /// The most recently generated operations.
    block: Vec<Arrival>,
    /// Index of the next unconsumed operation in `block`.
    next: usize,
    /// Approximate number of arrival generator steps so far, used to pace cancellation checks.
    steps: u64,
    schedule: Option<Box<Schedule>>,
    /// Set if this stream replays a trace.
    replay: Option<Box<Replay>>,
    /// Trace-only fields, parallel to `block`. Empty unless the stream replays a trace.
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

                // Reuse the main RNG stream for periodic arrivals so that they stay in phase across
                // time zero.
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

    /// Generates roughly `count` more reads. Returns an empty slice once the stream is exhausted.
    pub(crate) fn next_reads(
        &mut self,
        trial: &Trial,
        count: usize,
        batch: &mut Batch,
    ) -> &[Arrival] {
        self.refill(trial, count, OpFilter::Scope(OpScope::Reads), batch);
        &self.block
    }

    /// Returns this stream's scenario definition, including its arrival process and operation mix.
    pub(crate) fn stream<'c>(&self, trial: &'c Trial) -> &'c TrafficStream {
        &trial.case.client_groups[self.client_group].streams[self.stream_index as usize]
    }

    /// Refills `block` with roughly `count` operations matching `filter`. Leaves it empty if the
    /// stream is exhausted or the trial is canceled.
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

        // Break timestamp ties by priority, just as the merge does across streams.
        if self.block.windows(2).any(|pair| pair[0].at == pair[1].at) {
            self.block
                .sort_by_key(|arrival| (arrival.at, arrival.priority()));
        }
    }

    /// Removes operations on unsampled keys from `block`, along with any writes that sampling
    /// replaces with pregenerated ones.
    fn retain_sampled(&mut self, trial: &Trial, sample: &DrawnSample) {
        let clients = &trial.case.client_groups[self.client_group];
        self.block.retain(|arrival| {
            trial.key_weight(clients.namespace, arrival.key) > 0
                && !sample.replaces_periodic_arrival(trial.case, clients, arrival)
        });
    }

    /// Returns true if the next arrival may have the same timestamp as the last one in `block`.
    fn next_arrival_may_tie(&self) -> bool {
        self.block
            .last()
            .is_some_and(|last| last.at == self.current_period.generator.next_time())
    }

    /// Advances the arrival process by up to `steps` steps, filling `batch` with arrival times and
    /// RNG streams. Returns false if the process is exhausted.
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

    /// Appends an operation on a sampled key to `block` for each arrival in `batch`. Skips arrivals
    /// that a pregenerated write replaces.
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

    /// Draws an operation for each arrival time in `batch` and appends it to `block` if its kind
    /// matches `filter`.
    fn draw_operations(&mut self, trial: &Trial, filter: OpFilter, batch: &mut Batch) {
        let stream = self.stream(trial);
        let sampler = OperationSampler {
            mix: &stream.mix,
            fixed_key: stream.key(),
            ..OperationSampler::new(trial, self.client_group, self.location)
        };
        let wants_reads = filter.allows_kind(OpKind::Read);

        // Reads dominate, so draw all keys in bulk from the read distribution, then redraw the
        // other operations individually.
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

/// Derives the parent RNG stream for the operations in one traffic stream.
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

/// The portion of a traffic stream that is generated under sampling, excluding hot-key reads.
struct SampledTraffic {
    process: ArrivalProcess,
    /// The operation mix over the sampled keys. `None` means rejection sampling: draw operations as
    /// usual and discard those on unsampled keys.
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
            // A flash crowd reads a single key. If that key's reads are thinned, `HotReads`
            // generates all of them.
            let plan = trial.case.plan.sample.as_ref();
            let is_thinned = plan.is_some_and(|plan| plan.may_thin_reads[client_group]);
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

/// Generates arrival times for one period. The period before time zero uses a separate RNG stream,
/// so its length doesn't affect later arrivals.
struct ArrivalTimes {
    rng_stream: RngStream,
    generator: ArrivalGenerator,
    /// The period's end time (exclusive).
    until: Time,
    /// The next operation's sequence number, which selects its RNG substream.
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

    /// Advances by up to `steps` steps, overwriting the arrival times and RNG streams in `batch`.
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

/// Scratch space for generating operations in bulk. The struct-of-arrays layout allows tight loops
/// that the CPU can pipeline.
#[derive(Default)]
pub(crate) struct Batch {
    times: Vec<Time>,
    rng_streams: Vec<RngStream>,
    /// One RNG per operation, used to draw its kind, key, and sub-cache.
    rngs: Vec<Rng>,
    kinds: Vec<OpKind>,
    keys: Vec<KeyId>,
}

/// Generates random operations for one client group at one location.
pub(super) struct OperationSampler<'a> {
    namespace: &'a Namespace,
    location: LocationIx,
    mix: &'a Mix,
    keys: &'a ClientKeys<'a>,
    /// The key that every operation targets, as in a flash crowd. `None` if keys are drawn per
    /// operation.
    fixed_key: Option<KeyId>,
}

impl<'a> OperationSampler<'a> {
    /// Creates a sampler with the client group's regular operation mix and key distributions.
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

    /// Draws the kind, key, and sub-cache for an operation starting at `at`.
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

    /// Seeds an RNG and draws a kind for every operation in `batch`, mirroring the first step of
    /// [`OperationSampler::draw`].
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
