//! The error rate of verdicts under interim analyses stays within its limit.

use edgelag_core::base::RngStream;
use edgelag_core::stats::{InterimAnalyses, Outcomes, SampledEstimate, difference, sampled_ratio};
use rand::RngExt;

/// The rounds of a search of 64 trials.
const TRIALS: [usize; 5] = [4, 8, 16, 32, 64];
const RUNS: u64 = 3_000;

/// A standard normal value (Box and Muller).
fn normal(rng: &mut impl RngExt) -> f64 {
    let (u, v): (f64, f64) = (rng.random(), rng.random());
    (-2.0 * (1.0 - u).ln()).sqrt() * (std::f64::consts::TAU * v).cos()
}

fn mean(values: &[f64]) -> SampledEstimate {
    sampled_ratio(&values.iter().map(|&value| (value, 1)).collect::<Vec<_>>()).unwrap()
}

/// The share of runs in which any interim analysis of two series with the same mean, 100, gives a
/// wrong verdict: that the first lies on one side of 100, as a goal would ask, or that one is
/// better than the other.
fn wrong(looks: InterimAnalyses) -> [f64; 2] {
    let mut wrong = [0; 2];
    for run in 0..RUNS {
        let mut rng = RngStream::of_trial(run, 0).rng();
        let [a, b] = [(); 2].map(|()| {
            (0..64)
                .map(|_| 100.0 + normal(&mut rng))
                .collect::<Vec<_>>()
        });
        let leaves_out = |(lo, hi): (f64, f64), truth: f64| truth < lo || hi < truth;
        let at =
            |count: usize| [&a, &b].map(|all| mean(&all[..count]).with_interim_interval(looks));
        let of_goal = |&count: &usize| leaves_out(at(count)[0].estimate.interval.unwrap(), 100.0);
        let of_pair = |&count: &usize| {
            let [a, b] = at(count);
            leaves_out(
                difference(&a, &b, Outcomes::MayDiffer).interval.unwrap(),
                0.0,
            )
        };
        wrong[0] += u64::from(TRIALS.iter().any(of_goal));
        wrong[1] += u64::from(TRIALS.iter().any(of_pair));
    }

    wrong.map(|wrong| wrong as f64 / RUNS as f64)
}

/// Student's interval is exact for normal values, so by Bonferroni's inequality at most 5 % of runs
/// give a wrong verdict at any of five analyses; three standard deviations of the binomial are 1.2
/// points. Without the adjustment more than twice 5 % would.
#[test]
fn five_interim_analyses_err_in_at_most_one_of_twenty_runs() {
    let adjusted = wrong(InterimAnalyses::new(5));
    assert!(
        adjusted
            .iter()
            .all(|&share| (0.015..=0.062).contains(&share)),
        "{adjusted:?}"
    );
    let not = wrong(InterimAnalyses::ONE);
    assert!(not.iter().all(|&share| share > 0.1), "{not:?}");
}

/// By hand: t(3) is 3.18245 at 97.5 % and 4.17653 at 98.75 % (tables). For two analyses the
/// interval of 1, 2, 3, 4, with a standard error of 0.645497, is 2.5 ± 2.69594, cut at 0.
#[test]
fn the_interval_for_two_interim_analyses() {
    let once = mean(&[1.0, 2.0, 3.0, 4.0]);
    let (lo, hi) = once
        .clone()
        .with_interim_interval(InterimAnalyses::new(2))
        .estimate
        .interval
        .unwrap();
    assert!(lo == 0.0 && (hi - 5.195_94).abs() < 1e-4, "{lo} to {hi}");
    assert_eq!(
        once.clone().with_interim_interval(InterimAnalyses::ONE),
        once
    );
}
