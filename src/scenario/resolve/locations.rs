//! Resolves the names of locations and of their groups.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};

use edgelag_base::geography::{Area, Coordinates};
use edgelag_base::limits::LOCATIONS;
use edgelag_base::{LocationIx, Problem, Spanned};
use edgelag_model::network::PathEnd;
use edgelag_model::topology::{self, BuiltInLocation, Location};

use crate::spec::locations::{EdgesSpec, LargestSpec, LocationNames, LocationsSpec, OwnLocation};
use crate::text::{Diagnostic, SimilarNames, SourceRange, check_name, nearest};

/// The names of the groups of locations, apart from regions such as `"europe"`.
const GROUP_NAMES: [&str; 2] = ["edges", "replicas"];

/// Only the first unknown names, up to this number, get a "did you mean" suggestion. A suggestion
/// compares the name with all known names, which is slow, and the user sees far fewer errors
/// anyway.
const MAX_COMPARED_NAMES: usize = 100;

/// Messages show at most this many characters of an unknown name.
const MAX_SHOWN_LENGTH: usize = 80;

/// A name for several locations.
#[derive(Clone, Copy)]
enum LocationGroup {
    Edges,
    Replicas,
    /// All locations that the case uses. Only what adds no locations can name it.
    All,
    Region(Area),
}

/// The set of locations from which a region selects. For example, `"europe"` means the European
/// locations in this set.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RegionScope {
    /// All built-in edge cities. This scope applies inside the definition of the group `edges`.
    BuiltIn,
    /// The group `edges`. This scope applies to the locations of clients, replicas and caches.
    Edges,
    /// All locations that the case uses so far. This scope applies to sites, links, faults and
    /// outages.
    Used,
}

/// The locations that a case uses. Resolving a name for the first time adds its location.
///
/// Sites, faults and outages must not add locations. Their resolvers therefore note the [`count`]
/// first, and [`truncate`] the table to that count once they have resolved their names without an
/// error.
///
/// [`count`]: LocationTable::count
/// [`truncate`]: LocationTable::truncate
pub(super) struct LocationTable<'a> {
    spec: &'a LocationsSpec,
    /// The locations under `[locations.own]`, used or not.
    own: IndexMap<String, Location>,
    /// The locations of the case, in the order in which the scenario first names them.
    used: Vec<Location>,
    /// The names of `used`, in the same order.
    used_names: IndexSet<String>,
    /// The group `replicas`: the locations of the replicas of all namespaces.
    replicas: IndexSet<LocationIx>,
    /// The names of the locations that clients list, each with the place of its first use. They
    /// form the group `edges` if the scenario does not define that group.
    default_edges: IndexMap<String, SourceRange>,
    region_scope: RegionScope,
    /// How many unknown names have been reported so far.
    unknown_name_count: usize,
}

