//! Extracts latency histograms from Prometheus query responses.
//!
//! A response doesn't include its query, so a value of 12 could mean 12 requests since startup, per
//! second, or per hour. `QueryKind::guess` infers the meaning from the data. See
//! <https://prometheus.io/docs/prometheus/latest/querying/api/> for the response format.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use serde::Deserialize;
use serde::de::IgnoredAny;

use edgelag_base::words::pluralize;

use crate::distribution::Frequency;
use crate::error::FormatError;
use crate::histograms::{Histogram, Histograms};
use crate::measurements::{Measurements, Operation, ReadPurpose, RequestGroup};
use crate::outcome::{CacheStatus, Outcome};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MICROSECOND, MILLISECOND, SECOND, is_amount};
use crate::text::{LineCount, excerpt, json};

pub(super) const FORMAT: Format = Format {
    name: "Prometheus query",
    recognizes: |text| json::has_key(text, "resultType"),
    read,
};

#[derive(Deserialize)]
struct Response {
    data: Data,
}

#[derive(Deserialize)]
struct Data {
    result: Vec<Series>,
}

#[derive(Deserialize)]
#[serde(expecting = "a series, such as a result of the query NAME_bucket[1h]")]
struct Series {
    metric: Labels,
    /// The sample returned by an instant query.
    value: Option<Sample>,
    /// The samples returned by a range query.
    #[serde(default)]
    values: Vec<Sample>,
    /// The `(timestamp, histogram)` pair returned by an instant query on a native histogram.
    histogram: Option<(IgnoredAny, NativeHistogram)>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct Labels(BTreeMap<String, String>);

#[derive(Clone, Copy, Deserialize)]
struct Sample {
    /// Unix time in seconds.
    at: f64,
    value: Number,
}

/// A string-encoded float. Prometheus uses strings because JSON can't represent infinity or NaN.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
struct Number(f64);

impl TryFrom<String> for Number {
    type Error = std::num::ParseFloatError;

    fn try_from(text: String) -> Result<Number, Self::Error> {
        text.parse().map(Number)
    }
}

#[derive(Deserialize)]
struct NativeHistogram {
    sum: Option<Number>,
    #[serde(default)]
    buckets: Vec<NativeBucket>,
}

#[derive(Deserialize)]
struct NativeBucket {
    _boundary_rule: IgnoredAny,
    lower: Number,
    upper: Number,
    count: Number,
}

/// The part of a histogram that a series represents.
enum Role<'s> {
    /// A cumulative bucket with the given upper bound.
    Bucket(f64),
    Sum,
    /// The total request count. It duplicates the `+Inf` bucket, so the parser ignores it.
    Count,
    Native(&'s NativeHistogram),
    Other,
}

impl Labels {
    const NAME: &str = "__name__";
    const BOUND: &str = "le";

    /// Returns the value of the first label in `names` that is present.
    fn get_any(&self, names: &[&str]) -> Option<&str> {
        names
            .iter()
            .find_map(|name| Some(self.0.get(*name)?.as_str()))
    }

    /// Returns the metric name without its `_bucket`, `_sum`, or `_count` suffix, or `None` if the
    /// query dropped the name.
    fn family(&self) -> Option<&str> {
        let name = self.get_any(&[Labels::NAME])?;
        let stem = ["_bucket", "_sum", "_count"]
            .iter()
            .find_map(|suffix| name.strip_suffix(suffix));
        Some(stem.unwrap_or(name))
    }

    /// Strips `__name__` and `le`, leaving the labels shared by every series in a histogram.
    fn histogram_key(&self) -> Labels {
        let mut labels = self.clone();
        labels.0.remove(Labels::NAME);
        labels.0.remove(Labels::BOUND);
        labels
    }

    /// Parses the cache status from a label such as `cache` or `upstream_cache_status`.
    fn cache_status(&self) -> Option<CacheStatus> {
        self.0
            .iter()
            .filter(|(name, _)| name.contains("cache"))
            .find_map(|(_, value)| CacheStatus::parse(value))
    }

