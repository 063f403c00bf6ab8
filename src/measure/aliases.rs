//! The locations that names and addresses in measurements stand for.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use edgelag_model::topology::locations_named;
use edgelag_scenario::text::check_name;

/// User-defined aliases that map names in files, or file names, to locations.
pub type LocationAliases = BTreeMap<String, String>;

/// The machine that has measured round trips, if nothing names it.
pub(crate) const UNNAMED_CLIENT: &str = "client";
/// The machine that has answered, if nothing names it.
pub(crate) const UNNAMED_SERVER: &str = "server";

/// A location's name in scenarios: what the user says, a built-in location at the beginning of a
/// host name, or the name itself. It is always a valid name.
pub(crate) fn resolve_location(name: &str, aliases: &LocationAliases) -> String {
    known_location(name, aliases).unwrap_or_else(|| sanitize_name(name))
}

/// The location for a name, if the user or the built-in list knows it.
pub(crate) fn known_location(name: &str, aliases: &LocationAliases) -> Option<String> {
    if let Some(target) = aliases.get(name) {
        return Some(built_in(target).map_or_else(|| sanitize_name(target), str::to_owned));
    }

    let host = name.split('.').next().unwrap_or_default();
    built_in(name).or_else(|| built_in(host)).map(str::to_owned)
}

fn built_in(name: &str) -> Option<&'static str> {
    match locations_named(name)[..] {
        [location] => Some(location.name),
        _ => None,
    }
}

/// The name itself if scenarios accept it; otherwise its letters and digits.
fn sanitize_name(name: &str) -> String {
    const MAX_CHARACTERS: usize = 60;

    if check_name(name).is_ok() {
        return name.to_owned();
    }
    if name.is_empty() {
        return "_".to_owned();
    }
    let characters = name.chars().take(MAX_CHARACTERS);
    characters
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '_' })
        .collect()
}

/// The path of a file, as the user has written it. Tools do not name the machine on which they
/// run, but the file's name may: `ping-fra-sin.txt`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FilePath<'p>(pub(crate) &'p str);

/// Both ends of a round trip.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Endpoints {
    pub(crate) from: String,
    pub(crate) to: String,
}

impl<'p> FilePath<'p> {
    fn name(self) -> &'p str {
        let name = Path::new(self.0).file_name();
        name.and_then(|name| name.to_str()).unwrap_or(self.0)
    }

    /// The codes of built-in locations in the name.
    fn location_codes(self) -> Vec<&'p str> {
        self.name()
            .split(|character: char| !character.is_alphanumeric())
            .filter(|word| word.len() == 3 && built_in(word).is_some())
            .collect()
    }

    /// The key of `aliases` that names this file.
    pub(crate) fn alias_key(self, aliases: &LocationAliases) -> Option<&'p str> {
        [self.0, self.name()]
            .into_iter()
            .find(|name| aliases.contains_key(*name))
    }

    /// Where the whole file was measured, as a name that [`resolve_location`] understands.
    pub(crate) fn location_name(self, aliases: &LocationAliases) -> Option<&'p str> {
        self.alias_key(aliases)
            .or_else(|| self.location_codes().first().copied())
    }

    /// The ends of round trips to one of several hosts, which the file's name cannot all have.
    pub(crate) fn multi_host_endpoints(self, host: &str) -> Endpoints {
        let from = self.location_codes().first().copied();
        Endpoints {
            from: from.unwrap_or(UNNAMED_CLIENT).to_owned(),
            to: host.to_owned(),
        }
    }

    /// The ends of round trips to a host. If the host is an address and the file's name has two
    /// locations, the last one is that of the host.
    pub(crate) fn endpoints(self, host: &str) -> Endpoints {
        let codes = self.location_codes();
        let to = match codes[..] {
            [_, .., last] if host.parse::<IpAddr>().is_ok() => last,
            _ => host,
        };

        let from = codes.iter().find(|code| !to.starts_with(**code));
        Endpoints {
            from: from.copied().unwrap_or(UNNAMED_CLIENT).to_owned(),
            to: to.to_owned(),
        }
    }
}
