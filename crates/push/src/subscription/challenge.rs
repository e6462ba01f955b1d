//! Reads the challenges of a 401 response, and answers them.
//!
//! Many servers send Basic challenges that RFC 7617 does not allow, such as one without a realm. The
//! answer does not depend on any parameter, so only the name of the scheme is read.

use http::header::WWW_AUTHENTICATE;
use http::{HeaderMap, HeaderValue, Uri};
use http_auth::{PasswordClient, PasswordParams};

#[derive(Debug)]
pub(super) enum Challenge {
    Basic,
    Digest(Box<PasswordClient>),
}

impl Challenge {
    /// Returns the strongest challenge that can be answered.
    pub(super) fn find(headers: &HeaderMap) -> Option<Challenge> {
        let mut found = None;
        for value in headers.get_all(WWW_AUTHENTICATE) {
            for (scheme, text) in split(&String::from_utf8_lossy(value.as_bytes())) {
                if scheme.eq_ignore_ascii_case("basic") {
                    found = Some(Challenge::Basic);
                } else if let Ok(client @ PasswordClient::Digest(_)) = text.try_into() {
                    return Some(Challenge::Digest(Box::new(client)));
                }
            }
        }
        found
    }

    /// Returns the `Authorization` header for a POST request to `uri`.
    pub(super) fn answer(
        self,
        (user, password): &(String, String),
        uri: &Uri,
    ) -> Option<HeaderValue> {
        let answer = match self {
            Challenge::Basic => http_auth::basic::encode_credentials(user, password),
            Challenge::Digest(mut client) => {
                let parameters = PasswordParams {
                    username: user,
                    password,
                    uri: uri.path_and_query()?.as_str(),
                    method: "POST",
                    // Without a body, Digest uses `qop=auth`, which is the only form that all
                    // servers implement.
                    body: None,
                };
                client.respond(&parameters).ok()?
            }
        };
        let mut value = HeaderValue::try_from(answer).ok()?;
        value.set_sensitive(true);
        Some(value)
    }
}

/// Returns the scheme and the full text of each challenge in a header value. Commas separate both
/// challenges and parameters, and only the name of a parameter is followed by `=`.
fn split(value: &str) -> Vec<(&str, &str)> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    let elements = value.split_inclusive(|character| {
        let is_literal = std::mem::take(&mut is_escaped);
        is_escaped = is_quoted && !is_literal && character == '\\';
        is_quoted ^= !is_literal && character == '"';
        character == ',' && !is_quoted
    });
    let (mut challenges, mut end) = (Vec::<(&str, usize, usize)>::new(), 0);
    for element in elements {
        end += element.len();
        let element = element.trim_start();
        let length = element.find([' ', '\t', ',', ';', '=']);
        let (name, rest) = element.split_at(length.unwrap_or(element.len()));
        if !name.is_empty() && !rest.trim_start().starts_with('=') {
            challenges.push((name, end - element.len(), end));
        } else if let Some((_, _, challenge_end)) = challenges.last_mut() {
            *challenge_end = end;
        }
    }
    let text = |start, end| value[start..end].trim_end_matches([' ', '\t', ',']);
    let challenges = challenges.into_iter();
    challenges
        .map(|(scheme, start, end)| (scheme, text(start, end)))
        .collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn scheme_of(values: &[&str]) -> &'static str {
        let header = |it: &&str| {
            (
                WWW_AUTHENTICATE,
                HeaderValue::from_bytes(it.as_bytes()).unwrap(),
            )
        };
        match Challenge::find(&values.iter().map(header).collect()) {
            Some(Challenge::Basic) => "basic",
            Some(Challenge::Digest(_)) => "digest",
            None => "none",
        }
    }

    #[test]
    fn every_form_of_a_basic_challenge_is_recognized() {
        for value in [
            "Basic",
            "basic",
            "BASIC realm=x",
            "Basic\trealm='x'",
            "Basic realm=",
            "Basic realm=Restricted Area",
            "Basic realm=\"unterminated",
            "Basic realm=\"B\u{fc}ro\", charset=UTF-8",
            "Basic charset=\"UTF-8\"",
            "Basic, Bearer",
            "Bearer,Basic",
            "Negotiate YII=, , Basic",
            r#"Bearer realm="a\", b", error="x", Basic"#,
            r#"Digest realm="r", nonce="n", algorithm=unknown, Basic"#,
        ] {
            assert_eq!(scheme_of(&[value]), "basic", "{value}");
            assert_eq!(scheme_of(&["NTLM", value, "Bearer"]), "basic", "{value}");
        }
    }

    #[test]
    fn the_word_basic_elsewhere_is_not_a_challenge() {
        for value in [
            "",
            "Basically",
            "Bearer realm=Basic",
            "Bearer realm=x, basic = y",
            r#"Bearer realm="a, Basic b""#,
            r#"Bearer realm="a\", Basic b""#,
        ] {
            assert_eq!(scheme_of(&[value]), "none", "{value}");
        }
    }

    #[test]
    fn digest_is_preferred_because_it_does_not_reveal_the_password() {
        let digest = r#"Digest realm="a, Basic", nonce="n", qop="auth,auth-int""#;
        for value in [
            format!("Basic, {digest}"),
            format!("Negotiate YII==, {digest}, Basic"),
        ] {
            assert_eq!(scheme_of(&[&value]), "digest", "{value}");
        }
        assert_eq!(scheme_of(&["Basic", digest]), "digest");
    }
}
