//! Resolves the names of locations, of their nodes and of their groups.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};
use itertools::Itertools;

use edgelag_base::geography::Coordinates;
use edgelag_base::limits::LOCATIONS;
use edgelag_base::{InputError, LocationIx, Spanned};
use edgelag_model::topology::{self, Location, Territory, split_node_name};

use crate::spec::locations::{
    ClientLocationsSpec, CustomLocation, EdgesSpec, LargestSpec, LocationNames, LocationsSpec,
};
use crate::text::{Diagnostic, SimilarNames, SourceRange, check_name, nearest};

/// The names of the groups of locations, apart from territories such as `"Europe"`.
const GROUP_NAMES: [&str; 2] = ["edges", "replicas"];

/// Only the first unknown names, up to this number, get a "did you mean" suggestion. A suggestion
/// compares the name with all known names, which is slow, and the user sees far fewer errors
/// anyway.
const MAX_SUGGESTIONS: usize = 100;

/// Messages show at most this many characters of an unknown name.
const MAX_SHOWN_LENGTH: usize = 80;

/// A name for several locations.
#[derive(Clone, Copy)]
enum LocationGroup {
    Edges,
    Replicas,
    /// All locations that the case uses. Only what adds no locations can name it.
    All,
    Territory(&'static Territory),
}

/// What names are resolved for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ResolveMode {
    /// Placing clients, replicas and caches. A territory means its weighted cities.
    Place,
    /// Selecting what sites, links and faults apply to. A territory means the used locations in it,
    /// and a location includes its nodes.
    Select,
}

/// The locations that a case uses. Resolving a name for the first time adds its location.
///
/// Sites and faults must not add locations. Their resolvers therefore note the [`count`]
/// first, and [`truncate`] the table to that count once they have resolved their names without an
/// error.
///
/// [`count`]: LocationTable::count
/// [`truncate`]: LocationTable::truncate
pub(super) struct LocationTable<'a> {
    spec: &'a LocationsSpec,
    /// The locations under `[locations.own]`, used or not.
    custom: IndexMap<String, Location>,
    /// The locations and nodes of the case, in the order in which the scenario first names them.
    used: Vec<Location>,
    /// The names of `used`, in the same order.
    used_names: IndexSet<String>,
    /// The group `replicas`: the locations of the replicas of all namespaces.
    replicas: IndexSet<LocationIx>,
    /// The locations and territories that clients name, each with the span of its first use. They
    /// form the group `edges` if the scenario does not define that group.
    default_edges: IndexMap<String, SourceRange>,
    mode: ResolveMode,
    is_resolving_edges: bool,
    /// The error for each unknown name. Later uses of the name repeat it, so it is shown once.
    unknown_names: IndexMap<String, Diagnostic>,
}

