//! Resolves hostnames, addresses, and file names in measurements to scenario locations.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use edgelag_model::topology::locations_named;
use edgelag_scenario::text::check_name;

/// User-supplied location aliases. Each key is a measurement file's name, or a name that appears in
/// the file, such as a hostname.
pub type LocationAliases = BTreeMap<String, String>;

/// The fallback name for the host that measured the round trips.
pub(crate) const UNNAMED_CLIENT: &str = "client";
/// The fallback name for the host that responded.
pub(crate) const UNNAMED_SERVER: &str = "server";

/// Resolves `name` to a valid scenario location name. Tries the user's aliases, then the built-in
/// locations, and falls back to sanitizing `name`.
pub(crate) fn resolve_location(name: &str, aliases: &LocationAliases) -> String {
    known_location(name, aliases).unwrap_or_else(|| sanitize_name(name))
}

/// Looks up `name` in the user's aliases, then in the built-in locations. A hostname can match a
/// built-in location by its first label.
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

/// Returns `name` unchanged if it's valid in a scenario. Otherwise, truncates it and replaces
/// everything but ASCII letters and digits with underscores.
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

/// A user-supplied file path, used to infer locations. Tools don't report which host they ran on,
/// but a file name like `ping-fra-sin.txt` can fill the gap.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FilePath<'p>(pub(crate) &'p str);

/// The source and destination of a round trip.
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

    /// Extracts the three-letter built-in location codes from the file name.
    fn location_codes(self) -> Vec<&'p str> {
        self.name()
            .split(|character: char| !character.is_alphanumeric())
            .filter(|word| word.len() == 3 && built_in(word).is_some())
            .collect()
    }

    /// Returns the key in `aliases` that matches the full path or, failing that, the file name.
    pub(crate) fn alias_key(self, aliases: &LocationAliases) -> Option<&'p str> {
        [self.0, self.name()]
            .into_iter()
            .find(|name| aliases.contains_key(*name))
    }

    /// Infers where the file was recorded from its alias or first location code. Pass the result to
    /// `resolve_location`.
    pub(crate) fn location_name(self, aliases: &LocationAliases) -> Option<&'p str> {
        self.alias_key(aliases)
            .or_else(|| self.location_codes().first().copied())
    }

    /// Infers the endpoints for `host` in a file that covers multiple hosts. A file name can't list
    /// every destination, so only the source is taken from it.
    pub(crate) fn multi_host_endpoints(self, host: &str) -> Endpoints {
        let from = self.location_codes().first().copied();
        Endpoints {
            from: from.unwrap_or(UNNAMED_CLIENT).to_owned(),
            to: host.to_owned(),
        }
    }

    /// Infers the endpoints for round trips to `host`. If `host` is an IP address and the file name
    /// has at least two location codes, the last code is the destination.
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
