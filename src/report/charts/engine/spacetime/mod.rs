//! Space-time diagrams (Lamport): one horizontal time line per location, with messages as arrows
//! between the lines. Long periods without events are cut and marked.

mod axis;
mod draw;
#[cfg(test)]
mod tests;

pub(super) use draw::compose;

/// A space-time diagram. Times are seconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SpaceTime {
    /// The title, in bold.
    pub title: String,
    /// A grey line below the title.
    pub subtitle: String,
    /// The locations, from top to bottom.
    pub rows: Vec<LocationLine>,
    /// The values held at each location.
    pub bars: Vec<Bar>,
    /// Messages.
    pub arrows: Vec<Arrow>,
    /// Durations of operations. As with messages, only much longer pauses are cut.
    pub durations: Vec<f64>,
    /// The events in chronological order, numbered from 1.
    pub events: Vec<Event>,
    /// The legend entries for old and new values.
    pub values: [String; 2],
}

/// A location.
#[derive(Clone, Debug, PartialEq)]
pub struct LocationLine {
    /// The name.
    pub name: String,
    /// The roles, such as reader or replica.
    pub role: String,
}

/// Whether a value is older than the missed version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Freshness {
    /// Older than the missed version.
    Old,
    /// The missed version or a newer one.
    New,
}

/// A value held at a location for a period.
#[derive(Clone, Debug, PartialEq)]
pub struct Bar {
    /// The index of the location.
    pub row: usize,
    /// The lane below the location's line, from 0.
    pub lane: usize,
    /// Start.
    pub from: f64,
    /// End.
    pub to: f64,
    /// The label.
    pub label: String,
    /// The age of the value.
    pub age: Freshness,
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Arrow {
    /// The index of the sender's location.
    pub from: usize,
    /// The index of the receiver's location.
    pub to: usize,
    /// Send time.
    pub sent: f64,
    /// Arrival time.
    pub arrives: f64,
    /// The age of the value in the message; `None` for requests and acknowledgements.
    pub age: Option<Freshness>,
}

/// An event at a location.
#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    /// The index of the location.
    pub row: usize,
    /// Time.
    pub at: f64,
    /// The description.
    pub text: String,
    /// The symbol.
    pub shape: EventShape,
}

/// The symbol of an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EventShape {
    /// A dot.
    Dot,
    /// A diamond: a commit.
    Diamond,
    /// A ring: a read that returns a value of this age.
    Ring(Freshness),
}
