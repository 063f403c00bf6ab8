//! Reads the output of `edgelag history export` without the program's own types.

/// Offset in nanoseconds that makes all times positive.
pub const ZERO: u64 = 1 << 62;

/// An operation.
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

/// The rows of an export with the columns of checked reads.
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

/// A time counted from [`ZERO`]. `None` for an empty cell.
fn parse_time(cell: &str) -> Option<u64> {
    let nanos: i64 = cell.parse().ok()?;
    Some(ZERO.wrapping_add_signed(nanos))
}

impl HistoryRow {
    pub fn is_read(&self) -> bool {
        self.op == "read"
    }
}
