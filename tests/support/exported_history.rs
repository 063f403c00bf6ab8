//! Parses `edgelag history export` output independently of edgelag's own types.

/// Offset added to every timestamp to make it positive, in nanoseconds.
pub const ZERO: u64 = 1 << 62;

/// One operation in an exported history.
#[derive(Clone, Debug)]
pub struct HistoryRow {
    pub client: String,
    pub op: String,
    pub key: String,
    pub start: u64,
    pub end: Option<u64>,
    pub ok: bool,
    pub version: Option<u64>,
    pub behind: Option<u64>,
    pub stale_by: Option<u64>,
}

/// Parses a CSV history, which must have been exported with `--verdicts`.
pub fn parse(bytes: &[u8]) -> Vec<HistoryRow> {
    let mut rows = Vec::new();
    for record in csv::Reader::from_reader(bytes).records() {
        let cells = record.unwrap();
        rows.push(HistoryRow {
            client: cells[0].to_owned(),
            op: cells[1].to_owned(),
            key: cells[2].to_owned(),
            start: parse_time(&cells[4]).unwrap(),
            end: parse_time(&cells[5]),
            ok: &cells[6] == "ok",
            version: cells[7].parse().ok(),
            behind: cells[8].parse().ok(),
            stale_by: cells[9].parse().ok(),
        });
    }
    rows
}

/// Parses a timestamp and offsets it by [`ZERO`]. Returns `None` for an empty cell.
fn parse_time(cell: &str) -> Option<u64> {
    let nanos: i64 = cell.parse().ok()?;
    Some(ZERO.wrapping_add_signed(nanos))
}

impl HistoryRow {
    pub fn is_read(&self) -> bool {
        self.op == "read"
    }
}
