//! Traces that clients replay. Each trace is read and checked completely when the scenario is
//! loaded.

use std::sync::Arc;

use crate::resolve::change_streams::original;
use crate::resolve::checked_traces::{CheckedTrace, KnownTraces, Reading};
use crate::spec::file::{ClientSpec, ScenarioFile};
use crate::text::{Diagnostic, Files, escape, quoted};
use edgelag_core::base::{LocationIx, NamespaceIx, Spanned, Time};
use edgelag_core::case::{Case, Population};
use edgelag_core::case::{Trace, TraceCounts};
use edgelag_core::model::topology::names_of;
use edgelag_core::model::workload::{MANY_ROWS, TraceKeys, TraceReader, TraceSpec};

/// The common state of a scenario's traces while it is loaded.
pub(crate) struct Traces<'a> {
    pub(crate) files: &'a Files<'a>,
    horizon: Time,
    skip_bad_rows: bool,
    /// The keys of each namespace. One that receives changes has those of its original source.
    keys: Vec<Arc<TraceKeys>>,
    /// For each namespace, the one whose keys it has.
    originals: Vec<usize>,
    /// Whether each namespace has an edge cache.
    cached: Vec<bool>,
    known: &'a mut KnownTraces,
}

impl<'a> Traces<'a> {
    pub(crate) fn of(
        file: &ScenarioFile,
        files: &'a Files<'a>,
        known: &'a mut KnownTraces,
        errors: &mut Vec<Diagnostic>,
    ) -> Traces<'a> {
        let keys = vec![Arc::default(); file.namespace.len()];
        let originals = (0..keys.len())
            .map(|at| original(file, at).unwrap_or(at))
            .collect();
        let skip_bad_rows = file.skip_bad_rows.as_ref();
        if let Some(skip_bad_rows) =
            skip_bad_rows.filter(|_| file.client.values().all(|clients| clients.trace.is_none()))
        {
            let problem = "`skip_bad_rows` has no effect: no client replays a trace";
            errors.push(Diagnostic::new(problem, skip_bad_rows.span(), ""));
        }
        let skip_bad_rows = skip_bad_rows.is_some_and(|skip| *skip.get_ref());
        let cached = file
            .namespace
            .values()
            .map(|spec| spec.cache.edge.is_some())
            .collect();
        let horizon = Time::ZERO + *file.horizon.get_ref();
        Traces {
            files,
            horizon,
            skip_bad_rows,
            keys,
            originals,
            cached,
            known,
        }
    }

    /// Reads and checks a whole trace.
    pub(crate) fn check<'p>(
        &mut self,
        spec: &Spanned<TraceSpec>,
        namespace: NamespaceIx,
        places: impl Iterator<Item = (&'p str, LocationIx)>,
    ) -> Result<CheckedTrace, Diagnostic> {
        let &mut Traces {
            horizon,
            skip_bad_rows,
            files,
            ..
        } = self;
        let at = namespace.index();
        let checked = TraceReader::new(spec.get_ref(), self.cached[at], places, names_of)
            .map_err(|problem| problem.to_string())
            .and_then(|reader| {
                let reading = Reading {
                    reader,
                    horizon,
                    skip_bad_rows,
                };
                self.known
                    .check(files, reading, &mut self.keys[self.originals[at]])
            });
        checked.map_err(|message| Diagnostic::from_text(&message, spec.span(), ""))
    }

    /// Lets all traces of a namespace share their keys, and checks that the namespace has enough
    /// keys.
    pub(crate) fn share(
        self,
        file: &ScenarioFile,
        populations: &mut [Population],
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<Arc<TraceKeys>> {
        let shared: Vec<Arc<TraceKeys>> = self
            .originals
            .iter()
            .map(|&at| self.keys[at].clone())
            .collect();
        for ((name, spec), keys) in file.namespace.iter().zip(&shared) {
            let (trace_keys, namespace_keys) = (keys.count(), spec.keys.get_ref().count());
            let is_traced = |clients: &ClientSpec| {
                clients.trace.is_some() && clients.namespace.get_ref() == name.get_ref()
            };
            if !spec.keys.get_ref().is_counted() && !file.client.values().any(is_traced) {
                let problem = match spec.keys.span() {
                    omitted if omitted.is_empty() => {
                        Diagnostic::new("missing key `keys`", name.span(), "")
                    }
                    keys => Diagnostic::new("missing key `count`", keys, ""),
                };
                let table = format!("[namespace.{}]", quoted(name.get_ref()));
                errors.push(problem.with_help(format!(
                    "set the number of keys in {table}: keys.count = 1000"
                )));
            }
            if trace_keys > namespace_keys {
                let problem = format!(
                    "the traces of this namespace name {trace_keys} keys, but it has only {namespace_keys}"
                );
                let help = format!("set keys.count = {trace_keys} or more");
                errors.push(Diagnostic::at(problem, spec.keys.span(), help));
            }
        }
        for population in populations {
            if let Some(trace) = &mut population.trace {
                trace.keys = shared[population.namespace].clone();
            }
        }
        shared
    }
}

