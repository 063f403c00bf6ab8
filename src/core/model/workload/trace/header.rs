//! Interprets the first line of a trace: finds the columns or explains why the file is not a trace.

use super::lines::fields;
use super::reader::{TraceReader, operation_kind};
use super::spec::ColumnRef;

/// The positions of the columns.
#[derive(Clone, Debug)]
pub(super) struct Columns {
    pub(super) time: usize,
    pub(super) key: usize,
    pub(super) location: Option<usize>,
    pub(super) operation: Option<usize>,
    pub(super) size: Option<usize>,
    pub(super) ttl: Option<usize>,
    pub(super) expires: Option<usize>,
    /// The names of unused columns; empty if the file has no recognisable header.
    pub(super) unread: Vec<String>,
    /// The total number of columns.
    pub(super) count: usize,
}

/// The first bytes of files compressed by zstd, xz, bzip2 and zip.
const COMPRESSED_MAGIC: [&[u8]; 4] = [b"\x28\xB5\x2F\xFD", b"\xFD7zXZ", b"BZh", b"PK\x03\x04"];

/// Common column names in traces. A line without any of them is probably not a header.
const COMMON_NAMES: [&str; 16] = [
    "time",
    "timestamp",
    "ts",
    "date",
    "key",
    "object",
    "object_id",
    "obj_id",
    "url",
    "location",
    "region",
    "operation",
    "op",
    "method",
    "size",
    "ttl",
];

/// The first line, split into fields.
struct Header<'l> {
    line: &'l [u8],
    names: Vec<String>,
    exists: bool,
}

impl TraceReader {
    /// Finds the columns by the first line of a file. Without a header, this line is a row.
    ///
    /// # Errors
    /// A required column is missing; the message lists the existing ones.
    pub(super) fn columns(&self, line: &[u8]) -> Result<Columns, String> {
        let line = line.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(line);
        check_kind(line)?;
        let (mut unquoted, mut field_ranges) = (csv::ByteRecord::new(), Vec::new());
        let text = fields(line, &mut unquoted, &mut field_ranges)
            .map_err(|problem| format!("in its first line, {problem}"))?;
        let name = |&(from, to): &(u32, u32)| {
            String::from_utf8_lossy(&text[from as usize..to as usize]).into_owned()
        };
        let header = Header {
            line,
            names: field_ranges.iter().map(name).collect(),
            exists: self.spec.header,
        };
        let specified = &self.spec.columns;
        let (time, key) = (
            header.find_required(&specified.time, "time")?,
            header.find_required(&specified.key, "key")?,
        );
        let is_time = |at: usize| self.time(header.names[at].as_bytes()).is_some();
        if header.exists && is_time(time) {
            return Err(header.missing_header());
        }
        let location = header.find(&specified.location, "location")?;
        let operation = match &specified.operation {
            None => header
                .find(&None, "operation")?
                .or(header.find(&None, "op")?),
            column => header.find(column, "operation")?,
        };
        let size = header.find(&specified.size, "size")?;
        // A TTL is only useful for a namespace with caches.
        let ttl = if self.has_cache {
            header.find(&specified.ttl, "ttl")?
        } else {
            None
        };
        let expires = header.find(&specified.expires, "expires")?;
        let used = [
            Some(time),
            Some(key),
            location,
            operation,
            size,
            ttl,
            expires,
        ];
        let unused = header
            .names
            .iter()
            .enumerate()
            .filter(|(at, _)| !used.contains(&Some(*at)));
        let unread = unused
            .filter(|_| header.exists && header.is_safe_to_quote())
            .map(|(_, name)| name.clone())
            .collect();
        let count = header.names.len();
        Ok(Columns {
            time,
            key,
            location,
            operation,
            size,
            ttl,
            expires,
            unread,
            count,
        })
    }
}