    fn histogram(&self, buckets: Vec<Frequency>, sum: Option<f64>) -> Histogram {
        let location_name =
            self.get_any(&["pop", "region", "location", "zone", "datacenter", "dc"]);
        let method = self.get_any(&["method", "http_request_method", "operation", "op", "verb"]);
        let status = self.get_any(&["code", "status", "status_code", "http_response_status_code"]);
        // Some exporters report only the status class, so treat `5xx` as 500.
        let status = status.and_then(|text| text.replace('x', "0").parse().ok());

        Histogram {
            group: RequestGroup::new(
                location_name,
                method.map_or(Operation::Any, Operation::from_name),
            ),
            outcome: status
                .filter(|&status| status >= 100)
                .map(Outcome::from_status),
            cache: self.cache_status(),
            buckets,
            sum,
        }
    }
}

impl Series {
    fn role(&self) -> Role<'_> {
        if let Some((_, histogram)) = &self.histogram {
            return Role::Native(histogram);
        }
        if let Some(bound) = self.metric.get_any(&[Labels::BOUND]) {
            return match bound.parse() {
                Ok(bound) if is_amount(bound) || bound == f64::INFINITY => Role::Bucket(bound),
                _ => Role::Other,
            };
        }
        match self.metric.get_any(&[Labels::NAME]) {
            Some(name) if name.ends_with("_sum") => Role::Sum,
            Some(name) if name.ends_with("_count") => Role::Count,
            _ => Role::Other,
        }
    }

    /// Iterates over the valid samples, skipping values such as NaN, which marks missing data.
    fn samples(&self) -> impl Iterator<Item = &Sample> + Clone {
        let samples = self.value.iter().chain(&self.values);
        samples.filter(|sample| is_amount(sample.value.0))
    }

    /// Returns the raw bucket counts, or an empty vector if the series has no buckets.
    fn counts(&self) -> Vec<f64> {
        match self.role() {
            Role::Bucket(_) => self.samples().map(|sample| sample.value.0).collect(),
            Role::Native(native) => native.buckets.iter().map(|bucket| bucket.count.0).collect(),
            Role::Sum | Role::Count | Role::Other => Vec::new(),
        }
    }

    /// Iterates over pairs of consecutive samples.
    fn steps(&self) -> impl Iterator<Item = Step> {
        self.samples().tuple_windows().map(|(before, after)| Step {
            end: after.at,
            before: before.value.0,
            after: after.value.0,
        })
    }

    /// Returns the counter's total increase. Any drop counts as a reset to zero, as in PromQL's
    /// `increase`.
    fn increase(&self) -> f64 {
        let increases = self.steps().map(|step| {
            if step.is_decrease() {
                step.after
            } else {
                step.after - step.before
            }
        });
        increases.sum()
    }

    fn reset_count(&self) -> usize {
        self.steps().filter(Step::is_decrease).count()
    }
}

/// The change between two consecutive samples in a series.
struct Step {
    /// Timestamp of the later sample.
    end: f64,
    before: f64,
    after: f64,
}

impl Step {
    fn is_decrease(&self) -> bool {
        self.after < self.before
    }
}

/// Reset handling for aggregated counters, such as the result of `sum by (le)`.
///
/// When one underlying counter resets, the sum can drop without reaching zero. The true increase
/// between those two samples is unknown, so that step is excluded from every series.
struct CounterSums {
    /// End timestamps of the steps that contain a reset, as `f64` bits.
    resets: BTreeSet<u64>,
    /// Total time between samples, excluding intervals with a reset.
    seconds: f64,
}

impl CounterSums {
    /// Detects summed counters by checking that the values rise far more often than they fall,
    /// unlike `rate` or `increase` results. Returns `None` if the series don't fit that pattern.
    fn detect(all_series: &[&Series], times: &[f64]) -> Option<CounterSums> {
        const MIN_RISES_PER_RESET: usize = 4;

        let mut resets = BTreeSet::new();
        let mut rises = BTreeSet::new();
        for step in all_series.iter().flat_map(|series| series.steps()) {
            if step.is_decrease() {
                resets.insert(step.end.to_bits());
            } else if step.after > step.before {
                rises.insert(step.end.to_bits());
            }
        }
        let rises = rises.difference(&resets).count();
        if times.len() <= 2 || rises == 0 || rises < MIN_RISES_PER_RESET * resets.len() {
            return None;
        }

        let mut seconds = 0.0;
        for (start, end) in times.iter().tuple_windows() {
            if !resets.contains(&end.to_bits()) {
                seconds += end - start;
            }
        }
        Some(CounterSums { resets, seconds })
    }

