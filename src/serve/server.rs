//! What all connections share: the way to the simulation, limits for bodies, and the forms of
//! answers.

use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::ext::ReasonPhrase;
use hyper::header::HeaderName;
use hyper::{Request, Response, StatusCode, header};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::places::{Place, Places};
use super::rejection::{Rejection, check_key};
use super::request::{Query, segments};
use super::session::Session;
use super::sessions::Sessions;
use super::store_client::{Action, Answer, Operation, Reply, StoreClient, StoreRequest};
use crate::args::ServeArgs;
use edgelag_command::Hosts;
use edgelag_command::failure::CliError;
use edgelag_core::base::LocationIx;

/// Maximum time for the body of a request.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// How many bodies above a size, in bytes, are read at the same time. Further ones wait. The
/// smallest need no limit.
const LARGE_BODIES: [(u64, usize); 2] = [(1 << 20, 16), (64 << 10, 512)];
/// The rest of a body that is too large is ignored up to this size, so that the client can read the
/// answer.
const IGNORED_BYTES: usize = 200 << 20;

const LOCATION: HeaderName = HeaderName::from_static("el-location");
const SESSION: HeaderName = HeaderName::from_static("el-session");
const NAMESPACE: HeaderName = HeaderName::from_static("el-namespace");

/// The way to the simulation, and its limits.
pub(super) struct Server {
    pub(super) sessions: Arc<Sessions>,
    pub(super) hosts: Hosts,
    pub(super) places: Places,
    session: Arc<Session>,
    /// One for each of [`LARGE_BODIES`].
    large_bodies: [Semaphore; 2],
    /// Admits one analysis at a time.
    analyses: Arc<Semaphore>,
}

/// The server, with the session of a request and where it enters.
pub(super) struct Target<'s> {
    pub(super) server: &'s Server,
    pub(super) store: StoreClient,
    pub(super) place: Place,
}

impl Target<'_> {
    /// An operation on a key there.
    pub(super) fn operation(&self, key: &str, action: Action) -> Result<Operation, Rejection> {
        check_key(key).map(|()| Operation {
            place: self.place.clone(),
            key: key.to_owned(),
            action,
        })
    }

    /// Executes one operation.
    pub(super) async fn operate(&self, key: &str, action: Action) -> Result<Answer, Rejection> {
        Ok(self
            .operate_all(vec![self.operation(key, action)?])
            .await?
            .remove(0))
    }

    /// Executes operations; fails if one of them does.
    pub(super) async fn operate_all(
        &self,
        operations: Vec<Operation>,
    ) -> Result<Vec<Answer>, Rejection> {
        let answers = self
            .store
            .ask(|reply| StoreRequest::Operate(operations, reply))
            .await?;
        answers
            .iter()
            .find_map(|answer| answer.failure)
            .map_or(Ok(answers), |failure| Err(failure.into()))
    }
}

/// An answer with its body.
pub(super) type Answered = Response<Full<Bytes>>;

impl Server {
    pub(super) fn new(sessions: Arc<Sessions>, session: Arc<Session>, args: &ServeArgs) -> Server {
        let large_bodies = LARGE_BODIES.map(|(_, count)| Semaphore::new(count));
        let analyses = Arc::new(Semaphore::new(1));
        Server {
            sessions,
            hosts: args.hosts.clone(),
            places: Places::of(&session.case),
            session,
            large_bodies,
            analyses,
        }
    }

    /// Analyses what `request` returns on another thread, while the server answers other requests.
    /// Recordings are large, so the next one is requested only when the analysis before has ended.
    pub(super) async fn analyse<R: Send + 'static, T: Send + 'static>(
        &self,
        store: &StoreClient,
        request: impl FnOnce(Reply<R>) -> StoreRequest,
        analysis: impl FnOnce(&Session, R) -> Result<T, CliError> + Send + 'static,
    ) -> Result<T, Rejection> {
        let failed = |message: String| Rejection::new(StatusCode::INTERNAL_SERVER_ERROR, message);
        let permit = Arc::clone(&self.analyses).acquire_owned().await;
        let recorded = store.ask(request).await?;
        let session = Arc::clone(&self.session);
        let analysed = tokio::task::spawn_blocking(move || {
            let result = analysis(&session, recorded);
            drop(permit);
            result
        });
        let analysed = analysed
            .await
            .map_err(|_| failed("The analysis has failed".to_owned()))?;
        analysed.map_err(|(CliError::User(message) | CliError::Io(message))| {
            failed(message.trim().to_owned())
        })
    }

