//! Samples of k6, as CSV or JSON: <https://grafana.com/docs/k6/latest/results-output/real-time/>.

use edgelag_core::model::workload::parse_date_time;

use crate::{Input, Kind, Measured, Request, Requests, table};

/// The fields in use, by their names in CSV. JSON has the last four as tags.
const FIELDS: [&str; 7] = [
    "metric_name",
    "timestamp",
    "metric_value",
    "expected_response",
    "status",
    "method",
    "url",
];

/// Requests, and the least time for a connection in nanoseconds, which is a round trip.
struct Samples(Requests, f64);

impl Samples {
    fn add(&mut self, [metric, time, millis, is_expected, status, operation, key]: [&str; 7]) {
        let Ok(nanos) = millis.parse::<f64>().map(|millis| millis * 1e6) else {
            return;
        };
        if metric == "http_req_connecting" && nanos > 0.0 {
            self.1 = self.1.min(nanos);
        }
        if metric == "http_req_duration" {
            let date = || parse_date_time(time.as_bytes()).map(|nanos| nanos as f64 / 1e9);
            let at = time.parse().ok().or_else(date).unwrap_or_default();
            // Failed requests are answered fast. Old versions only write the status, which is 0
            // without an answer.
            let is_ok = status.is_empty() || ("200".."400").contains(&status);
            let is_success = is_expected == "true" || is_expected.is_empty() && is_ok;
            let time = is_success.then_some(nanos);
            self.0.add(&Request {
                at,
                operation,
                key,
                time,
                ..Request::default()
            });
        }
    }
}

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let mut samples = Samples(Requests::default(), f64::INFINITY);
    if let Some(points) = input.json("metric") {
        for point in points.filter(|point| point["type"] == "Point") {
            let (data, value) = (&point["data"], point["data"]["value"].to_string());
            let [.., is_expected, status, method, url] =
                FIELDS.map(|name| data["tags"][name].as_str().unwrap_or_default());
            let time = data["time"].as_str().unwrap_or_default();
            samples.add([
                point["metric"].as_str()?,
                time,
                &value,
                is_expected,
                status,
                method,
                url,
            ]);
        }
    } else {
        let (columns, rows) = table(input.text)?;
        let columns = FIELDS.map(|name| columns.find(name));
        columns[0].and(columns[2])?;
        for row in rows {
            samples.add(columns.map(|column| {
                column
                    .and_then(|column| row.get(column))
                    .unwrap_or_default()
            }));
        }
    }
    let Samples(requests, round_trip) = samples;
    let mut measured = requests.measured(Kind::Client);
    if round_trip.is_finite() {
        measured
            .times
            .iter_mut()
            .for_each(|times| times.network = round_trip);
    }
    measured
        .note("with a fixed number of virtual users, the rate is a result, not the users' demand");
    Some(measured)
}
