//! The control API under `/edgelag/`, which exposes the clock, the log, and stale read
//! explanations.

use std::net::SocketAddr;

use hyper::{Method, Request};
use serde_json::json;

use edgelag_base::Duration;
use edgelag_cli::output::print_message;

use crate::clock::ClockMode;
use crate::http::rejection::Rejection;
use crate::http::request::{Query, path_segments};
use crate::http::response::{Response, json};
use crate::http::server::{Server, session_name};
use crate::store::{ClockState, LogEntry};

/// Upper bound on a single clock advance. The session duration is usually a much tighter limit.
const MAX_ADVANCE_SECS: f64 = 1e9;

/// Handles a control API request.
pub(crate) async fn respond<B>(
    server: &Server,
    request: &Request<B>,
) -> Result<Response, Rejection> {
    let query = Query::new(request.uri())?;
    let path = path_segments(request.uri())?.join("/");
    match (request.method(), path.as_str()) {
        (&Method::GET, "edgelag/clock") => Ok(clock_response(
            server.store(request)?.advance(Duration::ZERO).await?,
        )),
        (&Method::POST, "edgelag/clock") => {
            let pace = query.get("pace").ok_or_else(|| missing_parameter("pace"))?;
            let pace = pace.parse().map_err(Rejection::bad_request)?;
            Ok(clock_response(
                server.store(request)?.set_clock_mode(pace).await?,
            ))
        }
        (&Method::POST, "edgelag/advance") => {
            let duration = parse_advance(&query)?;
            Ok(clock_response(
                server.store(request)?.advance(duration).await?,
            ))
        }
        (&Method::GET, "edgelag/log") => {
            let since = query.number("since")?.unwrap_or(0);
            Ok(json(&server.store(request)?.log(since).await?))
        }
        (&Method::GET, "edgelag/map") => {
            let default_namespace = &server.scenario.case.namespaces[0].name;
            let entry_point = server
                .central_entry_point(Some(query.get("namespace").unwrap_or(default_namespace)))?;
            let key = query.get("key").unwrap_or_default().to_owned();
            Ok(json(&server.store(request)?.map(entry_point, key).await?))
        }
        (&Method::GET, "edgelag/why") => {
            let id = query.number("id")?.ok_or_else(|| missing_parameter("id"))?;
            let store = server.store(request)?;
            Ok(json(&server.analysis_worker.explain(&store, id).await?))
        }
        (&Method::POST, "edgelag/reset") => {
            server.sessions.reset(&session_name(request)?);
            Ok(json(&json!({})))
        }
        _ => Err(Rejection::not_found(
            "Available: GET clock, POST clock?pace=10x, POST advance?seconds=30, GET log?since=0, \
             GET why?id=0, GET map?key=k, POST reset",
        )),
    }
}

/// Prints a stale read and the URL of its explanation on the server at `address`.
pub(crate) fn print_stale_read(address: SocketAddr, read: &LogEntry) {
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.append_pair("id", &read.id.to_string());
    if !read.session.is_empty() {
        query.append_pair("session", &read.session);
    }

    print_message(&format!(
        "stale read of {:?} at {} ({}): http://{address}/edgelag/why?{}",
        read.key,
        read.location,
        read.cause().unwrap_or_default(),
        query.finish()
    ));
}

fn missing_parameter(parameter: &str) -> Rejection {
    Rejection::bad_request(format!("Missing parameter: {parameter}"))
}

fn parse_advance(query: &Query) -> Result<Duration, Rejection> {
    if let Some(text) = query.get("seconds")
        && let Ok(seconds) = text.parse::<f64>()
        && (0.0..=MAX_ADVANCE_SECS).contains(&seconds)
    {
        return Ok(Duration::from_secs_f64(seconds));
    }
    Err(Rejection::bad_request(
        "Send the time to advance, for example ?seconds=30",
    ))
}

fn clock_response(ClockState { now, pace }: ClockState) -> Response {
    let pace = match pace {
        ClockMode::Manual => "manual".to_owned(),
        ClockMode::Scaled(factor) => format!("{factor}x"),
    };
    json(&json!({ "now": now, "pace": pace }))
}
