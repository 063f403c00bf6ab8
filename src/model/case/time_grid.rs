//! Buckets simulated time so that results can be split into phases after the fact.
//!
//! The end of a recovery isn't known until the trials have run. Trials therefore record at two
//! resolutions, and the analysis picks the phase boundaries later:
//!
//! - A *bin* is a short interval with just enough counters to detect when errors stop or backlogs
//!   drain.
//! - A *segment* is a set of bins with a full set of measurements. Phases are built from segments.
//!
//! Both widen geometrically after each incident. If a fault ends at 60 s, segments end at 65 s,
//! 66.25 s, 67.8 s, and so on, regardless of the trial length.

use std::collections::BTreeSet;
use std::ops::Range;

use indexmap::IndexSet;

use edgelag_base::{Duration, Time};

use super::{Case, FastForward, Incident, Plateau, SLICES, slice_width};

/// The minimum length of a recovery phase. A shorter one would have too few requests to estimate
/// percentiles.
const MIN_RECOVERY: Duration = Duration::from_secs(5);
const MIN_BIN_WIDTH: Duration = Duration::from_millis(20);

/// After `MIN_RECOVERY`, each segment spans `1 / SEGMENT_DIVISOR` of the time since the incident
/// ended. Fine-grained bins span `1 / BIN_DIVISOR` of the time since an incident last started or
/// ended, or `MIN_BIN_WIDTH` if that's longer. Other boundaries can split a bin further.
const SEGMENT_DIVISOR: u64 = 4;
const BIN_DIVISOR: u64 = 16;

/// Caps how many incident starts and ends get fine-grained bins, to bound memory use.
const MAX_REFINED_CHANGES: usize = 64;

/// How long a step change (a cold start or permanent fault) can take to build a visible queue
/// backlog.
const STEP_CHANGE_ONSET: Duration = Duration::from_secs(30);

/// An *active period* that runs until an incident ends, followed by a *calm period* in which the
/// system can recover.
///
/// A nested incident gets its own episode so that its recovery can be measured. For example, a
/// traffic peak at 50–350 s and a fault at 60–80 s produce two episodes. The first is active from
/// 50 s to 80 s, and the peak continues through that episode's calm period. The second has an empty
/// active period at 350 s.
#[derive(Clone, Debug)]
pub struct Episode {
    /// The span from the start of this episode's first new incident to the start of the calm
    /// period. Empty if no new incident started.
    pub active: Range<Time>,
    /// The end of the calm period, when the next episode starts or the trial ends.
    pub calm_until: Time,
    /// The incidents that the system is recovering from between `active.end` and `calm_until`.
    pub ended: BTreeSet<String>,
    /// The incidents that are still in progress during this episode's recovery period.
    pub ongoing: BTreeSet<String>,
    /// Whether this episode's recovery follows a cold start or a permanent fault. Neither has a
    /// scheduled end, so it lasts until the system reaches steady state.
    pub is_step_change: bool,
    pub has_permanent_fault: bool,
}

impl Episode {
    /// Iterates over the names of both ended and ongoing incidents.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.ended.union(&self.ongoing)
    }

    /// Returns true if an incident continues into the next episode.
    pub fn is_nested(&self) -> bool {
        !self.ongoing.is_empty()
    }

    /// Merges a later episode into this one.
    pub fn absorb(&mut self, later: &Episode) {
        self.active.end = later.active.end;
        self.calm_until = later.calm_until;
        self.ended.extend(later.ended.iter().cloned());
        self.ongoing.clone_from(&later.ongoing);
        self.is_step_change = later.is_step_change;
        self.has_permanent_fault |= later.has_permanent_fault;
    }
}

/// Identifies a set of time bins whose measurements are pooled. A recurring incident reuses the
/// same segments each time.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Segment {
    /// The active incidents, excluding cold starts and permanent faults. Empty unless the case
    /// reports phases per incident.
    pub active: BTreeSet<String>,
    /// The most recently ended incidents. Populated only during calm periods, and only if the case
    /// reports phases per incident.
    pub ended: BTreeSet<String>,
    pub position: SegmentPosition,
    pub in_busiest_hour: bool,
}

/// A segment's position in the incident timeline.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SegmentPosition {
    BeforeFirst,
    Active,
    /// The segment starts this far into the calm period after an incident.
    Calm(Duration),
}