    /// The session that a request names.
    pub(super) fn store<B>(&self, request: &Request<B>) -> Result<StoreClient, Rejection> {
        self.sessions.get(&session_name(request)?)
    }

    /// Where a request of a Worker enters: by its headers, or by the port.
    pub(super) fn place<B>(
        &self,
        request: &Request<B>,
        location: Option<LocationIx>,
    ) -> Result<Place, Rejection> {
        let header = |name| header_text(request, name);
        let location = match (header(LOCATION), location) {
            (Some(name), _) => self.places.location(name)?,
            (None, Some(location)) => location,
            (None, None) => {
                let message = "No location: send the header EL-Location, or use the ports of \
                               --port-per-location";
                return Err(Rejection::bad_request(message));
            }
        };
        Ok(Place {
            location,
            ..self.places.central(header(NAMESPACE))?
        })
    }

    /// Reads a body of at most `limit` bytes.
    pub(super) async fn read_body(&self, body: Incoming, limit: usize) -> Result<Bytes, Rejection> {
        let size = body.size_hint().upper().unwrap_or(u64::MAX);
        let group = LARGE_BODIES.iter().position(|&(above, _)| size > above);
        let _permit = match group {
            Some(group) => self.large_bodies[group].acquire().await.ok(),
            None => None,
        };
        let is_late = |_| {
            Rejection::new(
                StatusCode::REQUEST_TIMEOUT,
                "The body did not arrive in time",
            )
        };
        timeout(BODY_TIMEOUT, collect(body, limit))
            .await
            .map_err(is_late)?
    }
}

fn header_text<B>(request: &Request<B>, name: HeaderName) -> Option<&str> {
    request
        .headers()
        .get(name)
        .and_then(|value| std::str::from_utf8(value.as_bytes()).ok())
}

/// The name of the session of a request, from a header or a parameter; empty for the main one.
pub(super) fn session_name<B>(request: &Request<B>) -> Result<String, Rejection> {
    let query = Query::of(request.uri())?;
    Ok(header_text(request, SESSION)
        .or(query.get("session"))
        .unwrap_or_default()
        .to_owned())
}

async fn collect(mut body: Incoming, limit: usize) -> Result<Bytes, Rejection> {
    let mut bytes = Vec::new();
    let mut size = 0;
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|_| Rejection::bad_request("The body is incomplete"))?;
        let Ok(data) = frame.into_data() else {
            continue;
        };
        size += data.len();
        if size <= limit {
            bytes.extend_from_slice(&data);
        } else {
            bytes = Vec::new();
        }
        if size > IGNORED_BYTES {
            break;
        }
    }
    if size > limit {
        Err(Rejection::too_large(format!(
            "Value length of {size} exceeds limit of {limit}."
        )))
    } else {
        Ok(bytes.into())
    }
}

/// A successful answer.
pub(super) fn ok(body: impl Into<Bytes>) -> Answered {
    Response::new(Full::new(body.into()))
}

/// A successful answer of a media type.
pub(super) fn typed(media_type: &'static str, body: impl Into<Bytes>) -> Answered {
    let mut answer = ok(body);
    answer.headers_mut().insert(
        header::CONTENT_TYPE,
        header::HeaderValue::from_static(media_type),
    );
    answer
}

/// A successful answer in JSON.
pub(super) fn json(value: &impl serde::Serialize) -> Answered {
    typed(
        "application/json",
        serde_json::to_vec(value).expect("all keys are strings"),
    )
}

/// A failure as text. Workers see only the reason phrase, so it contains the message, too.
pub(super) fn failed(rejection: &Rejection) -> Answered {
    let mut answer = typed(
        "text/plain; charset=utf-8",
        rejection.message.clone() + "\n",
    );
    *answer.status_mut() = rejection.status;
    if let Ok(reason) = ReasonPhrase::try_from(rejection.message.as_bytes()) {
        answer.extensions_mut().insert(reason);
    }
    answer
}

/// The path below `/edgelag/` or `/client/v4/`, in decoded segments.
pub(super) fn path_after<B>(request: &Request<B>, first: usize) -> Result<Vec<String>, Rejection> {
    segments(request.uri()).map(|mut path| path.split_off(first.min(path.len())))
}
