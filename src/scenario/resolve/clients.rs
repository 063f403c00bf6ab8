//! Resolves `[client.NAME]` tables into client groups, including their traffic, sessions, and key
//! distributions.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::iter::zip;
use std::sync::Arc;

use edgelag_base::limits::CLIENT_LOCATIONS;
use edgelag_base::{InputError, LocationIx, Probability, Spanned};
use edgelag_model::case::{ClientGroup, ClientGroupKeys, Flow, Namespace, UserSessions};
use edgelag_model::workload::{HomeKeys, OpKind, Popularity, PopularitySpec};

use crate::check::clients::check_client_timeouts;
use crate::check::names::find_namespace;
use crate::check::steps::check_steps;
use crate::resolve::flows::{UnresolvedClients, origin};
use crate::resolve::locations::LocationTable;
use crate::resolve::split::Split;
use crate::resolve::traces::CaseTraces;
use crate::resolve::traffic::TrafficContext;
use crate::resolve::weights::ClientLocations;
use crate::spec::OptionalValue;
use crate::spec::clients::{ClientKeysSpec, ClientSpec, SessionsSpec};
use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;

/// Maximum number of users per location in a client group.
const MAX_USERS: u32 = 10_000_000;

/// Resolves every `[client.NAME]` table, including any flow it defines.
pub(super) fn resolve_clients<'f>(
    file: &'f ScenarioFile,
    locations: &mut LocationTable,
    traces: &mut CaseTraces,
    errors: &mut Vec<Diagnostic>,
) -> UnresolvedClients<'f> {
    let mut clients = UnresolvedClients {
        client_groups: Vec::new(),
        specs: Vec::new(),
        flows: Vec::new(),
    };

    let mut location_count = 0;
    for (name, table) in &file.client {
        let prior_error_count = errors.len();
        check_steps(table, errors);
        let spec = match table.steps {
            None => Cow::Borrowed(table),
            Some(_) if errors.len() == prior_error_count => Cow::Owned(table.for_step(0)),
            Some(_) => continue,
        };

        let client_group =
            resolve_client_group(name, table, &spec, file, locations, traces, errors);
        location_count += client_group.as_ref().map_or(0, |clients| clients.at.len());
        if location_count > CLIENT_LOCATIONS {
            let message =
                format!("the locations of all clients exceed the limit of {CLIENT_LOCATIONS}");
            errors.push(Diagnostic::unlabeled(message, name.span()));
            break;
        }
        clients.client_groups.extend(client_group);
        clients.specs.push(spec);
    }

    if clients.client_groups.len() == file.client.len() {
        clients.add_flows(file, locations, errors);
        clients.add_miss_writers(file, errors);
    }
    for spec in &clients.specs {
        check_client_timeouts(spec, errors);
    }
    clients
}

/// Resolves one `[client.NAME]` table. `first_step` is the spec for its flow's first step, or
/// `spec` itself if there are no `steps`. Returns `None` if the namespace is missing or unknown.
///
/// [`set_client_keys`] fills in `read_keys` and `write_keys` later, once namespaces are resolved.
fn resolve_client_group(
    name: &Spanned<String>,
    spec: &ClientSpec,
    first_step: &ClientSpec,
    file: &ScenarioFile,
    locations: &mut LocationTable,
    traces: &mut CaseTraces,
    errors: &mut Vec<Diagnostic>,
) -> Option<ClientGroup> {
    let ClientLocations {
        at,
        fractions: shares,
    } = ClientLocations::resolve(&spec.at, locations, errors);
    let Some(namespace) = file.namespace_for(first_step) else {
        errors.push(Diagnostic::new_with_help(
            "missing key `namespace`",
            name.span(),
            "name the namespace that these clients use, or give them `steps`",
        ));
        return None;
    };
    let namespace = find_namespace(namespace, file, errors)?;

    let split = Split::new(spec, at.len(), shares, errors);
    let context = TrafficContext {
        file,
        spec: first_step,
        at: &at,
        split: &split,
        locations,
        namespace,
        keys: file.namespace_at(namespace).keys.get_ref(),
        duration: file.end_time(),
    };
    let traffic = context.resolve(traces, errors);

    let sessions = match &spec.sessions {
        Some(sessions) => Some(resolve_sessions(sessions, &at, &split, errors)),
        None => implicit_flow_sessions(spec, file),
    };
    let sessions = sessions.map(|sessions| UserSessions {
        primary_after_write: spec.primary_after_write.value().copied(),
        ..sessions
    });
    let token = sessions.as_ref().and(file.session_token(namespace));

    Some(ClientGroup {
        name: name.get_ref().clone(),
        namespace,
        at,
        streams: traffic.streams,
        trace: traffic.trace,
        mix: traffic.mix,
        read_keys: None,
        write_keys: None,
        think: spec.think.value().cloned(),
        expires: spec.expires.value().cloned(),
        step: None,
        miss_writers: None,
        fills_misses_for: None,
        access_delay: spec
            .access
            .as_ref()
            .or(file.namespace_at(namespace).default_access())
            .cloned(),
        sessions,
        token,
        retries: spec.retries.value().copied(),
        timeout: spec.timeout.value().copied(),
        hedge: spec.hedge.value().copied(),
    })
}