impl<'a> LocationTable<'a> {
    /// An empty table. Checks the locations under `[locations.own]`.
    pub(super) fn new(spec: &'a LocationsSpec, errors: &mut Vec<Diagnostic>) -> LocationTable<'a> {
        let mut own = IndexMap::new();
        let mut earlier_names = SimilarNames::default();
        for (name, definition) in &spec.own {
            let similar_name = earlier_names.add(name.get_ref());
            match resolve_own_location(name.get_ref(), *definition, similar_name) {
                Ok(location) => {
                    own.insert(name.get_ref().clone(), location);
                }
                Err(problem) => errors.push(Diagnostic::from_problem(problem, name.span())),
            }
        }

        LocationTable {
            spec,
            own,
            used: Vec::new(),
            used_names: IndexSet::new(),
            replicas: IndexSet::new(),
            default_edges: IndexMap::new(),
            region_scope: RegionScope::Edges,
            unknown_name_count: 0,
        }
    }

    /// The locations that have been resolved so far, indexed by [`LocationIx`].
    pub(super) fn used(&self) -> &[Location] {
        &self.used
    }

    pub(super) fn count(&self) -> usize {
        self.used.len()
    }

    pub(super) fn name(&self, location: LocationIx) -> &str {
        &self.used[location].name
    }

    /// Removes the locations that were added since the table had this `count`.
    pub(super) fn truncate(&mut self, count: usize) {
        self.used.truncate(count);
        self.used_names.truncate(count);
    }

    /// Adds the locations that clients name to the default of the group `edges`.
    pub(super) fn add_default_edges(&mut self, names: &Spanned<LocationNames>) {
        for name in names.get_ref().list(names.span()) {
            if !self.is_group(name.get_ref()) {
                self.default_edges
                    .entry(name.get_ref().clone())
                    .or_insert(name.span());
            }
        }
    }

    /// Adds locations to the group `replicas`.
    pub(super) fn add_replicas(&mut self, replicas: &[LocationIx]) {
        self.replicas.extend(replicas);
    }

    /// From now on, regions select from all locations that the case uses.
    pub(super) fn select_regions_from_used(&mut self) {
        self.region_scope = RegionScope::Used;
    }

    pub(super) fn is_group(&self, name: &str) -> bool {
        self.group_named(name).is_some()
    }

    /// The name under which results show a location, such as `FRA` for `Frankfurt`. A name that is
    /// not the name of exactly one built-in city is returned unchanged.
    pub(super) fn canonical_name<'n>(&self, name: &'n str) -> &'n str {
        match topology::locations_named(name)[..] {
            [city] if !self.own.contains_key(name) => city.name,
            _ => name,
        }
    }

    /// Resolves the name of a single location, and adds the location to the table if it is new. The
    /// name of a group counts as unknown.
    ///
    /// # Errors
    /// The name is unknown or ambiguous, or there are too many locations.
    pub(super) fn resolve_single(
        &mut self,
        name: &str,
        place: SourceRange,
    ) -> Result<LocationIx, Diagnostic> {
        if let Some(position) = self.used_names.get_index_of(name) {
            return Ok(LocationIx::from_position(position));
        }

        let location = if let Some(own) = self.own.get(name) {
            own.clone()
        } else if let Some(built_in) = topology::find(name) {
            Location::from(built_in)
        } else {
            // The name is not a code such as `FRA`, but it may be a city such as `Frankfurt`.
            return match topology::locations_named(name)[..] {
                [] => Err(self.unknown_location_error(name, place)),
                [city] => self.resolve_single(city.name, place),
                ref cities => Err(ambiguous_city_error(name, cities, place)),
            };
        };

        if self.used.len() == LOCATIONS {
            let message = format!("the scenario uses more than {LOCATIONS} locations");
            return Err(Diagnostic::unlabelled(message, place));
        }
        let index = LocationIx::from_position(self.used.len());
        self.used.push(location);
        self.used_names.insert(name.to_owned());
        Ok(index)
    }

    /// Resolves a name that stands for either a single location or a group of locations.
    pub(super) fn resolve_name_or_group(
        &mut self,
        name: &Spanned<String>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let place = name.span();
        match self.group_named(name.get_ref()) {
            None => self.resolve_each([name.get_ref()], &place, errors),
            Some(LocationGroup::Edges) => self.resolve_edges(&place, errors),
            Some(LocationGroup::Replicas) => self.replicas.iter().copied().collect(),
            Some(LocationGroup::All) => (0..self.count()).map(LocationIx::from_position).collect(),
            Some(LocationGroup::Region(area)) => self.resolve_region(area, &place, errors),
        }
    }

    /// Resolves a list of locations and groups. The result has each location once, in the order of
    /// the list.
    ///
    /// `["FRA", "europe"]` is valid although the group contains `FRA`, but `["FRA", "FRA"]` is an
    /// error.
    pub(super) fn resolve_list(
        &mut self,
        names: &Spanned<Vec<Spanned<String>>>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        if names.get_ref().is_empty() {
            let label = "list at least one location";
            errors.push(Diagnostic::new("the list is empty", names.span(), label));
        }

        let mut locations = IndexSet::new();
        let mut named_singly = BTreeSet::new();
        for name in names.get_ref() {
            let members = self.resolve_name_or_group(name, errors);
            if !self.is_group(name.get_ref())
                && let [location] = members[..]
            {
                let is_new = named_singly.insert(location);
                if !is_new {
                    let message = format!("`{}` is listed twice", name.get_ref());
                    errors.push(Diagnostic::unlabelled(message, name.span()));
                }
            }
            locations.extend(members);
        }
        locations.into_iter().collect()
    }

    /// Resolves a value that is a single location, a group, or a list of locations and groups.
    pub(super) fn resolve(
        &mut self,
        names: &Spanned<LocationNames>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let list = names.get_ref().list(names.span());
        self.resolve_list(&Spanned::new(names.span(), list), errors)
    }

    /// The group with this name, if any. Own locations take precedence over regions.
    fn group_named(&self, name: &str) -> Option<LocationGroup> {
        match name {
            "edges" => Some(LocationGroup::Edges),
            "replicas" => Some(LocationGroup::Replicas),
            _ if self.own.contains_key(name) => None,
            "all" if self.region_scope == RegionScope::Used => Some(LocationGroup::All),
            _ => Area::from_name(name).map(LocationGroup::Region),
        }
    }

    /// Resolves each name as a single location. All errors point at `place`.
    fn resolve_each(
        &mut self,
        names: impl IntoIterator<Item = impl AsRef<str>>,
        place: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let mut locations = Vec::new();
        for name in names {
            match self.resolve_single(name.as_ref(), place.clone()) {
                Ok(location) => locations.push(location),
                Err(error) => errors.push(error),
            }
        }
        locations
    }

    /// Resolves the members of the group `edges`. `place` is where the scenario refers to the
    /// group.
    fn resolve_edges(
        &mut self,
        place: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let Some(edges) = &self.spec.edges else {
            return self.resolve_default_edges(place, errors);
        };
        // This scope is set only while the definition of `edges` is being resolved.
        if self.region_scope == RegionScope::BuiltIn {
            let message = "the group `edges` cannot contain itself";
            errors.push(Diagnostic::unlabelled(message, place.clone()));
            return Vec::new();
        }

        match edges.get_ref() {
            EdgesSpec::Named(LocationNames::One(name)) if name == "all" => {
                let codes = topology::edge_cities().map(|city| city.name);
                self.resolve_each(codes, place, errors)
            }
            EdgesSpec::Named(names) => {
                let outer_scope = std::mem::replace(&mut self.region_scope, RegionScope::BuiltIn);
                let locations = self.resolve(&Spanned::new(edges.span(), names.clone()), errors);
                self.region_scope = outer_scope;
                locations
            }
            EdgesSpec::Largest(LargestSpec { top }) => {
                self.resolve_largest_cities(*top, &edges.span(), errors)
            }
        }
    }

    fn resolve_default_edges(
        &mut self,
        place: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        if self.default_edges.is_empty() {
            errors.push(
                Diagnostic::new(
                    "the group `edges` is not defined",
                    place.clone(),
                    "no locations",
                )
                .with_help("define it: [locations] edges = [\"FRA\", \"SIN\"], or \"all\""),
            );
        }

        let mut locations = Vec::new();
        for (name, place) in self.default_edges.clone() {
            locations.extend(self.resolve_each([name], &place, errors));
        }
        locations
    }

    /// Resolves the main location of each of the `count` largest metropolitan areas.
    fn resolve_largest_cities(
        &mut self,
        count: usize,
        place: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let areas = topology::metropolitan_areas();
        if !(1..=areas.len()).contains(&count) {
            let message = format!("`top` is {count}; it must be from 1 to {}", areas.len());
            errors.push(Diagnostic::unlabelled(message, place.clone()));
            return Vec::new();
        }

        let codes = areas[..count].iter().map(|area| area.locations[0].name);
        self.resolve_each(codes, place, errors)
    }

    /// Resolves the locations of the current [`RegionScope`] that lie in `area`.
    fn resolve_region(
        &mut self,
        area: Area,
        place: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let errors_before = errors.len();
        let names: Vec<String> = match self.region_scope {
            RegionScope::BuiltIn => topology::edge_cities()
                .filter(|city| city.region == area)
                .map(|city| city.name.to_owned())
                .collect(),
            RegionScope::Edges => {
                let count_before = self.count();
                let edges = self.resolve_edges(place, errors);
                let names = names_in_region(edges.iter().map(|&edge| &self.used[edge]), area);
                // Resolving the group has added all edges to the table, but the case may not use
                // the edges outside the region. The last line of this function adds the edges
                // inside the region again.
                self.truncate(count_before);
                names
            }
            RegionScope::Used => names_in_region(self.used.iter(), area),
        };

        if names.is_empty() && errors.len() == errors_before {
            errors.push(Diagnostic::new_with_help(
                format!("the scenario has no location in {}", area.name()),
                place.clone(),
                "`edgelag list places` shows the region of each city",
            ));
        }
        self.resolve_each(names, place, errors)
    }

    fn unknown_location_error(&mut self, name: &str, place: SourceRange) -> Diagnostic {
        self.unknown_name_count += 1;

        let help = if self.is_group(name) {
            "name a single location; this is a group".to_owned()
        } else if self.unknown_name_count <= MAX_COMPARED_NAMES
            && let Some(similar) = with_cloud_prefix(name).or(nearest(name, &self.known_names()))
        {
            format!("did you mean `{similar}`?")
        } else {
            "use a city (Frankfurt), its IATA code (FRA) or a cloud region (aws:eu-central-1), or \
             define it under [locations.own]; `edgelag list places` lists all built-in locations"
                .to_owned()
        };

        let message = format!("unknown location `{}`", shorten_name(name));
        Diagnostic::new(message, place, "not a location").with_help(help)
    }

    /// The names that can be suggested for a misspelt name. If several are equally similar, the
    /// earliest in this list is suggested.
    fn known_names(&self) -> Vec<&str> {
        let mut names: Vec<&str> = topology::names().collect();
        names.extend(GROUP_NAMES);
        names.extend(topology::edge_cities().map(|location| location.city));

        self.own.keys().map(String::as_str).chain(names).collect()
    }
}

