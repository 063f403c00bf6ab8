//! Progress on standard error: a bar with the main metrics on a terminal, otherwise one line per
//! minute.

#![expect(
    clippy::disallowed_methods,
    reason = "the remaining time is shown to the user only"
)]

use std::fmt::Write;
use std::io::IsTerminal;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use console::Term;
use indicatif::{HumanDuration, ProgressBar, ProgressState, ProgressStyle};

use super::output::print_message;
use edgelag_experiment::CaseTrials;
use edgelag_report::live_metrics;

/// The progress of a run.
pub(crate) struct Progress {
    bar: ProgressBar,
    trials: f64,
    state: Mutex<State>,
    /// When the metrics on the screen were drawn.
    last_drawn: Mutex<Instant>,
}

struct State {
    finished: f64,
    last_message: Instant,
    /// The time between lines; `None` without lines.
    log_interval: Option<Duration>,
}

/// Steps of the bar.
const STEPS: f64 = 1_000.0;
const LOG_INTERVAL: Duration = Duration::from_mins(1);
/// Shorter runs show only their results.
const DRAW_INTERVAL: Duration = Duration::from_millis(400);
/// Lines of the screen reserved for the progress bar, the command line and spacing.
const OTHER_LINES: usize = 4;

impl Progress {
    /// Starts at 0 of `trials`; prints nothing if `quiet`.
    pub(crate) fn new(trials: u64, no_bar: bool, quiet: bool) -> Progress {
        let in_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
        let with_bar = !quiet && !no_bar && !in_ci && std::io::stderr().is_terminal();
        let bar = if with_bar {
            ProgressBar::new(STEPS as u64)
        } else {
            ProgressBar::hidden()
        };
        let style =
            ProgressStyle::with_template("{prefix}{bar:40} {percent:>3} % of {msg}, {left}")
                .expect("the template is a constant")
                .with_key("left", |state: &ProgressState, text: &mut dyn Write| {
                    let _ = match state.pos() {
                        0 => write!(text, "estimating the time"),
                        _ => write!(text, "about {:#} left", HumanDuration(state.eta())),
                    };
                });
        bar.set_style(style);
        bar.set_message(format!("{trials} trials"));
        // The Python module draws its own bar from frequent lines.
        let milliseconds = std::env::var("EDGELAG_PROGRESS_MS")
            .ok()
            .and_then(|text| text.parse().ok());
        let log_interval =
            (!quiet && !with_bar).then(|| milliseconds.map_or(LOG_INTERVAL, Duration::from_millis));
        let state = State {
            finished: 0.0,
            last_message: Instant::now(),
            log_interval,
        };
        Progress {
            bar,
            trials: trials as f64,
            state: Mutex::new(state),
            last_drawn: Mutex::new(Instant::now()),
        }
    }

    /// Adds a completed fraction of a trial.
    pub(crate) fn add(&self, fraction: f64) {
        let Ok(mut state) = self.state.lock() else {
            return;
        };
        state.finished += fraction;
        let share = (state.finished / self.trials).min(1.0);
        self.bar.set_position((share * STEPS) as u64);
        if state
            .log_interval
            .is_some_and(|interval| state.last_message.elapsed() >= interval)
        {
            state.last_message = Instant::now();
            print_message(&format!(
                "progress: {:.0} % of {} trials",
                share * 100.0,
                self.trials
            ));
        }
    }

    /// Shows the main metrics with their confidence intervals above the bar, from the second trial
    /// on.
    pub(super) fn show(&self, outcomes: &[CaseTrials]) {
        let Ok(mut last_drawn) = self.last_drawn.lock() else {
            return;
        };
        let has_intervals = outcomes.iter().any(|outcome| outcome.trials.len() > 1);
        if self.bar.is_hidden() || !has_intervals || last_drawn.elapsed() < DRAW_INTERVAL {
            return;
        }
        let rows = usize::from(Term::stderr().size().0)
            .saturating_sub(OTHER_LINES)
            .max(1);
        self.bar
            .set_prefix(format!("{}\n", live_metrics(outcomes, rows)));
        *last_drawn = Instant::now();
    }

    /// Removes the bar.
    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
    }
}
