//! A broken time axis: periods with events, separated by cuts.

use super::SpaceTime;
use crate::charts::engine::format::format_rounded_time;
use crate::charts::engine::text::regular;

/// A period of time and its horizontal position.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct AxisSegment {
    pub(super) from: f64,
    pub(super) to: f64,
    pub(super) left: f64,
    pub(super) right: f64,
}

/// Maps instants to horizontal positions.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct BrokenTimeAxis {
    pub(super) segments: Vec<AxisSegment>,
}

/// The maximum number of periods.
const MAX_SEGMENTS: usize = 6;
/// A pause is cut if it is this many times as long as the median message delay.
const CUT_FACTOR: f64 = 6.0;
/// The minimum width of a period.
const MIN_WIDTH: f64 = 66.0;
/// The margin before the first and after the last instant of a period.
const INSET: f64 = 14.0;
/// The margin around the label of a cut.
const CUT: f64 = 12.0;

impl BrokenTimeAxis {
    pub(super) fn new(diagram: &SpaceTime, left: f64, right: f64) -> BrokenTimeAxis {
        let times = times(diagram);
        let groups = groups(&times, threshold(diagram, &times));
        let ends: Vec<(f64, f64)> = groups
            .iter()
            .map(|group| (group[0], group[group.len() - 1]))
            .collect();
        let cuts: Vec<f64> = ends
            .windows(2)
            .map(|pair| cut_width(pair[1].0 - pair[0].1))
            .collect();
        let free_width = right - left - cuts.iter().sum::<f64>() - MIN_WIDTH * groups.len() as f64;
        let weight = |group: &Vec<f64>| {
            if group.len() == 1 {
                0.0
            } else {
                (group.len() as f64).sqrt()
            }
        };
        let weights: f64 = groups.iter().map(weight).sum();
        let mut at = left;
        let mut segments = Vec::new();
        for (index, group) in groups.iter().enumerate() {
            let share = if weights > 0.0 {
                weight(group) / weights
            } else {
                1.0 / groups.len() as f64
            };
            let width = MIN_WIDTH + free_width * share;
            let (from, to) = ends[index];
            segments.push(AxisSegment {
                from,
                to,
                left: at,
                right: at + width,
            });
            at += width + cuts.get(index).copied().unwrap_or(0.0);
        }
        BrokenTimeAxis { segments }
    }

    /// The position of an instant. Instants inside a cut or beyond the axis are at the nearest
    /// edge.
    pub(super) fn x(&self, time: f64) -> f64 {
        let mut x = self.segments.first().map_or(0.0, |first| first.left);
        for segment in &self.segments {
            if time < segment.from {
                return x;
            }
            if time <= segment.to {
                return segment.x(time);
            }
            x = segment.right;
        }
        x
    }

    /// The cuts: left edge, right edge and omitted time in seconds.
    pub(super) fn cuts(&self) -> impl Iterator<Item = (f64, f64, f64)> + '_ {
        self.segments
            .windows(2)
            .map(|pair| (pair[0].right, pair[1].left, pair[1].from - pair[0].to))
    }
}

impl AxisSegment {
    fn x(&self, time: f64) -> f64 {
        let (left, right) = (self.left + INSET, self.right - INSET);
        if self.to > self.from {
            left + (right - left) * (time - self.from) / (self.to - self.from)
        } else {
            f64::midpoint(left, right)
        }
    }
}

/// The label of a cut: the omitted time, with two significant digits.
pub(super) fn omitted_time(seconds: f64) -> String {
    format_rounded_time(seconds, 2)
}

fn cut_width(seconds: f64) -> f64 {
    regular(10.0).width(&omitted_time(seconds)) + CUT
}

/// The distinct instants of all events, in chronological order.
fn times(diagram: &SpaceTime) -> Vec<f64> {
    let bars = diagram.bars.iter().flat_map(|bar| [bar.from, bar.to]);
    let arrows = diagram
        .arrows
        .iter()
        .flat_map(|arrow| [arrow.sent, arrow.arrives]);
    let mut times: Vec<f64> = diagram
        .events
        .iter()
        .map(|event| event.at)
        .chain(bars)
        .chain(arrows)
        .collect();
    times.sort_by(f64::total_cmp);
    times.dedup();
    if times.is_empty() { vec![0.0] } else { times }
}

