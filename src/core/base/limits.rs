//! Limits of input sizes and scenario contents. Input beyond a limit is rejected before processing,
//! with a message that names the limit.

/// Maximum size of a scenario, in bytes.
pub const SCENARIO_BYTES: usize = 1 << 20;
/// Maximum size of a file that is read as a whole, in bytes; enough for the round-trip times
/// between thousands of locations.
pub const FILE_BYTES: u64 = 64 << 20;
/// Maximum length of a line in a trace, in bytes.
pub const TRACE_LINE_BYTES: usize = 1 << 16;
/// Maximum number of rows of a trace that are kept in memory, at 16 bytes each. Each trial reads
/// longer traces again.
pub const COMPACT_TRACE_ROWS: usize = 1 << 24;
/// Maximum length of a packed trace's text, as a multiple of the file's size. Texts up to
/// [`FILE_BYTES`] are always accepted.
pub const TRACE_EXPANSION: u64 = 200;

/// Maximum length of a chain of scenarios that extend each other.
pub const EXTENDS_DEPTH: usize = 16;
/// Maximum number of trials per case.
pub const TRIALS: u32 = 100_000;
/// Maximum number of locations per case. The simulation stores a delay for each pair.
pub const LOCATIONS: usize = 2_000;
/// Maximum number of delays after which probes read.
pub const DELAYS: usize = 1_000;
/// Maximum number of links: 16 bits identify one of six legs of a link.
pub const LINKS: usize = 1_000;
/// Maximum number of location pairs set by links, summed over all links.
pub const LINKED_PAIRS: usize = 20_000_000;
/// Maximum number of pairs of a location with a replica or an upper cache, over all namespaces.
pub const PAIRS: usize = 1_000_000;
/// Maximum number of entries in any other list or table of a scenario.
pub const ENTRIES: usize = 5_000;
/// Maximum number of scenario values, over all cases, per case that `limits.cases` allows.
pub const VALUES_OF_A_CASE: usize = 1_000;

/// Lists and tables of a scenario with their own limit, and the name of their contents; `*` matches
/// any name.
pub const LIST_LIMITS: [(&str, usize, &str); 13] = [
    ("gates", 1_000, "gates"),
    ("namespace", 200, "namespaces"),
    ("client", 2_000, "client populations"),
    ("fault", 1_000, "faults"),
    ("site", LOCATIONS, "sites"),
    ("locations.own", LOCATIONS, "locations"),
    ("locations.edges", LOCATIONS, "locations"),
    ("client.*.at", LOCATIONS, "locations"),
    ("client.*.flash", 1_000, "flash crowds"),
    ("network.link", LINKS, "links"),
    ("namespace.*.replicas", LOCATIONS, "locations"),
    ("namespace.*.outages", 1_000, "outages"),
    ("namespace.*.visibility.delays", DELAYS, "delays"),
];
