//! Maps the location, node, and group names in a scenario (`FRA`, `Frankfurt.2`, `Europe`) to
//! location indices.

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

/// Reserved group names, not including territories such as `"Europe"`.
const GROUP_NAMES: [&str; 2] = ["edges", "replicas"];

/// Maximum number of unknown names that get a "did you mean" suggestion. Each suggestion needs a
/// slow scan of all known names, and far fewer errors than this are displayed.
const MAX_SUGGESTIONS: usize = 100;

/// Maximum number of characters to quote from an unknown name in an error message.
const MAX_SHOWN_LENGTH: usize = 80;

/// A named set of locations.
#[derive(Clone, Copy)]
enum LocationGroup {
    Edges,
    Replicas,
    /// Every location in the case. Only recognized in `Select` mode.
    All,
    Territory(&'static Territory),
}

/// Controls whether names introduce locations or select existing ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ResolveMode {
    /// Places clients, replicas, and caches. A territory expands to its weighted cities.
    Place,
    /// Selects targets for `[site.NAME]` tables, links, and faults. A territory matches the case's
    /// locations inside it, and a location also matches its nodes.
    Select,
}

/// Interns a case's locations, assigning each an index on first use.
///
/// Faults and `[site.NAME]` tables must not introduce locations, so their resolvers save the
/// [`count`] up front and roll back with [`truncate`] after a successful lookup.
///
/// [`count`]: LocationTable::count
/// [`truncate`]: LocationTable::truncate
pub(super) struct LocationTable<'a> {
    spec: &'a LocationsSpec,
    /// All locations defined in `[locations.own]`, including unused ones.
    custom: IndexMap<String, Location>,
    /// The case's locations and nodes, in order of first use.
    used: Vec<Location>,
    /// The names in `used`, in the same order, for lookup by name.
    used_names: IndexSet<String>,
    /// The `replicas` group: every location that hosts a replica for any namespace.
    replicas: IndexSet<LocationIx>,
    /// The default `edges` group: every location and territory that clients refer to, mapped to the
    /// span of its first use.
    default_edges: IndexMap<String, SourceRange>,
    mode: ResolveMode,
    is_resolving_edges: bool,
    /// The first error for each unknown name. Later uses return an identical error, which gets
    /// deduplicated.
    unknown_names: IndexMap<String, Diagnostic>,
}

impl<'a> LocationTable<'a> {
    /// Creates an empty table and validates the `[locations.own]` entries.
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

    /// Returns the locations resolved so far, indexed by [`LocationIx`].
    pub(super) fn used(&self) -> &[Location] {
        &self.used
    }

    pub(super) fn count(&self) -> usize {
        self.used.len()
    }

    pub(super) fn name(&self, location: LocationIx) -> &str {
        &self.used[location].name
    }

    /// Rolls the table back to its first `count` locations.
    pub(super) fn truncate(&mut self, count: usize) {
        self.used.truncate(count);
        self.used_names.truncate(count);
    }

    /// Adds the client locations in `at` to the default `edges` group.
    pub(super) fn add_default_edges(&mut self, at: &Spanned<ClientLocationsSpec>) {
        for name in at.get_ref().names(at.span()) {
            if !GROUP_NAMES.contains(&name.get_ref().as_str()) {
                self.default_edges
                    .entry(name.get_ref().clone())
                    .or_insert(name.span());
            }
        }
    }

    /// Places `count` replicas at `location` and returns their hosts. A single replica runs at the
    /// location itself; multiple replicas run on its nodes 1 through `count`.
    ///
    /// # Errors
    /// Fails if the location limit is exceeded or a node name collides with a custom location.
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

    /// Switches to [`ResolveMode::Select`], so subsequent lookups select from the locations already
    /// in use.
    pub(super) fn select_from_used(&mut self) {
        self.mode = ResolveMode::Select;
    }

    pub(super) fn is_group(&self, name: &str) -> bool {
        self.find_group(name).is_some()
    }

    pub(super) fn is_territory(&self, name: &str) -> bool {
        self.find_territory(name).is_some()
    }

