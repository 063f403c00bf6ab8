//! `hey -o csv`: <https://github.com/rakyll/hey>.

use crate::{Input, Kind, Measured, Request, Requests, nanos, table};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let (columns, rows) = table(input.text)?;
    let (time, at) = (columns.find("response-time")?, columns.find("offset")?);
    let status = columns.find("status-code");
    let mut requests = Requests::default();
    for row in rows {
        let seconds = |column: usize| nanos(row.get(column)?, 1e9);
        let (Some(time), Some(at)) = (seconds(time), seconds(at)) else {
            continue;
        };
        let is_error = status
            .and_then(|status| row.get(status))
            .is_some_and(|status| status >= "400");
        requests.add(&Request {
            at: at / 1e9,
            time: (!is_error).then_some(time),
            ..Request::default()
        });
    }
    let mut measured = requests.measured(Kind::Client);
    let rate: f64 = measured
        .traffic
        .drain(..)
        .map(|traffic| traffic.counts.iter().sum::<f64>() / traffic.seconds)
        .sum();
    measured.note(format!(
        "a fixed number of workers sent the requests, so their rate ({rate:.0}/s) is not the users'"
    ));
    Some(measured)
}
