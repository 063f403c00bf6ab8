//! What the logs of CDNs and web servers look like, both for traces that replay them and for
//! measurements.
//!
//! - nginx and Apache: <https://httpd.apache.org/docs/current/logs.html#common>
//! - CloudFront: <https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/standard-logs-reference.html>
//! - Cloudflare: <https://developers.cloudflare.com/logs/logpush/logpush-job/datasets/zone/http_requests/>

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;

/// Begins the first line of a log of CloudFront. Joined files have it several times.
pub const CLOUDFRONT_VERSION: &str = "#Version:";
/// Begins the line with which CloudFront names the columns of the following ones.
pub const CLOUDFRONT_FIELDS: &str = "#Fields:";

/// A line of Cloudflare's data set `http_requests`. The user chooses the fields of a Logpush job,
/// so nearly all are optional.
///
/// `Number` is the type of the numbers about the response. A reader that needs none of them uses
/// [`IgnoredAny`](serde::de::IgnoredAny), so that it rejects no line because of them.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct CloudflareLine<Number> {
    /// A date, or a number since 1970, as `timestamp_format` of the job says.
    pub edge_start_timestamp: Value,
    /// In the same format as the start.
    pub edge_end_timestamp: Option<Value>,
    /// The code of an airport.
    pub edge_colo_code: Option<String>,
    /// Such as `GET`.
    pub client_request_method: Option<String>,
    client_request_host: Option<String>,
    #[serde(rename = "ClientRequestURI")]
    client_request_uri: Option<String>,
    client_request_path: Option<String>,
    /// Such as `hit` or `expired`.
    pub cache_cache_status: Option<String>,
    /// The status code of HTTP.
    pub edge_response_status: Option<Number>,
    /// Without the headers.
    pub edge_response_body_bytes: Option<Number>,
    /// With the headers.
    pub edge_response_bytes: Option<Number>,
    /// As the edge measures it, so without the way to the client.
    pub edge_time_to_first_byte_ms: Option<Number>,
    /// 0 for a hit.
    pub origin_response_duration_ms: Option<Number>,
}

impl<Number> CloudflareLine<Number> {
    /// Host, path and query, by which Cloudflare caches by default, as far as the log has them.
    /// `None` without a path.
    pub fn cache_key(&self) -> Option<String> {
        let host = self.client_request_host.as_deref().unwrap_or_default();
        let path_and_query = self.client_request_uri.as_deref();
        let uri = path_and_query.or(self.client_request_path.as_deref())?;
        Some(format!("{host}{uri}"))
    }
}

/// The parts of a line in the common or the combined log format:
/// `192.0.2.1 - - [21/Dec/2026:08:40:09 +0530] "GET /a HTTP/1.1" 200 512 "-" "curl"`.
#[derive(Clone, Copy, Debug)]
pub struct AccessLine<'l> {
    /// All that precedes the date: the address, the user, and perhaps a virtual host.
    pub sender: &'l str,
    /// Without its brackets.
    pub date: &'l str,
    /// Such as `GET`.
    pub method: &'l str,
    /// With the query; `None` for a malformed request.
    pub path: Option<&'l str>,
    /// The status, the size, and all further fields.
    pub response: &'l str,
}

impl<'l> AccessLine<'l> {
    /// `None` if the line has another format.
    pub fn split(line: &'l str) -> Option<AccessLine<'l>> {
        let (sender, rest) = line.split_once(" [")?;
        let (date, rest) = rest.split_once("] \"")?;
        let (request, response) = rest.split_once("\" ")?;

        let mut words = request.split(' ');
        Some(AccessLine {
            sender,
            date,
            method: words.next()?,
            path: words.next(),
            response,
        })
    }

    /// The date in seconds since 1970; `None` if it is invalid or earlier.
    pub fn seconds(&self) -> Option<u64> {
        let timestamp = Timestamp::strptime("%d/%b/%Y:%H:%M:%S %z", self.date).ok()?;
        u64::try_from(timestamp.as_second()).ok()
    }
}