/// Returns session settings that give each flow run a fresh user, if the flow uses a session token
/// or `primary_after_write`. Returns `None` otherwise, since sessions slow down the simulation.
fn implicit_flow_sessions(spec: &ClientSpec, file: &ScenarioFile) -> Option<UserSessions> {
    spec.steps.as_ref()?;

    let has_token = spec.step_operations().iter().any(|operation| {
        let namespace = file.find_namespace(operation.namespace.get_ref());
        namespace.is_some_and(|namespace| file.session_token(namespace).is_some())
    });
    (has_token || spec.primary_after_write.is_some()).then_some(UserSessions {
        users: None,
        route_change: Probability::ZERO,
        sticky: false,
        primary_after_write: None,
    })
}

/// Resolves a client group's `sessions` table, distributing its users across the locations in `at`.
fn resolve_sessions(
    spec: &SessionsSpec,
    at: &[LocationIx],
    split: &Split,
    errors: &mut Vec<Diagnostic>,
) -> UserSessions {
    let counts = split_users(*spec.users.get_ref(), split).unwrap_or_else(|error| {
        errors.push(Diagnostic::from_input_error(error, spec.users.span()));
        Vec::new()
    });

    let route_change = *spec.route_change.get_ref();
    if route_change > Probability::ZERO && at.len() == 1 {
        errors.push(Diagnostic::new_with_help(
            "`route_change` has no effect: these clients have only one location",
            spec.route_change.span(),
            "add locations to `at`, or remove `route_change`",
        ));
    }

    UserSessions {
        users: Some(zip(at.iter().copied(), counts).collect()),
        route_change,
        sticky: spec.sticky,
        primary_after_write: None,
    }
}

/// Divides `users` among their home locations. Fails if a location would get zero or more than
/// `MAX_USERS`.
fn split_users(users: u32, split: &Split) -> Result<Vec<u32>, InputError> {
    let Some(counts) = split.nonzero_counts(users) else {
        let message = format!("`users` is {users}, but each location needs at least one user");
        let min_users = split.min_nonzero_count();
        return Err(InputError::new(message).help(format!("set users = {min_users} or more")));
    };
    if counts.iter().any(|&count| count > MAX_USERS) {
        let message = format!("`users` is {users}; the limit is {MAX_USERS} at each location");
        return Err(InputError::new(message));
    }
    Ok(counts)
}

/// Resolves each client group's `keys` and `write_keys`. Runs after namespace resolution because it
/// needs the key counts.
///
/// Skips groups whose namespace failed to resolve and is therefore absent from `namespaces`.
pub(super) fn set_client_keys(
    file: &ScenarioFile,
    namespaces: &[Namespace],
    client_groups: &mut [ClientGroup],
    errors: &mut Vec<Diagnostic>,
) {
    let by_name: BTreeMap<&str, &Namespace> = namespaces
        .iter()
        .map(|namespace| (namespace.name.as_str(), namespace))
        .collect();

    for (spec, clients) in file.client.values().zip(client_groups) {
        let name = file.namespace_name(clients.namespace);
        let Some(namespace) = by_name.get(name) else {
            continue;
        };
        let namespace_popularity = namespace.catalog.popularity();

        let mut schedules = spec
            .total_rates()
            .filter(|rate| rate.interval().is_some())
            .peekable();
        if schedules.peek().is_some() {
            let uniform = Arc::new(ClientGroupKeys::uniform(namespace_popularity.count()));
            for schedule in schedules {
                match schedule.kind {
                    OpKind::Read => clients.read_keys = Some(Arc::clone(&uniform)),
                    _ => clients.write_keys = Some(Arc::clone(&uniform)),
                }
            }
            continue;
        }

        if let Some(keys) = &spec.keys {
            match resolve_keys(*keys.get_ref(), "keys", namespace_popularity, spec, clients) {
                Ok(resolved) => clients.read_keys = Some(Arc::new(resolved)),
                Err(error) => errors.push(Diagnostic::from_input_error(error, keys.span())),
            }
        }

        let Some(keys) = &spec.write_keys else {
            clients.write_keys.clone_from(&clients.read_keys);
            continue;
        };
        let read_popularity = match &clients.read_keys {
            Some(read_keys) => &read_keys.popularity,
            None => namespace_popularity,
        };
        match resolve_keys(
            *keys.get_ref(),
            "write_keys",
            read_popularity,
            spec,
            clients,
        ) {
            Ok(resolved) => clients.write_keys = Some(Arc::new(resolved)),
            Err(error) => errors.push(Diagnostic::from_input_error(error, keys.span())),
        }
    }
}

