//! Which requests the local servers accept. Any page in the user's browser can send them some.

use std::net::IpAddr;

use clap::Args;

const LOCALHOST: &str = "localhost";
/// Names that no site can register. workerd sends the second one to its KV namespaces.
const RESERVED_NAMES: [&str; 2] = [LOCALHOST, "fake-host"];

/// The names under which a server may be reached.
#[derive(Clone, Debug, Args)]
pub struct AllowedHosts {
    /// Accept requests for this hostname, in addition to localhost and IP addresses; repeatable
    #[arg(long, value_name = "NAME")]
    allow_host: Vec<String>,
}

impl AllowedHosts {
    /// Checks a request by its headers. Links on other sites may lead to an address that `is_page`.
    ///
    /// # Errors
    /// The reason for a rejection: the request is for a name that another site may have pointed at
    /// this machine (DNS rebinding), or it comes from a page of another site.
    pub fn check<'h>(
        &self,
        header: impl Fn(&str) -> Option<&'h [u8]>,
        is_page: bool,
    ) -> Result<(), String> {
        let request = RequestHeaders::read(header);

        let name = strip_port(&request.host);
        if !is_canonical_ip(name) && !self.allows_name(name) {
            return Err(format!(
                "Unknown host; to allow it, start edgelag with --allow-host {}",
                name.escape_default()
            ));
        }

        let follows_link = is_page && request.is_navigation();
        if request.is_cross_origin() || (request.is_cross_site() && !follows_link) {
            return Err("Cross-site requests are not allowed".to_owned());
        }
        Ok(())
    }

    fn allows_name(&self, name: &str) -> bool {
        let allowed = self.allow_host.iter().map(String::as_str);
        allowed
            .chain(RESERVED_NAMES)
            .any(|allowed| allowed.eq_ignore_ascii_case(name))
    }
}

/// The headers with which a browser says where a request goes and comes from, in lower case.
struct RequestHeaders {
    /// With its port, if it has one.
    host: String,
    origin: Option<String>,
    fetch_site: Option<String>,
    fetch_destination: Option<String>,
}

impl RequestHeaders {
    fn read<'h>(header: impl Fn(&str) -> Option<&'h [u8]>) -> RequestHeaders {
        let text = |name| header(name).map(|value| String::from_utf8_lossy(value).to_lowercase());
        RequestHeaders {
            // Browsers always name the host, so a request without one is no danger.
            host: text("host").unwrap_or_else(|| LOCALHOST.to_owned()),
            origin: text("origin"),
            fetch_site: text("sec-fetch-site"),
            fetch_destination: text("sec-fetch-dest"),
        }
    }

    fn is_cross_origin(&self) -> bool {
        let Some(origin) = &self.origin else {
            return false;
        };
        match origin.split_once("://") {
            Some((_scheme, host)) => host != self.host,
            None => true,
        }
    }

    /// The site `none` means that the user has typed the address or opened a bookmark.
    fn is_cross_site(&self) -> bool {
        !matches!(
            self.fetch_site.as_deref(),
            None | Some("same-origin" | "none")
        )
    }

    fn is_navigation(&self) -> bool {
        self.fetch_destination.as_deref() == Some("document")
    }
}

fn strip_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        // The last colon of `[::1]` belongs to the address.
        Some((name, port)) if !port.contains(']') => name,
        _ => host,
    }
}

/// Whether a name is an IP address in its usual form. Browsers do not say where a request comes
/// from if it is for another spelling of this machine's address, such as `0.0.0.0`.
fn is_canonical_ip(name: &str) -> bool {
    let Ok(address) = name.trim_matches(['[', ']']).parse::<IpAddr>() else {
        return false;
    };
    !address.is_unspecified() && address == address.to_canonical()
}
