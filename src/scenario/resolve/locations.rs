//! Resolves the names of locations.

use std::collections::BTreeSet;
use std::ops::Range;

use indexmap::IndexMap;

use crate::spec::edges::{EdgesSpec, LargestSpec};
use crate::spec::file::{LocationsSpec, OwnLocation};
use crate::spec::location_names::LocationNames;
use crate::text::{Diagnostic, SimilarNames, check_name, nearest};
use edgelag_core::base::geography::{Area, Coordinates};
use edgelag_core::base::limits::LOCATIONS;
use edgelag_core::base::{LocationIx, Spanned};
use edgelag_core::model::network::PathEnd;
use edgelag_core::model::topology;
use edgelag_core::model::topology::{BuiltInLocation, Location};

/// Groups of locations that can be used like a name, in addition to regions.
const GROUPS: [&str; 2] = ["edges", "replicas"];

/// A name for several locations.
#[derive(Clone, Copy)]
enum Group {
    Edges,
    Replicas,
    Region(Area),
}

/// The locations from which a region selects.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RegionScope {
    /// All built-in edge cities, in the definition of the group `edges`.
    BuiltIn,
    /// The group `edges`, for clients, replicas and caches.
    Edges,
    /// All locations of the case, for everything that does not add any, such as faults.
    Used,
}

/// The locations that a case uses: those that some part of the scenario names.
pub(crate) struct Locations<'a> {
    spec: &'a LocationsSpec,
    own: IndexMap<String, Location>,
    /// In the order in which they are first named.
    pub(crate) used: Vec<Location>,
    by_name: IndexMap<String, LocationIx>,
    /// The group `replicas`: the locations of the replicas of all namespaces.
    pub(crate) replicas: Vec<LocationIx>,
    /// The locations that clients name. Without a definition, they are the group `edges`.
    named_by_clients: IndexMap<String, Range<usize>>,
    region_scope: RegionScope,
    /// Number of unknown names so far.
    unknown: usize,
}

/// Names beyond this number of unknown ones are not compared with all known names, which takes
/// long. Far fewer errors are shown.
const MAX_COMPARED: usize = 100;

impl<'a> Locations<'a> {
    /// Reads the locations under `[locations.own]`.
    pub(crate) fn new(spec: &'a LocationsSpec, errors: &mut Vec<Diagnostic>) -> Locations<'a> {
        let mut own: IndexMap<String, Location> = IndexMap::new();
        let mut known_names = SimilarNames::default();
        for (name, place) in &spec.own {
            let problem = match (check_name(name.get_ref()), known_names.add(name.get_ref())) {
                (Err(problem), _) => Some(problem.message),
                (_, Some(similar_name)) => Some(format!(
                    "the name of this location differs from `{similar_name}` only in upper and lower case"
                )),
                _ if topology::find(name.get_ref()).is_some()
                    || GROUPS.contains(&name.get_ref().as_str()) =>
                {
                    Some(format!(
                        "`{}` is the name of a built-in location or group",
                        name.get_ref()
                    ))
                }
                _ => None,
            };
            match problem.map_or_else(|| own_location(name.get_ref(), *place), Err) {
                Ok(place) => {
                    own.insert(name.get_ref().clone(), place);
                }
                Err(problem) => errors.push(Diagnostic::new(problem, name.span(), "")),
            }
        }
        Locations {
            spec,
            own,
            used: Vec::new(),
            by_name: IndexMap::new(),
            replicas: Vec::new(),
            named_by_clients: IndexMap::new(),
            region_scope: RegionScope::Edges,
            unknown: 0,
        }
    }

    /// Sets the locations of all clients, as written.
    pub(crate) fn set_clients<'c>(
        &mut self,
        clients: impl Iterator<Item = &'c Spanned<LocationNames>>,
    ) {
        for name in clients.flat_map(|names| names.get_ref().list(names.span())) {
            if !self.is_group(name.get_ref()) {
                self.named_by_clients
                    .entry(name.get_ref().clone())
                    .or_insert(name.span());
            }
        }
    }

    /// From now on, regions select from all locations that the case uses.
    pub(crate) fn select_from_used(&mut self) {
        self.region_scope = RegionScope::Used;
    }

    /// The group with this name, if any. Own locations take precedence over regions.
    fn group(&self, name: &str) -> Option<Group> {
        match name {
            "edges" => Some(Group::Edges),
            "replicas" => Some(Group::Replicas),
            _ if self.own.contains_key(name) => None,
            _ => Area::named(name).map(Group::Region),
        }
    }