/// Copies each key's home location from a client group with `at_home` to other groups that use the
/// same keys. Popularity skew then applies within each location's keys. Otherwise, those groups'
/// hot keys would all belong to the first location.
pub(super) fn propagate_homes(
    file: &ScenarioFile,
    namespaces: &[Namespace],
    client_groups: &mut [ClientGroup],
    errors: &mut Vec<Diagnostic>,
) {
    let mut homes = BTreeMap::new();
    for clients in &*client_groups {
        let mut distributions = clients.read_keys.iter().chain(&clients.write_keys);
        if let Some(home) = distributions.find_map(|keys| keys.home.as_ref()) {
            homes
                .entry(origin(file, clients.namespace))
                .or_insert_with(|| home.clone());
        }
    }

    for (name, clients) in file.client.keys().zip(client_groups) {
        let default_popularity = namespaces[clients.namespace].catalog.popularity();
        let home = match homes.get(&origin(file, clients.namespace)) {
            Some(home) if clients.trace.is_none() => home,
            _ => continue,
        };

        for keys in [&mut clients.read_keys, &mut clients.write_keys] {
            let popularity = match keys {
                Some(group_keys) if group_keys.home.is_some() || group_keys.order.is_some() => {
                    continue;
                }
                Some(group_keys) => group_keys.popularity.clone(),
                None => default_popularity.clone(),
            };
            if popularity.spec() == PopularitySpec::Uniform {
                continue;
            }

            match home.for_visitors(popularity.spec()) {
                Ok(home) => {
                    *keys = Some(Arc::new(ClientGroupKeys {
                        popularity,
                        order: None,
                        home: Some(home),
                    }));
                }
                Err(error) => errors.push(Diagnostic::from_input_error(error, name.span())),
            }
        }
    }
}

/// Copies the first step's key distribution to the later steps in `flow` that use the same item.
pub(super) fn set_step_keys(
    flow: &Flow,
    namespaces: &[Namespace],
    client_groups: &mut [ClientGroup],
) {
    let first = &flow.steps[0];
    let clients = &client_groups[first.client_group];
    let first_step_keys = if first.kind == OpKind::Read {
        clients.read_keys.clone()
    } else {
        clients.write_keys.clone()
    };

    let popularity = namespaces[first.namespace].catalog.popularity();
    for step in flow.steps[1..].iter().filter(|step| step.item_draw == 0) {
        let default_popularity = namespaces[step.namespace].catalog.popularity();
        // The first step's key distribution can't apply to a namespace with a different key count,
        // so approximate it with that namespace's default.
        if default_popularity.count() != popularity.count() {
            continue;
        }

        let mut keys = first_step_keys.clone();
        if keys.is_none() && default_popularity.spec() != popularity.spec() {
            keys = Some(Arc::new(ClientGroupKeys {
                popularity: popularity.clone(),
                order: None,
                home: None,
            }));
        }
        let client_group = &mut client_groups[step.client_group];
        client_group.write_keys.clone_from(&keys);
        client_group.read_keys = keys;
    }
}

/// Resolves a `keys` or `write_keys` setting. `inherited` supplies the key count and default
/// popularity. `stream_name` identifies the RNG stream used for shuffling.
fn resolve_keys(
    keys: ClientKeysSpec,
    stream_name: &'static str,
    inherited: &Popularity,
    spec: &ClientSpec,
    clients: &ClientGroup,
) -> Result<ClientGroupKeys, InputError> {
    if spec.trace.is_some() {
        let message = "`keys` and `trace` cannot be combined: the rows of a trace name their keys";
        return Err(InputError::new(message).help("remove the keys"));
    }

    let popularity = keys.popularity.unwrap_or_else(|| inherited.spec());
    if keys.shuffled && matches!(popularity, PopularitySpec::Uniform) {
        let message = "`shuffled` has no effect: all keys are equally popular";
        return Err(
            InputError::new(message).help("set a popularity, such as popularity.zipf = 0.99")
        );
    }
    if keys.shuffled && keys.at_home.is_some() {
        let message = "`shuffled` and `at_home` cannot be combined: keys keep their home location";
        return Err(InputError::new(message).help("remove `shuffled`"));
    }

    let mut home = None;
    if let Some(at_home) = keys.at_home {
        let home_keys = HomeKeys::new(
            at_home,
            popularity,
            inherited.count(),
            regular_rates(clients),
        )
        .map_err(|error| error.help("use more keys or fewer locations"))?;
        home = Some(home_keys);
    }

    Ok(ClientGroupKeys {
        popularity: popularity.for_key_count(inherited.count())?,
        order: keys.shuffled.then_some(stream_name),
        home,
    })
}

/// Returns each location's baseline rate in operations per second, excluding flash crowds and
/// peaks.
pub(super) fn regular_rates(clients: &ClientGroup) -> Vec<(LocationIx, f64)> {
    clients
        .streams
        .iter()
        .filter(|stream| stream.is_regular())
        .map(|stream| (stream.location, stream.per_second))
        .collect()
}
