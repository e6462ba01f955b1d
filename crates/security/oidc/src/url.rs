use std::fmt;
use std::net::IpAddr;

use http::Uri;
use squorum_outbound::Address;

use crate::IssuerError;

/// A URL from which keys can be fetched safely. It uses HTTPS, unless its host is this machine.
#[derive(Clone, Debug)]
pub struct Url {
    text: String,
    pub(crate) server: Address,
}

impl Url {
    pub fn parse(text: &str) -> Result<Url, IssuerError> {
        let server = server(text).filter(|it| it.is_encrypted || is_loopback(&it.host));
        Ok(Url {
            text: text.to_owned(),
            server: server.ok_or(IssuerError::Url)?,
        })
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.text
    }

    /// Appends a path that starts with a slash.
    pub(crate) fn join(&self, path: &str) -> Url {
        Url {
            text: [self.text.trim_end_matches('/'), path].concat(),
            server: self.server.clone(),
        }
    }
}

impl fmt::Display for Url {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

fn server(url: &str) -> Option<Address> {
    let uri: Uri = url.parse().ok()?;
    let (scheme, authority) = (uri.scheme_str()?, uri.authority()?.as_str());
    let has_valid_port = uri.port_u16().is_some() || Some(authority) == uri.host();
    let default_port = |is_encrypted| if is_encrypted { 443 } else { 80 };
    Address::parse(&format!("{scheme}://{authority}"), default_port)
        .filter(|_| has_valid_port && !authority.contains('@'))
}

fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|it| it.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_http_is_accepted_only_for_this_machine() {
        for (url, is_valid) in [
            ("https://issuer.example/keys?v=2", true),
            ("http://[::1]:8080", true),
            ("http://localhost/realm", true),
            ("http://issuer.example", false),
            ("http://localhost.example", false),
            ("https://ana@issuer.example:443", false),
            ("https://issuer.example:99999", false),
        ] {
            assert_eq!(Url::parse(url).is_ok(), is_valid, "{url}");
        }
    }
}
