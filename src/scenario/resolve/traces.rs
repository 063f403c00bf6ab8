//! The traces that the clients of a case replay, and the keys that they name.
//!
//! Each trace is read and checked completely when the scenario is loaded, so that a trial cannot
//! fail on a bad row.

use std::sync::Arc;

use crate::resolve::change_streams::original_source;
use crate::resolve::checked_traces::{CheckedTrace, TraceCache, TraceRequest};
use crate::spec::OptionalValue;
use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::NamespaceSpec;
use crate::text::{Diagnostic, Files, quoted};
use edgelag_core::base::{LocationIx, NamespaceIx, Spanned};
use edgelag_core::case::{Case, Population};
use edgelag_core::model::topology::names_of;
use edgelag_core::model::workload::{TraceKeys, TraceReader, TraceSpec};

/// Reads the traces of one case. All traces of a namespace number their keys together.
pub(super) struct CaseTraces<'a> {
    file: &'a ScenarioFile,
    files: &'a Files<'a>,
    cache: &'a mut TraceCache,
    /// By namespace, the keys that its traces have named so far. Only the entries of
    /// [`key_owner`](Self::key_owner)s are used.
    keys: Vec<Arc<TraceKeys>>,
}

impl<'a> CaseTraces<'a> {
    /// Begins a case. `cache` has the traces of the previous one.
    pub(super) fn new(
        file: &'a ScenarioFile,
        files: &'a Files<'a>,
        cache: &'a mut TraceCache,
        errors: &mut Vec<Diagnostic>,
    ) -> CaseTraces<'a> {
        if let Some(skip_bad_rows) = &file.skip_bad_rows
            && file.client.values().all(|clients| clients.trace.is_none())
        {
            let message = "`skip_bad_rows` has no effect: no client replays a trace";
            errors.push(Diagnostic::unlabelled(message, skip_bad_rows.span()));
        }

        cache.begin_case();
        CaseTraces {
            file,
            files,
            cache,
            keys: vec![Arc::default(); file.namespace.len()],
        }
    }

    /// Reads and checks a whole trace of clients at these `locations`, given by name and index.
    pub(super) fn read<'n>(
        &mut self,
        spec: &Spanned<TraceSpec>,
        namespace: NamespaceIx,
        locations: impl Iterator<Item = (&'n str, LocationIx)>,
    ) -> Result<CheckedTrace, Diagnostic> {
        let has_edge_cache = self.file.namespace_at(namespace).cache.edge.is_some();
        let reader = TraceReader::new(spec.get_ref(), has_edge_cache, locations, names_of)
            .map_err(|problem| Diagnostic::from_problem(problem, spec.span()))?;
        let request = TraceRequest {
            reader,
            horizon: self.file.horizon_time(),
            skip_bad_rows: self.file.skip_bad_rows.value() == Some(&true),
        };

        let owner = self.key_owner(namespace);
        self.cache
            .read(request, self.files, &mut self.keys[owner])
            .map_err(|error| error.into_diagnostic(spec.span()))
    }

    /// Gives each trace the keys of all traces of its namespace, and returns them by namespace.
    /// Checks that each namespace has a number of keys that suffices for them.
    pub(super) fn finish(
        self,
        populations: &mut [Population],
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<Arc<TraceKeys>> {
        let keys_by_namespace: Vec<Arc<TraceKeys>> = self
            .file
            .namespace_indices()
            .map(|namespace| Arc::clone(&self.keys[self.key_owner(namespace)]))
            .collect();

        for ((name, spec), keys) in self.file.namespace.iter().zip(&keys_by_namespace) {
            self.check_key_count(name, spec, keys, errors);
        }

        for population in populations {
            if let Some(trace) = &mut population.trace {
                trace.keys = Arc::clone(&keys_by_namespace[population.namespace]);
            }
        }
        keys_by_namespace
    }

    /// A namespace that receives changes has the keys of their original source.
    fn key_owner(&self, namespace: NamespaceIx) -> NamespaceIx {
        original_source(self.file, namespace).unwrap_or(namespace)
    }

    fn check_key_count(
        &self,
        name: &Spanned<String>,
        spec: &NamespaceSpec,
        trace_keys: &TraceKeys,
        errors: &mut Vec<Diagnostic>,
    ) {
        let keys = spec.keys.get_ref();
        let has_trace = self.file.client.values().any(|clients| {
            clients.trace.is_some() && clients.namespace.get_ref() == name.get_ref()
        });

        if !keys.is_counted() && !has_trace {
            // The default of `keys` has no place in the text.
            let error = if spec.keys.span().is_empty() {
                Diagnostic::unlabelled("missing key `keys`", name.span())
            } else {
                Diagnostic::unlabelled("missing key `count`", spec.keys.span())
            };
            errors.push(error.with_help(format!(
                "set the number of keys in [namespace.{}]: keys.count = 1000",
                quoted(name.get_ref())
            )));
        }

        let needed = trace_keys.count();
        if needed > keys.count() {
            let message = format!(
                "the traces of this namespace name {needed} keys, but it has only {}",
                keys.count()
            );
            let help = format!("set keys.count = {needed} or more");
            errors.push(Diagnostic::new_with_help(message, spec.keys.span(), help));
        }
    }
}

/// Lets cases share the keys and the rows of their traces if they are equal, to save memory.
pub(crate) fn share_content(cases: &mut [Case]) {
    let mut distinct_keys = Vec::new();
    let mut distinct_rows = Vec::new();

    for population in cases.iter_mut().flat_map(|case| &mut case.populations) {
        let Some(trace) = &mut population.trace else {
            continue;
        };
        intern(&mut trace.keys, &mut distinct_keys);
        if let Some(rows) = &mut trace.rows {
            intern(rows, &mut distinct_rows);
        }
    }
}

/// Replaces a value by an equal one in `distinct`, or else adds it there.
fn intern<T: Eq>(value: &mut Arc<T>, distinct: &mut Vec<Arc<T>>) {
    match distinct.iter().find(|known| *known == value) {
        Some(known) => *value = Arc::clone(known),
        None => distinct.push(Arc::clone(value)),
    }
}