    /// Returns the name used in results, such as `FRA` for `Frankfurt`. Returns `name` unchanged
    /// unless it refers to exactly one built-in location.
    pub(super) fn canonical_name<'n>(&self, name: &'n str) -> &'n str {
        match topology::locations_named(name)[..] {
            [built_in] if !self.custom.contains_key(name) => built_in.name,
            _ => name,
        }
    }

    /// Resolves `name` to a single location, interning it if needed.
    ///
    /// # Errors
    /// Fails if `name` is unknown, ambiguous, a group, or a node, or if the location limit is
    /// exceeded.
    pub(super) fn resolve_single(
        &mut self,
        name: &str,
        span: SourceRange,
    ) -> Result<LocationIx, Diagnostic> {
        self.resolve_location(name, span, &[])
    }

    /// Resolves `name` like [`LocationTable::resolve_single`], but also accepts an existing node
    /// such as `Frankfurt.2`.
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

    /// Expands a location or group name to its members. In `Select` mode, the result includes their
    /// nodes.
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

    /// Expands a location or group name to members with weights that sum to 1. Territories weight
    /// their cities by population; other groups are uniform.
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

    /// Expands a list of location and group names, preserving order and removing duplicates.
    ///
    /// Overlap with a group is fine (`["FRA", "edges"]`), but an explicit duplicate
    /// (`["FRA", "FRA"]`) is an error.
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

    /// Resolves a setting that accepts a location, a group, or a list of either.
    pub(super) fn resolve(
        &mut self,
        names: &Spanned<LocationNames>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let list = names.get_ref().list(names.span());
        self.resolve_list(&Spanned::new(names.span(), list), errors)
    }

    /// Resolves `names` like [`LocationTable::resolve`], for callers that weight locations
    /// uniformly. Rejects territories instead of silently dropping their weights.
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

    /// Looks up a group by name. Custom locations shadow territories.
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

    /// Returns the index for a location or node, inserting it if needed. Fails if that would exceed
    /// the location limit.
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

    /// Resolves a single location name for a setting that also accepts group names.
    fn resolve_member(&mut self, name: &Spanned<String>) -> Result<LocationIx, Diagnostic> {
        if self.mode == ResolveMode::Select {
            return self.resolve_location_or_node(name.get_ref(), name.span());
        }
        let territories: Vec<&str> = Territory::all_names().collect();
        self.resolve_location(name.get_ref(), name.span(), &territories)
    }

    /// Resolves and interns a single location. `other_names` are extra "did you mean" candidates in
    /// case `name` is unknown.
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

    /// Parses a node name such as `Frankfurt.2` into its location and number. Returns `None` unless
    /// the location is known and `name` isn't itself a custom location.
    fn split_node<'n>(&self, name: &'n str) -> Option<(&'n str, u32)> {
        let (location, number) = split_node_name(name)?;
        let is_location =
            self.custom.contains_key(location) || topology::locations_named(location).len() == 1;
        (is_location && !self.custom.contains_key(name)).then_some((location, number))
    }

    /// Returns `locations`, followed by the nodes they host.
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

    /// Resolves each name to a single location, reporting errors at `span`.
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

    /// Expands the `edges` group, which the scenario references at `span`.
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

        // Expand a territory to the cities that host its clients. `Select` mode would also match
        // the territory's other locations.
        let mode = std::mem::replace(&mut self.mode, ResolveMode::Place);
        let mut locations = IndexSet::new();
        for (name, span) in self.default_edges.clone() {
            locations.extend(self.resolve_name_or_group(&Spanned::new(span, name), errors));
        }
        self.mode = mode;
        locations.into_iter().collect()
    }

    /// Resolves the `count` largest metropolitan areas to their main locations.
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

        // Avoid a cascading error: a misspelled location may belong to this territory.
        if inside.is_empty() && self.unknown_names.is_empty() {
            errors.push(Diagnostic::new_with_help(
                format!("the scenario has no location in {}", territory.name()),
                span.clone(),
                "`edgelag list locations` shows the country and continent of each location",
            ));
        }
        inside
    }

    /// Builds a diagnostic explaining why `name` doesn't identify a single location.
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

    /// Returns the "did you mean" candidates. Earlier entries win ties.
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

/// Returns the name of the highest-weighted city in `territory`, or its code if the name is
/// ambiguous.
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

/// Truncates a user-supplied name for display in an error message.
pub(super) fn shorten_name(name: &str) -> String {
    name.chars().take(MAX_SHOWN_LENGTH).collect()
}

/// Formats the locations that lack coordinates as `` `A`, `B` ``, or returns `None` if there are
/// none.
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

/// Validates a `[locations.own]` entry and builds its location. `similar_name` is an earlier entry,
/// if any, that matches `name` case-insensitively.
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