    fn increase(&self, series: &Series) -> f64 {
        let steps = series.steps();
        let steps = steps.filter(|step| !self.resets.contains(&step.end.to_bits()));
        steps.map(|step| step.after - step.before).sum()
    }
}

/// The kind of query that produced a response. It has to be inferred because the response omits the
/// query.
enum QueryKind {
    /// An instant query on raw counters, giving totals since server startup.
    Totals,
    /// A range query on raw counters.
    Counters { seconds: f64 },
    /// A range query on summed counters.
    Sums(CounterSums),
    /// `rate(…[5m])`, evaluated at `instants` timestamps.
    Rates { instants: usize },
    /// `increase(…[1h])`, evaluated at `instants` timestamps.
    Increases { instants: usize },
}

impl QueryKind {
    const RATE_WINDOW: f64 = 300.0;
    const INCREASE_WINDOW: f64 = 3600.0;

    fn guess(family: Option<&str>, all_series: &[&Series]) -> QueryKind {
        /// Without a metric name, bucket values are assumed to be per-second rates if all are below
        /// this limit and at least one is fractional.
        const MAX_RATE: f64 = 1000.0;

        let samples = all_series.iter().flat_map(|series| series.samples());
        let times = samples.map(|sample| sample.at).sorted_by(f64::total_cmp);
        let times: Vec<f64> = times.dedup().collect();

        // A missing metric name doesn't imply `rate` or `increase`, since `sum by (le)` on raw
        // counters drops the name too.
        let counts: Vec<f64> = all_series
            .iter()
            .flat_map(|series| series.counts())
            .collect();
        let all_integers = counts.iter().all(|count| count.fract() == 0.0);
        if family.is_none()
            && all_integers
            && let Some(sums) = CounterSums::detect(all_series, &times)
        {
            return QueryKind::Sums(sums);
        }

        let instants = times.len().max(1);
        match times[..] {
            [first, .., last] if family.is_some() => QueryKind::Counters {
                seconds: last - first,
            },
            _ if family.is_some() => QueryKind::Totals,
            _ if !all_integers && counts.iter().all(|&count| count < MAX_RATE) => {
                QueryKind::Rates { instants }
            }
            _ => QueryKind::Increases { instants },
        }
    }

    /// Returns the length of the observation window, or `None` for totals since startup. The window
    /// is assumed to be five minutes for `rate` and one hour for `increase`.
    fn seconds(&self) -> Option<f64> {
        match self {
            QueryKind::Totals => None,
            QueryKind::Counters { seconds } => Some(*seconds),
            QueryKind::Sums(sums) => Some(sums.seconds),
            QueryKind::Rates { .. } => Some(QueryKind::RATE_WINDOW),
            QueryKind::Increases { .. } => Some(QueryKind::INCREASE_WINDOW),
        }
    }

    /// Returns the total that `series` accumulated over the observation window.
    fn total(&self, series: &Series) -> f64 {
        let sum: f64 = series.samples().map(|sample| sample.value.0).sum();
        match self {
            QueryKind::Totals => sum,
            QueryKind::Counters { .. } => series.increase(),
            QueryKind::Sums(sums) => sums.increase(series),
            QueryKind::Rates { instants } => sum / *instants as f64 * QueryKind::RATE_WINDOW,
            QueryKind::Increases { instants } => sum / *instants as f64,
        }
    }

