//! Chooses the futures of a case that `check` tries. Work can grow with an uncertain number, as with
//! a rate, or shrink, as with the interval of a timer, so both ends are tried.

use edgelag_core::case::{Case, UncertainInput};

/// The most futures of a case that are tried.
const MAX_TRIED: usize = 6;

/// A future that stands for those with similar values.
pub(super) struct TriedFuture<'a> {
    pub(super) case: &'a Case,
    /// The share of all trials that it stands for.
    pub(super) share: f64,
    /// The same, with each trial weighted by its operations, relative to those of this future.
    pub(super) share_of_work: f64,
}

/// The futures to try; the case itself if nothing is uncertain.
pub(super) fn futures_to_try(case: &Case) -> Vec<TriedFuture<'_>> {
    let futures = &case.uncertainty.realisations;
    if futures.is_empty() {
        return vec![TriedFuture {
            case,
            share: 1.0,
            share_of_work: 1.0,
        }];
    }

    let trials = trials_to_try(case);
    let mut tried: Vec<TriedFuture> = trials
        .iter()
        .map(|&trial| TriedFuture {
            case: &futures[trial],
            share: 0.0,
            share_of_work: 0.0,
        })
        .collect();

    let inputs = &case.uncertainty.inputs;
    let share = 1.0 / futures.len() as f64;
    for (trial, future) in futures.iter().enumerate() {
        let distance_to = |position: usize| distance(inputs, trial, trials[position]);
        let nearest = (0..trials.len()).min_by(|&a, &b| distance_to(a).total_cmp(&distance_to(b)));
        let nearest = &mut tried[nearest.expect("some future is tried")];

        nearest.share += share;
        nearest.share_of_work += share * operations(future) / operations(nearest.case);
    }
    tried.retain(|future| future.share > 0.0);
    tried
}

/// The trials with the median and the most traffic, and those with the ends of the most uncertain
/// numbers.
fn trials_to_try(case: &Case) -> Vec<usize> {
    let futures = &case.uncertainty.realisations;
    let mut inputs: Vec<&UncertainInput> = case.uncertainty.inputs.iter().collect();
    inputs.sort_by(|a, b| spread(b).total_cmp(&spread(a)));

    // If all futures have the same traffic, the most uncertain number decides which is the median.
    let mut by_traffic = trials_by_value(inputs[0]);
    by_traffic.sort_by(|&a, &b| operations(&futures[a]).total_cmp(&operations(&futures[b])));

    let mut candidates = vec![by_traffic[futures.len() / 2], by_traffic[futures.len() - 1]];
    for input in inputs {
        let by_value = trials_by_value(input);
        candidates.extend([by_value[0], by_value[futures.len() - 1]]);
    }

    let mut trials = Vec::new();
    for trial in candidates {
        if trials.len() < MAX_TRIED && !trials.contains(&trial) {
            trials.push(trial);
        }
    }
    trials
}

fn operations(future: &Case) -> f64 {
    future.simulated_operations().max(1.0)
}

fn trials_by_value(input: &UncertainInput) -> Vec<usize> {
    let mut trials: Vec<usize> = (0..input.numbers.len()).collect();
    trials.sort_by(|&a, &b| input.numbers[a].total_cmp(&input.numbers[b]));
    trials
}

/// The relative difference between the ends of a number.
fn spread(input: &UncertainInput) -> f64 {
    let low = input.numbers.iter().copied().fold(f64::MAX, f64::min);
    let high = input.numbers.iter().copied().fold(f64::MIN, f64::max);
    relative_difference(low, high)
}

/// How much the values of two trials differ.
fn distance(inputs: &[UncertainInput], first: usize, second: usize) -> f64 {
    inputs
        .iter()
        .map(|input| relative_difference(input.numbers[first], input.numbers[second]))
        .sum()
}

/// From 0 for equal numbers to 1 for numbers of very different size.
fn relative_difference(first: f64, second: f64) -> f64 {
    if first == second {
        return 0.0;
    }
    (first - second).abs() / (first.abs() + second.abs())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn case(rate: &str, every: &str) -> Case {
        let text = format!(
            "horizon = '10s'\n\
             [namespace.kv]\nkeys.count = 9\nreplicas = ['IAD', 'FRA']\n\
             replication.gossip.every = {every}\n\
             [client.users]\nat = 'IAD'\nnamespace = 'kv'\narrivals.poisson = {rate}"
        );
        let no_files = |_: &str| Err(String::new());
        let scenario = edgelag_scenario::load("s.toml", text.as_bytes(), &[], &no_files);
        scenario.unwrap().cases.remove(0)
    }

    /// If time is in proportion to operations, the estimate must be the sum over all futures.
    #[test]
    fn the_tried_futures_stand_for_all_operations() {
        let case = case("{ low = '1/s', mid = '2/s', high = '10000/s' }", "'1s'");
        let all: f64 = case.uncertainty.realisations.iter().map(operations).sum();

        let mut estimate = 0.0;
        for tried in futures_to_try(&case) {
            estimate += 10.0 * tried.share_of_work * operations(tried.case);
        }
        assert!((estimate / all - 1.0).abs() < 1e-9, "{estimate}, {all}");
    }

    /// Of ten trials, one has exactly `low`. The next has over 100 ms, which is nearer to `mid`.
    #[test]
    fn the_shortest_interval_stands_only_for_itself() {
        let case = case("'1/s'", "{ low = '1us', mid = '1s', high = '2s' }");
        let shortest = trials_by_value(&case.uncertainty.inputs[0])[0];
        let shortest = &case.uncertainty.realisations[shortest];

        let tried = futures_to_try(&case);
        let found = tried.iter().find(|it| std::ptr::eq(it.case, shortest));
        assert_eq!(found.unwrap().share, 0.1);
    }
}
