//! Resolves the keys that clients use in their own way.

use std::sync::Arc;

use crate::spec::clients::ClientKeysSpec;
use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, Spanned};
use edgelag_core::case::PopulationKeys;
use edgelag_core::case::{Namespace, Population};
use edgelag_core::model::workload::{HomeKeys, Popularity, PopularitySpec};

/// Sets the keys of all populations whose namespace has no errors.
pub(crate) fn set_client_keys(
    file: &ScenarioFile,
    namespaces: &[Namespace],
    populations: &mut [Population],
    errors: &mut Vec<Diagnostic>,
) {
    for (spec, clients) in file.client.values().zip(populations) {
        let namespace = namespaces
            .iter()
            .find(|namespace| namespace.name == *spec.namespace.get_ref());
        let Some(namespace) = namespace else { continue };
        let regular = clients
            .streams
            .iter()
            .filter(|stream| stream.crowd.is_none());
        let rates: Vec<(LocationIx, f64)> = regular
            .map(|stream| (stream.location, stream.per_second))
            .collect();
        let mut resolve = |keys: &Option<Spanned<ClientKeysSpec>>, name, default: &Popularity| {
            let keys = keys.as_ref()?;
            if spec.trace.is_some() {
                let problem =
                    "`keys` and `trace` cannot be combined: the rows of a trace name their keys";
                errors.push(Diagnostic::at(problem, keys.span(), "remove the keys"));
                return None;
            }
            let own = own_keys(*keys.get_ref(), name, default, &rates);
            own.map_err(|(problem, help)| {
                errors.push(Diagnostic::at(problem, keys.span(), help));
            })
            .ok()
            .map(Arc::new)
        };
        let common = namespace.catalogue.popularity();
        clients.read_keys = resolve(&spec.keys, "keys", common);
        let of_reads = clients
            .read_keys
            .as_ref()
            .map_or(common, |keys| &keys.popularity);
        clients.write_keys = match &spec.write_keys {
            Some(_) => resolve(&spec.write_keys, "write_keys", of_reads),
            None => clients.read_keys.clone(),
        };
    }
}

/// The keys that `spec` describes, with the popularity `default` unless it sets another; `name`
/// selects the random stream of their order, and `rates` are the operations per second at each
/// location. An error has a help text, which may be empty.
fn own_keys(
    spec: ClientKeysSpec,
    name: &'static str,
    default: &Popularity,
    rates: &[(LocationIx, f64)],
) -> Result<PopulationKeys, (String, &'static str)> {
    let popularity = spec.popularity.unwrap_or_else(|| default.spec());
    if spec.shuffled && matches!(popularity, PopularitySpec::Uniform) {
        let problem = "`shuffled` has no effect: all keys are equally popular";
        return Err((
            problem.to_owned(),
            "set a popularity, such as popularity.zipf = 0.99",
        ));
    }
    if spec.shuffled && spec.at_home.is_some() {
        let problem = "`shuffled` and `at_home` cannot be combined: keys keep their home location";
        return Err((problem.to_owned(), "remove `shuffled`"));
    }
    let home = spec
        .at_home
        .map(|at_home| HomeKeys::new(at_home, popularity, default.count(), rates.to_vec()));
    let home = home
        .transpose()
        .map_err(|problem| (problem.message, "use more keys or fewer locations"))?;
    let popularity = popularity
        .over(default.count())
        .map_err(|problem| (problem.message, ""))?;
    Ok(PopulationKeys {
        popularity,
        order: spec.shuffled.then_some(name),
        home,
    })
}
