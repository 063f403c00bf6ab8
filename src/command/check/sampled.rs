//! How the work of a sampled trial is spread over its simulated time, and over its passes.

use edgelag_core::base::{Span, Time};
use edgelag_core::case::{Case, Sample};

/// Servers, links and quotas need one pass if they are far from their capacity, and else mostly two
/// or three. The first pass does not show which, so this is the geometric mean of 1 and 3.
const USUAL_PASSES: f64 = 1.7;

/// The times with traffic in a sampled trial, in order.
pub(super) struct Traffic {
    periods: Vec<Period>,
}

/// What is simulated of one period, with its margins.
struct Period {
    seconds: f64,
    /// The operations per second of the whole traffic.
    rate: f64,
}

impl Traffic {
    pub(super) fn of(case: &Case, sample: &Sample) -> Traffic {
        let mut periods = Vec::new();
        for period in &sample.periods {
            let start = period.times.start;
            let end = period.times.end;
            let simulated = if period.weight > 1 {
                period.stretch_length() + sample.margin + sample.margin
            } else if start == Time::ZERO {
                end.since(case.begins())
            } else {
                end.since(start)
            };

            let length = end.since(start);
            if length > Span::ZERO {
                let arrivals = arrivals_before(case, end) - arrivals_before(case, start);
                periods.push(Period {
                    seconds: simulated.as_secs_f64(),
                    rate: arrivals / length.as_secs_f64(),
                });
            }
        }
        Traffic { periods }
    }

    /// For how long it runs.
    pub(super) fn seconds(&self) -> f64 {
        self.periods.iter().map(|period| period.seconds).sum()
    }

    /// The share of the arrivals that fall into the first `share` of its time. A late peak can have
    /// nearly all of them.
    pub(super) fn share_of_arrivals(&self, share: f64) -> f64 {
        let mut seconds_left = share * self.seconds();
        let mut passed = 0.0;
        let mut all = 0.0;
        for period in &self.periods {
            passed += period.rate * seconds_left.clamp(0.0, period.seconds);
            all += period.rate * period.seconds;
            seconds_left -= period.seconds;
        }
        if all > 0.0 { passed / all } else { share }
    }
}

/// The expected number of passes of a sampled trial.
pub(super) fn passes(case: &Case) -> f64 {
    let mut quotas = case.namespaces.iter().filter_map(|it| it.quota);
    if case.sites.is_empty() && !quotas.any(|quota| quota.limits_partitions()) {
        return 1.0;
    }
    USUAL_PASSES
}

/// The expected operations of the whole traffic from time zero until `time`.
fn arrivals_before(case: &Case, time: Time) -> f64 {
    if time == Time::ZERO {
        return 0.0;
    }
    let streams = case.populations.iter().flat_map(|it| &it.streams);
    let rate: f64 = streams.map(|stream| stream.process.per_second(time)).sum();
    rate * time.as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// By hand: the peak has 6e8 operations. All the time before it has less than 4e6.
    #[test]
    fn a_late_peak_has_nearly_all_arrivals() {
        let text = "horizon = '1h'\n\
                    namespace.kv = { keys.count = 9, replicas = ['IAD'], replication.single = {} }\n\
                    client.users = { at = 'IAD', namespace = 'kv', reads = '1000/s', writes = '0/s' }\n\
                    peak.sale = { at = '59min', for = '1min', factor = 1e4 }";
        let no_files = |_: &str| Err(String::new());
        let scenario = edgelag_scenario::load("s.toml", text.as_bytes(), &[], &no_files).unwrap();

        let case = &scenario.cases[0];
        let traffic = Traffic::of(case, case.sample.as_ref().unwrap());
        let before_peak = 1.0 - 120.0 / traffic.seconds();
        assert!(traffic.share_of_arrivals(before_peak) < 0.01);
        assert!(traffic.share_of_arrivals(1.0) > 0.999);
    }
}