    fn explain(&self, all_series: &[&Series], measurements: &mut Measurements) {
        match self {
            QueryKind::Totals => measurements.add_note(
                "counters at one instant have no duration, so there is no rate; query \
                 increase(…[1h])",
            ),
            QueryKind::Rates { .. } => {
                measurements.warn("these seem to be rates; edgelag assumes rate(…[5m])");
            }
            QueryKind::Increases { .. } => {
                measurements
                    .warn("rates assume increase(…[1h]); the file does not specify the window");
            }
            QueryKind::Sums(sums) => {
                measurements.warn("these seem to be sums of counters, not rates or increases");
                if !sums.resets.is_empty() {
                    measurements.warn(format!(
                        "the sums show {}; the step to each is excluded",
                        pluralize(sums.resets.len(), "restart")
                    ));
                }
            }
            QueryKind::Counters { .. } => {
                let restarts = all_series.iter().map(|series| series.reset_count()).max();
                if let Some(restarts @ 1..) = restarts {
                    measurements.warn(format!(
                        "the counters show {}; requests between the last sample and a restart are \
                         missing",
                        pluralize(restarts, "restart")
                    ));
                }
            }
        }
    }
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let response: Response = json::read_document(input.text)?;
    let is_in_order = |series: &Series| series.values.is_sorted_by_key(|sample| sample.at);
    if !response.data.result.iter().all(is_in_order) {
        let reason = "a series has out-of-order samples";
        return Err(FormatError::Invalid(reason.to_owned()));
    }

    let mut measurements = Measurements::default();
    let (family, selected_series) = first_histogram(&response.data.result, &mut measurements);
    if !selected_series.is_empty() {
        let query = QueryKind::guess(family, &selected_series);
        query.explain(&selected_series, &mut measurements);
        let unit = unit_from_name(family)
            .unwrap_or_else(|| guess_unit(&selected_series, &mut measurements));

        let histograms = build_histograms(&selected_series, &query, unit, input.purpose)?;
        histograms.add_to(&mut measurements, query.seconds());
    }
    Ok(ParsedFile::new(
        LineCount::all_read(input.text),
        measurements,
    ))
}

/// Returns the name and series of the first latency histogram, and reports all other series as
/// excluded.
fn first_histogram<'s>(
    all_series: &'s [Series],
    measurements: &mut Measurements,
) -> (Option<&'s str>, Vec<&'s Series>) {
    let is_latency_histogram = |series: &Series| {
        let is_size_metric = series
            .metric
            .family()
            .is_some_and(|name| name.ends_with("bytes"));
        !is_size_metric && !series.counts().is_empty()
    };
    let first = all_series
        .iter()
        .find(|series| is_latency_histogram(series));
    let family = first.and_then(|series| series.metric.family());

    let (selected_series, others): (Vec<&Series>, Vec<&Series>) =
        all_series.iter().partition(|series| {
            first.is_some()
                && series.metric.family() == family
                && !matches!(series.role(), Role::Other)
        });
    if let Some(example) = others.first() {
        let labels = example
            .metric
            .0
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .join(", ");
        measurements.record_omission(format!(
            "{} of {} series are excluded, such as {{{}}}: only one histogram is read",
            others.len(),
            all_series.len(),
            excerpt(&labels)
        ));
    }
    if selected_series.is_empty() {
        measurements.add_note(
            "export the series `…_bucket`; `histogram_quantile` interpolates within a bucket and \
             can be 30% too high",
        );
    }
    (family, selected_series)
}

/// Returns nanoseconds per bucket unit, if the metric name includes a unit such as `_seconds`.
fn unit_from_name(family: Option<&str>) -> Option<f64> {
    family?.rsplit('_').find_map(|word| match word {
        "seconds" => Some(SECOND),
        "milliseconds" | "ms" => Some(MILLISECOND),
        "microseconds" | "us" => Some(MICROSECOND),
        _ => None,
    })
}

/// Guesses the bucket unit from the magnitude of the bounds and warns about the guess. Returns
/// nanoseconds per unit.
fn guess_unit(all_series: &[&Series], measurements: &mut Measurements) -> f64 {
    /// A finite bucket bound this large is implausible in seconds, so we assume milliseconds.
    const MAX_SECONDS: f64 = 1000.0;

    let has_high_bounds = all_series.iter().any(|series| {
        matches!(series.role(), Role::Bucket(bound) if bound.is_finite() && bound >= MAX_SECONDS)
    });
    let (unit, name) = if has_high_bounds {
        (MILLISECOND, "milliseconds")
    } else {
        (SECOND, "seconds")
    };
    measurements.warn(format!(
        "the file does not specify the bucket unit; edgelag assumes {name}"
    ));
    unit
}

