//! Turns a client group's rates, schedules, trace, and flash crowds into per-location arrival
//! streams.

use std::iter::zip;

use edgelag_base::geography::Coordinates;
use edgelag_base::{
    Duration, InputError, KeyId, LocationIx, NamespaceIx, Rate, RateOrSchedule, Spanned, Time,
};
use edgelag_model::case::{FlashCrowd, LocationFraction, Trace, TrafficStream};
use edgelag_model::workload::{
    ArrivalProcess, ArrivalsSpec, BurstsSpec, DailyVariation, Keys, Mix, MixSpec, OpKind,
    PopularitySpec, Pulses, TraceSpec,
};

use crate::resolve::checked_traces::CheckedTrace;
use crate::resolve::locations::{LocationTable, names_without_coordinates};
use crate::resolve::split::Split;
use crate::resolve::traces::CaseTraces;
use crate::spec::clients::{ClientSpec, FlashSpec, TotalRate};
use crate::spec::file::ScenarioFile;
use crate::spec::locations::ClientLocationsSpec;
use crate::spec::{NO_SPAN, OptionalValue};
use crate::text::{Diagnostic, SourceRange, check_name};

/// Maximum number of closed-loop clients per location.
const MAX_CLOSED_LOOP_CLIENTS: u32 = 100_000;

/// Maximum read rate multiplier for a flash crowd.
const MAX_FLASH_FACTOR: f64 = 1e9;

/// A client group's resolved traffic. The default has no arrivals and serves as a placeholder for
/// invalid traffic, so validation can continue.
#[derive(Default)]
pub(super) struct ClientTraffic {
    pub(super) streams: Vec<TrafficStream>,
    /// Operation mix across all locations, excluding flash crowds.
    pub(super) mix: Mix,
    pub(super) trace: Option<Trace>,
}

/// The inputs needed to resolve traffic for one `[client.NAME]` table.
pub(super) struct TrafficContext<'a> {
    pub(super) file: &'a ScenarioFile,
    pub(super) spec: &'a ClientSpec,
    /// The client group's locations.
    pub(super) at: &'a [LocationIx],
    pub(super) split: &'a Split,
    pub(super) locations: &'a LocationTable<'a>,
    pub(super) namespace: NamespaceIx,
    /// The namespace's keys as configured, before traces are applied.
    pub(super) keys: &'a Keys,
    pub(super) duration: Time,
}

