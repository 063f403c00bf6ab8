//! Size limits that bound the time and memory spent on scenarios and input files.

/// Maximum scenario size in bytes. Large enough for `NAMESPACES` namespaces and their clients.
pub const SCENARIO_BYTES: usize = 4 << 20;

/// Maximum size in bytes for a file that is read fully into memory. Large enough for an RTT matrix
/// with thousands of locations.
pub const FILE_BYTES: u64 = 64 << 20;

/// Maximum trace line length in bytes.
pub const TRACE_LINE_BYTES: usize = 1 << 16;

/// Maximum number of trace rows cached in memory, at 16 bytes each. Longer traces are reread from
/// the file for every trial.
pub const COMPACT_TRACE_ROWS: usize = 1 << 24;

/// Buffer size in bytes for sorting a CDN log by timestamp. Holds about a million requests.
pub const TRACE_SORTING_BYTES: usize = 128 << 20;

/// Maximum decompression ratio for a compressed trace. Traces that decompress to [`FILE_BYTES`] or
/// less are exempt.
pub const TRACE_EXPANSION: u64 = 200;

/// Maximum depth of a scenario's `extends` chain.
pub const EXTENDS_DEPTH: usize = 16;

/// Maximum number of trials per case.
pub const TRIALS: u32 = 100_000;

/// Maximum number of operations one trial can represent, including operations that sampling skips.
pub const OPERATIONS_PER_TRIAL: f64 = 1e15;

/// Maximum number of operations a case can represent across all its trials. This leaves headroom
/// for retries in the 64-bit counters.
pub const OPERATIONS_PER_CASE: f64 = 1e18;

/// Maximum number of locations per case. The simulation stores a delay for each pair.
pub const LOCATIONS: usize = 2_000;

/// Maximum number of probe delays in `visibility.delays`.
pub(crate) const DELAYS: usize = 1_000;

/// Maximum number of `[network.link]` entries. Each link adds up to six delay distributions, one
/// per message type, and the network indexes all its distributions with a `u16`.
pub const LINKS: usize = 1_000;

/// Maximum number of location pairs matched by `network.link` entries, summed over all entries.
pub const LINKED_PAIRS: usize = 20_000_000;

/// Maximum number of (location, replica) and (location, upper-tier cache) pairs across all
/// namespaces.
pub const PAIRS: usize = 1_000_000;

/// Maximum number of (traffic peak, client location) pairs. Each pair needs its own arrival
/// process.
pub const PEAK_STREAMS: usize = 100_000;

/// Maximum number of locations in each combination of `{ choose = …, from = … }`.
pub const COMBINED_LOCATIONS: usize = 64;

pub(crate) const NAMESPACES: usize = 10_000;

/// Maximum number of namespaces with a `source`. Commits propagate recursively along `source`
/// chains, so this bounds the recursion depth.
pub const RECEIVERS: usize = 200;

/// Maximum number of `[client.NAME]` tables. Change streams can double the client group count, and
/// flow steps (see [`STEPS`]) add more groups. The total must fit in a `u16`.
pub const CLIENT_GROUPS: usize = 20_000;

/// Maximum number of `steps` across all clients.
pub const STEPS: usize = 2_000;

/// Maximum number of (client, location) pairs. Each pair needs its own arrival process.
pub const CLIENT_LOCATIONS: usize = 4_000_000;

/// Maximum number of entries in a scenario list or table that has no specific limit.
pub const ENTRIES: usize = 5_000;

/// Maximum number of TOML values per case, which bounds a sweep's memory use. The limit applies to
/// the sweep as a whole, which can hold `VALUES_PER_CASE * limits.cases` values.
pub const VALUES_PER_CASE: usize = 1_000;

/// Overrides [`ENTRIES`] for a specific scenario list or table.
#[derive(Clone, Copy, Debug)]
pub struct ListLimit {
    /// The dotted path to the list or table, where `*` matches any name.
    pub path: &'static str,
    /// The maximum number of entries allowed.
    pub max_entries: usize,
    /// The plural noun used for the entries in error messages.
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

/// The lists and tables that override the default entry limit.
pub const LIST_LIMITS: &[ListLimit] = &[
    ListLimit::new("require", 1_000, "thresholds"),
    ListLimit::new("show", 100, "metrics"),
    ListLimit::new("namespace", NAMESPACES, "namespaces"),
    ListLimit::new("client", CLIENT_GROUPS, "client groups"),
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
