//! Represents fixes, including those with a duration parameter that still needs tuning.

use std::ops::RangeInclusive;
use std::rc::Rc;

use itertools::Itertools;

use edgelag_base::Duration;
use edgelag_scenario::SettingScale;

/// A named set of scenario overrides.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fix {
    /// A human-readable label, such as `purge on each write` or `TTL 30 s`.
    pub name: String,
    /// The overrides, in `--set` syntax.
    pub settings: Vec<String>,
    /// Whether the fix requires migrating to another system.
    pub is_migration: bool,
}

impl Fix {
    pub(super) fn new(name: impl Into<String>, settings: Vec<String>) -> Fix {
        Fix {
            name: name.into(),
            is_migration: false,
            // Drop duplicates. A flow's steps share one client name, so they can produce the same
            // setting.
            settings: settings.into_iter().unique().collect(),
        }
    }

    /// Merges several fixes into one that applies them in order.
    pub fn combined<'a>(parts: impl IntoIterator<Item = &'a Fix>) -> Fix {
        let parts: Vec<&Fix> = parts.into_iter().collect();
        let name = parts.iter().map(|part| &part.name).join(" + ");
        let settings = parts.iter().flat_map(|part| part.settings.clone());
        Fix {
            is_migration: parts.iter().any(|part| part.is_migration),
            ..Fix::new(name, settings.collect())
        }
    }
}

/// A fix parameterized by a duration, such as a TTL or a wait.
#[derive(Clone)]
pub struct TimedFix {
    /// True to search for the shortest passing duration (for a wait), false for the longest (for a
    /// TTL).
    pub minimize: bool,
    /// The first duration to try, chosen as likely to reduce the anomaly. Always within `range`.
    pub guess: Duration,
    /// The search range.
    pub range: RangeInclusive<Duration>,
    apply: Rc<dyn Fn(Duration) -> Fix>,
}

impl TimedFix {
    /// Builds the concrete fix for the given duration.
    pub fn at(&self, time: Duration) -> Fix {
        (self.apply)(time)
    }
}

/// A single change within a candidate fix.
#[derive(Clone)]
pub enum FixChange {
    /// A change that is ready to test as is.
    Fixed(Fix),
    /// A change with a duration setting to tune.
    Timed(TimedFix),
}

impl FixChange {
    /// Creates a change that shortens `current` to no less than `minimum`. Returns `None` if there
    /// is no room to shorten it.
    pub(super) fn shorter(
        current: Duration,
        minimum: Duration,
        apply: impl Fn(Duration) -> Fix + 'static,
    ) -> Option<FixChange> {
        /// Shortening an interval or TTL below this value helps little and slows the simulation.
        const SHORT: Duration = Duration::from_millis(100);

        let divided_by = |divisor| round_down(Duration::from_nanos(current.as_nanos() / divisor));
        let shortest = divided_by(100).min(SHORT).max(minimum);
        (shortest < current).then(|| {
            FixChange::Timed(TimedFix {
                minimize: false,
                guess: divided_by(10).max(shortest),
                range: shortest..=current,
                apply: Rc::new(apply),
            })
        })
    }

    /// Creates a fix that increases the duration `current`, trying an increase of `margin` first.
    /// The increase is capped at the larger of `max_increase` and `margin`.
    pub(super) fn longer(
        current: Duration,
        margin: Duration,
        max_increase: Duration,
        apply: impl Fn(Duration) -> Fix + 'static,
    ) -> FixChange {
        const SHORTEST: Duration = Duration::from_millis(1);

        let guess = round_down(current + margin).max(current);
        FixChange::Timed(TimedFix {
            minimize: true,
            guess,
            range: current.max(SHORTEST).min(guess)..=round_down(current + max_increase).max(guess),
            apply: Rc::new(apply),
        })
    }

    /// Returns a concrete fix. A change with a tunable duration uses its initial guess.
    pub fn guess(&self) -> Fix {
        match self {
            FixChange::Fixed(fix) => fix.clone(),
            FixChange::Timed(timed) => timed.at(timed.guess),
        }
    }

    /// Appends `suffix` to the fix's name.
    pub(super) fn with_suffix(self, suffix: String) -> FixChange {
        let rename = move |fix: Fix| Fix {
            name: fix.name + &suffix,
            ..fix
        };
        match self {
            FixChange::Fixed(fix) => FixChange::Fixed(rename(fix)),
            FixChange::Timed(timed) => {
                let apply = timed.apply;
                FixChange::Timed(TimedFix {
                    apply: Rc::new(move |time| rename(apply(time))),
                    ..timed
                })
            }
        }
    }
}

/// One or more changes to test together.
pub struct FixCandidate(pub Vec<FixChange>);

impl From<FixChange> for FixCandidate {
    fn from(change: FixChange) -> FixCandidate {
        FixCandidate(vec![change])
    }
}

/// Formats a duration as a setting value, such as `4.8s`.
pub(super) fn duration_setting(time: Duration) -> String {
    SettingScale::Duration.format_rounded(time.as_secs_f64(), 1.0)
}

/// Formats a duration for a fix name, such as `4.8 s`, with the same precision as the setting.
pub(super) fn duration_label(time: Duration) -> String {
    let mut text = duration_setting(time);
    text.insert(text.trim_end_matches(char::is_alphabetic).len(), ' ');
    text
}

/// Rounds a duration down to two significant digits.
fn round_down(time: Duration) -> Duration {
    let nanos = time.as_nanos();
    let step = 10_u64.pow(nanos.max(1).ilog10().saturating_sub(1));
    Duration::from_nanos(nanos / step * step)
}
