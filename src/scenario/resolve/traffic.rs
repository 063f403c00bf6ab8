//! Resolves the traffic of a population into streams of arrivals: one for each location, and one
//! more for each location and flash crowd.

use edgelag_base::geography::Coordinates;
use edgelag_base::{KeyId, LocationIx, NamespaceIx, Problem, Rate, Span, Spanned, Time};
use edgelag_model::case::{FlashCrowd, LocationShare, Stream, Trace};
use edgelag_model::workload::{
    ArrivalProcess, ArrivalsSpec, BurstsSpec, DailyVariation, Keys, Mix, MixSpec, OpKind,
    PopularitySpec, Pulses, TraceSpec,
};

use crate::resolve::checked_traces::CheckedTrace;
use crate::resolve::locations::{LocationTable, names_without_coordinates};
use crate::resolve::traces::CaseTraces;
use crate::resolve::weights::resolve_rate_factors;
use crate::spec::clients::{ClientSpec, FlashSpec, TotalRate};
use crate::spec::{NO_PLACE, OptionalValue};
use crate::text::{Diagnostic, SourceRange, check_name};

/// Maximum number of closed-loop clients at one location.
const MAX_CLOSED_LOOP_CLIENTS: u32 = 100_000;

/// Maximum factor by which a flash crowd multiplies the rate of reads.
const MAX_FLASH_FACTOR: f64 = 1e9;

/// The resolved traffic of a population. The default value has no arrivals. It replaces traffic
/// that has an error, so that the remaining checks can run.
#[derive(Default)]
pub(super) struct ClientTraffic {
    pub(super) streams: Vec<Stream>,
    /// The mix of operations over all locations, excluding flash crowds.
    pub(super) mix: Mix,
    pub(super) trace: Option<Trace>,
}

