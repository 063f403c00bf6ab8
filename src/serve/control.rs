//! The paths below `/edgelag/`: the clock, the log, and explanations of stale reads.

use hyper::{Method, Request, StatusCode};
use serde_json::json;

use super::analysis::explain;
use super::log::LogEntry;
use super::recording::Recording;
use super::rejection::Rejection;
use super::request::Query;
use super::server::{Answered, Server, json, path_after, session_name};
use super::store_client::{ClockState, StoreClient, StoreRequest};
use crate::args::Pace;
use edgelag_core::base::Span;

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
        (&Method::POST, "reset") => {
            server.sessions.reset(&session_name(request)?);
            Ok(json(&json!({})))
        }
        _ => {
            let message = "Available: GET clock, POST clock?pace=10x, POST advance?seconds=30, \
                           GET log?since=0, GET why?id=0, GET map?key=k, POST reset";
            Err(Rejection::new(StatusCode::NOT_FOUND, message))
        }
    }
}

fn first_namespace(server: &Server) -> Option<&str> {
    server.places.namespace_names().first().map(String::as_str)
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