/// The layout of bins, segments, and episodes, shared by all of a case's trials.
#[derive(Clone, Debug, Default)]
pub struct TimeGrid {
    /// Sorted bin boundaries from zero to the end of the trial, including every slice boundary.
    edges: Vec<Time>,
    /// Each bin's segment index, or `None` for warm-up bins. Empty if the case has no phases.
    segment_by_bin: Vec<Option<usize>>,
    segments: IndexSet<Segment>,
    /// The number of additional segments that each hold one window of a shortened case.
    window_count: usize,
    episodes: Vec<Episode>,
    /// The incident onsets. An onset starts when an incident interrupts a calm period, and lasts
    /// until the next calm period.
    onsets: Vec<Range<Time>>,
}

impl TimeGrid {
    pub fn new(case: &Case) -> TimeGrid {
        let incidents = case.timed_incidents();
        let occurrences = find_occurrences(case, &incidents);
        let episodes = find_episodes(case, &occurrences);
        let busiest_hour = case.busiest_hour();

        let mut grid = TimeGrid {
            edges: bin_edges(case, &incidents, &episodes, &busiest_hour),
            onsets: find_onsets(&occurrences, &episodes),
            episodes,
            ..TimeGrid::default()
        };
        if incidents.is_empty() && busiest_hour.is_empty() {
            return grid;
        }

        let named_incidents = if case.separate_incidents().is_empty() {
            &[][..]
        } else {
            &incidents
        };
        for bin in 0..grid.bin_count() {
            let start = grid.edges[bin];
            let segment = grid.classify(start, named_incidents, &busiest_hour);
            let index = (start >= case.plan.warmup).then(|| grid.segments.insert_full(segment).0);
            grid.segment_by_bin.push(index);
        }
        grid
    }

    /// Returns the grid for the shortened case. It has the same bins and segments, except that each
    /// plateau's bins are replaced by one, which is alone in its [`TimeGrid::window_segment`].
    #[must_use]
    pub fn shortened(&self, fast_forward: &FastForward) -> TimeGrid {
        let FastForward { case, plateaus, .. } = fast_forward;

        let (mut edges, mut segment_by_bin) = (Vec::new(), Vec::new());
        for (&start, &segment) in self.edges.iter().zip(&self.segment_by_bin) {
            segment_by_bin.push(match fast_forward.plateau_at(start) {
                None => segment,
                Some(plateau) if start == plateaus[plateau].times.start => {
                    Some(self.window_segment(plateau))
                }
                Some(_) => continue,
            });
            edges.push(Plateau::short_time(plateaus, start));
        }
        edges.push(case.plan.duration);

        TimeGrid {
            edges,
            segment_by_bin,
            segments: self.segments.clone(),
            window_count: plateaus.len(),
            ..TimeGrid::new(case)
        }
    }

    /// Returns the index of the segment that a [shortened](TimeGrid::shortened) grid has for the
    /// window of the plateau at `position`.
    pub fn window_segment(&self, position: usize) -> usize {
        self.segments.len() + position
    }

    /// Returns the number of segments, including those for windows.
    pub fn segment_count(&self) -> usize {
        self.segments.len() + self.window_count
    }

    /// Returns the segment that contains `time`. The segment's `active` set is limited to
    /// `named_incidents`.
    fn classify(
        &self,
        time: Time,
        named_incidents: &[Incident],
        busiest_hour: &[Range<Time>],
    ) -> Segment {
        let active = named_incidents
            .iter()
            .filter(|incident| !incident.is_permanent && contains(incident.periods(), time));
        let mut segment = Segment {
            active: active.map(|incident| incident.name.clone()).collect(),
            ended: BTreeSet::new(),
            position: SegmentPosition::BeforeFirst,
            in_busiest_hour: contains(busiest_hour, time),
        };
        let started_count = self
            .episodes
            .partition_point(|episode| episode.active.start <= time);
        let Some(episode) = self.episodes[..started_count].last() else {
            return segment;
        };

        if episode.active.contains(&time) || (episode.is_nested() && named_incidents.is_empty()) {
            segment.position = SegmentPosition::Active;
            return segment;
        }

        let elapsed = time.since(episode.active.end);
        let past_offsets = geometric_offsets(MIN_RECOVERY, SEGMENT_DIVISOR, Duration::ZERO)
            .take_while(|&offset| offset <= elapsed);
        segment.position = SegmentPosition::Calm(past_offsets.last().unwrap_or_default());
        if !named_incidents.is_empty() {
            segment.ended.clone_from(&episode.ended);
        }
        segment
    }

