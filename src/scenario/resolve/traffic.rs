//! Resolves the traffic of a population to one arrival stream for each location.

use std::ops::Range;

use crate::resolve::locations::Locations;
use crate::resolve::traces::Traces;
use crate::resolve::weights;
use crate::spec::file::ClientSpec;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, NamespaceIx, Span, Spanned, Time};
use edgelag_core::case::Stream;
use edgelag_core::case::{LocationShare, Trace};
use edgelag_core::model::workload::{
    ArrivalProcess, ArrivalsSpec, BurstsSpec, DailyVariation, Keys, Mix, PopularitySpec, Pulses,
    TraceSpec,
};

/// Number of closed-loop clients at one location.
const CLIENTS: std::ops::RangeInclusive<u32> = 1..=100_000;

/// What the resolution of a population's traffic depends on.
pub(crate) struct TrafficContext<'a> {
    /// Its locations.
    pub(crate) at: &'a [LocationIx],
    pub(crate) namespace: NamespaceIx,
    /// The keys that it uses.
    pub(crate) keys: &'a Keys,
    pub(crate) horizon: Time,
}

/// The resolved traffic of a population.
pub(crate) struct Traffic {
    pub(crate) streams: Vec<Stream>,
    pub(crate) mix: Mix,
    pub(crate) trace: Option<Trace>,
}

/// Resolves the traffic of a population, without flash crowds.
pub(crate) fn traffic(
    spec: &ClientSpec,
    context: &TrafficContext,
    traces: &mut Traces,
    places: &mut Locations,
    errors: &mut Vec<Diagnostic>,
) -> Traffic {
    let shares = weights::shares(spec, context.at, places, errors);
    let traffic = match (&spec.arrivals, &spec.trace) {
        (Some(arrivals), None) => arrival_traffic(spec, arrivals, shares, context, places, errors),
        (None, Some(trace)) => trace_traffic(spec, trace, shares, context, traces, places, errors),
        (arrivals, _) => {
            let (problem, place) = match arrivals {
                Some(arrivals) => (
                    "`arrivals` and `trace` cannot be combined: a trace sets the times of operations",
                    arrivals.span(),
                ),
                None => (
                    "these clients have neither `arrivals` nor a `trace`",
                    spec.at.span(),
                ),
            };
            let help =
                "set arrivals.poisson = \"10/s\", or replay a file: trace.file = \"trace.csv\"";
            errors.push(Diagnostic::at(problem, place, help));
            Traffic {
                streams: Vec::new(),
                mix: Mix::default(),
                trace: None,
            }
        }
    };
    let read_keys = spec
        .keys
        .as_ref()
        .and_then(|keys| keys.get_ref().popularity);
    let popularity = read_keys.unwrap_or_else(|| context.keys.popularity().spec());
    if traffic.mix.reads_latest() && !matches!(popularity, PopularitySpec::Latest { .. }) {
        let problem =
            "YCSB workload D reads the newest keys, but the popularity of the keys is constant";
        let help = "set keys.popularity.latest = { zipf = 0.99, every = \"1s\" } in the namespace, or use mix B";
        errors.push(Diagnostic::at(problem, spec.namespace.span(), help));
    }
    traffic
}

/// Traffic from an arrival process.
fn arrival_traffic(
    spec: &ClientSpec,
    arrivals: &Spanned<ArrivalsSpec>,
    shares: Vec<f64>,
    context: &TrafficContext,
    places: &Locations,
    errors: &mut Vec<Diagnostic>,
) -> Traffic {
    check_arrivals(spec, arrivals, errors);
    let mix = spec
        .mix
        .as_ref()
        .map(|mix| *mix.get_ref())
        .unwrap_or_default();
    let daily_patterns = daily_patterns(spec, context.at, places, errors);
    let bursts = match arrivals.get_ref() {
        ArrivalsSpec::Bursts(bursts) => pulses(bursts, arrivals, context.horizon, errors),
        _ => None,
    };
    let each = context.at.iter().zip(shares).zip(daily_patterns);
    let stream = |((&location, share), day)| {
        Stream::new(
            location,
            process(arrivals.get_ref(), share, day, bursts.as_ref()),
            mix,
            context.horizon,
        )
    };
    Traffic {
        streams: each.map(stream).collect(),
        mix,
        trace: None,
    }
}

/// Traffic from a trace.
fn trace_traffic(
    spec: &ClientSpec,
    trace: &Spanned<TraceSpec>,
    shares: Vec<f64>,
    context: &TrafficContext,
    traces: &mut Traces,
    places: &Locations,
    errors: &mut Vec<Diagnostic>,
) -> Traffic {
    let mut report = |problem: &str, place: Range<usize>, help: &str| {
        errors.push(Diagnostic::at(problem, place, help));
    };
    if let Some(mix) = &spec.mix {
        let help = "remove `mix`; in a trace without a column of operations, all rows are reads";
        report(
            "`mix` and `trace` cannot be combined: a trace sets the kinds of operations",
            mix.span(),
            help,
        );
    }
    if let Some(day) = &spec.day {
        let help = "remove `day`; the rows of a trace have their own times";
        report(
            "`day` and `trace` cannot be combined: a trace has no rate to vary",
            day.span(),
            help,
        );
    }
    let names = context
        .at
        .iter()
        .map(|&location| (places.used[location].name.as_str(), location));
    let mut checked = match traces.check(trace, context.namespace, names) {
        Ok(checked) => checked,
        Err(error) => {
            errors.push(error);
            return Traffic {
                streams: Vec::new(),
                mix: Mix::default(),
                trace: None,
            };
        }
    };
    if let (Some(weights), true) = (&spec.weights, checked.names_locations) {
        let help = "remove `weights`, or the trace's column of locations";
        report(
            "`weights` has no effect: the rows of the trace name their locations",
            weights.span(),
            help,
        );
    }
    if let (Some(hedge), 1..) = (&spec.hedge, checked.trace.counts.with_ttl) {
        let help = "remove `hedge`, or replay a trace without this column";
        report(
            "`hedge` cannot be combined with a trace that has a `ttl` column",
            hedge.span(),
            help,
        );
    }
    let seconds = context.horizon.since(Time::ZERO).as_secs_f64();
    let mix = checked.mix();
    let total: f64 = shares.iter().sum();
    let (rows, mut cumulative) = (checked.trace.counts.rows as f64, 0.0);
    let mut streams = Vec::new();
    for (&location, share) in context.at.iter().zip(shares) {
        cumulative += share / total;
        let (mix, rows) = if checked.names_locations {
            (checked.at(location).0, checked.at(location).1 as f64)
        } else {
            (mix, rows * share / total)
        };
        checked.trace.location_shares.push(LocationShare {
            location,
            cumulative,
        });
        streams.push(Stream::new(
            location,
            ArrivalProcess::Replayed(rows / seconds),
            mix,
            context.horizon,
        ));
    }
    Traffic {
        streams,
        mix,
        trace: Some(checked.trace),
    }
}