/// A classic histogram, assembled from its `_bucket` and `_sum` series.
#[derive(Default)]
struct ClassicHistogram {
    /// Bucket upper bounds in nanoseconds, with cumulative request counts.
    cumulative: Vec<Frequency>,
    sum: Option<f64>,
}

fn build_histograms(
    all_series: &[&Series],
    query: &QueryKind,
    unit: f64,
    purpose: ReadPurpose,
) -> Result<Histograms, FormatError> {
    let mut histograms = Histograms::new(purpose);
    let mut classics: BTreeMap<Labels, ClassicHistogram> = BTreeMap::new();
    for series in all_series {
        let labels = series.metric.histogram_key();
        match series.role() {
            Role::Bucket(bound) => classics
                .entry(labels)
                .or_default()
                .cumulative
                .push(Frequency {
                    value: bound * unit,
                    count: query.total(series),
                }),
            Role::Sum => {
                classics.entry(labels).or_default().sum = Some(query.total(series) * unit);
            }
            Role::Native(native) => histograms.add(native.to_histogram(&labels, query, unit)?),
            Role::Count | Role::Other => {}
        }
    }

    for (labels, classic) in classics {
        let sum = classic.sum;
        histograms.add(labels.histogram(classic.into_buckets()?, sum));
    }
    Ok(histograms)
}

impl ClassicHistogram {
    /// Converts cumulative counts to per-bucket counts. Fails if the `+Inf` bucket is missing or a
    /// cumulative count drops by more than 1%.
    fn into_buckets(mut self) -> Result<Vec<Frequency>, FormatError> {
        /// Allowed relative drop between buckets. Prometheus extrapolates each series
        /// independently, so cumulative counts can be slightly non-monotonic.
        const MAX_DECREASE: f64 = 0.01;

        self.cumulative.sort_by(|a, b| a.value.total_cmp(&b.value));
        if self
            .cumulative
            .last()
            .is_some_and(|last| last.value.is_finite())
        {
            let reason =
                "a histogram lacks the bucket `le=\"+Inf\"`, which has the slowest requests";
            return Err(FormatError::Invalid(reason.to_owned()));
        }

        let mut buckets = Vec::new();
        let mut count_below = 0.0;
        for Frequency { value, count } in self.cumulative {
            if count < count_below * (1.0 - MAX_DECREASE) {
                let reason = "a bucket has fewer requests than the one below it, which it includes";
                return Err(FormatError::Invalid(reason.to_owned()));
            }
            let bucket_count = f64::max(count - count_below, 0.0);
            buckets.push(Frequency {
                value,
                count: bucket_count,
            });
            count_below += bucket_count;
        }
        Ok(buckets)
    }
}

impl NativeHistogram {
    fn to_histogram(
        &self,
        labels: &Labels,
        query: &QueryKind,
        unit: f64,
    ) -> Result<Histogram, FormatError> {
        let scale = match query {
            QueryKind::Rates { .. } => QueryKind::RATE_WINDOW,
            _ => 1.0,
        };

        let mut buckets = Vec::new();
        for bucket in &self.buckets {
            let Number(count) = bucket.count;
            if !is_amount(count) || bucket.lower.0.is_nan() || bucket.upper.0.is_nan() {
                return Err(FormatError::Invalid(
                    "a native histogram is invalid".to_owned(),
                ));
            }
            // Native histograms omit empty buckets, so mark each lower bound with a zero count to
            // preserve the gaps.
            for (bound, count) in [(bucket.lower.0, 0.0), (bucket.upper.0, count * scale)] {
                let value = bound * unit;
                buckets.push(Frequency { value, count });
            }
        }

        let sum = self.sum.map(|Number(sum)| sum * scale * unit);
        Ok(labels.histogram(buckets, sum.filter(|sum| sum.is_finite())))
    }
}
