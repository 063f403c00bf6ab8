//! The steps of a search for a setting. Each is an ordinary run of the values that it tries.

use edgelag_experiment::{Assessment, SearchProgress};
use edgelag_scenario::{Scenario, SearchValue};

/// Runs the search of a scenario, and returns the scenario with all values that were tried; `None`
/// if it has no search. If the stores of all steps share their trials, running it simulates nothing.
///
/// `load` loads the scenario with some values. `assess` runs such a step, usually through
/// [`Pipeline::assess`](super::Pipeline::assess), and returns `None` to end the search early.
///
/// # Errors
/// Those of the two functions.
pub fn solve<E>(
    start: &Scenario,
    load: impl Fn(&[SearchValue]) -> Result<Scenario, E>,
    mut assess: impl FnMut(&Scenario) -> Result<Option<Vec<Assessment>>, E>,
) -> Result<Option<Scenario>, E> {
    let Some(search) = &start.search else {
        return Ok(None);
    };

    let mut progress = SearchProgress::new(search);
    let mut tried = Vec::new();
    let mut values = search.values();
    while !values.is_empty() {
        let step = load(&values)?;
        tried.append(&mut values);

        if let Some(assessments) = assess(&step)? {
            progress.add(&step, &assessments);
            values = progress.next_values();
        }
    }
    load(&tried).map(Some)
}