impl Header<'_> {
    fn find_required(
        &self,
        specified: &Option<ColumnRef>,
        default_name: &str,
    ) -> Result<usize, String> {
        self.find(specified, default_name)?
            .ok_or_else(|| self.missing_column(default_name, default_name))
    }

    /// The column that the scenario specifies, or else the one with the default name; `None` if
    /// neither exists.
    fn find(
        &self,
        specified: &Option<ColumnRef>,
        default_name: &str,
    ) -> Result<Option<usize>, String> {
        let column_name = match specified {
            Some(ColumnRef::Number(number)) if *number <= self.names.len() => {
                return Ok(Some(number - 1));
            }
            Some(ColumnRef::Number(number)) => {
                let count = self.names.len();
                return Err(format!(
                    "it has no column {number}; its first line has {count} fields"
                ));
            }
            Some(ColumnRef::Name(name)) => name,
            None if !self.exists => return Ok(None),
            None => default_name,
        };
        if !self.exists {
            return Err(format!(
                "it has no header, so column `{column_name}` cannot be found by name\n\
                 help: use the column number: columns.{default_name} = 1"
            ));
        }
        let mut matching = (1..)
            .zip(&self.names)
            .filter(|(_, name)| *name == column_name)
            .map(|(number, _)| number);
        match (matching.next(), matching.next()) {
            (Some(_), Some(_)) if column_name.parse::<f64>().is_ok() => Err(self.missing_header()),
            (Some(first), Some(second)) => Err(format!(
                "it has two columns named `{column_name}`\nhelp: use the column number: \
                 columns.{default_name} = {first} or {second}"
            )),
            (Some(number), None) => Ok(Some(number - 1)),
            (None, _) if specified.is_some() => Err(self.missing_column(column_name, default_name)),
            (None, _) => Ok(None),
        }
    }

    /// The message for a missing column.
    fn missing_column(&self, name: &str, field: &str) -> String {
        if !self.exists {
            return format!("it has no header\nhelp: use the column number: columns.{field} = 1");
        }
        let separators = [(b';', "semicolons"), (b'\t', "tabs")];
        let separator = separators
            .into_iter()
            .find(|(found, _)| self.line.contains(found));
        if let ([_], Some((_, description))) = (&self.names[..], separator) {
            return format!(
                "it has no column `{name}`\nhelp: separate columns by commas; the first line contains {description}"
            );
        }
        if self.names.iter().any(|name| name.parse::<f64>().is_ok()) {
            return self.missing_header();
        }
        if !self.is_safe_to_quote() {
            return format!(
                "it has no column `{name}`\n\
                 help: the first line of a trace must contain the column names, such as time,key,location"
            );
        }
        let names = self.names[..self.names.len().min(20)].join("`, `");
        format!(
            "it has no column `{name}`\nhelp: its columns are `{names}`; select one: columns.{field} = \"…\""
        )
    }

    /// Whether the fields may appear in messages. A file that is not a trace may contain
    /// confidential data.
    fn is_safe_to_quote(&self) -> bool {
        let is_name = |name: &String| {
            name.len() <= 40
                && name
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || matches!(c, ' ' | '_' | '-' | '.'))
        };
        let is_common = |name: &String| {
            COMMON_NAMES
                .iter()
                .any(|common| name.eq_ignore_ascii_case(common))
        };
        self.names.iter().all(is_name) && self.names.iter().any(is_common)
    }

    /// The message for a first line that contains data.
    fn missing_header(&self) -> String {
        // Columns of Twitter's cache traces: time, key, key size, value size, client, operation,
        // TTL.
        let is_twitter =
            self.names.len() == 7 && operation_kind(self.names[5].as_bytes()).is_some();
        let columns = if is_twitter {
            "time = 1, key = 2, size = 4, operation = 6, ttl = 7"
        } else {
            "time = 1, key = 2"
        };
        format!(
            "it has no header; its first line is a row\nhelp: set header = false and select columns by number: \
             columns = {{ {columns} }}"
        )
    }
}

/// Detects common file types that are not traces.
fn check_kind(line: &[u8]) -> Result<(), String> {
    let contains = |text: &str| line.windows(text.len()).any(|part| part == text.as_bytes());
    if COMPRESSED_MAGIC.iter().any(|magic| line.starts_with(magic)) {
        return Err("it is compressed\nhelp: decompress it, or compress it with gzip".to_owned());
    }
    if line
        .iter()
        .any(|byte| byte.is_ascii_control() && *byte != b'\t')
    {
        return Err("it is not CSV; its first line is not text".to_owned());
    }
    if line.starts_with(b"{") || line.starts_with(b"[{") {
        return Err("it is JSON or NDJSON, not CSV\nhelp: convert it to CSV, \
                    for example: jq -r '[.time, .key] | @csv'"
            .to_owned());
    }
    if contains("current ops/sec") || contains("[OVERALL]") {
        return Err(
            "it is a YCSB report, not CSV; it contains no individual operations\n\
                    help: to simulate the same workload, replace `trace` by mix.ycsb = \"A\""
                .to_owned(),
        );
    }
    Ok(())
}
