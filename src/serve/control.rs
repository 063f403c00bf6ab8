//! The paths below `/edgelag/`: the clock, the log, explanations, results, and a page that shows
//! all of this.

use std::path::Path;

use hyper::header::HeaderValue;
use hyper::{Method, Request, StatusCode, header};
use serde_json::json;

use super::analysis::{SessionResults, explain};
use super::log::LogEntry;
use super::recording::{RESULTS, Recording};
use super::rejection::{Rejection, reject_if};
use super::request::Query;
use super::server::{Answered, Server, json, path_after, session_name, typed};
use super::session::Session;
use super::store_client::{ClockState, StoreClient, StoreRequest};
use crate::args::Pace;
use edgelag_command::failure::CliError;
use edgelag_core::base::Span;
use edgelag_report::GLOBE_SCRIPT;

const HTML: &str = "text/html; charset=utf-8";

/// Answers a request to the session itself.
pub(super) async fn answer<B>(
    server: &Server,
    request: &Request<B>,
) -> Result<Answered, Rejection> {
    let query = Query::of(request.uri())?;
    let path = path_after(request, 1)?;
    let store = || server.store(request);
    match (request.method(), path.join("/").as_str()) {
        (&Method::GET, "clock") => advance(&store()?, Span::ZERO).await,
        (&Method::POST, "clock") => {
            let pace = query
                .get("pace")
                .ok_or_else(|| Rejection::bad_request("Missing parameter: pace"))?;
            let pace: Pace = pace.parse().map_err(Rejection::bad_request)?;
            store()?
                .ask(|reply| StoreRequest::SetPace(pace, reply))
                .await
                .map(clock)
        }
        (&Method::POST, "advance") => {
            let seconds = query
                .get("seconds")
                .and_then(|text| text.parse::<f64>().ok());
            let seconds = seconds.filter(|seconds| (0.0..=1e9).contains(seconds));
            let message = "Send the time to advance, for example ?seconds=30";
            let seconds = seconds.ok_or_else(|| Rejection::bad_request(message))?;
            advance(&store()?, Span::from_nanos_f64(seconds * 1e9)).await
        }
        (&Method::GET, "log") => {
            let since = query.number("since")?.unwrap_or(0);
            store()?
                .ask(|reply| StoreRequest::Log(since, reply))
                .await
                .map(|entries| json(&entries))
        }
        (&Method::GET, "map") => {
            let place = server
                .places
                .central(query.get("namespace").or(first_namespace(server)))?;
            let key = query.get("key").unwrap_or_default().to_owned();
            let map = store()?
                .ask(|reply| StoreRequest::Map(place, key, reply))
                .await;
            map.map(|locations| json(&locations))
        }
        (&Method::GET, "why") => {
            let id = query
                .number("id")?
                .ok_or_else(|| Rejection::bad_request("Missing parameter: id"))?;
            let (store, request) = (store()?, |reply| StoreRequest::Read(id, reply));
            let explained = server.analyse(
                &store,
                request,
                |session, (read, recording): (LogEntry, Recording)| {
                    explain(&recording.replay(session)?, &read)
                },
            );
            explained.await.map(|explanation| json(&explanation))
        }
        (&Method::GET, "report") => {
            let results = |session: &Session, recording: Recording| {
                SessionResults::of(&complete(recording)?.replay(session)?, Path::new("session"))
            };
            server
                .analyse(&store()?, StoreRequest::Recording, results)
                .await
                .map(|results| typed(HTML, results.page()))
        }
        (&Method::POST, "results") => write_results(server, request).await,
        (&Method::POST, "reset") => {
            let name = session_name(request)?;
            let message = || {
                "The main session is recorded; name another one with the header EL-Session"
                    .to_owned()
            };
            reject_if(name.is_empty() && server.folder.is_some(), message)?;
            server.sessions.reset(&name);
            Ok(json(&json!({})))
        }
        (&Method::GET, "") => Ok(page()),
        (&Method::GET, "globe.js") => Ok(typed("text/javascript; charset=utf-8", GLOBE_SCRIPT)),
        _ => {
            let message = "Available: GET clock, POST clock?pace=10x, POST advance?seconds=30, GET log?since=0, \
                           GET why?id=0, GET map?key=k, GET report, POST results, POST reset";
            Err(Rejection::new(StatusCode::NOT_FOUND, message))
        }
    }
}

async fn write_results<B>(server: &Server, request: &Request<B>) -> Result<Answered, Rejection> {
    let message =
        "Start the server with --record DIR, which receives the results of the main session";
    let is_main = session_name(request)?.is_empty();
    let folder = server
        .folder
        .clone()
        .filter(|_| is_main)
        .ok_or_else(|| Rejection::bad_request(message))?;
    let results = folder.join(RESULTS).display().to_string();
    let write =
        move |session: &Session, recording| complete(recording)?.write_results(session, &folder);
    server
        .analyse(&server.store(request)?, StoreRequest::Recording, write)
        .await?;
    Ok(json(&json!({ "results": results })))
}

/// The results of a part would look like those of the whole.
fn complete(recording: Recording) -> Result<Recording, CliError> {
    let help = "with --record DIR, `edgelag run DIR/scenario.toml` gives its results";
    if recording.is_cut {
        Err(CliError::user(format!("the session is too long; {help}")))
    } else {
        Ok(recording)
    }
}

fn first_namespace(server: &Server) -> Option<&str> {
    server.places.namespace_names().first().map(String::as_str)
}

/// The page that shows the session. It can only contact this server.
fn page() -> Answered {
    let mut page = typed(HTML, include_str!("page.html"));
    let policy = "default-src 'none'; connect-src 'self'; img-src data:; script-src 'self' 'unsafe-inline'; \
                  style-src 'unsafe-inline'; frame-ancestors 'none'";
    page.headers_mut().insert(
        header::CONTENT_SECURITY_POLICY,
        HeaderValue::from_static(policy),
    );
    page
}

async fn advance(store: &StoreClient, span: Span) -> Result<Answered, Rejection> {
    store
        .ask(|reply| StoreRequest::Advance(span, reply))
        .await
        .map(clock)
}

fn clock(ClockState { now, pace }: ClockState) -> Answered {
    let pace = match pace {
        Pace::Manual => "manual".to_owned(),
        Pace::Times(factor) => format!("{factor}x"),
    };
    json(&json!({ "now": now, "pace": pace }))
}