/// The cloud region that its provider calls `name`: `aws:us-east-1` for `us-east-1`.
fn with_cloud_prefix(name: &str) -> Option<&'static str> {
    let suffix = format!(":{}", name.to_lowercase());
    topology::names().find(|known| known.ends_with(&suffix))
}

/// Cuts a name from the scenario to a length that fits into a message.
pub(super) fn shorten_name(name: &str) -> String {
    name.chars().take(MAX_SHOWN_LENGTH).collect()
}

/// Lists the locations that have no coordinates, for a message: `` `A`, `B` ``. Returns `None` if
/// all locations have coordinates.
pub(super) fn names_without_coordinates<'l>(
    locations: impl Iterator<Item = &'l Location>,
) -> Option<String> {
    let names: Vec<String> = locations
        .filter(|location| location.coordinates.is_none())
        .map(|location| format!("`{}`", location.name))
        .collect();
    if names.is_empty() {
        None
    } else {
        Some(names.join(", "))
    }
}

fn names_in_region<'l>(locations: impl Iterator<Item = &'l Location>, area: Area) -> Vec<String> {
    locations
        .filter(|location| region_of(location) == Some(area))
        .map(|location| location.name.clone())
        .collect()
}

/// The region of a location. A built-in location has a fixed region; for an own location, the
/// coordinates determine it.
fn region_of(location: &Location) -> Option<Area> {
    match location.region {
        Some(region) => Some(region),
        None => Some(PathEnd::near(location.coordinates?).region),
    }
}

