//! The values of trials, from which estimates are made.

/// One value for each trial, from what was counted in it.
pub(crate) fn per_trial<'t, T, V>(trials: &'t [T], value: impl FnMut(&'t T) -> V) -> Vec<V> {
    trials.iter().map(value).collect()
}
