//! Divides a trial's time so that results can be split into phases afterward.
//!
//! Nobody knows when recovery ends until the trials have run. So trials count at two resolutions,
//! and the analysis draws the line later:
//!
//! - A *bin* is short and holds a few counters, enough to see when errors or backlogs end.
//! - A *segment* is a set of bins and holds every measurement. A phase is a set of segments.
//!
//! Both grow geometrically after each incident. If a fault ends at 60 s, segments end at 65 s,
//! 66.25 s, 67.8 s, and so on, however long the trial is.

use std::collections::BTreeSet;
use std::ops::Range;

use indexmap::IndexSet;

use edgelag_base::{Duration, Time};

use super::{Case, Incident, IncidentKind, SLICES, slice_width};

/// Shorter phases would have too few requests for percentiles.
const SHORTEST_RECOVERY: Duration = Duration::from_nanos(5_000_000_000);
const SHORTEST_BIN: Duration = Duration::from_nanos(20_000_000);

/// A segment's length is the time since the incident divided by this, and likewise for bins.
const SEGMENT_DIVISOR: u64 = 4;
const BIN_DIVISOR: u64 = 16;

/// Only this many incident starts and ends are followed by short bins, which bounds memory.
const MAX_REFINED_CHANGES: usize = 64;

/// One or more overlapping incidents, and the calm that follows them.
#[derive(Clone, Debug)]
pub struct Episode {
    /// When any of the incidents is active. Empty if the episode is a step change.
    pub active: Range<Time>,
    /// The start of the next episode, or the end of the trial.
    pub calm_until: Time,
    pub names: BTreeSet<String>,
    pub has_permanent_fault: bool,
}

impl Episode {
    /// Returns true for a cold start or a permanent fault. Neither has a scheduled end, so the
    /// incident lasts until the system settles into a steady state.
    pub fn is_step_change(&self) -> bool {
        self.active.is_empty()
    }

    /// Extends the episode to cover a later one.
    pub fn absorb(&mut self, later: &Episode) {
        self.active.end = self.active.end.max(later.active.end);
        self.calm_until = later.calm_until;
        self.names.extend(later.names.iter().cloned());
        self.has_permanent_fault |= later.has_permanent_fault;
    }
}

/// The bins that share one set of measurements. Repeats of an incident share their segments.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Segment {
    /// The incidents that are active or, in a calm, that ended last.
    pub names: BTreeSet<String>,
    pub position: SegmentPosition,
    pub in_busiest_hour: bool,
}

/// Where a segment lies relative to the incidents.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SegmentPosition {
    BeforeFirst,
    Active,
    /// It starts this long after an episode's active time.
    Calm(Duration),
}

/// The bins, segments, and episodes that all trials of a case share.
#[derive(Clone, Debug, Default)]
pub struct TimeGrid {
    /// Bin boundaries from zero to the end of the trial. They include every slice boundary.
    edges: Vec<Time>,
    /// `None` during the warm-up. Empty if the case has no phases.
    segment_by_bin: Vec<Option<usize>>,
    segments: IndexSet<Segment>,
    episodes: Vec<Episode>,
}

impl TimeGrid {
    pub fn new(case: &Case) -> TimeGrid {
        let incidents = case.timed_incidents();
        let episodes = find_episodes(case, &incidents);
        let busiest_hour = case.busiest_hour();

        let mut grid = TimeGrid {
            edges: bin_edges(case, &incidents, &episodes, &busiest_hour),
            episodes,
            ..TimeGrid::default()
        };
        if incidents.is_empty() && busiest_hour.is_empty() {
            return grid;
        }

        let named = if case.separate_incidents().is_empty() {
            &[][..]
        } else {
            &incidents
        };
        for bin in 0..grid.bin_count() {
            let start = grid.edges[bin];
            let segment = grid.classify(start, named, &busiest_hour);
            let index = (start >= case.warmup).then(|| grid.segments.insert_full(segment).0);
            grid.segment_by_bin.push(index);
        }
        grid
    }

    fn classify(&self, time: Time, named: &[Incident], busiest_hour: &[Range<Time>]) -> Segment {
        let mut segment = Segment {
            names: BTreeSet::new(),
            position: SegmentPosition::BeforeFirst,
            in_busiest_hour: contains(busiest_hour, time),
        };
        let Some(episode) = self.episodes[..self.started_episodes(time)].last() else {
            return segment;
        };

        segment.position = if episode.active.contains(&time) {
            SegmentPosition::Active
        } else {
            let elapsed = time.since(episode.active.end);
            let passed = offsets(SHORTEST_RECOVERY, SEGMENT_DIVISOR, Duration::ZERO)
                .take_while(|&offset| offset <= elapsed);
            SegmentPosition::Calm(passed.last().unwrap_or_default())
        };

        for incident in named {
            let applies = match segment.position {
                SegmentPosition::Active if incident.kind != IncidentKind::ColdStart => {
                    contains(incident.periods(), time)
                }
                _ => true,
            };
            if applies && episode.names.contains(&incident.name) {
                segment.names.insert(incident.name.clone());
            }
        }
        segment
    }

    pub fn episodes(&self) -> &[Episode] {
        &self.episodes
    }

    /// Returns the segments, of which a case without phases has none.
    pub fn segments(&self) -> &IndexSet<Segment> {
        &self.segments
    }

    pub fn bin_count(&self) -> usize {
        self.edges.len().saturating_sub(1)
    }