/// The minimum length of a pause that is cut.
fn threshold(diagram: &SpaceTime, times: &[f64]) -> f64 {
    let mut delays: Vec<f64> = diagram
        .arrows
        .iter()
        .map(|arrow| arrow.arrives - arrow.sent)
        .collect();
    delays.extend(&diagram.durations);
    delays.sort_by(f64::total_cmp);
    let duration = times[times.len() - 1] - times[0];
    let median_delay = delays.get(delays.len() / 2).copied().unwrap_or(0.0);
    let mut pauses: Vec<f64> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
    pauses.sort_by(|a, b| b.total_cmp(a));
    let pause_limit = pauses.get(MAX_SEGMENTS - 1).copied().unwrap_or(0.0);
    (CUT_FACTOR * median_delay)
        .max(duration / 8.0)
        .max(pause_limit)
}

fn groups(times: &[f64], threshold: f64) -> Vec<Vec<f64>> {
    times
        .chunk_by(|a, b| b - a <= threshold)
        .map(<[f64]>::to_vec)
        .collect()
}

/// Positions between `low` and `high` that are at least `pitch` apart and as close as possible to
/// the preferred ones (ascending). Neighbours that collide move as one block.
pub(super) fn spread(preferred: &[f64], pitch: f64, low: f64, high: f64) -> Vec<f64> {
    struct Block {
        first: f64,
        count: usize,
    }
    let clamp_first = |first: f64, count: usize| {
        let last = high - (count - 1) as f64 * pitch;
        first.min(last).max(low)
    };
    let mut blocks: Vec<Block> = Vec::new();
    for &position in preferred {
        let mut block = Block {
            first: clamp_first(position, 1),
            count: 1,
        };
        while let Some(previous) = blocks.pop_if(|b| b.first + b.count as f64 * pitch > block.first)
        {
            let count = previous.count + block.count;
            let shift = block.first - previous.count as f64 * pitch;
            let first = (previous.first * previous.count as f64 + shift * block.count as f64)
                / count as f64;
            block = Block {
                first: clamp_first(first, count),
                count,
            };
        }
        blocks.push(block);
    }
    let places = |b: &Block| {
        (0..b.count)
            .map(|i| b.first + i as f64 * pitch)
            .collect::<Vec<_>>()
    };
    blocks.iter().flat_map(places).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::charts::engine::spacetime::{Arrow, Event, EventShape};

    /// Events at 10 s and 50 s and a message of 0.1 s at 30 s give three periods, separated by two
    /// cuts of 20 s.
    #[test]
    fn long_pauses_are_cut_out() {
        let event = |at| Event {
            row: 0,
            at,
            text: String::new(),
            shape: EventShape::Dot,
        };
        let diagram = SpaceTime {
            events: vec![event(10.0), event(50.0)],
            arrows: vec![Arrow {
                from: 0,
                to: 1,
                sent: 30.0,
                arrives: 30.1,
                age: None,
            }],
            ..SpaceTime::default()
        };
        let axis = BrokenTimeAxis::new(&diagram, 100.0, 900.0);
        let cuts: Vec<String> = axis
            .cuts()
            .map(|(_, _, seconds)| omitted_time(seconds))
            .collect();
        assert_eq!(cuts, ["20 s", "20 s"]);
        let xs: Vec<f64> = [10.0, 30.0, 30.05, 30.1, 50.0]
            .iter()
            .map(|&time| axis.x(time))
            .collect();
        assert!(
            xs.windows(2).all(|pair| pair[0] < pair[1]) && xs[0] > 100.0 && xs[4] < 900.0,
            "{xs:?}"
        );
        assert!((axis.segments[2].right - 900.0).abs() < 1e-9);
    }

    #[test]
    fn colliding_labels_move_as_one_block() {
        // The mean of 48, 50 and 52 stays in the middle of the block.
        assert_eq!(
            spread(&[48.0, 50.0, 52.0], 10.0, 0.0, 100.0),
            [40.0, 50.0, 60.0]
        );
        assert_eq!(
            spread(&[0.0, 1.0, 90.0], 10.0, 0.0, 100.0),
            [0.0, 10.0, 90.0]
        );
        assert_eq!(spread(&[99.0, 100.0], 10.0, 0.0, 100.0), [90.0, 100.0]);
    }
}
