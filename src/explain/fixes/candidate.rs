//! A fix, and the form in which it is proposed while its times are still open.

use std::ops::RangeInclusive;
use std::rc::Rc;

use itertools::Itertools;

use edgelag_base::Duration;
use edgelag_scenario::SettingScale;

/// A change of a scenario.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fix {
    /// What is changed, in words: `purge on each write`, `TTL 30 s`.
    pub name: String,
    /// The assignments that apply it, as for `--set`.
    pub settings: Vec<String>,
    /// Whether it moves the data to another system.
    pub is_migration: bool,
}

impl Fix {
    pub(super) fn new(name: impl Into<String>, settings: Vec<String>) -> Fix {
        Fix {
            name: name.into(),
            is_migration: false,
            // The steps of a flow are populations with the name of the same client.
            settings: settings.into_iter().unique().collect(),
        }
    }

    /// Several fixes at once, applied in this order.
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

/// A fix with a time to solve for, such as a TTL or a wait.
#[derive(Clone)]
pub struct TimedFix {
    /// Whether the shortest time that passes is sought, as for a wait. Otherwise the longest is.
    pub minimize: bool,
    /// A time that probably helps; within `range`.
    pub guess: Duration,
    /// The times that make sense.
    pub range: RangeInclusive<Duration>,
    apply: Rc<dyn Fn(Duration) -> Fix>,
}

impl TimedFix {
    /// The fix with this time.
    pub fn at(&self, time: Duration) -> Fix {
        (self.apply)(time)
    }
}

/// One change, with or without a time.
#[derive(Clone)]
pub enum FixChange {
    /// It has nothing to solve for.
    Fixed(Fix),
    /// It has a time to solve for.
    Timed(TimedFix),
}

impl FixChange {
    /// A time below `current`, and at least `minimum`; `None` if there is none.
    pub(super) fn shorter(
        current: Duration,
        minimum: Duration,
        apply: impl Fn(Duration) -> Fix + 'static,
    ) -> Option<FixChange> {
        /// Shorter intervals and TTLs help little more, and take long to simulate.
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

    /// A time above `current`, probably by `margin`, and by at most `reach`.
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

    /// The fix with the guess of its time.
    pub fn guess(&self) -> Fix {
        match self {
            FixChange::Fixed(fix) => fix.clone(),
            FixChange::Timed(timed) => timed.at(timed.guess),
        }
    }

    /// The same change with more words after its name.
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

/// The changes that are tested together; at least one.
pub struct FixCandidate(pub Vec<FixChange>);

impl From<FixChange> for FixCandidate {
    fn from(change: FixChange) -> FixCandidate {
        FixCandidate(vec![change])
    }
}

/// A time as a setting has it, such as `4.8s`.
pub(super) fn duration_setting(time: Duration) -> String {
    SettingScale::Duration.format_rounded(time.as_secs_f64(), 1.0)
}

/// A time as a name has it, such as `4.8 s`. It is never rounded further than its setting.
pub(super) fn duration_label(time: Duration) -> String {
    let mut text = duration_setting(time);
    text.insert(text.trim_end_matches(char::is_alphabetic).len(), ' ');
    text
}

/// A time with two significant digits.
fn round_down(time: Duration) -> Duration {
    let nanos = time.as_nanos();
    let step = 10_u64.pow(nanos.max(1).ilog10().saturating_sub(1));
    Duration::from_nanos(nanos / step * step)
}
