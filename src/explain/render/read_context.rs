//! Names, versions and times as they appear in sentences.

use edgelag_base::{Duration, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::case::{Case, Namespace};
use edgelag_report::text::numbers::exact_time;
use edgelag_scenario::text::escape;
use edgelag_sim::{Record, ReplicaChange, StepKind};

use crate::analysis::{ReadHistory, VersionNumbers};

/// Maximum length of a key's name in sentences, in characters.
const MAX_KEY_CHARS: usize = 60;

/// The context of all sentences about one read.
#[derive(Clone, Copy)]
pub(super) struct ReadContext<'a> {
    pub(super) case: &'a Case,
    pub(super) facts: &'a ReadHistory,
}

impl<'a> ReadContext<'a> {
    pub(super) const fn new(case: &'a Case, facts: &'a ReadHistory) -> ReadContext<'a> {
        ReadContext { case, facts }
    }

    pub(super) fn namespace(&self) -> &'a Namespace {
        &self.case.namespaces[self.facts.read.namespace]
    }

    /// Such as ` of sessions`; empty if the case has no other namespace.
    pub(super) fn of_namespace(&self) -> String {
        match self.case.namespaces.len() {
            1 => String::new(),
            _ => format!(" of {}", self.namespace().name),
        }
    }

    /// The name of the key, shortened if it is long.
    pub(super) fn key_name(&self) -> String {
        let name = &self.facts.key_name;
        match name.char_indices().nth(MAX_KEY_CHARS) {
            Some((end, _)) => format!("{}…", escape(&name[..end])),
            None => escape(name),
        }
    }

    pub(super) fn location_name(&self, location: LocationIx) -> &'a str {
        &self.case.locations[location].name
    }

    /// The name of the client's location.
    pub(super) fn client_location(&self) -> &'a str {
        self.location_name(self.facts.read.location)
    }

    /// The client of an operation, as the subject of a sentence.
    pub(super) fn client_name(&self, record: &Record) -> String {
        let clients = &self.case.populations[record.client.population];
        match clients.sessions {
            Some(_) => format!(
                "User {} of {}",
                record.client.number,
                self.location_name(record.client.home)
            ),
            None => "A client".to_owned(),
        }
    }

    /// The result of a read that misses nothing: the version of the missed write.
    pub(super) fn missed_value(&self) -> String {
        format!(
            "version {}",
            self.number(self.facts.missed.record.version())
        )
    }

    /// The number of a version among those of the key.
    pub(super) fn number(&self, version: Version) -> u32 {
        self.facts.numbers.of(version)
    }

    /// The number of the missed version.
    pub(super) fn missed_number(&self) -> u32 {
        self.number(self.facts.missed.record.version())
    }

    /// Whether a version is the missed one or newer.
    pub(super) fn is_new(&self, version: Version) -> bool {
        self.number(version) >= self.missed_number()
    }

    /// Whether a replica fails at this instant.
    pub(super) fn fails_at(&self, failing: ReplicaIx, time: Time) -> bool {
        self.facts.steps.iter().any(|step| match step.what {
            StepKind::Changed { replica, change } => {
                (replica, change, step.at) == (failing, ReplicaChange::Down, time)
            }
            _ => false,
        })
    }

    /// The name of the location of a replica.
    pub(super) fn replica_name(&self, replica: ReplicaIx) -> &'a str {
        self.location_name(self.namespace().placement.at[replica])
    }

    /// A version of the key; see [`version_name`].
    pub(super) fn format_version(&self, version: Version) -> String {
        version_name(&self.facts.numbers, version)
    }

    /// The distance of an instant from the commit of the missed write.
    pub(super) fn relative_to_commit(self, at: Time) -> String {
        let missed = &self.facts.missed;
        if at < missed.committed {
            format!(
                "{} before the write committed",
                format_duration(missed.committed.since(at))
            )
        } else {
            format!(
                "{} after the write committed",
                format_duration(at.since(missed.committed))
            )
        }
    }
}

/// A version. Version 0 without a value reads as "not found".
pub(super) fn version_name(numbers: &VersionNumbers, version: Version) -> String {
    match (numbers.of(version), version.is_absent()) {
        (0, true) => "\"not found\"".to_owned(),
        (number, true) => format!("version {number} (\"not found\")"),
        (number, false) => format!("version {number}"),
    }
}

/// An instant in seconds since the start of the trial.
pub(super) fn format_time(time: Time) -> String {
    // Rounds half up, for negative instants too.
    let millis = time
        .signed_nanos()
        .saturating_add(500_000)
        .div_euclid(1_000_000);

    let sign = if millis < 0 { "−" } else { "" };
    let millis = millis.unsigned_abs();
    format!("{sign}{}.{:03} s", millis / 1_000, millis % 1_000)
}

/// A duration with three significant digits.
pub(super) fn format_duration(span: Duration) -> String {
    exact_time(span.as_secs_f64())
}

/// `a`, `a and b`, `a, b and c`.
pub(super) fn join_with_and(items: &[String]) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// `1 version`, `2 versions`.
pub(super) fn format_version_count(count: u32) -> String {
    if count == 1 {
        "1 version".to_owned()
    } else {
        format!("{count} versions")
    }
}