impl TrafficContext<'_> {
    pub(super) fn resolve(
        &self,
        traces: &mut CaseTraces,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        let mut traffic = self.resolve_regular_traffic(traces, errors);
        self.check_popularity(&traffic.mix, errors);

        let mut crowds = Vec::new();
        for (name, flash) in &self.spec.flash {
            crowds.extend(self.resolve_flash_crowd(name, flash, &traffic, errors));
        }
        traffic.streams.extend(crowds);
        traffic
    }

    /// Resolves all traffic except flash crowds.
    fn resolve_regular_traffic(
        &self,
        traces: &mut CaseTraces,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        if let Some(first) = self.spec.total_rates().next() {
            return self.resolve_total_rates(&first, errors);
        }

        let mix = self.spec.mix.value().copied().unwrap_or_default();
        let help = "set reads = \"100/s\" and writes = \"1/s\", or replay a file: \
                    trace.file = \"trace.csv\"";
        match (&self.spec.arrivals, &self.spec.trace) {
            (Some(arrivals), None) => self.resolve_arrivals(arrivals, mix, errors),
            (None, Some(trace)) => self.resolve_trace(trace, traces, errors),
            (Some(arrivals), Some(_)) => {
                let message = "`arrivals` and `trace` cannot be combined: a trace sets the times \
                               of operations";
                let help = "remove one of them";
                errors.push(Diagnostic::new_with_help(message, arrivals.span(), help));
                ClientTraffic::default()
            }
            (None, None) if self.spec.steps.is_some() => {
                errors.push(Diagnostic::new_with_help(
                    "these clients have `steps`, but no `arrivals`",
                    self.spec.at.span(),
                    "set the arrival rate: arrivals.poisson = \"10/s\"",
                ));
                ClientTraffic::default()
            }
            (None, None) if let Some(mix) = &self.spec.mix => {
                errors.push(Diagnostic::new_with_help(
                    "`mix` needs `arrivals`",
                    mix.span(),
                    "set arrivals.poisson = \"100/s\", or use `reads` and `writes` instead",
                ));
                ClientTraffic::default()
            }
            (None, None) => {
                let message = "these clients have no `reads`, `writes`, `arrivals` or `trace`";
                errors.push(Diagnostic::new_with_help(
                    message,
                    self.spec.at.span(),
                    help,
                ));
                ClientTraffic::default()
            }
        }
    }

    /// Rejects YCSB workload D unless key popularity is `latest`. The workload reads the newest
    /// keys, and no other distribution makes new keys popular.
    fn check_popularity(&self, mix: &Mix, errors: &mut Vec<Diagnostic>) {
        let client_popularity = self.spec.keys.value().and_then(|keys| keys.popularity);
        let popularity = client_popularity.unwrap_or_else(|| self.keys.popularity().spec());

        if mix.reads_latest() && !matches!(popularity, PopularitySpec::Latest { .. }) {
            errors.push(Diagnostic::new_with_help(
                "YCSB workload D reads the newest keys, but key popularity is constant",
                self.spec.mix.as_ref().map_or(NO_SPAN, Spanned::span),
                "set keys.popularity.latest = { zipf = 0.99, every = \"1s\" } in the namespace, \
                 or use mix B",
            ));
        }
    }

    /// Combines `reads`, `writes`, and the other total rates into Poisson arrivals at the summed
    /// rate, weighting the operation mix by rate. Schedules get separate streams. Errors that
    /// aren't specific to one rate use `first`'s span.
    fn resolve_total_rates(
        &self,
        first: &TotalRate,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        self.check_conflicts_with_total_rate(first, errors);

        let mut weights = MixSpec::default();
        let mut sum = 0.0;
        for rate in self.spec.total_rates() {
            let RateOrSchedule::Rate(total) = rate.value else {
                continue;
            };
            let weight = match rate.kind {
                OpKind::Read => &mut weights.read,
                OpKind::Write => &mut weights.write,
                OpKind::Update => &mut weights.update,
                OpKind::Delete => &mut weights.delete,
            };
            *weight = total.as_per_second();
            sum += total.as_per_second();
        }

        let Some(sum) = Rate::per_second(sum) else {
            let message = "the sum of the rates is too large";
            errors.push(Diagnostic::unlabeled(message, first.span.clone()));
            return ClientTraffic::default();
        };
        // If every rate is zero, there are no arrivals, so the mix doesn't matter.
        let mix = Mix::try_from(weights).unwrap_or_default();
        let arrivals = Spanned::new(first.span.clone(), ArrivalsSpec::Poisson(sum));
        let mut traffic = self.resolve_arrivals(&arrivals, mix, errors);
        self.add_schedules(&mut traffic, errors);
        traffic
    }

    /// Adds a stream for each schedule, such as `reads = "every 30s"`, at every location with a
    /// nonzero rate multiplier.
    fn add_schedules(&self, traffic: &mut ClientTraffic, errors: &mut Vec<Diagnostic>) {
        for rate in self.spec.total_rates() {
            let Some(interval) = rate.interval() else {
                continue;
            };
            errors.extend(self.schedule_conflict(&rate));

            let nanos = interval.as_nanos() as f64 / self.file.traffic_factor();
            let process = ArrivalProcess::Scheduled {
                interval: Duration::from_nanos_f64(nanos.max(1.0)),
                keys: self.keys.count() as u32,
            };
            let mix = Mix::only(rate.kind);
            for (&location, _) in
                zip(self.at, self.rate_factors()).filter(|&(_, factor)| factor > 0.0)
            {
                traffic
                    .streams
                    .retain(|stream| stream.location != location || stream.per_second > 0.0);
                traffic.streams.push(TrafficStream::new(
                    location,
                    process.clone(),
                    mix,
                    self.duration,
                ));
            }
            traffic.mix = overall_mix(&traffic.streams);
        }
    }

    /// Returns an error if the client group sets an option that conflicts with `schedule`. A
    /// schedule already determines which keys are accessed and when, and a write schedule also
    /// rules out `updates` and `deletes`.
    fn schedule_conflict(&self, schedule: &TotalRate) -> Option<Diagnostic> {
        let spec = self.spec;
        let is_heartbeat = schedule.kind == OpKind::Write;
        let (key, _) = [
            ("keys", spec.keys.is_some()),
            ("write_keys", spec.write_keys.is_some()),
            ("day", spec.day.is_some()),
            ("flash", !spec.flash.is_empty()),
            ("updates", is_heartbeat && spec.updates.is_some()),
            ("deletes", is_heartbeat && spec.deletes.is_some()),
        ]
        .into_iter()
        .find(|&(_, is_set)| is_set)?;

        Some(Diagnostic::new_with_help(
            format!(
                "a schedule uses every key at fixed times, so these clients can't have `{key}`"
            ),
            schedule.span.clone(),
            "move the schedule to its own [client.NAME]",
        ))
    }

    /// Reports `arrivals`, `mix`, and `trace`, none of which can be combined with a total rate.
    fn check_conflicts_with_total_rate(&self, rate: &TotalRate, errors: &mut Vec<Diagnostic>) {
        let other_forms = [
            ("arrivals", self.spec.arrivals.as_ref().map(Spanned::span)),
            ("mix", self.spec.mix.as_ref().map(Spanned::span)),
            ("trace", self.spec.trace.as_ref().map(Spanned::span)),
        ];
        for (key, span) in other_forms {
            let Some(span) = span else { continue };

            let message = format!("`{key}` and `{}` cannot be combined", rate.key());
            let help = "set either rates (`reads`, `writes`), or `arrivals` and `mix`, \
                        or a `trace`";
            let error = Diagnostic::new_with_help(message, span, help);
            errors.push(error.with_secondary(rate.span.clone(), "a total rate"));
        }
    }

    /// Builds one arrival stream per location.
    fn resolve_arrivals(
        &self,
        arrivals: &Spanned<ArrivalsSpec>,
        mix: Mix,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        if let Err(problem) = self.check_arrivals(arrivals.get_ref()) {
            errors.push(Diagnostic::from_input_error(problem, arrivals.span()));
        }
        let days = self.resolve_daily_variations(arrivals.get_ref(), errors);

        let processes = match *arrivals.get_ref() {
            ArrivalsSpec::Closed { clients, think } => {
                self.closed_loops(clients, think).unwrap_or_else(|problem| {
                    errors.push(Diagnostic::from_input_error(problem, arrivals.span()));
                    vec![ArrivalProcess::Steady(0.0); self.at.len()]
                })
            }
            ArrivalsSpec::Poisson(rate) => zip(self.rates(rate), days)
                .map(|(rate, day)| match day {
                    Some(day) => ArrivalProcess::Daily { rate, day },
                    None => ArrivalProcess::Steady(rate),
                })
                .collect(),
            ArrivalsSpec::Bursts(ref spec) => {
                let pulses = resolve_bursts(spec, arrivals.span(), errors);
                self.rates(spec.rate)
                    .map(|rate| match pulses.clone() {
                        Some(pulses) => ArrivalProcess::Pulses { pulses, rate },
                        // The invalid bursts were already reported, so this placeholder is never
                        // simulated.
                        None => ArrivalProcess::Steady(0.0),
                    })
                    .collect()
            }
            ArrivalsSpec::Every(period) => self
                .rate_factors()
                .map(|factor| periodic_arrivals(period, factor))
                .collect(),
        };

        let streams = zip(self.at, processes)
            .map(|(&location, process)| TrafficStream::new(location, process, mix, self.duration))
            .collect();
        ClientTraffic {
            streams,
            mix,
            trace: None,
        }
    }

    fn check_arrivals(&self, arrivals: &ArrivalsSpec) -> Result<(), InputError> {
        match *arrivals {
            ArrivalsSpec::Every(Duration::ZERO) => {
                Err(InputError::new("`every` must be longer than 0s"))
            }
            ArrivalsSpec::Closed { .. } if self.spec.sessions.is_some() => {
                let help = "remove `sessions`, or use open arrivals: arrivals.poisson = \"10/s\"";
                Err(InputError::new("closed-loop clients cannot have `sessions`").help(help))
            }
            ArrivalsSpec::Closed { clients: 0, .. } => {
                Err(InputError::new("a closed loop needs at least 1 client"))
            }
            _ => Ok(()),
        }
    }

    /// Returns each location's rate multiplier, including the scenario's `traffic` factor.
    fn rate_factors(&self) -> impl Iterator<Item = f64> {
        let traffic = self.file.traffic_factor();
        let factors = self.split.rate_factors().into_iter();
        factors.map(move |factor| factor * traffic)
    }

    /// Scales `rate` by each location's multiplier, yielding arrivals per second.
    fn rates(&self, rate: Rate) -> impl Iterator<Item = f64> {
        // Keep the rate finite. Infinity would later become NaN and slip past the operation limit.
        self.rate_factors()
            .map(move |factor| (rate.as_per_second() * factor).min(f64::MAX))
    }

    /// Builds a closed-loop arrival process for each location.
    fn closed_loops(
        &self,
        clients: u32,
        think: Duration,
    ) -> Result<Vec<ArrivalProcess>, InputError> {
        /// Relative tolerance for floating-point error, so that 1.1 × 50 counts as an integer.
        const TOLERANCE: f64 = 1e-9;
        /// Minimum think time, so that simulated time advances even when responses are
        /// instantaneous.
        const MIN_THINK: Duration = Duration::from_nanos(1_000);

        let scaled = f64::from(clients) * self.file.traffic_factor();
        if (scaled - scaled.round()).abs() > TOLERANCE * scaled {
            let message = format!("`traffic` turns {clients} closed-loop clients into {scaled}");
            return Err(InputError::new(message).help("choose values that give a whole number"));
        }

        // The cast can saturate, but `u32::MAX` clients still exceed the per-location limit below.
        let counts = self.split.counts(scaled.round() as u32);
        if counts.iter().any(|&count| count > MAX_CLOSED_LOOP_CLIENTS) {
            return Err(InputError::new(format!(
                "closed loop with {scaled:.0} clients: the limit is {MAX_CLOSED_LOOP_CLIENTS} at \
                 each location"
            )));
        }
        let think = think.max(MIN_THINK);
        let closed_loop = |clients| ArrivalProcess::Closed { clients, think };
        Ok(counts.into_iter().map(closed_loop).collect())
    }

    /// Returns each location's diurnal rate curve in local time, or `None` where the rate is
    /// constant.
    fn resolve_daily_variations(
        &self,
        arrivals: &ArrivalsSpec,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<Option<DailyVariation>> {
        let no_variations = vec![None; self.at.len()];
        let Some(day) = &self.spec.day else {
            return no_variations;
        };

        let day_check = day.get_ref().check();
        if let Err(problem) = &day_check {
            errors.push(Diagnostic::from_input_error(problem.clone(), day.span()));
        }
        if !matches!(arrivals, ArrivalsSpec::Poisson(_)) {
            errors.push(Diagnostic::new_with_help(
                "`day` varies a rate, but these arrivals have no rate",
                day.span(),
                "use arrivals.poisson, or remove `day`",
            ));
        }
        if day_check.is_err() {
            return no_variations;
        }

        let locations = self.at.iter().map(|&at| &self.locations.used()[at]);
        if let Some(names) = names_without_coordinates(locations.clone()) {
            errors.push(Diagnostic::new_with_help(
                format!("`day` needs the longitude of {names}"),
                day.span(),
                "set { latitude = …, longitude = … } under [locations.own], or remove `day`",
            ));
        }
        // Missing coordinates were reported above, so the 0.0 fallback never reaches a simulation.
        locations
            .map(|location| location.coordinates.map_or(0.0, Coordinates::longitude_deg))
            .map(|longitude| day.get_ref().at_longitude(longitude))
            .collect()
    }

    /// Builds traffic that replays a trace. Rows without a location are distributed according to
    /// the location weights.
    fn resolve_trace(
        &self,
        spec: &Spanned<TraceSpec>,
        traces: &mut CaseTraces,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        self.check_conflicts_with_trace(errors);

        let names = self.at.iter().map(|&at| (self.locations.name(at), at));
        let mut checked_trace = match traces.read_and_check(spec, self.namespace, names) {
            Ok(checked_trace) => checked_trace,
            Err(error) => {
                errors.push(error);
                return ClientTraffic::default();
            }
        };
        self.check_conflicts_with_columns(&checked_trace, errors);

        let seconds = self.duration.since(Time::ZERO).as_secs_f64();
        let all_rows = checked_trace.trace.counts.rows as f64;
        let overall_mix = checked_trace.mix();
        let weights = self.split.rate_factors();
        let total_weight: f64 = weights.iter().sum();

        let mut streams = Vec::new();
        let mut cumulative = 0.0;
        for (&location, weight) in self.at.iter().zip(weights) {
            cumulative += weight / total_weight;
            checked_trace
                .trace
                .location_fractions
                .push(LocationFraction {
                    location,
                    cumulative,
                });

            let (mix, rows) = if checked_trace.has_locations {
                (
                    checked_trace.mix_at(location),
                    checked_trace.rows_at(location) as f64,
                )
            } else {
                (overall_mix, all_rows * weight / total_weight)
            };
            let process = ArrivalProcess::Replayed(rows / seconds);
            streams.push(TrafficStream::new(location, process, mix, self.duration));
        }
        ClientTraffic {
            streams,
            mix: overall_mix,
            trace: Some(checked_trace.trace),
        }
    }

    /// Reports options that are incompatible with trace replay.
    fn check_conflicts_with_trace(&self, errors: &mut Vec<Diagnostic>) {
        if let Some(traffic) = &self.file.traffic
            && traffic.get_ref().as_f64() != 1.0
        {
            errors.push(Diagnostic::new_with_help(
                "`traffic` cannot scale clients that replay a trace",
                traffic.span(),
                "remove `traffic`, or give these clients rates instead of `trace`",
            ));
        }
        if let Some(per_location) = &self.spec.per_location
            && *per_location.get_ref()
            && self.spec.sessions.is_none()
            && self.spec.flash.is_empty()
        {
            errors.push(Diagnostic::new_with_help(
                "`per_location` has no effect: each row of a trace is replayed once",
                per_location.span(),
                "remove it",
            ));
        }
        if let Some(mix) = &self.spec.mix {
            errors.push(Diagnostic::new_with_help(
                "`mix` and `trace` cannot be combined: a trace sets the operation types",
                mix.span(),
                "remove `mix`; in a trace without an operation column, all rows are reads",
            ));
        }
        if let Some(day) = &self.spec.day {
            errors.push(Diagnostic::new_with_help(
                "`day` and `trace` cannot be combined: a trace has no rate to vary",
                day.span(),
                "remove `day`; the rows of a trace have their own times",
            ));
        }
    }

    /// Reports client options that conflict with this trace's location or `ttl` column.
    fn check_conflicts_with_columns(
        &self,
        checked_trace: &CheckedTrace,
        errors: &mut Vec<Diagnostic>,
    ) {
        if let ClientLocationsSpec::Weights(_) = self.spec.at.get_ref()
            && checked_trace.has_locations
        {
            errors.push(Diagnostic::new_with_help(
                "the weights in `at` have no effect: the rows of the trace name their locations",
                self.spec.at.span(),
                "list the locations without weights, or remove the trace's location column",
            ));
        }
        if let Some(hedge) = &self.spec.hedge
            && checked_trace.trace.counts.with_ttl > 0
        {
            errors.push(Diagnostic::new_with_help(
                "`hedge` cannot be combined with a trace that has a `ttl` column",
                hedge.span(),
                "remove `hedge`, or replay a trace without this column",
            ));
        }
    }

    /// Builds a flash crowd's streams, one per stream in `regular`.
    fn resolve_flash_crowd(
        &self,
        name: &Spanned<String>,
        flash: &Spanned<FlashSpec>,
        regular: &ClientTraffic,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<TrafficStream> {
        if let Err(problem) = check_name(name.get_ref()) {
            errors.push(Diagnostic::from_input_error(problem, name.span()));
        }
        self.check_flash_crowd(flash, &regular.mix, errors);

        let spec = flash.get_ref();
        let pulses = Pulses::new(
            vec![spec.start.unwrap_or_default()],
            spec.lasting,
            spec.ramp,
        )
        .map_err(|problem| problem.help("`for` must be long enough for both ramps"));
        let pulses = match pulses {
            Ok(pulses) => pulses,
            Err(problem) => {
                errors.push(Diagnostic::from_input_error(problem, flash.span()));
                return Vec::new();
            }
        };

        let relative_rate = spec
            .extra
            .is_none()
            .then(|| spec.factor.unwrap_or(1.0) - 1.0);
        let mut streams = Vec::new();
        for (stream, extra) in zip(&regular.streams, self.rates(spec.extra.unwrap_or_default())) {
            let rate = relative_rate.map_or(extra, |factor| factor * stream.reads_per_second());
            let process = ArrivalProcess::Pulses {
                pulses: pulses.clone(),
                rate,
            };
            let crowd = FlashCrowd {
                name: name.get_ref().clone(),
                key: KeyId(spec.key),
                relative_rate,
            };
            streams.push(TrafficStream {
                crowd: Some(crowd),
                ..TrafficStream::new(stream.location, process, Mix::default(), self.duration)
            });
        }
        streams
    }

    fn check_flash_crowd(
        &self,
        flash: &Spanned<FlashSpec>,
        mix: &Mix,
        errors: &mut Vec<Diagnostic>,
    ) {
        let FlashSpec {
            key, factor, extra, ..
        } = *flash.get_ref();
        let mut report = |message: &str, help: &str| {
            errors.push(Diagnostic::new_with_help(message, flash.span(), help));
        };

        let count = self.keys.count();
        if key as usize >= count {
            report(
                &format!(
                    "the flash crowd reads key {key}, but the namespace has only {count} keys"
                ),
                "keys are numbered from 0, the most popular first",
            );
        }
        if mix.fraction(OpKind::Read) == 0.0 {
            report(
                "a flash crowd reads, but these clients have no reads in their mix",
                "define the crowd for clients that read",
            );
        }

        match (factor, extra) {
            (Some(_), Some(_)) | (None, None) => report(
                "a flash crowd needs either `factor` or `extra`",
                "set factor = 20, or extra = \"500/s\"",
            ),
            (Some(factor), None) if !(1.0..=MAX_FLASH_FACTOR).contains(&factor) => report(
                &format!("`factor` is {factor}; it must be from 1 to {MAX_FLASH_FACTOR:e}"),
                "1 means no additional reads",
            ),
            (Some(_), None) if self.spec.is_closed_loop() => report(
                "`factor` multiplies a rate, but closed-loop clients have no fixed rate",
                "set extra = \"500/s\"",
            ),
            _ => {}
        }
    }
}

/// Returns a process with one arrival every `period / factor`, or no arrivals if `factor` is zero.
fn periodic_arrivals(period: Duration, factor: f64) -> ArrivalProcess {
    if factor == 0.0 {
        return ArrivalProcess::Steady(0.0);
    }
    let nanos = period.as_nanos() as f64 / factor;
    ArrivalProcess::Every(Duration::from_nanos_f64(nanos.max(1.0)))
}

fn overall_mix(streams: &[TrafficStream]) -> Mix {
    let rate = |kind| {
        streams
            .iter()
            .map(|stream| stream.per_second * stream.mix.fraction(kind))
            .sum()
    };
    let mut weights = MixSpec::default();
    [weights.read, weights.write, weights.update, weights.delete] = OpKind::ALL.map(rate);
    Mix::try_from(weights).unwrap_or_default()
}

/// Converts a burst spec to pulses. Reports an error and returns `None` if the pulses are
/// invalid.
fn resolve_bursts(
    spec: &BurstsSpec,
    span: SourceRange,
    errors: &mut Vec<Diagnostic>,
) -> Option<Pulses> {
    match Pulses::new(spec.at.clone(), spec.lasting, Duration::ZERO) {
        Ok(pulses) => Some(pulses),
        Err(problem) => {
            errors.push(Diagnostic::from_input_error(problem, span));
            None
        }
    }
}
