//! Chooses the HTTP proxy that the environment names for a server.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

use http::{HeaderValue, Uri};
use hyper_util::client::proxy::matcher::Matcher;

use crate::{Address, ExchangeError, default_port};

/// The first segments of the IPv6 addresses of the metadata services of EC2 and EKS.
const METADATA_SEGMENTS: [u16; 2] = [0xfd00, 0xec2];

/// The values of `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.
#[derive(Clone)]
pub struct ProxySettings {
    http: Option<String>,
    https: Option<String>,
    exceptions: String,
}

impl fmt::Debug for ProxySettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The URLs may contain passwords.
        f.debug_struct("ProxySettings").finish_non_exhaustive()
    }
}

#[derive(Debug)]
pub(crate) struct Proxy {
    pub(crate) address: Address,
    pub(crate) authorization: Option<HeaderValue>,
}

impl ProxySettings {
    /// Reads `HTTPS_PROXY` and `NO_PROXY`. Plain HTTP stays direct, because a proxy could read it.
    pub fn for_https() -> ProxySettings {
        ProxySettings {
            http: None,
            https: variable("HTTPS_PROXY"),
            exceptions: variable("NO_PROXY").unwrap_or_default(),
        }
    }

    /// Also reads `HTTP_PROXY`.
    pub fn for_all() -> ProxySettings {
        ProxySettings {
            http: variable("HTTP_PROXY"),
            ..ProxySettings::for_https()
        }
    }

    pub(crate) fn includes_http(&self) -> bool {
        self.http.is_some()
    }

    pub fn is_direct(&self, server: &Address) -> bool {
        matches!(self.proxy_for(server), Ok(None))
    }

    /// Returns the proxy for a server, or `None` if the server is reached directly.
    pub(crate) fn proxy_for(&self, server: &Address) -> Result<Option<Proxy>, ExchangeError> {
        let (name, url) = match server.is_encrypted {
            true => ("HTTPS_PROXY", &self.https),
            false => ("HTTP_PROXY", &self.http),
        };
        let (Some(url), Ok(uri)) = (url, server.to_string().parse::<Uri>()) else {
            return Ok(None);
        };
        if is_local(server.name()) || self.is_exception(&uri, server.port) {
            return Ok(None);
        }
        let found = Matcher::builder()
            .all(url.trim())
            .build_lossy()
            .intercept(&uri);
        let invalid = || {
            let problem = format!(
                "{name} is not a URL such as http://proxy.example.com:3128, and SOCKS is not supported"
            );
            ExchangeError::Invalid(problem)
        };
        let found = found.ok_or_else(invalid)?;
        let address = Address::parse(&found.uri().to_string(), default_port);
        Ok(Some(Proxy {
            address: address.ok_or_else(invalid)?,
            authorization: found.basic_auth().cloned(),
        }))
    }

    fn is_exception(&self, uri: &Uri, port: u16) -> bool {
        // The matcher does not know the common forms `*.DOMAIN` and `HOST:PORT`, and it does not
        // apply `*` to IP addresses.
        let port = format!(":{port}");
        let entries = self.exceptions.split(',').map(|entry| match entry.trim() {
            "*" => "*,0.0.0.0/0,::/0",
            entry => {
                let entry = entry.strip_suffix(port.as_str()).unwrap_or(entry);
                entry.trim_start_matches('*')
            }
        });
        let exceptions = Vec::from_iter(entries).join(",");
        let matcher = Matcher::builder().all("http://proxy").no(exceptions);
        matcher.build_lossy().intercept(uri).is_none()
    }
}

/// Returns `true` for this machine and for its metadata services. A proxy would reach its own instead.
fn is_local(host: &str) -> bool {
    let is_local_v4 = |it: Ipv4Addr| it.is_loopback() || it.is_link_local() || it.is_unspecified();
    match host.parse::<IpAddr>().map(|it| it.to_canonical()) {
        Ok(IpAddr::V4(address)) => is_local_v4(address),
        Ok(IpAddr::V6(address)) => {
            address.is_loopback()
                || address.is_unicast_link_local()
                || address.is_unspecified()
                || address.segments().starts_with(&METADATA_SEGMENTS)
        }
        Err(_) => {
            let domain = host.trim_end_matches('.').rsplit('.').next();
            domain.is_some_and(|it| it.eq_ignore_ascii_case("localhost"))
        }
    }
}

/// Reads a variable. As in curl, its name in lower case takes precedence.
fn variable(name: &str) -> Option<String> {
    let read = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    read(&name.to_lowercase()).or_else(|| read(name))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn route(proxy: &str, exceptions: &str, url: &str) -> Result<Option<String>, String> {
        let settings = ProxySettings {
            http: Some("plain:8080".to_owned()),
            https: Some(proxy.to_owned()),
            exceptions: exceptions.to_owned(),
        };
        let found = settings.proxy_for(&Address::parse(url, default_port).unwrap());
        let found = found.map_err(|error| error.to_string())?;
        Ok(found.map(|proxy| proxy.address.to_string()))
    }

    #[test]
    fn the_scheme_of_the_server_selects_the_proxy() {
        let found = |url| route("http://ana:secret@secure:3128/", "", url).unwrap();
        assert_eq!(found("https://s3.test").unwrap(), "http://secure:3128");
        assert_eq!(found("http://10.1.2.3").unwrap(), "http://plain:8080");
    }

    #[test]
    fn this_machine_and_metadata_services_are_reached_directly() {
        for host in [
            "localhost",
            "bucket.LOCALHOST.",
            "127.1.2.3",
            "[::1]",
            "[::ffff:127.0.0.1]",
            "169.254.169.254",
            "169.254.170.2",
            "[fd00:ec2::23]",
        ] {
            assert_eq!(route("", "", &format!("http://{host}")), Ok(None), "{host}");
        }
    }

    #[test]
    fn the_common_forms_of_exceptions_are_understood() {
        for (exceptions, host, is_direct) in [
            ("a, s3.test", "s3.test", true),
            (".test", "s3.test", true),
            ("*.test", "s3.test", true),
            ("3.test", "s3.test", false),
            ("s3.test:9000", "s3.test:9000", true),
            ("s3.test:9000", "s3.test", false),
            ("10.0.0.0/8", "10.1.2.3", true),
            ("*", "10.1.2.3", true),
            ("*", "s3.test", true),
        ] {
            let found = route("proxy:1", exceptions, &format!("https://{host}"));
            assert_eq!(found.unwrap().is_none(), is_direct, "{exceptions} {host}");
        }
    }

    #[test]
    fn an_unusable_proxy_is_an_error_that_hides_the_password() {
        for proxy in [
            "socks5://ana:secret@a:1",
            "ftp://a",
            "http://a b",
            "a:99999",
        ] {
            let error = route(proxy, "", "https://s3.test").unwrap_err();
            assert!(error.starts_with("HTTPS_PROXY") && !error.contains("secret"));
            assert_eq!(route(proxy, "s3.test", "https://s3.test"), Ok(None));
        }
    }
}
