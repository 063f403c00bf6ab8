//! Extends the time and the memory of short trials to those of a whole one.

/// Each short trial of a case is this many times as long as the one before.
pub(super) const GROWTH: f64 = 3.0;
/// No machine simulates an operation faster. It matters only if fixed costs hide the true time.
const MIN_SECONDS_PER_OPERATION: f64 = 2e-8;

/// What a part of a trial has needed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ShortTrial {
    /// Its length, relative to the whole trial.
    pub(super) share: f64,
    pub(super) seconds: f64,
    pub(super) peak_bytes: f64,
}

/// Picks up to three checkpoints of one trial that can stand for short trials: the last one, and
/// before each the last that has at most the share of a shorter trial.
pub(super) fn growing_parts(checkpoints: &[ShortTrial]) -> Vec<ShortTrial> {
    let mut parts: Vec<ShortTrial> = Vec::new();
    for &checkpoint in checkpoints.iter().rev() {
        let is_shorter = |longer: &ShortTrial| checkpoint.share <= longer.share / GROWTH;
        if parts.len() < 3 && parts.first().is_none_or(is_shorter) {
            parts.insert(0, checkpoint);
        }
    }
    parts
}

/// Whether the time of the last trial has grown by so much that fixed costs and their noise do not
/// hide how it grows.
pub(super) fn shows_growth(trials: &[ShortTrial]) -> bool {
    /// Without any fixed costs, the increase is two thirds of the time.
    const MIN_INCREASE: f64 = 0.3;

    // Three trials give the two increases that the memory needs.
    matches!(trials, [.., _, before, last]
        if last.seconds - before.seconds >= MIN_INCREASE * last.seconds)
}

/// The seconds of the whole trial, which has this many operations. What all short trials need alike
/// counts once, and the rest grows as between the last two.
pub(super) fn seconds(trials: &[ShortTrial], operations: f64) -> f64 {
    let (last, slope) = match trials {
        [] => return 0.0,
        [only] => (only, only.seconds / only.share),
        [.., before, last] => {
            let increase = last.seconds - before.seconds;
            (last, increase / (last.share - before.share))
        }
    };
    last.seconds + (1.0 - last.share) * slope.max(MIN_SECONDS_PER_OPERATION * operations)
}

/// The peak memory of a trial with this share of the whole length.
///
/// Caches grow ever more slowly. So the increases from one trial to the next keep their ratio,
/// which is at most that of a linear increase.
pub(super) fn peak_bytes(trials: &[ShortTrial], share: f64) -> f64 {
    let [.., first, second, last] = trials else {
        return trials.last().map_or(0.0, |last| last.peak_bytes);
    };

    // Lengths may have been skipped after the first trial. Its line still shows the increase.
    let regular = (second.share - second.share / GROWTH) / (second.share - first.share);
    let earlier_increase = (second.peak_bytes - first.peak_bytes) * regular;
    let mut increase = (last.peak_bytes - second.peak_bytes).max(0.0);
    let ratio = if earlier_increase > 0.0 {
        (increase / earlier_increase).min(GROWTH)
    } else {
        GROWTH
    };

    let mut total = last.peak_bytes;
    let mut reached = last.share;
    while reached < share {
        increase *= ratio;
        // The last step may pass the end, and then only a part of it counts.
        let step_length = reached * (GROWTH - 1.0);
        total += increase * ((share - reached) / step_length).min(1.0);
        reached *= GROWTH;
    }
    total
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Trials with 1, 3 and 9 millionths of the length.
    fn trials(seconds: [f64; 3], peak_bytes: [f64; 3]) -> [ShortTrial; 3] {
        [0, 1, 2].map(|index| ShortTrial {
            share: [1e-6, 3e-6, 9e-6][index],
            seconds: seconds[index],
            peak_bytes: peak_bytes[index],
        })
    }

    #[track_caller]
    fn assert_near(actual: f64, expected: f64) {
        assert!((actual / expected - 1.0).abs() < 1e-6, "{actual}");
    }

    /// Each has 0.5 s and 40 MB of fixed costs, and a millionth adds 0.1 s and 1 kB.
    #[test]
    fn fixed_costs_count_once() {
        let trials = trials([0.6, 0.8, 1.4], [40_001e3, 40_003e3, 40_009e3]);

        assert!(shows_growth(&trials));
        assert_near(seconds(&trials, 1e9), 100_000.5);
        assert_near(peak_bytes(&trials, 1.0), 1_040e6);
        assert_near(peak_bytes(&trials, 0.5), 540e6);
    }

    /// Fixed costs of 2 s vary by more than these trials add, so that longer ones are needed. Even
    /// without them, ten billion operations do not take 2 s.
    #[test]
    fn the_noise_of_fixed_costs_is_not_taken_for_growth() {
        for noisy in [[2.0, 2.1, 1.9], [2.1, 1.9, 2.3], [2.0, 2.0, 2.0]] {
            let trials = trials(noisy, [0.0; 3]);

            assert!(!shows_growth(&trials));
            assert!(seconds(&trials, 1e10) >= 200.0);
        }
    }

    /// Setting up takes 2 s, and each thousandth of the trial 0.1 s.
    #[test]
    fn the_beginning_of_a_trial_gives_its_time() {
        let checkpoints = (1..=20).map(f64::from).map(|thousandths| ShortTrial {
            share: thousandths / 1e3,
            seconds: 2.0 + thousandths / 10.0,
            peak_bytes: 0.0,
        });

        let parts = growing_parts(&checkpoints.collect::<Vec<_>>());
        assert_near(seconds(&parts, 1e6), 102.0);
    }

    /// The increases are 8 and 4 MB, so all later ones add up to less than 4 MB.
    #[test]
    fn memory_that_grows_ever_less_has_a_limit() {
        let peak = peak_bytes(&trials([0.0; 3], [10e6, 18e6, 22e6]), 1.0);
        assert!((25.9e6..26e6).contains(&peak), "{peak}");
    }
}