/// The arrival process at one location.
fn process(
    arrivals: &ArrivalsSpec,
    share: f64,
    day: Option<DailyVariation>,
    bursts: Option<&Pulses>,
) -> ArrivalProcess {
    match arrivals {
        ArrivalsSpec::Poisson(rate) => {
            let rate = rate.as_per_second() * share;
            day.map_or(ArrivalProcess::Steady(rate), |day| ArrivalProcess::Daily {
                rate,
                day,
            })
        }
        ArrivalsSpec::Bursts(spec) => {
            let rate = spec.rate.as_per_second() * share;
            bursts.map_or(ArrivalProcess::Steady(0.0), |pulses| {
                ArrivalProcess::Pulses {
                    pulses: pulses.clone(),
                    rate,
                }
            })
        }
        ArrivalsSpec::Every(period) => ArrivalProcess::Every(*period),
        &ArrivalsSpec::Closed { clients, think } => ArrivalProcess::Closed { clients, think },
    }
}

fn check_arrivals(
    spec: &ClientSpec,
    arrivals: &Spanned<ArrivalsSpec>,
    errors: &mut Vec<Diagnostic>,
) {
    let mut report =
        |problem: String, help: &str| errors.push(Diagnostic::at(problem, arrivals.span(), help));
    match arrivals.get_ref() {
        ArrivalsSpec::Every(Span::ZERO) => {
            report("`every` must be longer than 0s".to_owned(), "");
        }
        ArrivalsSpec::Closed { .. } if spec.sessions.is_some() => {
            let problem = "closed-loop clients cannot have `sessions`";
            let help = "remove `sessions`, or use open arrivals: arrivals.poisson = \"10/s\"";
            report(problem.to_owned(), help);
        }
        &ArrivalsSpec::Closed { clients, think }
            if !(CLIENTS.contains(&clients) && think > Span::ZERO) =>
        {
            let problem = format!(
                "closed loop with {clients} clients and think time {think}: use 1 to 100000 clients at each location \
                 and a think time longer than 0s"
            );
            report(problem, "");
        }
        _ => {}
    }
    if let Some(day) = &spec.day {
        if let Err(problem) = day.get_ref().check() {
            errors.push(Diagnostic::new(problem.message, day.span(), ""));
        }
        if !matches!(arrivals.get_ref(), ArrivalsSpec::Poisson(_)) {
            let problem = "`day` varies a rate, but these arrivals have no rate";
            let help = "use arrivals.poisson, or remove `day`";
            errors.push(Diagnostic::at(problem, day.span(), help));
        }
    }
}

/// The daily rate pattern at each location.
fn daily_patterns(
    spec: &ClientSpec,
    at: &[LocationIx],
    places: &Locations,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Option<DailyVariation>> {
    let Some(day) = spec
        .day
        .as_ref()
        .filter(|day| day.get_ref().check().is_ok())
    else {
        return vec![None; at.len()];
    };
    let place = |location: &LocationIx| &places.used[*location];
    let without_coordinates: Vec<&str> = at
        .iter()
        .map(place)
        .filter(|p| p.coordinates.is_none())
        .map(|p| p.name.as_str())
        .collect();
    if !without_coordinates.is_empty() {
        let problem = format!(
            "`day` needs the longitude of `{}`",
            without_coordinates.join("`, `")
        );
        let help = "set { latitude = …, longitude = … } under [locations.own], or remove `day`";
        errors.push(Diagnostic::at(problem, day.span(), help));
    }
    let longitude = |location| {
        place(location).coordinates.map_or(
            0.0,
            edgelag_core::base::geography::Coordinates::longitude_deg,
        )
    };
    at.iter()
        .map(|location| day.get_ref().at(longitude(location)))
        .collect()
}

fn pulses(
    bursts: &BurstsSpec,
    arrivals: &Spanned<ArrivalsSpec>,
    horizon: Time,
    errors: &mut Vec<Diagnostic>,
) -> Option<Pulses> {
    if let Some(first) = bursts
        .at
        .first()
        .filter(|&&first| Time::ZERO + first >= horizon)
    {
        let problem = format!("the burst at {first} starts after the horizon");
        let help = "set an earlier `at`, or a longer horizon";
        errors.push(Diagnostic::at(problem, arrivals.span(), help));
    }
    let pulses = Pulses::new(bursts.at.clone(), bursts.lasting, Span::ZERO, bursts.every);
    pulses
        .map_err(|problem| errors.push(Diagnostic::new(problem.message, arrivals.span(), "")))
        .ok()
}