/// Lets cases share the keys and the rows of their traces if they are equal.
pub(crate) fn share_content(cases: &mut [Case]) {
    let (mut all_keys, mut all_rows) = (Vec::new(), Vec::new());
    let populations = cases.iter_mut().flat_map(|case| &mut case.populations);
    for trace in populations.filter_map(|population| population.trace.as_mut()) {
        share(&mut trace.keys, &mut all_keys);
        trace
            .rows
            .iter_mut()
            .for_each(|rows| share(rows, &mut all_rows));
    }
}

/// Replaces a value by an equal one in `shared`, or else adds it there.
fn share<T: Eq>(value: &mut Arc<T>, shared: &mut Vec<Arc<T>>) {
    match shared.iter().find(|other| *other == value) {
        Some(same) => *value = same.clone(),
        None => shared.push(value.clone()),
    }
}

/// Warnings about a trace that the user should know before trusting the results.
pub(crate) fn warnings(client: &str, trace: &Trace, horizon: Time) -> Vec<String> {
    let TraceCounts {
        rows,
        beyond,
        before,
        bad,
        ..
    } = trace.counts;
    let parts = [
        (
            bad,
            "cannot be replayed and is skipped",
            "cannot be replayed and are skipped",
        ),
        (
            before,
            "is before the start of a trial",
            "are before the start of a trial",
        ),
        (beyond, "is after the horizon", "are after the horizon"),
    ];
    let describe = |&(count, one, many): &(u64, &str, &str)| {
        (count > 0).then(|| format!("{count} {}", if count == 1 { one } else { many }))
    };
    let omitted: Vec<String> = parts.iter().filter_map(describe).collect();
    let (all, file) = (rows + beyond + before + bad, escape(&trace.file));
    let coarse = trace.coarse_seconds.map(|seconds| {
        format!(
            "all times in `{file}` are multiples of {seconds} s, so reads begin at the moment of a write: replicas seem staler \
             than they are if writes commit at once, and fresher if they take time; to spread the rows, set resolution = \
             \"{seconds}s\" in `trace`"
        )
    });
    let unit = trace.reader.probable_unit(trace.start).map(|unit| {
        format!("the times in `{file}` are those of our days if they are in {unit}; set unit = \"{unit}\" in `trace`")
    });
    let TraceCounts {
        with_ttl,
        last,
        end,
        ..
    } = trace.counts;
    let seconds = |time: Time| time.as_nanos() / 1_000_000_000 + 1;
    // Of a preset, whose horizon is not that of the trace.
    let longer = (beyond > rows)
        .then(|| format!("; to replay all rows, set horizon = \"{}s\"", seconds(end)));
    // The last row must begin before the suggested horizon.
    let (end, horizon) = (seconds(last), horizon.as_nanos() / 1_000_000_000);
    let ends_early = (unit.is_none() && rows >= MANY_ROWS as u64 && end < horizon / 2).then(|| {
        format!(
            "`{file}` ends after {end} s, but the horizon is {horizon} s: rates and costs are averages over this period; \
             set horizon = \"{end}s\""
        )
    });
    let ttls = (rows >= MANY_ROWS as u64 && with_ttl * 100 > rows).then(|| {
        format!(
            "{with_ttl} of the {rows} rows of `{file}` set a TTL, which replaces that of the caches; to compare TTLs of \
             caches, remove or rename the column"
        )
    });
    let warning = (!omitted.is_empty()).then(|| {
        let first = trace
            .first_bad
            .as_ref()
            .map(|first| format!("; the first: {}", escape(first)));
        let remarks = [first, longer].into_iter().flatten().collect::<String>();
        format!(
            "clients `{client}` replay {rows} of the {all} rows of `{file}`: {}{remarks}",
            omitted.join(", ")
        )
    });
    warning
        .into_iter()
        .chain(unit)
        .chain(coarse)
        .chain(ttls)
        .chain(ends_early)
        .chain(ignored_columns_warning(&trace.ignored_columns, &file))
        .collect()
}

/// Maximum number of ignored columns that are listed.
const MAX_LISTED_COLUMNS: usize = 20;

fn ignored_columns_warning(columns: &[String], file: &str) -> Option<String> {
    let quoted =
        |name: &String| format!("`{}`", escape(&name.chars().take(40).collect::<String>()));
    let listed: Vec<String> = columns
        .iter()
        .take(MAX_LISTED_COLUMNS)
        .map(quoted)
        .collect();
    let ttl = if columns.iter().any(|name| name == "ttl") {
        ": the namespace has no edge cache"
    } else {
        ""
    };
    match columns.len() - listed.len() {
        _ if listed.is_empty() => None,
        0 if listed.len() == 1 => Some(format!(
            "the column {} of `{file}` is ignored{ttl}",
            listed[0]
        )),
        0 => Some(format!(
            "the columns {} of `{file}` are ignored{ttl}",
            listed.join(", ")
        )),
        more => Some(format!(
            "the columns {} and {more} more of `{file}` are ignored{ttl}",
            listed.join(", ")
        )),
    }
}
