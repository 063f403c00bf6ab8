//! Logs of pgbench: <https://www.postgresql.org/docs/current/pgbench.html>, Per-Transaction and
//! Aggregated Logging.

use crate::{Distribution, Input, Kind, Measured, Operation, Request, Requests, Traffic};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let numbers = |line: &str| {
        line.split(' ')
            .map(|field| field.parse().ok())
            .collect::<Option<Vec<f64>>>()
    };
    let columns = numbers(input.text.lines().next()?)?.len();
    // Others were skipped or failed, or the last row is truncated.
    let rows: Vec<Vec<f64>> = input
        .text
        .lines()
        .filter_map(numbers)
        .filter(|row| row.len() == columns)
        .collect();
    if columns < 6 {
        return None;
    }
    // Intervals begin with a time since 1970, transactions with the number of a client.
    if rows[0][0] >= 1e9 {
        return Some(aggregated(&rows));
    }
    let mut requests = Requests::default();
    for row in rows {
        // With `--rate`, a time starts when the transaction was due; the last column is its delay.
        let time = (row[2] - row.get(6).unwrap_or(&0.0)).max(0.0) * 1e3;
        let operation = if row[3] == 0.0 { "read" } else { "write" };
        requests.add(&Request {
            at: row[4] + row[5] / 1e6,
            operation,
            time: Some(time),
            ..Request::default()
        });
    }
    let mut measured = requests.measured(Kind::Service);
    measured.note(
        "script 0 counts as reads, the others as writes; delays by `--rate` are not in the times",
    );
    Some(measured)
}

/// Intervals with number, sum, sum of squares, least and greatest time, and with `--rate` the sum
/// of the delays.
fn aggregated(rows: &[Vec<f64>]) -> Measured {
    let delay = |row: &Vec<f64>| if row.len() >= 10 { row[6] } else { 0.0 };
    let count: f64 = rows.iter().map(|row| row[1]).sum();
    let sum: f64 = rows.iter().map(|row| row[2] - delay(row)).sum();
    let least = rows.iter().map(|row| row[4]).fold(f64::INFINITY, f64::min);
    let interval = if rows.len() > 1 {
        rows[1][0] - rows[0][0]
    } else {
        1.0
    };
    let mut measured = Measured::default();
    let values = Distribution::of_summary(least * 1e3, sum / count * 1e3, count);
    measured.add_times(Kind::Service, Operation::Any, "", Some(values));
    measured.traffic.push(Traffic {
        counts: [0.0, 0.0, count],
        seconds: interval * rows.len() as f64,
        ..Traffic::default()
    });
    measured.note("an aggregated log has only sums: the shape of the times is a guess");
    measured
}
