//! `redis-benchmark --csv`:
//! <https://redis.io/docs/latest/operate/oss_and_stack/management/optimization/benchmarks/>.

use crate::{Distribution, Input, Kind, Measured, Operation, operation, table};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let (columns, rows) = table(input.text)?;
    // Versions before 7 have no header, and only a name and a rate in each row.
    let is_old = columns.0.len() == 2 && columns.0[1].parse::<f64>().is_ok();
    (is_old || columns.find("test").and(columns.find("rps")).is_some()).then_some(())?;
    let mut measured = Measured::default();
    for row in rows.filter(|row| operation(&row[0]) != Operation::Any) {
        let (given, mean) = columns.percentiles(&row, Operation::Any);
        measured.add_times(
            Kind::Client,
            operation(&row[0]),
            "",
            Distribution::of_percentiles(given, mean),
        );
    }
    measured.note(
        "a fixed number of clients ran one test after the other: there is no rate and no share of \
         reads",
    );
    Some(measured)
}