impl<'a> LocationTable<'a> {
    /// An empty table. Checks the locations under `[locations.own]`.
    pub(super) fn new(spec: &'a LocationsSpec, errors: &mut Vec<Diagnostic>) -> LocationTable<'a> {
        let mut custom = IndexMap::new();
        let mut earlier_names = SimilarNames::default();
        for (name, definition) in &spec.own {
            let similar_name = earlier_names.insert(name.get_ref());
            match resolve_custom_location(name.get_ref(), *definition, similar_name) {
                Ok(location) => {
                    custom.insert(name.get_ref().clone(), location);
                }
                Err(error) => errors.push(Diagnostic::from_input_error(error, name.span())),
            }
        }

        LocationTable {
            spec,
            custom,
            used: Vec::new(),
            used_names: IndexSet::new(),
            replicas: IndexSet::new(),
            default_edges: IndexMap::new(),
            mode: ResolveMode::Place,
            is_resolving_edges: false,
            unknown_names: IndexMap::new(),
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
    pub(super) fn add_default_edges(&mut self, at: &Spanned<ClientLocationsSpec>) {
        for name in at.get_ref().names(at.span()) {
            if !GROUP_NAMES.contains(&name.get_ref().as_str()) {
                self.default_edges
                    .entry(name.get_ref().clone())
                    .or_insert(name.span());
            }
        }
    }

    /// Places `count` replicas in a location, and returns where each of them is: in the location
    /// itself if there is only one, otherwise on its first `count` nodes.
    ///
    /// # Errors
    /// There are too many locations, or an own location has the name of a node.
    pub(super) fn add_replicas(
        &mut self,
        location: LocationIx,
        count: u32,
        span: &SourceRange,
    ) -> Result<Vec<LocationIx>, Diagnostic> {
        self.replicas.insert(location);
        if count == 1 {
            return Ok(vec![location]);
        }

        let mut nodes = Vec::new();
        for number in 1..=count {
            let node = self.used[location].node(location, number);
            if self.custom.contains_key(&node.name) {
                let message = format!("`{}` is both a node and a custom location", node.name);
                let help = "rename it under [locations.own]";
                return Err(Diagnostic::new_with_help(message, span.clone(), help));
            }
            nodes.push(self.intern(node, span)?);
        }
        Ok(nodes)
    }

    /// From now on, names select from what the case uses; see [`ResolveMode::Select`].
    pub(super) fn select_from_used(&mut self) {
        self.mode = ResolveMode::Select;
    }

    pub(super) fn is_group(&self, name: &str) -> bool {
        self.find_group(name).is_some()
    }

    pub(super) fn is_territory(&self, name: &str) -> bool {
        self.find_territory(name).is_some()
    }

    /// The name that identifies a location in results, such as `FRA` for `Frankfurt`. A name that
    /// is not the name of exactly one built-in location is returned unchanged.
    pub(super) fn canonical_name<'n>(&self, name: &'n str) -> &'n str {
        match topology::locations_named(name)[..] {
            [built_in] if !self.custom.contains_key(name) => built_in.name,
            _ => name,
        }
    }

    /// Resolves the name of a single location, and adds the location to the table if it is new.
    ///
    /// # Errors
    /// The name is unknown or ambiguous, it names a group or a node, or there are too many
    /// locations.
    pub(super) fn resolve_single(
        &mut self,
        name: &str,
        span: SourceRange,
    ) -> Result<LocationIx, Diagnostic> {
        self.resolve_location(name, span, &[])
    }

    /// Like [`LocationTable::resolve_single`], but also accepts a node such as `Frankfurt.2`.
    pub(super) fn resolve_location_or_node(
        &mut self,
        name: &str,
        span: SourceRange,
    ) -> Result<LocationIx, Diagnostic> {
        let Some((location, number)) = self.split_node(name) else {
            return self.resolve_single(name, span);
        };

        let node = format!("{}.{number}", self.canonical_name(location));
        match self.used_names.get_index_of(&node) {
            Some(position) => Ok(LocationIx::from_position(position)),
            None => Err(self.missing_node_error(location, number, span)),
        }
    }

    /// Resolves a name that stands for either a single location or a group of locations.
    pub(super) fn resolve_name_or_group(
        &mut self,
        name: &Spanned<String>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let span = name.span();
        let members = match self.find_group(name.get_ref()) {
            None => match self.resolve_member(name) {
                Ok(location) => vec![location],
                Err(error) => {
                    errors.push(error);
                    Vec::new()
                }
            },
            Some(LocationGroup::Edges) => self.resolve_edges(&span, errors),
            Some(LocationGroup::Replicas) => self.replicas.iter().copied().collect(),
            Some(LocationGroup::All) => self.indices().collect(),
            Some(LocationGroup::Territory(territory)) => {
                self.resolve_territory(territory, &span, errors)
            }
        };

        match self.mode {
            ResolveMode::Place => members,
            ResolveMode::Select => self.with_nodes(members),
        }
    }

    /// Resolves a location or group, with the share of each member. The cities of a territory are
    /// weighted by population; the members of other groups have equal shares.
    pub(super) fn resolve_weighted(
        &mut self,
        name: &Spanned<String>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<(LocationIx, f64)> {
        let members = self.resolve_name_or_group(name, errors);
        let weights = match self.find_territory(name.get_ref()) {
            Some(territory) => territory
                .cities()
                .iter()
                .map(|city| city.fraction)
                .collect(),
            None => vec![1.0 / members.len() as f64; members.len()],
        };
        members.into_iter().zip(weights).collect()
    }

    /// Resolves a list of locations and groups. The result has each location once, in the order of
    /// the list.
    ///
    /// `["FRA", "edges"]` is valid although the group contains `FRA`, but `["FRA", "FRA"]` is an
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
        let mut explicit_locations = BTreeSet::new();
        for name in names.get_ref() {
            let members = self.resolve_name_or_group(name, errors);
            if !self.is_group(name.get_ref())
                && let Some(&location) = members.first()
                && !explicit_locations.insert(location)
            {
                let message = format!("`{}` is listed twice", name.get_ref());
                errors.push(Diagnostic::unlabeled(message, name.span()));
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

    /// Like [`LocationTable::resolve`], for locations that are all equally likely. A territory is
    /// an error, because its weights would be lost.
    pub(super) fn resolve_unweighted(
        &mut self,
        names: &Spanned<LocationNames>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        for name in names.get_ref().list(names.span()) {
            if let Some(territory) = self.find_territory(name.get_ref()) {
                let cities = territory.cities().iter().take(2);
                let mut cities = cities.map(|city| format!("{:?}", city.location.name));
                errors.push(Diagnostic::new_with_help(
                    format!(
                        "`{}` expands to weighted cities, but these locations have no weights",
                        name.get_ref()
                    ),
                    name.span(),
                    format!("list the locations, such as [{}]", cities.join(", ")),
                ));
            }
        }
        self.resolve(names, errors)
    }

    /// The group with this name, if any. Own locations take precedence over territories.
    fn find_group(&self, name: &str) -> Option<LocationGroup> {
        match name {
            "edges" => Some(LocationGroup::Edges),
            "replicas" => Some(LocationGroup::Replicas),
            _ if self.custom.contains_key(name) => None,
            "all" if self.mode == ResolveMode::Select => Some(LocationGroup::All),
            _ => Territory::from_name(name).map(LocationGroup::Territory),
        }
    }

    fn find_territory(&self, name: &str) -> Option<&'static Territory> {
        match self.find_group(name)? {
            LocationGroup::Territory(territory) => Some(territory),
            _ => None,
        }
    }

    fn indices(&self) -> impl Iterator<Item = LocationIx> + use<> {
        (0..self.count()).map(LocationIx::from_position)
    }

    /// The index of a location or node, which is added if it is new.
    fn intern(&mut self, location: Location, span: &SourceRange) -> Result<LocationIx, Diagnostic> {
        if let Some(position) = self.used_names.get_index_of(&location.name) {
            return Ok(LocationIx::from_position(position));
        }
        if self.used.len() == LOCATIONS {
            let message = format!("the scenario uses more than {LOCATIONS} locations");
            return Err(Diagnostic::unlabeled(message, span.clone()));
        }

        let index = LocationIx::from_position(self.used.len());
        self.used_names.insert(location.name.clone());
        self.used.push(location);
        Ok(index)
    }

    /// Resolves a name that is not a group, where a group would be valid, too.
    fn resolve_member(&mut self, name: &Spanned<String>) -> Result<LocationIx, Diagnostic> {
        if self.mode == ResolveMode::Select {
            return self.resolve_location_or_node(name.get_ref(), name.span());
        }
        let territories: Vec<&str> = Territory::all_names().collect();
        self.resolve_location(name.get_ref(), name.span(), &territories)
    }

    /// Resolves a single location. The error for an unknown name can also suggest `other_names`.
    fn resolve_location(
        &mut self,
        name: &str,
        span: SourceRange,
        other_names: &[&str],
    ) -> Result<LocationIx, Diagnostic> {
        if let Some(custom) = self.custom.get(name) {
            return self.intern(custom.clone(), &span);
        }
        if let [built_in] = topology::locations_named(name)[..] {
            return self.intern(Location::from_spelling(built_in, name), &span);
        }

        if !self.unknown_names.contains_key(name) {
            let error = self.not_a_location_error(name, span, other_names);
            self.unknown_names.insert(name.to_owned(), error);
        }
        Err(self.unknown_names[name].clone())
    }

    /// Splits the name of a node of a known location.
    fn split_node<'n>(&self, name: &'n str) -> Option<(&'n str, u32)> {
        let (location, number) = split_node_name(name)?;
        let is_location =
            self.custom.contains_key(location) || topology::locations_named(location).len() == 1;
        (is_location && !self.custom.contains_key(name)).then_some((location, number))
    }

    /// The locations, followed by their nodes.
    fn with_nodes(&self, locations: Vec<LocationIx>) -> Vec<LocationIx> {
        let mut members: IndexSet<LocationIx> = locations.into_iter().collect();
        for node in self.indices() {
            if self.used[node]
                .parent
                .is_some_and(|parent| members.contains(&parent))
            {
                members.insert(node);
            }
        }
        members.into_iter().collect()
    }

    /// Resolves each name as a single location. All errors point at `span`.
    fn resolve_each(
        &mut self,
        names: impl IntoIterator<Item = impl AsRef<str>>,
        span: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let mut locations = Vec::new();
        for name in names {
            match self.resolve_single(name.as_ref(), span.clone()) {
                Ok(location) => locations.push(location),
                Err(error) => errors.push(error),
            }
        }
        locations
    }

    /// Resolves the members of the group `edges`. `span` is where the scenario refers to the
    /// group.
    fn resolve_edges(
        &mut self,
        span: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let Some(edges) = &self.spec.edges else {
            return self.resolve_default_edges(span, errors);
        };
        if self.is_resolving_edges {
            let message = "the group `edges` cannot contain itself";
            errors.push(Diagnostic::unlabeled(message, span.clone()));
            return Vec::new();
        }

        match edges.get_ref() {
            EdgesSpec::Named(LocationNames::One(name)) if name == "all" => {
                let codes = topology::edge_cities().map(|city| city.name);
                self.resolve_each(codes, span, errors)
            }
            EdgesSpec::Named(names) => {
                self.is_resolving_edges = true;
                let names = Spanned::new(edges.span(), names.clone());
                let locations = self.resolve_unweighted(&names, errors);
                self.is_resolving_edges = false;
                locations
            }
            EdgesSpec::Largest(LargestSpec { top }) => {
                self.resolve_largest_cities(*top, &edges.span(), errors)
            }
        }
    }

    fn resolve_default_edges(
        &mut self,
        span: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        if self.default_edges.is_empty() {
            errors.push(
                Diagnostic::new(
                    "the group `edges` is not defined",
                    span.clone(),
                    "no locations",
                )
                .with_help("define it: [locations] edges = [\"FRA\", \"SIN\"], or \"all\""),
            );
        }

        // Even for a fault, a territory of clients means only the cities that they are in.
        let mode = std::mem::replace(&mut self.mode, ResolveMode::Place);
        let mut locations = IndexSet::new();
        for (name, span) in self.default_edges.clone() {
            locations.extend(self.resolve_name_or_group(&Spanned::new(span, name), errors));
        }
        self.mode = mode;
        locations.into_iter().collect()
    }

    /// Resolves the main location of each of the `count` largest metropolitan areas.
    fn resolve_largest_cities(
        &mut self,
        count: usize,
        span: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let areas = topology::metropolitan_areas();
        if !(1..=areas.len()).contains(&count) {
            let message = format!("`top` is {count}; it must be from 1 to {}", areas.len());
            errors.push(Diagnostic::unlabeled(message, span.clone()));
            return Vec::new();
        }

        let codes = areas[..count].iter().map(|area| area.locations[0].name);
        self.resolve_each(codes, span, errors)
    }

    fn resolve_territory(
        &mut self,
        territory: &Territory,
        span: &SourceRange,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        if self.mode == ResolveMode::Place {
            let codes = territory.cities().iter().map(|city| city.location.name);
            return self.resolve_each(codes, span, errors);
        }

        let is_inside = |location: &Location| !location.is_node() && territory.contains(location);
        let inside = self.indices().filter(|&at| is_inside(&self.used[at]));
        let inside: Vec<LocationIx> = inside.collect();

        // An unknown location may have been meant to lie there.
        if inside.is_empty() && self.unknown_names.is_empty() {
            errors.push(Diagnostic::new_with_help(
                format!("the scenario has no location in {}", territory.name()),
                span.clone(),
                "`edgelag list locations` shows the country and continent of each location",
            ));
        }
        inside
    }

    /// The error for a name that does not mean exactly one location.
    fn not_a_location_error(
        &self,
        name: &str,
        span: SourceRange,
        other_names: &[&str],
    ) -> Diagnostic {
        let matches = topology::locations_named(name);
        let (message, help) = if let Some(group) = self.find_group(name) {
            let help = match group {
                LocationGroup::Territory(territory) => {
                    let city = busiest_city(territory);
                    format!("name a city or cloud region, such as `{city}`")
                }
                _ => "name a city or cloud region".to_owned(),
            };
            (format!("`{name}` is a group, not a single location"), help)
        } else if let Some((location, _)) = self.split_node(name) {
            let message = format!("`{name}` is a node, not a location");
            (message, format!("use `{location}`"))
        } else if let Some([first, second]) = topology::ambiguous_meanings(name) {
            let message = format!("`{name}` is ambiguous");
            (message, format!("use `{first}` or `{second}`"))
        } else if !matches.is_empty() {
            let choices = matches.iter();
            let mut choices =
                choices.map(|candidate| format!("`{}` ({})", candidate.name, candidate.country));
            let message = format!("several locations are called `{name}`");
            (message, format!("use {}", choices.join(" or ")))
        } else {
            let message = format!("unknown location `{}`", shorten_name(name));
            (message, self.help_for_unknown(name, other_names))
        };
        Diagnostic::new_with_help(message, span, help)
    }

    fn help_for_unknown(&self, name: &str, other_names: &[&str]) -> String {
        if self.unknown_names.len() < MAX_SUGGESTIONS
            && let Some(similar) = nearest(name, &self.suggestions(other_names))
        {
            return format!("did you mean `{similar}`?");
        }
        "pick one from `edgelag list locations`, or define it under [locations.own]".to_owned()
    }

    /// The names that can be suggested for a misspelled name. If several are equally similar, the
    /// earliest in this list is suggested.
    fn suggestions<'s>(&'s self, other_names: &[&'s str]) -> Vec<&'s str> {
        let mut names: Vec<&str> = self.custom.keys().map(String::as_str).collect();
        for location in &self.used {
            if self.mode == ResolveMode::Select || !location.is_node() {
                names.extend([&*location.name, &*location.label]);
                names.extend(topology::names_for(&location.name));
            }
        }
        names.extend(GROUP_NAMES);
        names.extend(other_names);

        if self.mode == ResolveMode::Place {
            for code in topology::names() {
                names.extend(topology::names_for(code));
            }
        }
        names.retain(|&name| {
            let is_ambiguous = topology::locations_named(name).len() > 1
                || topology::ambiguous_meanings(name).is_some();
            !is_ambiguous || self.custom.contains_key(name)
        });
        names
    }

    fn missing_node_error(&self, location: &str, number: u32, span: SourceRange) -> Diagnostic {
        let index = self.used_names.get_index_of(self.canonical_name(location));
        let is_child = |node: &&Location| {
            index.is_some_and(|index| node.parent == Some(LocationIx::from_position(index)))
        };
        let help = match self.used.iter().filter(is_child).count() {
            0 => format!("only a location with several replicas has nodes; use `{location}`"),
            count => format!("its nodes are `{location}.1` to `{location}.{count}`"),
        };

        let message = format!("`{location}` has no node {number}");
        Diagnostic::new_with_help(message, span, help)
    }
}

/// The city with the largest share of a territory, or its code if several cities have that name.
fn busiest_city(territory: &Territory) -> &'static str {
    let cities = territory.cities().iter();
    let busiest = cities.max_by(|a, b| a.fraction.total_cmp(&b.fraction));
    let location = busiest.expect("a territory has cities").location;

    if topology::locations_named(location.label()) == [location] {
        location.label()
    } else {
        location.name
    }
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

/// Checks an entry of `[locations.own]` and converts it into a location. `similar_name` is the name
/// of an earlier entry that differs from `name` only in upper and lower case, if there is one.
fn resolve_custom_location(
    name: &str,
    definition: CustomLocation,
    similar_name: Option<&str>,
) -> Result<Location, InputError> {
    check_name(name)?;
    if let Some(similar_name) = similar_name {
        return Err(InputError::new(format!(
            "this location name differs from `{similar_name}` only in capitalization"
        )));
    }
    if topology::find(name).is_some() || GROUP_NAMES.contains(&name) {
        let message = format!("`{name}` is the name of a built-in location or group");
        return Err(InputError::new(message));
    }

    let coordinates = match (definition.latitude, definition.longitude) {
        (None, None) => None,
        (Some(latitude), Some(longitude)) => Some(Coordinates::new(latitude, longitude)?),
        _ => {
            let message = format!("`{name}` needs both `latitude` and `longitude`");
            return Err(InputError::new(message));
        }
    };
    Ok(Location {
        name: name.to_owned(),
        label: name.to_owned(),
        coordinates,
        region: None,
        parent: None,
    })
}