    pub fn episodes(&self) -> &[Episode] {
        &self.episodes
    }

    /// Returns the segments. The set is empty if the case has no phases.
    pub fn segments(&self) -> &IndexSet<Segment> {
        &self.segments
    }

    pub fn bin_count(&self) -> usize {
        self.edges.len().saturating_sub(1)
    }

    pub fn bin_times(&self, bin: usize) -> Range<Time> {
        self.edges[bin]..self.edges[bin + 1]
    }

    /// Returns the total width of `bins`, in seconds.
    pub fn seconds_in(&self, bins: &[usize]) -> f64 {
        bins.iter()
            .map(|&bin| self.bin_width(bin).as_secs_f64())
            .sum()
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
        let first_bin_from = |time| starts.partition_point(|&start| start < time);
        first_bin_from(times.start)..first_bin_from(times.end.max(times.start))
    }

    /// Calls `visit` for each bin that overlaps `times`, passing the bin index and the overlap in
    /// nanoseconds.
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

    /// Returns the incident onset periods that begin in `(times.start, times.end]`.
    pub fn onsets_in(&self, times: Range<Time>) -> &[Range<Time>] {
        &self.onsets
            [self.onset_count_at(times.start)..self.onset_count_at(times.end.max(times.start))]
    }

    /// Returns the start time of the first incident that interrupts `times`. Returns `None` if
    /// there is none, or if `times` doesn't start in a calm period.
    pub fn interruption(&self, times: Range<Time>) -> Option<Time> {
        let earlier = &self.onsets[..self.onset_count_at(times.start)];
        let was_calm = earlier.last().is_none_or(|last| last.end <= times.start);
        let next = self.onsets_in(times).first()?;
        was_calm.then_some(next.start)
    }

    /// Returns true if an incident has started by `time`.
    pub fn follows_incident(&self, time: Time) -> bool {
        self.onset_count_at(time) > 0
    }

    fn onset_count_at(&self, time: Time) -> usize {
        self.onsets.partition_point(|onset| onset.start <= time)
    }
}

fn contains(sorted_periods: &[Range<Time>], time: Time) -> bool {
    let ended_count = sorted_periods.partition_point(|period| period.end <= time);
    sorted_periods
        .get(ended_count)
        .is_some_and(|period| period.start <= time)
}

/// One active period of a possibly recurring incident.
struct Occurrence<'a> {
    incident: &'a Incident,
    /// The active period, which is empty for a cold start or permanent fault.
    times: Range<Time>,
}

impl Occurrence<'_> {
    /// Returns true if this occurrence starts soon enough to dilute the measured impact of a step
    /// change (a cold start or permanent fault) at `time`. Returns false for short faults, which
    /// get their own episodes.
    fn overlaps_step_change(&self, time: Time) -> bool {
        let is_long = self.times.end.since(self.times.start) > STEP_CHANGE_ONSET;
        self.times.start < time + STEP_CHANGE_ONSET && (is_long || self.incident.kind.is_peak())
    }
}

/// Lists the incident occurrences after the warm-up, sorted by start time.
fn find_occurrences<'a>(case: &Case, incidents: &'a [Incident]) -> Vec<Occurrence<'a>> {
    let mut occurrences = Vec::new();
    for incident in incidents {
        for period in incident.periods() {
            if period.end > case.plan.warmup || period.start == case.plan.warmup {
                let start = period.start.max(case.plan.warmup);
                let end = if incident.is_permanent {
                    start
                } else {
                    period.end
                };
                occurrences.push(Occurrence {
                    incident,
                    times: start..end,
                });
            }
        }
    }
    occurrences.sort_by_key(|occurrence| occurrence.times.start);
    occurrences
}

