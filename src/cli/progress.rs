//! Progress on standard error: a bar with the main metrics on a terminal, otherwise one line per
//! minute.

#![expect(
    clippy::disallowed_methods,
    reason = "the remaining time is shown to the user only"
)]

use std::fmt::Write;
use std::io::IsTerminal;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use console::Term;
use indicatif::{HumanDuration, ProgressBar, ProgressState, ProgressStyle};

use edgelag_experiment::{CaseTrials, TrialId, TrialPlan};
use edgelag_report::live_metrics;
use edgelag_sim::counters::TrialResult;

use crate::output::print_message;

/// Steps of the bar.
const BAR_STEPS: f64 = 1_000.0;
const LOG_INTERVAL: Duration = Duration::from_mins(1);
/// Shorter runs show only their results.
const DRAW_INTERVAL: Duration = Duration::from_millis(400);
/// Lines of the screen reserved for the progress bar, the command line and spacing.
const RESERVED_ROWS: usize = 4;
/// More cases would not fit on the screen, and their trials are better left on the disk.
const MAX_LIVE_CASES: usize = 20;

/// Whether a command shows its progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProgressDisplay {
    /// A bar on a terminal outside CI, otherwise lines.
    Bar,
    Hidden,
}

impl ProgressDisplay {
    /// What the flags `--quiet` and `--no-progress` ask for.
    pub(crate) fn from_flags(quiet: bool, no_progress: bool) -> ProgressDisplay {
        if quiet || no_progress {
            ProgressDisplay::Hidden
        } else {
            ProgressDisplay::Bar
        }
    }
}

/// The progress of a run.
pub struct Progress {
    bar: ProgressBar,
    /// The time between lines of progress; `None` if there is a bar, or nothing is shown.
    log_interval: Option<Duration>,
    state: Mutex<State>,
}

struct State {
    /// The trials of the current round.
    trials: f64,
    /// The number of finished trials, with fractions.
    finished: f64,
    last_logged_at: Instant,
}

impl Progress {
    /// Starts at 0 of `trials`.
    pub fn new(trials: u64, display: ProgressDisplay) -> Progress {
        let is_in_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
        let can_draw = !is_in_ci && std::io::stderr().is_terminal();

        let mut bar = ProgressBar::hidden();
        let mut log_interval = None;
        if display == ProgressDisplay::Bar && can_draw {
            bar = ProgressBar::new(BAR_STEPS as u64)
                .with_style(bar_style())
                .with_message(format!("{trials} trials"));
        } else if display == ProgressDisplay::Bar {
            log_interval = Some(log_interval_from_env().unwrap_or(LOG_INTERVAL));
        }

        Progress {
            bar,
            log_interval,
            state: Mutex::new(State {
                trials: trials as f64,
                finished: 0.0,
                last_logged_at: Instant::now(),
            }),
        }
    }

    /// Starts again at 0, for a round of this many trials.
    pub(crate) fn start_round(&self, trials: usize) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.trials = trials as f64;
        state.finished = 0.0;
        self.bar.reset();
        self.bar.set_message(format!("{trials} trials"));
    }

    /// Adds a completed fraction of a trial.
    pub fn advance(&self, fraction: f64) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.finished += fraction;
        let round_fraction = (state.finished / state.trials).min(1.0);
        self.bar.set_position((round_fraction * BAR_STEPS) as u64);

        if let Some(interval) = self.log_interval
            && state.last_logged_at.elapsed() >= interval
        {
            state.last_logged_at = Instant::now();
            let percent = round_fraction * 100.0;
            print_message(&format!(
                "progress: {percent:.0}% of {} trials",
                state.trials
            ));
        }
    }

    /// Removes the bar.
    pub fn finish(&self) {
        self.bar.finish_and_clear();
    }
}

fn bar_style() -> ProgressStyle {
    let time_left = |state: &ProgressState, text: &mut dyn Write| {
        // The text is a string, so writing cannot fail.
        let _ = match state.pos() {
            0 => write!(text, "estimating the time"),
            _ => write!(text, "about {:#} left", HumanDuration(state.eta())),
        };
    };
    ProgressStyle::with_template("{prefix}{bar:40} {percent:>3}% of {msg}, {left}")
        .expect("the template is a constant")
        .with_key("left", time_left)
}

/// The Python module draws its own bar from frequent lines.
fn log_interval_from_env() -> Option<Duration> {
    let milliseconds = std::env::var("EDGELAG_PROGRESS_MS").ok()?.parse().ok()?;
    Some(Duration::from_millis(milliseconds))
}

/// The main metrics with their confidence intervals above the bar, from the second trial on.
pub(crate) struct LiveTable<'a> {
    bar: &'a ProgressBar,
    state: Mutex<LiveState<'a>>,
}

struct LiveState<'a> {
    /// The trials that this process has finished.
    cases: Vec<CaseTrials<'a>>,
    last_drawn_at: Instant,
}

impl<'a> LiveTable<'a> {
    /// An empty table; `None` if there is no bar, or if there are too many cases.
    pub(crate) fn new(progress: &'a Progress, plan: &TrialPlan<'a>) -> Option<LiveTable<'a>> {
        if progress.bar.is_hidden() || plan.cases.len() > MAX_LIVE_CASES {
            return None;
        }

        let cases = plan.cases.iter().map(|case| CaseTrials::new(case, plan));
        Some(LiveTable {
            bar: &progress.bar,
            state: Mutex::new(LiveState {
                cases: cases.collect(),
                last_drawn_at: Instant::now(),
            }),
        })
    }

    /// Adds a finished trial, and draws the table unless it has just been drawn.
    pub(crate) fn record(&self, id: TrialId, result: TrialResult) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.cases[id.case].insert(id.trial, result);

        let has_intervals = state.cases.iter().any(|case| case.trials.len() > 1);
        if !has_intervals || state.last_drawn_at.elapsed() < DRAW_INTERVAL {
            return;
        }

        let (screen_lines, _) = Term::stderr().size();
        let lines = usize::from(screen_lines)
            .saturating_sub(RESERVED_ROWS)
            .max(1);
        self.bar
            .set_prefix(format!("{}\n", live_metrics(&state.cases, lines)));
        state.last_drawn_at = Instant::now();
    }
}