/// A `[client.NAME]` table, and what its traffic depends on.
pub(super) struct TrafficContext<'a> {
    pub(super) spec: &'a ClientSpec,
    /// The locations of these clients.
    pub(super) at: &'a [LocationIx],
    pub(super) locations: &'a LocationTable<'a>,
    pub(super) namespace: NamespaceIx,
    /// The keys of the namespace, as written.
    pub(super) keys: &'a Keys,
    pub(super) horizon: Time,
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

    /// The traffic without flash crowds.
    fn resolve_regular_traffic(
        &self,
        traces: &mut CaseTraces,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        let factors = resolve_rate_factors(self.spec, self.at, self.locations, errors);
        if let Some(first) = self.spec.total_rates().next() {
            return self.resolve_total_rates(&first, &factors, errors);
        }

        let mix = self.spec.mix.value().copied().unwrap_or_default();
        let help = "set reads = \"100/s\" and writes = \"1/s\", or replay a file: \
                    trace.file = \"trace.csv\"";
        match (&self.spec.arrivals, &self.spec.trace) {
            (Some(arrivals), None) => self.resolve_arrivals(arrivals, mix, &factors, errors),
            (None, Some(trace)) => self.resolve_trace(trace, &factors, traces, errors),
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
                    "say how many flows begin at each location: arrivals.poisson = \"10/s\"",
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

    /// YCSB workload D reads the newest keys. Reports this mix unless the popularity is `latest`,
    /// the only popularity under which new keys become popular.
    fn check_popularity(&self, mix: &Mix, errors: &mut Vec<Diagnostic>) {
        let own_popularity = self.spec.keys.value().and_then(|keys| keys.popularity);
        let popularity = own_popularity.unwrap_or_else(|| self.keys.popularity().spec());

        if mix.reads_latest() && !matches!(popularity, PopularitySpec::Latest { .. }) {
            errors.push(Diagnostic::new_with_help(
                "YCSB workload D reads the newest keys, but the popularity of the keys is constant",
                self.spec.namespace.as_ref().map_or(NO_PLACE, Spanned::span),
                "set keys.popularity.latest = { zipf = 0.99, every = \"1s\" } in the namespace, \
                 or use mix B",
            ));
        }
    }

    /// Traffic from `reads`, `writes` and the other total rates: Poisson arrivals at their sum,
    /// with the rates as the weights of the mix. Errors point at the `first` of them.
    fn resolve_total_rates(
        &self,
        first: &TotalRate,
        factors: &[f64],
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        self.check_conflicts_with_total_rate(first, errors);

        let mut weights = MixSpec::default();
        let mut sum = 0.0;
        for rate in self.spec.total_rates() {
            let weight = match rate.kind {
                OpKind::Read => &mut weights.read,
                OpKind::Write => &mut weights.write,
                OpKind::Update => &mut weights.update,
                OpKind::Delete => &mut weights.delete,
            };
            *weight = rate.per_second;
            sum += rate.per_second;
        }

        let Some(sum) = Rate::per_second(sum) else {
            let message = "the sum of the rates is too large";
            errors.push(Diagnostic::unlabelled(message, first.place.clone()));
            return ClientTraffic::default();
        };
        // If all rates are 0, nothing arrives, and any mix will do.
        let mix = Mix::try_from(weights).unwrap_or_default();
        let arrivals = Spanned::new(first.place.clone(), ArrivalsSpec::Poisson(sum));
        self.resolve_arrivals(&arrivals, mix, factors, errors)
    }

    /// Reports the keys that describe the traffic in another form than a total rate does.
    fn check_conflicts_with_total_rate(&self, rate: &TotalRate, errors: &mut Vec<Diagnostic>) {
        let other_forms = [
            ("arrivals", self.spec.arrivals.as_ref().map(Spanned::span)),
            ("mix", self.spec.mix.as_ref().map(Spanned::span)),
            ("trace", self.spec.trace.as_ref().map(Spanned::span)),
        ];
        for (key, place) in other_forms {
            let Some(place) = place else { continue };

            let message = format!("`{key}` and `{}` cannot be combined", rate.key());
            let help = "set either total rates (`reads`, `writes`), or `arrivals` and `mix` for \
                        each location, or a `trace`";
            let error = Diagnostic::new_with_help(message, place, help);
            errors.push(error.with_secondary(rate.place.clone(), "a total rate"));
        }
    }

    /// Builds one stream for each location. The rate of a stream is the rate in `arrivals` times
    /// the entry of `factors` for its location.
    fn resolve_arrivals(
        &self,
        arrivals: &Spanned<ArrivalsSpec>,
        mix: Mix,
        factors: &[f64],
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        if let Err(problem) = self.check_arrivals(arrivals.get_ref()) {
            errors.push(Diagnostic::from_problem(problem, arrivals.span()));
        }
        let days = self.resolve_daily_variations(arrivals.get_ref(), errors);
        let bursts = match arrivals.get_ref() {
            ArrivalsSpec::Bursts(bursts) => self.resolve_bursts(bursts, arrivals.span(), errors),
            _ => None,
        };

        let mut streams = Vec::new();
        for ((&location, &factor), day) in self.at.iter().zip(factors).zip(days) {
            let process = arrival_process(arrivals.get_ref(), factor, day, bursts.as_ref());
            streams.push(Stream::new(location, process, mix, self.horizon));
        }
        ClientTraffic {
            streams,
            mix,
            trace: None,
        }
    }

    fn check_arrivals(&self, arrivals: &ArrivalsSpec) -> Result<(), Problem> {
        match *arrivals {
            ArrivalsSpec::Every(Span::ZERO) => Err(Problem::new("`every` must be longer than 0s")),
            ArrivalsSpec::Closed { .. } if self.spec.sessions.is_some() => {
                let help = "remove `sessions`, or use open arrivals: arrivals.poisson = \"10/s\"";
                Err(Problem::new("closed-loop clients cannot have `sessions`").help(help))
            }
            ArrivalsSpec::Closed { clients, think }
                if !(1..=MAX_CLOSED_LOOP_CLIENTS).contains(&clients) || think == Span::ZERO =>
            {
                Err(Problem::new(format!(
                    "closed loop with {clients} clients and think time {think}: use 1 to \
                     {MAX_CLOSED_LOOP_CLIENTS} clients at each location and a think time longer \
                     than 0s"
                )))
            }
            _ => Ok(()),
        }
    }

    /// For each location, how its rate follows the local time of day. An entry is `None` if the
    /// rate is constant.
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
            errors.push(Diagnostic::from_problem(problem.clone(), day.span()));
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
        // A missing longitude was reported above, so its replacement is never simulated.
        locations
            .map(|location| location.coordinates.map_or(0.0, Coordinates::longitude_deg))
            .map(|longitude| day.get_ref().at(longitude))
            .collect()
    }

    /// The times of bursts; `None` after an error.
    fn resolve_bursts(
        &self,
        spec: &BurstsSpec,
        place: SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Pulses> {
        if let Some(&first) = spec.at.first()
            && Time::ZERO + first >= self.horizon
        {
            errors.push(Diagnostic::new_with_help(
                format!("the burst at {first} starts after the horizon"),
                place.clone(),
                "set an earlier `at`, or a longer horizon",
            ));
        }

        match Pulses::new(spec.at.clone(), spec.lasting, Span::ZERO) {
            Ok(pulses) => Some(pulses),
            Err(problem) => {
                errors.push(Diagnostic::from_problem(problem, place));
                None
            }
        }
    }

    /// Traffic from a trace. Rows that name no location are distributed by the `weights`.
    fn resolve_trace(
        &self,
        spec: &Spanned<TraceSpec>,
        weights: &[f64],
        traces: &mut CaseTraces,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientTraffic {
        self.check_conflicts_with_trace(errors);

        let names = self.at.iter().map(|&at| (self.locations.name(at), at));
        let mut checked = match traces.read_and_check(spec, self.namespace, names) {
            Ok(checked) => checked,
            Err(error) => {
                errors.push(error);
                return ClientTraffic::default();
            }
        };
        self.check_conflicts_with_columns(&checked, errors);

        let seconds = self.horizon.since(Time::ZERO).as_secs_f64();
        let all_rows = checked.trace.counts.rows as f64;
        let overall_mix = checked.mix();
        let total_weight: f64 = weights.iter().sum();

        let mut streams = Vec::new();
        let mut cumulative = 0.0;
        for (&location, weight) in self.at.iter().zip(weights) {
            cumulative += weight / total_weight;
            checked.trace.location_shares.push(LocationShare {
                location,
                cumulative,
            });

            let (mix, rows) = if checked.names_locations {
                (checked.mix_at(location), checked.rows_at(location) as f64)
            } else {
                (overall_mix, all_rows * weight / total_weight)
            };
            let process = ArrivalProcess::Replayed(rows / seconds);
            streams.push(Stream::new(location, process, mix, self.horizon));
        }
        ClientTraffic {
            streams,
            mix: overall_mix,
            trace: Some(checked.trace),
        }
    }

    /// Reports the options of the clients that cannot be combined with any trace.
    fn check_conflicts_with_trace(&self, errors: &mut Vec<Diagnostic>) {
        if let Some(mix) = &self.spec.mix {
            errors.push(Diagnostic::new_with_help(
                "`mix` and `trace` cannot be combined: a trace sets the kinds of operations",
                mix.span(),
                "remove `mix`; in a trace without a column of operations, all rows are reads",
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

    /// Reports the options of the clients that cannot be combined with a column of this trace.
    fn check_conflicts_with_columns(&self, checked: &CheckedTrace, errors: &mut Vec<Diagnostic>) {
        if let Some(weights) = &self.spec.weights
            && checked.names_locations
        {
            errors.push(Diagnostic::new_with_help(
                "`weights` has no effect: the rows of the trace name their locations",
                weights.span(),
                "remove `weights`, or the trace's column of locations",
            ));
        }
        if let Some(hedge) = &self.spec.hedge
            && checked.trace.counts.with_ttl > 0
        {
            errors.push(Diagnostic::new_with_help(
                "`hedge` cannot be combined with a trace that has a `ttl` column",
                hedge.span(),
                "remove `hedge`, or replay a trace without this column",
            ));
        }
    }

    /// Builds the streams of a flash crowd: one additional stream for each stream of the `regular`
    /// traffic.
    fn resolve_flash_crowd(
        &self,
        name: &Spanned<String>,
        flash: &Spanned<FlashSpec>,
        regular: &ClientTraffic,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<Stream> {
        if let Err(problem) = check_name(name.get_ref()) {
            errors.push(Diagnostic::from_problem(problem, name.span()));
        }
        self.check_flash_crowd(flash, &regular.mix, errors);

        let spec = flash.get_ref();
        let pulses = match Pulses::new(vec![spec.at], spec.lasting, spec.ramp) {
            Ok(pulses) => pulses,
            Err(problem) => {
                let problem = problem.help("`for` must be long enough for both ramps");
                errors.push(Diagnostic::from_problem(problem, flash.span()));
                return Vec::new();
            }
        };

        let mut streams = Vec::new();
        for stream in &regular.streams {
            let rate = match spec.extra {
                Some(extra) => extra.as_per_second(),
                None => (spec.factor.unwrap_or(1.0) - 1.0) * stream.reads_per_second(),
            };
            let process = ArrivalProcess::Pulses {
                pulses: pulses.clone(),
                rate,
            };
            let crowd = FlashCrowd {
                name: name.get_ref().clone(),
                key: KeyId(spec.key),
            };
            streams.push(Stream {
                crowd: Some(crowd),
                ..Stream::new(stream.location, process, Mix::default(), self.horizon)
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
            key,
            at,
            factor,
            extra,
            ..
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
        if mix.share(OpKind::Read) == 0.0 {
            report(
                "a flash crowd reads, but these clients have no reads in their mix",
                "define the crowd for clients that read",
            );
        }
        if Time::ZERO + at >= self.horizon {
            report(
                &format!("the flash crowd at {at} starts after the horizon"),
                "set an earlier `at`, or a longer horizon",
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

/// The arrival process at one location. Its rate is the rate in `arrivals` times `factor`.
fn arrival_process(
    arrivals: &ArrivalsSpec,
    factor: f64,
    day: Option<DailyVariation>,
    bursts: Option<&Pulses>,
) -> ArrivalProcess {
    match arrivals {
        ArrivalsSpec::Poisson(rate) => {
            let rate = rate.as_per_second() * factor;
            match day {
                Some(day) => ArrivalProcess::Daily { rate, day },
                None => ArrivalProcess::Steady(rate),
            }
        }
        ArrivalsSpec::Bursts(spec) => match bursts {
            Some(pulses) => ArrivalProcess::Pulses {
                pulses: pulses.clone(),
                rate: spec.rate.as_per_second() * factor,
            },
            // The bursts have an error, so this process is never simulated.
            None => ArrivalProcess::Steady(0.0),
        },
        &ArrivalsSpec::Every(period) => ArrivalProcess::Every(period),
        &ArrivalsSpec::Closed { clients, think } => ArrivalProcess::Closed { clients, think },
    }
}
