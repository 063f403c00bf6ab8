//! How the traffic of clients varies with time. The case says so exactly, whereas the sample would
//! show a ramp or the course of a day only through its noise.

use std::ops::Range;

use edgelag_base::math::ln;
use edgelag_base::{LocationIx, Span, Time};
use edgelag_model::case::Case;

use crate::full_load::measured::Work;
use crate::trial::demand::Grid;

/// A bin with gaps is cut into this many steps.
const STEPS_OF_A_PERIOD: u64 = 12;
/// Requests can arrive while clients start none. So each rate is raised by this share of the
/// highest.
const LEAST_RATE: f64 = 1e-6;

/// The shapes that the load of a resource may follow.
pub(super) struct Shapes {
    /// They cover the time from zero to the end of the trial, in order.
    pub(super) steps: Vec<Step>,
    constant: Shape,
    of_all_clients: Shape,
    /// `None` where the rate is constant.
    by_location: Vec<Option<Shape>>,
}

/// A bin, or a part of one, in which rates count as constant.
pub(super) struct Step {
    pub(super) bin: usize,
    pub(super) time: Range<Time>,
}

/// A rate over time, up to a factor.
#[derive(Clone)]
pub(super) struct Shape {
    /// Its integral over the measured time of each bin.
    pub(super) exposures: Vec<f64>,
    /// Its value in each step.
    pub(super) rates: Vec<f64>,
}

impl Shapes {
    pub(super) fn new(case: &Case, grid: &Grid) -> Shapes {
        let steps = steps_of(grid);
        let mut times: Vec<Time> = grid.bins.iter().map(|bin| middle(&bin.measured)).collect();
        times.extend(steps.iter().map(|step| middle(&step.time)));

        let mut steady = vec![0.0; case.locations.len()];
        let mut varying: Vec<Option<Vec<f64>>> = vec![None; case.locations.len()];
        for stream in case.populations.iter().flat_map(|it| &it.streams) {
            if stream.process.is_steady() {
                steady[stream.location] += stream.per_second;
                continue;
            }
            let rates = varying[stream.location].get_or_insert_with(|| vec![0.0; times.len()]);
            for (rate, &at) in rates.iter_mut().zip(&times) {
                *rate += stream.process.rate_at(at);
            }
        }

        let mut all = vec![steady.iter().sum(); times.len()];
        let mut by_location = Vec::new();
        for (mut rates, steady) in varying.into_iter().zip(steady) {
            for (rate, all) in rates.iter_mut().flatten().zip(&mut all) {
                *all += *rate;
                *rate += steady;
            }
            by_location.push(rates.map(|rates| Shape::new(grid, rates)));
        }

        Shapes {
            constant: Shape::new(grid, vec![1.0; times.len()]),
            of_all_clients: Shape::new(grid, all),
            by_location,
            steps,
        }
    }

    /// The shape under which the measured work of each bin is most likely: a constant, the traffic
    /// of all clients, or that of the clients `at` the resource.
    pub(super) fn likeliest(&self, work: &[Work], at: Option<LocationIx>) -> &Shape {
        let local = at.and_then(|at| self.by_location[at].as_ref());

        let mut likeliest = &self.of_all_clients;
        for shape in local.into_iter().chain([&self.constant]) {
            // Where one stretch is all that was measured, the shapes differ by rounding errors.
            let highest = likeliest.log_likelihood(work);
            if shape.log_likelihood(work) > highest + 1e-9 * highest.abs() {
                likeliest = shape;
            }
        }
        likeliest
    }
}

impl Shape {
    /// `rates` has a value for each bin, and then one for each step.
    fn new(grid: &Grid, mut rates: Vec<f64>) -> Shape {
        let least = LEAST_RATE * rates.iter().copied().fold(LEAST_RATE, f64::max);
        for rate in &mut rates {
            *rate += least;
        }

        let of_steps = rates.split_off(grid.bins.len());
        for (rate, bin) in rates.iter_mut().zip(&grid.bins) {
            *rate *= bin.measured_seconds();
        }
        Shape {
            exposures: rates,
            rates: of_steps,
        }
    }

    /// Of the multinomial distribution, up to a constant and a factor.
    fn log_likelihood(&self, work: &[Work]) -> f64 {
        let all: f64 = self.exposures.iter().sum();
        let bins = work.iter().zip(&self.exposures);
        bins.filter(|(work, _)| work.seconds > 0.0)
            .map(|(work, exposure)| work.seconds * ln(exposure / all))
            .sum()
    }
}

fn steps_of(grid: &Grid) -> Vec<Step> {
    let mut steps = Vec::new();
    for (position, bin) in grid.bins.iter().enumerate() {
        let count = if bin.has_gaps() { STEPS_OF_A_PERIOD } else { 1 };
        let Range { mut start, end } = bin.time;
        let length = Span::from_nanos(end.since(start).as_nanos().div_ceil(count));

        while start < end {
            steps.push(Step {
                bin: position,
                time: start..end.min(start + length),
            });
            start = start + length;
        }
    }
    steps
}

fn middle(time: &Range<Time>) -> Time {
    time.start + time.end.since(time.start).half()
}