/// An error for the name of a city that several built-in locations share.
fn ambiguous_city_error(name: &str, cities: &[&BuiltInLocation], place: SourceRange) -> Diagnostic {
    let choices: Vec<String> = cities
        .iter()
        .map(|city| format!("`{}` ({})", city.name, city.country))
        .collect();
    Diagnostic::new_with_help(
        format!("several cities are called `{name}`"),
        place,
        format!("use {}", choices.join(" or ")),
    )
}

/// Checks an entry of `[locations.own]` and converts it into a location. `similar_name` is the name
/// of an earlier entry that differs from `name` only in upper and lower case, if there is one.
fn resolve_own_location(
    name: &str,
    definition: OwnLocation,
    similar_name: Option<&str>,
) -> Result<Location, Problem> {
    check_name(name)?;
    if let Some(similar_name) = similar_name {
        return Err(Problem::new(format!(
            "the name of this location differs from `{similar_name}` only in upper and lower case"
        )));
    }
    if topology::find(name).is_some() || GROUP_NAMES.contains(&name) {
        let message = format!("`{name}` is the name of a built-in location or group");
        return Err(Problem::new(message));
    }

    let coordinates = match (definition.latitude, definition.longitude) {
        (None, None) => None,
        (Some(latitude), Some(longitude)) => Some(Coordinates::new(latitude, longitude)?),
        _ => {
            let message = format!("`{name}` needs both `latitude` and `longitude`");
            return Err(Problem::new(message));
        }
    };
    Ok(Location {
        name: name.to_owned(),
        coordinates,
        region: None,
    })
}