fn find_episodes(case: &Case, occurrences: &[Occurrence]) -> Vec<Episode> {
    let ends: BTreeSet<Time> = occurrences
        .iter()
        .map(|occurrence| occurrence.times.end)
        .collect();
    let mut upcoming = occurrences.iter().peekable();
    let mut running: Vec<&Occurrence> = Vec::new();
    let mut first_start = None;

    let mut episodes: Vec<Episode> = Vec::new();
    for end in ends {
        while let Some(next) = upcoming.next_if(|next| next.times.start <= end) {
            first_start.get_or_insert(next.times.start);
            running.push(next);
        }

        let is_step_change = running
            .iter()
            .any(|occurrence| occurrence.times == (end..end));
        if !is_step_change && is_outlasted(&running, end) {
            continue;
        }
        while is_step_change
            && let Some(next) = upcoming.next_if(|next| next.overlaps_step_change(end))
        {
            running.push(next);
        }

        let start = first_start.take().unwrap_or(end);
        let names = |has_ended: bool| {
            running
                .iter()
                .filter(|occurrence| (occurrence.times.end <= end) == has_ended)
                .map(|occurrence| occurrence.incident.name.clone())
                .collect()
        };
        let episode = Episode {
            active: start..end,
            calm_until: case.plan.duration,
            ended: names(true),
            ongoing: names(false),
            is_step_change,
            has_permanent_fault: running
                .iter()
                .any(|occurrence| occurrence.incident.is_permanent),
        };

        // Carry permanent faults into the next episode, since the system can't reach a steady state
        // until the overlapping incidents end.
        running.retain(|occurrence| {
            occurrence.times.end > end || (occurrence.incident.is_permanent && episode.is_nested())
        });
        if let Some(previous) = episodes.last_mut() {
            previous.calm_until = start;
        }
        episodes.push(episode);
    }
    episodes
}

/// Returns true if a fault starts during the incident ending at `end` and outlasts it. The two must
/// be analyzed as one episode, or the fault's failover would be mistaken for the incident's
/// recovery.
fn is_outlasted(running: &[&Occurrence], end: Time) -> bool {
    let Some(ending) = running
        .iter()
        .find(|occurrence| occurrence.times.end == end)
    else {
        return false;
    };
    running.iter().any(|other| {
        !other.incident.kind.is_peak()
            && other.times.start >= ending.times.start
            && other.times.end > end
    })
}

fn find_onsets(occurrences: &[Occurrence], episodes: &[Episode]) -> Vec<Range<Time>> {
    let mut onsets = Vec::new();
    for Occurrence { times, .. } in occurrences {
        let next = episodes.partition_point(|episode| episode.active.end < times.start);
        onsets.push(times.start..episodes[next].active.end);
    }
    onsets.dedup_by_key(|onset| onset.end);
    onsets
}

fn bin_edges(
    case: &Case,
    incidents: &[Incident],
    episodes: &[Episode],
    busiest_hour: &[Range<Time>],
) -> Vec<Time> {
    let endpoints = |period: &Range<Time>| [period.start, period.end];
    let mut changes: Vec<Time> = incidents
        .iter()
        .flat_map(Incident::periods)
        .flat_map(endpoints)
        .collect();
    changes.push(case.plan.duration);
    changes.sort_unstable();
    changes.dedup();

    let slice = slice_width(case.plan.duration).as_nanos();
    let mut edges: Vec<Time> = (0..SLICES as u64)
        .map(|index| Time::ZERO + Duration::from_nanos(index * slice))
        .collect();
    edges.push(case.plan.warmup);
    edges.extend(&changes);
    edges.extend(busiest_hour.iter().flat_map(endpoints));
    if let Some(fast_forward) = &case.plan.fast_forward {
        let plateaus = fast_forward.plateaus.iter();
        edges.extend(plateaus.flat_map(|plateau| endpoints(&plateau.times)));
    }

    for &[change, next] in changes.array_windows().take(MAX_REFINED_CHANGES) {
        let times = geometric_offsets(MIN_BIN_WIDTH, BIN_DIVISOR, MIN_BIN_WIDTH)
            .map(|offset| change + offset);
        edges.extend(times.take_while(|&time| time < next));
    }
    for episode in episodes {
        let times = geometric_offsets(MIN_RECOVERY, SEGMENT_DIVISOR, Duration::ZERO)
            .map(|offset| episode.active.end + offset);
        edges.extend(times.take_while(|&time| time < episode.calm_until));
    }

    edges.retain(|&edge| edge <= case.plan.duration);
    edges.sort_unstable();
    edges.dedup();
    edges
}

/// Yields geometrically growing offsets, starting at `first`. Each step adds `offset / divisor` or
/// `min_step`, whichever is larger.
fn geometric_offsets(
    first: Duration,
    divisor: u64,
    min_step: Duration,
) -> impl Iterator<Item = Duration> {
    std::iter::successors(Some(first), move |&offset| {
        Some(offset + Duration::from_nanos(offset.as_nanos() / divisor).max(min_step))
    })
}