    /// Whether the name stands for a group.
    pub(crate) fn is_group(&self, name: &str) -> bool {
        self.group(name).is_some()
    }

    /// The location with this name.
    ///
    /// # Errors
    /// The name is unknown, or there are too many locations.
    pub(crate) fn one(
        &mut self,
        name: &str,
        place: Range<usize>,
    ) -> Result<LocationIx, Diagnostic> {
        if let Some(&known) = self.by_name.get(name) {
            return Ok(known);
        }
        let definition = self
            .own
            .get(name)
            .cloned()
            .or_else(|| topology::find(name).map(Location::from));
        let Some(definition) = definition else {
            return match topology::locations_named(name)[..] {
                [city] => self.one(city.name, place),
                [] => Err(self.unknown(name, place)),
                ref several => Err(ambiguous(name, several, place)),
            };
        };
        if self.used.len() == LOCATIONS {
            return Err(Diagnostic::new(
                format!("the scenario uses more than {LOCATIONS} locations"),
                place,
                "",
            ));
        }
        let location = LocationIx::from_position(self.used.len());
        self.used.push(definition);
        self.by_name.insert(name.to_owned(), location);
        Ok(location)
    }

    /// The name of a location in results: for a city or a metropolitan area the code of its
    /// location.
    pub(crate) fn code<'n>(&self, name: &'n str) -> &'n str {
        match topology::locations_named(name)[..] {
            [city] if !self.own.contains_key(name) => city.name,
            _ => name,
        }
    }

    /// Removes all locations from the position `first` on.
    pub(crate) fn truncate(&mut self, first: usize) {
        self.used.truncate(first);
        self.by_name.truncate(first);
    }

    fn unknown(&mut self, name: &str, place: Range<usize>) -> Diagnostic {
        self.unknown += 1;
        let shortened: String = name.chars().take(80).collect();
        let problem = Diagnostic::new(
            format!("unknown location `{shortened}`"),
            place,
            "not a location",
        );
        let own = self.own.keys().map(String::as_str);
        let codes = topology::names().map(|known| -> &str { known });
        let cities = topology::edge_cities().map(|known| -> &str { known.city });
        let names = own.chain(codes).chain(GROUPS).chain(cities);
        let compared: Vec<&str> = if self.unknown > MAX_COMPARED {
            Vec::new()
        } else {
            names.collect()
        };
        match nearest(name, &compared) {
            _ if self.is_group(name) => problem.with_help("name a single location; this is a group"),
            Some(near) => problem.with_help(format!("did you mean `{near}`?")),
            None => problem.with_help(
                "use a city (Frankfurt), its IATA code (FRA) or a cloud region (aws:eu-central-1), or define it under \
                 [locations.own]; `edgelag places` lists all built-in locations",
            ),
        }
    }

    /// The locations of a list of names and groups, in its order. A location that is also in a
    /// group appears once; names that are listed twice are errors.
    pub(crate) fn list(
        &mut self,
        names: &Spanned<Vec<Spanned<String>>>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let (mut list, mut listed, mut named) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
        if names.get_ref().is_empty() {
            errors.push(Diagnostic::new(
                "the list is empty",
                names.span(),
                "list at least one location",
            ));
        }
        for name in names.get_ref() {
            let members = self.members(name, errors);
            if !self.is_group(name.get_ref())
                && !members.iter().all(|location| named.insert(*location))
            {
                let problem = format!("`{}` is listed twice", name.get_ref());
                errors.push(Diagnostic::new(problem, name.span(), ""));
            }
            list.extend(
                members
                    .into_iter()
                    .filter(|location| listed.insert(*location)),
            );
        }
        list
    }

    /// The locations of a name, a list, or a group.
    pub(crate) fn names(
        &mut self,
        names: &Spanned<LocationNames>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        self.list(
            &Spanned::new(names.span(), names.get_ref().list(names.span())),
            errors,
        )
    }

    /// The locations that a name stands for: one, or those of a group.
    pub(crate) fn members(
        &mut self,
        name: &Spanned<String>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        match self.group(name.get_ref()) {
            None => self.all([name.get_ref()], name.span(), errors),
            Some(Group::Edges) => self.edges(name.span(), errors),
            Some(Group::Replicas) => self.replicas.clone(),
            Some(Group::Region(area)) => self.region(area, name.span(), errors),
        }
    }

    /// The locations with these names. They have a common place, for errors.
    fn all<N: AsRef<str>>(
        &mut self,
        names: impl IntoIterator<Item = N>,
        place: Range<usize>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let found = names
            .into_iter()
            .map(|name| self.one(name.as_ref(), place.clone()));
        found
            .filter_map(|found| found.map_err(|error| errors.push(error)).ok())
            .collect()
    }

    fn edges(&mut self, place: Range<usize>, errors: &mut Vec<Diagnostic>) -> Vec<LocationIx> {
        let Some(edges) = &self.spec.edges else {
            if !self.named_by_clients.is_empty() {
                let named = self.named_by_clients.clone().into_iter();
                return named
                    .flat_map(|(name, place)| self.all([name], place, errors))
                    .collect();
            }
            let problem =
                Diagnostic::new("the group `edges` is not defined", place, "no locations");
            errors.push(
                problem.with_help("define it: [locations] edges = [\"FRA\", \"SIN\"], or \"all\""),
            );
            return Vec::new();
        };
        if self.region_scope == RegionScope::BuiltIn {
            errors.push(Diagnostic::new(
                "the group `edges` cannot contain itself",
                place,
                "",
            ));
            return Vec::new();
        }
        match edges.get_ref() {
            EdgesSpec::Named(LocationNames::One(all)) if all == "all" => {
                self.all(topology::edge_cities().map(|city| city.name), place, errors)
            }
            EdgesSpec::Named(names) => {
                let scope = std::mem::replace(&mut self.region_scope, RegionScope::BuiltIn);
                let edges = self.names(&Spanned::new(edges.span(), names.clone()), errors);
                self.region_scope = scope;
                edges
            }
            EdgesSpec::Largest(LargestSpec { top }) => self.largest(*top, edges.span(), errors),
        }
    }

    /// The locations of a region.
    fn region(
        &mut self,
        area: Area,
        place: Range<usize>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let is_inside = |location: &Location| {
            let by_coordinates = || Some(PathEnd::near(location.coordinates?).region);
            location.region.or_else(by_coordinates) == Some(area)
        };
        let (used, errors_before) = (self.used.len(), errors.len());
        let names: Vec<String> = match self.region_scope {
            RegionScope::BuiltIn => {
                let cities = topology::edge_cities().filter(|city| city.region == area);
                cities.map(|city| city.name.to_owned()).collect()
            }
            RegionScope::Edges => {
                let edges = self.edges(place.clone(), errors);
                let edges = edges.into_iter().map(|edge| &self.used[edge]);
                edges
                    .filter(|edge| is_inside(edge))
                    .map(|edge| edge.name.clone())
                    .collect()
            }
            RegionScope::Used => self
                .used
                .iter()
                .filter(|used| is_inside(used))
                .map(|used| used.name.clone())
                .collect(),
        };
        // Edges outside the region may have no other use.
        self.truncate(used);
        if names.is_empty() && errors.len() == errors_before {
            let problem = format!("the scenario has no location in {}", area.name());
            let help = "`edgelag places` shows the region of each city";
            errors.push(Diagnostic::at(problem, place.clone(), help));
        }
        self.all(names, place, errors)
    }

    /// The main locations of the largest metropolitan areas.
    fn largest(
        &mut self,
        count: usize,
        place: Range<usize>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let areas = topology::metropolitan_areas();
        if !(1..=areas.len()).contains(&count) {
            let problem = format!("`top` is {count}; it must be from 1 to {}", areas.len());
            errors.push(Diagnostic::new(problem, place, ""));
            return Vec::new();
        }
        self.all(
            areas[..count].iter().map(|area| area.locations[0].name),
            place,
            errors,
        )
    }
}

/// An error for a city name that several built-in locations share.
fn ambiguous(name: &str, locations: &[&BuiltInLocation], place: Range<usize>) -> Diagnostic {
    let each = locations
        .iter()
        .map(|location| format!("`{}` ({})", location.name, location.country));
    let help = format!("use {}", each.collect::<Vec<_>>().join(" or "));
    Diagnostic::at(format!("several cities are called `{name}`"), place, help)
}

fn own_location(name: &str, place: OwnLocation) -> Result<Location, String> {
    let coordinates = match (place.latitude, place.longitude) {
        (None, None) => None,
        (Some(latitude), Some(longitude)) => {
            Some(Coordinates::new(latitude, longitude).map_err(|problem| problem.message)?)
        }
        _ => return Err(format!("`{name}` needs both `latitude` and `longitude`")),
    };
    Ok(Location {
        name: name.to_owned(),
        coordinates,
        region: None,
    })
}
