//! Limits of input sizes and scenario contents. Input beyond a limit is rejected before processing,
//! with a message that names the limit.

/// Maximum size of a scenario, in bytes; enough for `NAMESPACES` namespaces with their clients.
pub const SCENARIO_BYTES: usize = 4 << 20;

/// Maximum size of a file that is read as a whole, in bytes; enough for the round-trip times
/// between thousands of locations.
pub const FILE_BYTES: u64 = 64 << 20;

/// Maximum length of a line in a trace, in bytes.
pub const TRACE_LINE_BYTES: usize = 1 << 16;

/// Maximum number of rows of a trace that are kept in memory, at 16 bytes each. A longer trace is
/// read from its file again in each trial.
pub const COMPACT_TRACE_ROWS: usize = 1 << 24;

/// The memory in which the requests of a CDN's log are sorted by time, in bytes; enough for about a
/// million.
pub const TRACE_SORTING_BYTES: usize = 128 << 20;

/// Maximum length of a compressed trace after unpacking, as a multiple of the size of its file.
/// Texts up to [`FILE_BYTES`] are always accepted.
pub const TRACE_EXPANSION: u64 = 200;

/// Maximum length of a chain of scenarios that extend each other.
pub const EXTENDS_DEPTH: usize = 16;

/// Maximum number of trials per case.
pub const TRIALS: u32 = 100_000;

/// Maximum number of operations for which a trial stands, whether it simulates them or not.
pub const OPERATIONS_PER_TRIAL: f64 = 1e15;

/// Maximum number of operations for which all trials of a case stand. Their counts have 64 bits,
/// which leaves room for retries.
pub const OPERATIONS_PER_CASE: f64 = 1e18;

/// Maximum number of locations per case. The simulation stores a delay for each pair.
pub const LOCATIONS: usize = 2_000;

/// Maximum number of delays after which probes read.
pub(crate) const DELAYS: usize = 1_000;

/// Maximum number of `[network.link]` entries. Each link has six legs, and the legs of all links
/// and of all other pairs of locations together must be numbered by a `u16`.
pub const LINKS: usize = 1_000;

/// Maximum number of location pairs set by links, summed over all links.
pub const LINKED_PAIRS: usize = 20_000_000;

/// Maximum number of pairs that consist of a location and a replica or upper cache, summed over all
/// namespaces.
pub const PAIRS: usize = 1_000_000;

/// Maximum number of peaks times the locations of all clients. Each such pair has arrivals of its
/// own.
pub const PEAK_STREAMS: usize = 100_000;

/// Maximum number of locations in each combination of `{ choose = …, from = … }`.
pub const COMBINED_LOCATIONS: usize = 64;

/// Maximum number of namespaces.
pub(crate) const NAMESPACES: usize = 10_000;

/// Maximum number of namespaces with a `source`. A commit is announced along their chains by
/// recursion.
pub const RECEIVERS: usize = 200;

/// Maximum number of `[client.NAME]` tables. Streams of changes can add as many
/// populations again, and all must be numbered by a `u16`, together with those of [`STEPS`].
pub const CLIENT_GROUPS: usize = 20_000;

/// Maximum number of the `steps` of all clients together.
pub const STEPS: usize = 2_000;

/// Maximum number of locations of clients, summed over all clients. Each has arrivals of its own.
pub const CLIENT_LOCATIONS: usize = 4_000_000;

/// Maximum number of entries in any other list or table of a scenario.
pub const ENTRIES: usize = 5_000;

/// Limits the memory of a sweep: all its cases together may have this many TOML values for each
/// case that `limits.cases` allows.
pub const VALUES_PER_CASE: usize = 1_000;

/// A limit that replaces [`ENTRIES`] for one list or table of a scenario.
#[derive(Clone, Copy, Debug)]
pub struct ListLimit {
    /// The dotted path of the list or table; `*` matches any name.
    pub path: &'static str,
    /// Maximum number of its entries.
    pub max_entries: usize,
    /// What messages call its entries, in the plural.
    pub entry_name: &'static str,
}

impl ListLimit {
    const fn new(path: &'static str, max_entries: usize, entry_name: &'static str) -> ListLimit {
        ListLimit {
            path,
            max_entries,
            entry_name,
        }
    }
}

/// All lists and tables with a limit of their own.
pub const LIST_LIMITS: &[ListLimit] = &[
    ListLimit::new("require", 1_000, "thresholds"),
    ListLimit::new("show", 100, "metrics"),
    ListLimit::new("namespace", NAMESPACES, "namespaces"),
    ListLimit::new("client", CLIENT_GROUPS, "client populations"),
    ListLimit::new("fault", 1_000, "faults"),
    ListLimit::new("peak", 100, "peaks"),
    ListLimit::new("site", LOCATIONS, "sites"),
    ListLimit::new("locations.own", LOCATIONS, "locations"),
    ListLimit::new("locations.edges", LOCATIONS, "locations"),
    ListLimit::new("client.*.at", LOCATIONS, "locations"),
    ListLimit::new("client.*.flash", 1_000, "flash crowds"),
    ListLimit::new("network.link", LINKS, "links"),
    ListLimit::new("namespace.*.replicas", LOCATIONS, "locations"),
    ListLimit::new("namespace.*.visibility.delays", DELAYS, "delays"),
];
