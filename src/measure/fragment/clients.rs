//! Generates client groups from measured traffic: one per location, plus a catch-all for requests
//! with no known location.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_base::words::pluralize;
use edgelag_model::topology::find;

use super::writer::{Writer, toml_string};
use crate::aliases::{LocationAliases, known_location, resolve_location};
use crate::file::MeasurementSource;
use crate::measurements::{RequestCounts, Traffic};
use crate::text::number::rounded;

/// One source's traffic, grouped by location.
struct ClientGroups<'s> {
    source: &'s MeasurementSource,
    traffic: &'s Traffic,
    by_location: BTreeMap<String, RequestCounts>,
    /// Requests with no known location.
    unlocated: RequestCounts,
    /// The number of distinct names or addresses that sent the `unlocated` requests.
    unlocated_senders: usize,
}

/// Writes the `[client.*]` tables.
///
/// Files may cover the same requests, so summing their rates could double count. Instead, each
/// location takes its traffic from the first source that reports it. A source with no locations is
/// used only if no source has any.
pub(super) fn write(sources: &[MeasurementSource], writer: &mut Writer) {
    let measured_locations: BTreeSet<&str> = sources
        .iter()
        .flat_map(|source| source.measurements.measured_locations())
        .collect();
    let mut groups_by_source: Vec<ClientGroups> = sources
        .iter()
        .filter_map(|source| ClientGroups::new(source, writer.aliases, &measured_locations))
        .collect();
    groups_by_source.sort_by_key(|client_groups| client_groups.by_location.is_empty());

    let mut seen_locations: BTreeSet<&str> = BTreeSet::new();
    for (rank, client_groups) in groups_by_source.iter().enumerate() {
        let mut skipped_requests = 0.0;
        for (location, counts) in &client_groups.by_location {
            if seen_locations.insert(location) {
                client_groups.write_located(location, counts, writer);
            } else {
                skipped_requests += counts.total();
            }
        }

        if rank > 0 {
            skipped_requests += client_groups.unlocated.total();
        } else if client_groups.unlocated.total() > 0.0 {
            client_groups.write_unlocated(writer);
        }
        if skipped_requests > 0.0 {
            writer.warn(format!(
                "{}: its {} requests/s are not added, because another file may have the same ones",
                client_groups.source.name(),
                rounded(client_groups.traffic.per_second(skipped_requests))
            ));
        }
    }
}

impl<'s> ClientGroups<'s> {
    /// Groups a source's traffic by location. Returns `None` if the source has no traffic data.
    ///
    /// An unrecognized name counts as a location only if it has latency or round-trip data
    /// (`measured_locations`). Otherwise, its requests go into `unlocated`.
    fn new(
        source: &'s MeasurementSource,
        aliases: &LocationAliases,
        measured_locations: &BTreeSet<&str>,
    ) -> Option<ClientGroups<'s>> {
        let traffic = source.measurements.traffic.as_ref()?;
        let mut client_groups = ClientGroups {
            source,
            traffic,
            by_location: BTreeMap::new(),
            unlocated: RequestCounts::default(),
            unlocated_senders: 0,
        };

        for (location_name, counts) in &traffic.by_location {
            if counts.total() == 0.0 {
                continue;
            }
            let location = match location_name {
                Some(name) if measured_locations.contains(name.as_str()) => {
                    Some(resolve_location(name, aliases))
                }
                Some(name) => known_location(name, aliases),
                None => None,
            };

            if let Some(location) = location {
                client_groups
                    .by_location
                    .entry(location)
                    .or_default()
                    .merge(counts);
            } else {
                client_groups.unlocated.merge(counts);
                client_groups.unlocated_senders += usize::from(location_name.is_some());
            }
        }
        Some(client_groups)
    }

    fn write_located(&self, location: &str, counts: &RequestCounts, writer: &mut Writer) {
        writer.start_table("client", location);
        writer.record_location(location);
        self.write_arrivals(location, counts, writer);
        write_mix(counts, writer);

        if let Some(builtin) = find(location)
            && !counts.by_hour.is_empty()
        {
            // Shift the hourly counts from UTC to local solar time, which scenarios use.
            let utc_offset_hours = (builtin.coordinates.longitude_deg() / 15.0).round() as i32;
            let mut local_counts = counts.by_hour.clone();
            local_counts.rotate_right(utc_offset_hours.rem_euclid(24) as usize);
            let weights = local_counts.into_iter().map(rounded).join(", ");
            writer.line(format!("day.hourly.weights = [{weights}]"));
        }
    }

    fn write_unlocated(&self, writer: &mut Writer) {
        writer.start_table("client", "users");
        self.write_arrivals("world", &self.unlocated, writer);
        write_mix(&self.unlocated, writer);

        if self.unlocated_senders > 0 {
            writer.warn(format!(
                "{}: the requests of {} without a location ({}%) are spread over the world; name \
                 locations with --location",
                self.source.name(),
                pluralize(self.unlocated_senders, "sender"),
                rounded(100.0 * self.unlocated.total() / self.traffic.total())
            ));
        }
    }

    fn write_arrivals(&self, location: &str, counts: &RequestCounts, writer: &mut Writer) {
        let requests = counts.total();
        let rate = rounded(self.traffic.per_second(requests));
        let basis = match self.traffic.seconds {
            Some(seconds) => format!("{requests:.0} requests in {seconds:.0} s"),
            None => "the mean of the rates in the file".to_owned(),
        };

        writer.line(format!("at = {}", toml_string(location)));
        writer.line("namespace = \"store\"");
        writer.line(format!("arrivals.poisson = \"{rate}/s\"    # {basis}"));
    }
}

fn write_mix(counts: &RequestCounts, writer: &mut Writer) {
    let reads_and_writes = counts.reads + counts.writes;
    if reads_and_writes == 0.0 {
        writer.comment("mix = { read = …, write = … }    # not in the file");
        return;
    }

    let read = rounded(counts.reads / reads_and_writes);
    let write = rounded(counts.writes / reads_and_writes);
    let mut line = format!("mix = {{ read = {read}, write = {write} }}");
    let others = counts.total() - reads_and_writes;
    if others >= 0.5 {
        line += &format!("    # {others:.0} requests are neither, and only count toward the rate");
    }
    writer.line(line);
}
