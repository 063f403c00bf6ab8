//! Accepts connections, and passes each request to the protocol that its path belongs to.

use std::convert::Infallible;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::task::Poll;
use std::time::Duration;

use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};

use edgelag_base::LocationIx;

use crate::control;
use crate::http::rejection::Rejection;
use crate::http::response::{Response, error_response};
use crate::http::server::Server;
use crate::workers_kv::{binding, rest_api};

/// Maximum number of open connections. Further ones wait.
const MAX_CONNECTIONS: u64 = 16_384;
/// How long a connection may take to send the rest of a response before it is closed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
/// A connection is closed after this time without a complete head of a request, or if the client
/// does not read a response.
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);
/// While a client waits for a connection, an idle one is closed after each such interval.
const EVICTION_INTERVAL: Duration = Duration::from_millis(1);
/// Maximum size of the head of a request, in bytes.
const MAX_HEAD_BYTES: usize = 64 << 10;

/// The open connections of all ports.
#[derive(Debug)]
pub(crate) struct Connections {
    slots: Arc<Semaphore>,
    /// Asks a connection to close if it is idle, the oldest first.
    eviction: Notify,
}

impl Connections {
    pub(crate) fn new(ports: usize) -> Connections {
        Connections {
            slots: Arc::new(Semaphore::new(max_connections(ports))),
            eviction: Notify::new(),
        }
    }

    /// Waits until another connection can be opened.
    async fn reserve(&self) -> Option<OwnedSemaphorePermit> {
        let mut acquire = pin!(Arc::clone(&self.slots).acquire_owned());
        loop {
            match timeout(EVICTION_INTERVAL, acquire.as_mut()).await {
                Ok(permit) => return permit.ok(),
                Err(_) => self.eviction.notify_one(),
            }
        }
    }
}

/// The number of connections that may be open at the same time. Raises the limit of the system if
/// possible; it is often 1,024 files for each process.
#[cfg(unix)]
fn max_connections(ports: usize) -> usize {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    /// Files that the process opens besides connections and ports.
    const RESERVED_FDS: u64 = 128;
    // Each port also holds the connection that waits for a slot.
    let overhead = RESERVED_FDS + 2 * ports as u64;

    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let target = (MAX_CONNECTIONS + overhead).min(maximum.unwrap_or(u64::MAX));
    if current.is_some_and(|current| current < target) {
        // If this fails, the present limit applies.
        let _ = setrlimit(
            Resource::Nofile,
            Rlimit {
                current: Some(target),
                maximum,
            },
        );
    }

    let fd_limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    fd_limit.saturating_sub(overhead).clamp(1, MAX_CONNECTIONS) as usize
}

#[cfg(not(unix))]
fn max_connections(_ports: usize) -> usize {
    MAX_CONNECTIONS as usize
}

/// Accepts connections at a port.
pub(crate) async fn accept(
    listener: TcpListener,
    location: Option<LocationIx>,
    server: Arc<Server>,
    connections: Arc<Connections>,
) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // The process has too many open files, or the client has gone.
            sleep(Duration::from_millis(10)).await;
            continue;
        };
        let Some(permit) = connections.reserve().await else {
            return;
        };

        let server = Arc::clone(&server);
        let connections = Arc::clone(&connections);
        tokio::spawn(async move {
            serve_connection(stream, location, &server, &connections).await;
            drop(permit);
        });
    }
}

/// Answers the requests of a connection until it is closed or idle. If the client closes it, hyper
/// drops the future of the request in progress, which abandons the work for it.
async fn serve_connection(
    stream: TcpStream,
    location: Option<LocationIx>,
    server: &Server,
    connections: &Connections,
) {
    // Otherwise the end of a long response could wait for an acknowledgment. The response is
    // complete even without it.
    let _ = stream.set_nodelay(true);

    // Counts the beginning and the end of each request, so it is odd while a response is computed.
    let activity = AtomicU32::new(0);
    let service = service_fn(async |request| {
        activity.fetch_add(1, Ordering::Relaxed);
        let response = respond(server, request, location).await;
        activity.fetch_add(1, Ordering::Relaxed);
        Ok::<_, Infallible>(response)
    });
    let mut connection = pin!(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(IDLE_TIMEOUT)
            .max_buf_size(MAX_HEAD_BYTES)
            .serve_connection(TokioIo::new(stream), service)
    );

    loop {
        let before = activity.load(Ordering::Relaxed);
        let mut eviction = pin!(connections.eviction.notified());
        // A connection that ends with an error has no client to report it to.
        let close_or_eviction = poll_fn(|context| match connection.as_mut().poll(context) {
            Poll::Ready(_) => Poll::Ready(true),
            Poll::Pending => eviction.as_mut().poll(context).map(|()| false),
        });
        let is_closed = timeout(IDLE_TIMEOUT, close_or_eviction)
            .await
            .unwrap_or(false);
        if is_closed {
            return;
        }

        let is_idle = before.is_multiple_of(2) && before == activity.load(Ordering::Relaxed);
        if is_idle {
            connection.as_mut().graceful_shutdown();
            let _ = timeout(SHUTDOWN_TIMEOUT, connection).await;
            return;
        }
    }
}

async fn respond(
    server: &Server,
    request: Request<Incoming>,
    location: Option<LocationIx>,
) -> Response {
    let mut response = match route(server, request, location).await {
        Ok(response) => response,
        Err(rejection) => error_response(&rejection),
    };

    // A browser must not run a value as a page of this server.
    let headers = response.headers_mut();
    headers
        .entry(CONTENT_TYPE)
        .or_insert(HeaderValue::from_static("application/octet-stream"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// Handles a request by the protocol that its path belongs to.
async fn route(
    server: &Server,
    request: Request<Incoming>,
    location: Option<LocationIx>,
) -> Result<Response, Rejection> {
    let header = |name: &str| request.headers().get(name).map(HeaderValue::as_bytes);
    let is_page = false;
    if let Err(reason) = server.hosts.check(header, is_page) {
        return Err(Rejection::new(StatusCode::FORBIDDEN, reason));
    }

    let path = request.uri().path();
    if path.starts_with("/edgelag/") {
        control::respond(server, &request).await
    } else if path.starts_with("/client/v4/") {
        Ok(rest_api::respond(server, request).await)
    } else {
        binding::respond(server, request, location).await
    }
}
