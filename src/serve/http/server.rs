//! Holds shared server state and resolves each request's session and entry point.

use std::sync::Arc;

use hyper::Request;
use hyper::header::HeaderName;

use edgelag_base::LocationIx;
use edgelag_cli::AllowedHosts;

use super::rejection::Rejection;
use super::request::{Query, header_text};
use crate::analysis::AnalysisWorker;
use crate::scenario::{EntryPoint, ServedScenario, central_entry_point, find_location};
use crate::store::{MemoryLimit, Sessions, StoreClient};

const LOCATION: HeaderName = HeaderName::from_static("el-location");
const SESSION: HeaderName = HeaderName::from_static("el-session");
const NAMESPACE: HeaderName = HeaderName::from_static("el-namespace");

/// Length limit for namespace and session names.
const MAX_NAME_BYTES: usize = 256;

/// State shared by all connections.
pub(crate) struct Server {
    pub(crate) scenario: Arc<ServedScenario>,
    pub(crate) sessions: Sessions,
    pub(crate) analysis_worker: AnalysisWorker,
    pub(crate) hosts: AllowedHosts,
    pub(crate) memory: MemoryLimit,
}

impl Server {
    pub(crate) fn new(
        scenario: Arc<ServedScenario>,
        sessions: Sessions,
        hosts: AllowedHosts,
    ) -> Server {
        Server {
            analysis_worker: AnalysisWorker::new(Arc::clone(&scenario)),
            memory: MemoryLimit(scenario.max_memory),
            scenario,
            sessions,
            hosts,
        }
    }

    /// Returns a handle to the request's session, starting the session if needed.
    pub(crate) fn store<B>(&self, request: &Request<B>) -> Result<StoreClient, Rejection> {
        Ok(self.sessions.get(&session_name(request)?)?)
    }

    /// Resolves a request's location and namespace from its headers. The location defaults to
    /// `port_location`.
    pub(crate) fn entry_point<B>(
        &self,
        request: &Request<B>,
        port_location: Option<LocationIx>,
    ) -> Result<EntryPoint, Rejection> {
        let location = if let Some(name) = header_text(request, LOCATION) {
            find_location(&self.scenario.case, name)?
        } else if let Some(location) = port_location {
            location
        } else {
            return Err(Rejection::bad_request(
                "No location: set the EL-Location header, or use --port-per-location",
            ));
        };

        let central = self.central_entry_point(header_text(request, NAMESPACE))?;
        Ok(EntryPoint {
            location,
            ..central
        })
    }

    /// Returns an entry point at the namespace's first replica.
    pub(crate) fn central_entry_point(
        &self,
        namespace: Option<&str>,
    ) -> Result<EntryPoint, Rejection> {
        check_name(namespace.unwrap_or_default())?;
        Ok(central_entry_point(&self.scenario.case, namespace)?)
    }
}

/// Reads the session name from the `EL-Session` header or the `session` query parameter. An empty
/// name selects the main session.
pub(crate) fn session_name<B>(request: &Request<B>) -> Result<String, Rejection> {
    let query = Query::new(request.uri())?;
    let name = header_text(request, SESSION)
        .or(query.get("session"))
        .unwrap_or_default();
    check_name(name)?;
    Ok(name.to_owned())
}

fn check_name(name: &str) -> Result<(), Rejection> {
    if name.len() > MAX_NAME_BYTES {
        return Err(Rejection::bad_request(format!(
            "Namespace and session names are limited to {MAX_NAME_BYTES} bytes"
        )));
    }
    Ok(())
}
