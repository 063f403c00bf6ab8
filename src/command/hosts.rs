//! Which requests the local servers answer. Any page in the user's browser can send them some.

use std::net::IpAddr;

use clap::Args;

/// The names under which a server may be reached.
#[derive(Clone, Debug, Args)]
pub struct Hosts {
    /// Also answer requests for this host name, besides localhost and IP addresses; repeatable
    #[arg(long, value_name = "NAME")]
    allow_host: Vec<String>,
}

/// Names that no site can register. workerd sends the second one to its KV namespaces.
const OWN_NAMES: [&str; 2] = ["localhost", "fake-host"];

impl Hosts {
    /// Checks a request by its headers. Links on other sites may lead to an address that `is_page`.
    ///
    /// # Errors
    /// The reason for a refusal: the request is for a name that another site may have pointed at
    /// this machine (DNS rebinding), or it comes from a page of another site.
    pub fn check<'h>(
        &self,
        header: impl Fn(&str) -> Option<&'h [u8]>,
        is_page: bool,
    ) -> Result<(), String> {
        let header = |name| header(name).map(|value| String::from_utf8_lossy(value).to_lowercase());
        // Browsers always name the host.
        let host = header("host").unwrap_or_else(|| OWN_NAMES[0].to_owned());
        let name = host
            .rsplit_once(':')
            .filter(|(_, port)| !port.contains(']'))
            .map_or(&*host, |(name, _)| name);
        let mut names = self.allow_host.iter().map(String::as_str).chain(OWN_NAMES);
        // Browsers do not say where a request for other spellings of this machine's address comes
        // from.
        let is_plain =
            |address: IpAddr| !address.is_unspecified() && address == address.to_canonical();
        if !name.trim_matches(['[', ']']).parse().is_ok_and(is_plain)
            && !names.any(|it| it.eq_ignore_ascii_case(name))
        {
            return Err(format!(
                "Unknown host; to allow it, start edgelag with --allow-host {}",
                name.escape_default()
            ));
        }
        let is_foreign = |origin: String| {
            origin
                .split_once("://")
                .is_none_or(|(_, site)| site != host)
        };
        let is_link = is_page && header("sec-fetch-dest").is_some_and(|it| it == "document");
        let is_elsewhere =
            header("sec-fetch-site").is_some_and(|site| site != "same-origin" && site != "none");
        if header("origin").is_some_and(is_foreign) || is_elsewhere && !is_link {
            Err("Pages of other sites cannot use this server".to_owned())
        } else {
            Ok(())
        }
    }
}
