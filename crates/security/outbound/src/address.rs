//! The address of an HTTP server.

use std::fmt;

use http::Uri;

/// The scheme, host and port of an HTTP or HTTPS server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    pub is_encrypted: bool,
    /// The host name or IP address. An IPv6 address is enclosed in brackets.
    pub host: String,
    pub port: u16,
}

impl Address {
    /// Parses an `http` or `https` URL that has no path or query string.
    ///
    /// If the URL does not specify a port, the `port` closure is called to choose one. The
    /// closure's argument is `true` if the URL uses HTTPS.
    pub fn parse(url: &str, port: impl FnOnce(bool) -> u16) -> Option<Address> {
        let uri: Uri = url.parse().ok()?;
        let is_encrypted = match uri.scheme_str()? {
            "http" => false,
            "https" => true,
            _ => return None,
        };
        if !matches!(uri.path(), "" | "/") || uri.query().is_some() {
            return None;
        }
        let host = uri.host().filter(|host| !host.is_empty())?;
        // `Uri` treats an invalid port like a missing one.
        let host_and_port = uri.authority()?.as_str().rsplit('@').next()?;
        let has_port = host_and_port.trim_end_matches(':') != host;
        Some(Address {
            is_encrypted,
            host: host.to_owned(),
            port: match uri.port_u16() {
                Some(port) => port,
                None if has_port => return None,
                None => port(is_encrypted),
            },
        })
    }

    /// Returns the server that an absolute URI names.
    pub fn of(uri: &Uri) -> Option<Address> {
        let origin = format!("{}://{}", uri.scheme()?, uri.authority()?);
        Address::parse(&origin, default_port)
    }

    /// Replaces the server in `uri` with this one.
    pub fn locate(&self, uri: &Uri) -> Result<Uri, http::Error> {
        let target = uri.path_and_query().map_or("/", |target| target.as_str());
        Ok(format!("{self}{target}").parse()?)
    }

    pub fn authority(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    /// Returns the authority as the AWS SDKs sign it, which is without a default port.
    pub fn host_header(&self) -> String {
        if self.port == default_port(self.is_encrypted) {
            return self.host.clone();
        }
        self.authority()
    }

    /// Returns the host without the brackets around an IPv6 address. HTTP requires the brackets,
    /// but resolvers reject them.
    pub fn name(&self) -> &str {
        self.host.trim_matches(['[', ']'])
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.is_encrypted { "https" } else { "http" };
        write!(f, "{scheme}://{}", self.authority())
    }
}

pub fn default_port(is_encrypted: bool) -> u16 {
    if is_encrypted { 443 } else { 80 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_port_is_not_replaced_with_the_default() {
        for (url, port) in [
            ("http://node", Some(80)),
            ("http://node:", Some(80)),
            ("http://[::1]", Some(80)),
            ("http://[::1]:9324", Some(9324)),
            ("http://127.0.0.1:99999", None),
            ("http://node:93z4", None),
        ] {
            let address = Address::parse(url, |_| 80);
            assert_eq!(address.map(|it| it.port), port, "{url}");
        }
    }
}
