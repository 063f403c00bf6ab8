//! Loads the traces that a case replays and assigns IDs to their keys.
//!
//! Traces are fully validated at load time, so a malformed row can't fail a trial midway.

use std::sync::Arc;

use edgelag_base::{LocationIx, NamespaceIx, Spanned};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::topology::names_for;
use edgelag_model::workload::{TraceKeys, TraceReader, TraceSpec};

use crate::resolve::change_streams::original_source;
use crate::resolve::checked_traces::{CheckedTrace, TraceCache, TraceRequest};
use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::NamespaceSpec;
use crate::text::{Diagnostic, Files, quoted};

/// The trace loader for one case. Key IDs are consistent across all traces in a namespace.
pub(super) struct CaseTraces<'a> {
    file: &'a ScenarioFile,
    files: &'a Files<'a>,
    cache: &'a mut TraceCache,
    /// Keys seen so far, indexed by namespace. A namespace fed by a change stream has an empty
    /// entry, because its keys are stored under its [`key_owner`](Self::key_owner).
    keys: Vec<Arc<TraceKeys>>,
}

impl<'a> CaseTraces<'a> {
    /// Creates a loader that can reuse the previous case's traces from `cache`.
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
            errors.push(Diagnostic::unlabeled(message, skip_bad_rows.span()));
        }

        cache.start_case();
        CaseTraces {
            file,
            files,
            cache,
            keys: vec![Arc::default(); file.namespace.len()],
        }
    }

    /// Reads and validates an entire trace. `locations` yields the name and index of each client
    /// location that replays it.
    pub(super) fn read_and_check<'n>(
        &mut self,
        spec: &Spanned<TraceSpec>,
        namespace: NamespaceIx,
        locations: impl Iterator<Item = (&'n str, LocationIx)>,
    ) -> Result<CheckedTrace, Diagnostic> {
        let has_edge_cache = self.file.namespace_at(namespace).cache.edge.is_some();
        let reader = TraceReader::new(spec.get_ref(), has_edge_cache, locations, names_for)
            .map_err(|problem| Diagnostic::from_input_error(problem, spec.span()))?;
        let request = TraceRequest {
            reader,
            duration: self.file.duration.as_ref().map(|_| self.file.end_time()),
            skip_bad_rows: self.file.skip_bad_rows.value() == Some(&true),
        };

        let owner = self.key_owner(namespace);
        self.cache
            .get_or_read(request, self.files, &mut self.keys[owner])
            .map_err(|error| error.into_diagnostic(spec.span()))
    }

    /// Attaches the final key set to each trace, and checks that each namespace's `keys.count` is
    /// large enough. Call this after reading all traces.
    ///
    /// Returns the key sets, indexed by namespace.
    pub(super) fn finish(
        self,
        client_groups: &mut [ClientGroup],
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

        for client_group in client_groups {
            if let Some(trace) = &mut client_group.trace {
                trace.keys = Arc::clone(&keys_by_namespace[client_group.namespace]);
            }
        }
        keys_by_namespace
    }

    /// Returns the namespace that assigns key IDs for `namespace`. This is the original source of
    /// its change stream, or `namespace` itself if it has no source.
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
        let is_trace = |clients: &ClientSpec| {
            clients.trace.is_some() && self.file.namespace_for(clients) == Some(name)
        };

        if !keys.has_explicit_count() && !self.file.client.values().any(is_trace) {
            // An empty span means that `keys` was omitted.
            let error = if spec.keys.span().is_empty() {
                Diagnostic::unlabeled("missing key `keys`", name.span())
            } else {
                Diagnostic::unlabeled("missing key `count`", spec.keys.span())
            };
            errors.push(error.with_help(format!(
                "set the number of keys in [namespace.{}]: keys.count = 1000",
                quoted(name.get_ref())
            )));
        }

        let required_count = trace_keys.count();
        if required_count > keys.count() {
            let message = format!(
                "the traces of this namespace name {required_count} keys, but it has only {}",
                keys.count()
            );
            let help = format!("set keys.count = {required_count} or more");
            errors.push(Diagnostic::new_with_help(message, spec.keys.span(), help));
        }
    }
}

/// Deduplicates identical trace keys and rows across cases to save memory.
pub(crate) fn deduplicate(cases: &mut [Case]) {
    let mut distinct_keys = Vec::new();
    let mut distinct_rows = Vec::new();

    for client_group in cases.iter_mut().flat_map(|case| &mut case.client_groups) {
        let Some(trace) = &mut client_group.trace else {
            continue;
        };
        intern(&mut trace.keys, &mut distinct_keys);
        if let Some(rows) = &mut trace.rows {
            intern(rows, &mut distinct_rows);
        }
    }
}

/// Replaces `value` with an equal `Arc` from `pool`, or adds it to `pool` if there is none.
fn intern<T: Eq>(value: &mut Arc<T>, pool: &mut Vec<Arc<T>>) {
    match pool.iter().find(|entry| *entry == value) {
        Some(entry) => *value = Arc::clone(entry),
        None => pool.push(Arc::clone(value)),
    }
}
