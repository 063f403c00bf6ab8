//! Reports a run's progress on stderr. Terminals get a progress bar with live metrics, and logs get
//! one line per minute by default.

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

use edgelag_experiment::{CaseTrials, ExperimentPlan, TrialId};
use edgelag_report::live_metrics;
use edgelag_sim::counters::TrialResult;

use crate::output::print_message;

/// Number of steps in a full progress bar.
const BAR_STEPS: f64 = 1_000.0;
const LOG_INTERVAL: Duration = Duration::from_mins(1);
/// Minimum time between redraws of the live metrics table. A run shorter than this never shows the
/// table.
const DRAW_INTERVAL: Duration = Duration::from_millis(400);
/// Terminal rows set aside for the progress bar, the command line, and padding.
const RESERVED_ROWS: usize = 4;
/// Case limit for the live table. A larger table wouldn't fit on screen and would hold too many
/// trials in memory.
const MAX_LIVE_CASES: usize = 20;

/// Controls whether a command reports progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProgressDisplay {
    /// Draws a progress bar, falling back to log lines in CI or when stderr isn't a terminal.
    Bar,
    Hidden,
}

impl ProgressDisplay {
    /// Hides progress if either `--quiet` or `--no-progress` is set.
    pub(crate) fn from_flags(quiet: bool, no_progress: bool) -> ProgressDisplay {
        if quiet || no_progress {
            ProgressDisplay::Hidden
        } else {
            ProgressDisplay::Bar
        }
    }
}

/// A thread-safe progress reporter for a run.
pub struct Progress {
    bar: ProgressBar,
    /// Time between progress log lines, or `None` if progress is hidden or drawn as a bar.
    log_interval: Option<Duration>,
    state: Mutex<State>,
}

struct State {
    /// Number of trials in the current round.
    trials: f64,
    /// Trials completed in the current round, with partial credit for those still running.
    finished: f64,
    last_logged_at: Instant,
}

impl Progress {
    /// Creates a reporter that counts up to `trials` trials.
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

    /// Resets progress for a new round of `trials` trials.
    pub(crate) fn start_round(&self, trials: usize) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.trials = trials as f64;
        state.finished = 0.0;
        self.bar.reset();
        self.bar.set_message(format!("{trials} trials"));
    }

    /// Advances progress by `fraction` of one trial.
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

    /// Clears the progress bar from the terminal.
    pub fn finish(&self) {
        self.bar.finish_and_clear();
    }
}

fn bar_style() -> ProgressStyle {
    let time_left = |state: &ProgressState, text: &mut dyn Write| {
        // Writing to a `String` can't fail.
        let _ = match state.pos() {
            0 => write!(text, "estimating the time"),
            _ => write!(text, "about {:#} left", HumanDuration(state.eta())),
        };
    };
    ProgressStyle::with_template("{prefix}{bar:40} {percent:>3}% of {msg}, {left}")
        .expect("the template is a constant")
        .with_key("left", time_left)
}

/// Reads the log interval override from `EDGELAG_PROGRESS_MS`. The Python module sets a short
/// interval and parses the lines to drive its own progress bar.
fn log_interval_from_env() -> Option<Duration> {
    let milliseconds = std::env::var("EDGELAG_PROGRESS_MS").ok()?.parse().ok()?;
    Some(Duration::from_millis(milliseconds))
}

/// A table of key metrics and their confidence intervals, drawn above the progress bar once any
/// case has two trials.
pub(crate) struct LiveTable<'a> {
    bar: &'a ProgressBar,
    state: Mutex<LiveState<'a>>,
}

struct LiveState<'a> {
    /// Trials completed by this process, grouped by case.
    cases: Vec<CaseTrials<'a>>,
    last_drawn_at: Instant,
}

impl<'a> LiveTable<'a> {
    /// Creates an empty table. Returns `None` if the progress bar is hidden or the plan has too
    /// many cases.
    pub(crate) fn new(progress: &'a Progress, plan: &ExperimentPlan<'a>) -> Option<LiveTable<'a>> {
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

    /// Records a finished trial and redraws the table, at most once per `DRAW_INTERVAL`.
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