    pub fn bin_times(&self, bin: usize) -> Range<Time> {
        self.edges[bin]..self.edges[bin + 1]
    }

    pub fn bin_width(&self, bin: usize) -> Duration {
        self.edges[bin + 1].since(self.edges[bin])
    }

    /// Returns the bin that contains `time`, or the nearest bin if `time` is outside the trial.
    #[inline]
    pub fn bin_at(&self, time: Time) -> usize {
        self.edges[1..self.bin_count()].partition_point(|&edge| edge <= time)
    }

    /// Returns the bins that start within `times`.
    pub fn bins_in(&self, times: Range<Time>) -> Range<usize> {
        let starts = &self.edges[..self.bin_count()];
        let first_from = |time| starts.partition_point(|&start| start < time);
        first_from(times.start)..first_from(times.end.max(times.start))
    }

    /// Calls `visit` with each bin that overlaps `times`, and the overlap in nanoseconds.
    #[inline]
    pub fn for_each_overlap(&self, times: Range<Time>, mut visit: impl FnMut(usize, u64)) {
        for bin in self.bin_at(times.start)..self.bin_count() {
            let Range { start, end } = self.bin_times(bin);
            if start >= times.end {
                break;
            }
            visit(
                bin,
                end.min(times.end).since(start.max(times.start)).as_nanos(),
            );
        }
    }

    pub fn bin_segment(&self, bin: usize) -> Option<usize> {
        *self.segment_by_bin.get(bin)?
    }

    /// Returns the episodes that start after `times.start`, and no later than `times.end`.
    pub fn episodes_starting_in(&self, times: Range<Time>) -> &[Episode] {
        &self.episodes
            [self.started_episodes(times.start)..self.started_episodes(times.end.max(times.start))]
    }

    /// Returns when an episode interrupts something that started in a calm, if one does.
    pub fn interruption(&self, times: Range<Time>) -> Option<Time> {
        let started = &self.episodes[..self.started_episodes(times.start)];
        let was_calm = started
            .last()
            .is_none_or(|last| last.active.end <= times.start);
        let next = self.episodes_starting_in(times).first()?;
        was_calm.then_some(next.active.start)
    }

    fn started_episodes(&self, time: Time) -> usize {
        self.episodes
            .partition_point(|episode| episode.active.start <= time)
    }
}

fn contains(sorted: &[Range<Time>], time: Time) -> bool {
    let ended = sorted.partition_point(|period| period.end <= time);
    sorted.get(ended).is_some_and(|period| period.start <= time)
}

fn find_episodes(case: &Case, incidents: &[Incident]) -> Vec<Episode> {
    let mut occurrences = Vec::new();
    for incident in incidents {
        for period in incident
            .periods()
            .iter()
            .filter(|period| period.end > case.warmup || period.start == case.warmup)
        {
            let start = period.start.max(case.warmup);
            let end = if incident.is_permanent {
                start
            } else {
                period.end
            };
            occurrences.push(Episode {
                active: start..end,
                calm_until: case.duration,
                names: BTreeSet::from([incident.name.clone()]),
                has_permanent_fault: incident.is_permanent,
            });
        }
    }
    occurrences.sort_by_key(|episode| episode.active.start);

    let mut episodes: Vec<Episode> = Vec::new();
    for next in occurrences {
        if let Some(last) = episodes.last_mut() {
            if next.active.start <= last.active.end {
                last.absorb(&next);
                continue;
            }
            last.calm_until = next.active.start;
        }
        episodes.push(next);
    }
    episodes
}

fn bin_edges(
    case: &Case,
    incidents: &[Incident],
    episodes: &[Episode],
    busiest_hour: &[Range<Time>],
) -> Vec<Time> {
    let ends = |period: &Range<Time>| [period.start, period.end];
    let mut changes: Vec<Time> = incidents
        .iter()
        .flat_map(Incident::periods)
        .flat_map(ends)
        .collect();
    changes.push(case.duration);
    changes.sort_unstable();
    changes.dedup();

    let slice = slice_width(case.duration).as_nanos();
    let mut edges: Vec<Time> = (0..SLICES as u64)
        .map(|index| Time::ZERO + Duration::from_nanos(index * slice))
        .collect();
    edges.push(case.warmup);
    edges.extend(&changes);
    edges.extend(busiest_hour.iter().flat_map(ends));

    for &[change, next] in changes.array_windows().take(MAX_REFINED_CHANGES) {
        let times = offsets(SHORTEST_BIN, BIN_DIVISOR, SHORTEST_BIN).map(|offset| change + offset);
        edges.extend(times.take_while(|&time| time < next));
    }
    for episode in episodes {
        let times = offsets(SHORTEST_RECOVERY, SEGMENT_DIVISOR, Duration::ZERO)
            .map(|offset| episode.active.end + offset);
        edges.extend(times.take_while(|&time| time < episode.calm_until));
    }

    edges.retain(|&edge| edge <= case.duration);
    edges.sort_unstable();
    edges.dedup();
    edges
}

/// Yields offsets that each exceed the previous one by `1 / divisor`, and by at least `min_step`.
fn offsets(first: Duration, divisor: u64, min_step: Duration) -> impl Iterator<Item = Duration> {
    std::iter::successors(Some(first), move |&offset| {
        Some(offset + Duration::from_nanos(offset.as_nanos() / divisor).max(min_step))
    })
}
