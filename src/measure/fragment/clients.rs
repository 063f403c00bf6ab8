//! The populations of clients: one for each location, and one for all requests from elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_base::words::pluralize;
use edgelag_model::topology::find;

use super::writer::{Writer, toml_string};
use crate::aliases::{LocationAliases, known_location, location};
use crate::file::Source;
use crate::measured::{RequestCounts, Traffic};
use crate::text::number::rounded;

/// The traffic of one source, by location.
struct Populations<'s> {
    source: &'s Source,
    traffic: &'s Traffic,
    located: BTreeMap<String, RequestCounts>,
    /// The requests without a location.
    rest: RequestCounts,
    /// How many names or addresses have sent the rest.
    locations_of_rest: usize,
}

/// Several files can have the same requests, so their rates are not added: the first source with
/// a location gives its traffic. Traffic without any location only counts if no source has one.
pub(super) fn write(sources: &[Source], writer: &mut Writer) {
    let measured: BTreeSet<&str> = sources
        .iter()
        .flat_map(|it| it.measured.measured_locations())
        .collect();
    let mut all: Vec<Populations> = sources
        .iter()
        .filter_map(|source| Populations::new(source, writer.aliases, &measured))
        .collect();
    all.sort_by_key(|populations| populations.located.is_empty());

    let mut written: BTreeSet<&str> = BTreeSet::new();
    for (rank, populations) in all.iter().enumerate() {
        let mut unused = 0.0;
        for (location, counts) in &populations.located {
            if written.insert(location) {
                populations.write_located(location, counts, writer);
            } else {
                unused += counts.total();
            }
        }

        if rank > 0 {
            unused += populations.rest.total();
        } else if populations.rest.total() > 0.0 {
            populations.write_rest(writer);
        }
        if unused > 0.0 {
            writer.warn(format!(
                "{}: its {} requests/s are not added, because another file may have the same ones",
                populations.source.name(),
                rounded(populations.traffic.rate_of(unused))
            ));
        }
    }
}

impl<'s> Populations<'s> {
    /// An unknown name is a location only if times or round trips were `measured` there. Otherwise
    /// it is some visitor.
    fn new(
        source: &'s Source,
        aliases: &LocationAliases,
        measured: &BTreeSet<&str>,
    ) -> Option<Populations<'s>> {
        let traffic = source.measured.traffic.as_ref()?;
        let mut populations = Populations {
            source,
            traffic,
            located: BTreeMap::new(),
            rest: RequestCounts::default(),
            locations_of_rest: 0,
        };

        for (location_name, counts) in &traffic.by_location {
            if counts.total() == 0.0 {
                continue;
            }
            let location = match location_name {
                Some(name) if measured.contains(name.as_str()) => Some(location(name, aliases)),
                Some(name) => known_location(name, aliases),
                None => None,
            };

            if let Some(location) = location {
                populations
                    .located
                    .entry(location)
                    .or_default()
                    .merge(counts);
            } else {
                populations.rest.merge(counts);
                populations.locations_of_rest += usize::from(location_name.is_some());
            }
        }
        Some(populations)
    }

    fn write_located(&self, location: &str, counts: &RequestCounts, writer: &mut Writer) {
        writer.begin_table("client", location);
        writer.uses_location(location);
        self.write_arrivals(location, counts, writer);
        write_mix(counts, writer);

        if let Some(known) = find(location)
            && !counts.by_hour.is_empty()
        {
            // Scenarios have the hours of local solar time.
            let hours_ahead = (known.coordinates.longitude_deg() / 15.0).round() as i32;
            let mut local = counts.by_hour.clone();
            local.rotate_right(hours_ahead.rem_euclid(24) as usize);
            let weights = local.into_iter().map(rounded).join(", ");
            writer.line(format!("day.hourly.weights = [{weights}]"));
        }
    }

    fn write_rest(&self, writer: &mut Writer) {
        writer.begin_table("client", "users");
        self.write_arrivals("world", &self.rest, writer);
        write_mix(&self.rest, writer);

        if self.locations_of_rest > 0 {
            writer.warn(format!(
                "{}: the requests of {} without a location ({}%) are spread over the world; name \
                 locations with --location",
                self.source.name(),
                pluralize(self.locations_of_rest, "sender"),
                rounded(100.0 * self.rest.total() / self.traffic.total())
            ));
        }
    }

    fn write_arrivals(&self, at: &str, counts: &RequestCounts, writer: &mut Writer) {
        let requests = counts.total();
        let rate = rounded(self.traffic.rate_of(requests));
        let basis = match self.traffic.seconds {
            Some(seconds) => format!("{requests:.0} requests in {seconds:.0} s"),
            None => "the mean of the rates in the file".to_owned(),
        };

        writer.line(format!("at = {}", toml_string(at)));
        writer.line("namespace = \"store\"");
        writer.line(format!("arrivals.poisson = \"{rate}/s\"    # {basis}"));
    }
}

fn write_mix(counts: &RequestCounts, writer: &mut Writer) {
    let known = counts.reads + counts.writes;
    if known == 0.0 {
        writer.comment("mix = { read = …, write = … }    # not in the file");
        return;
    }

    let read = rounded(counts.reads / known);
    let write = rounded(counts.writes / known);
    let mut line = format!("mix = {{ read = {read}, write = {write} }}");
    let others = counts.total() - known;
    if others >= 0.5 {
        line += &format!("    # {others:.0} requests are neither, and only count toward the rate");
    }
    writer.line(line);
}
