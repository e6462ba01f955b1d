//! Parses a JSON Web Token (JWT) and checks its claims.

use std::collections::BTreeMap;

use jsonwebtoken::dangerous::insecure_decode_claims;
use jsonwebtoken::{Algorithm, AlgorithmFamily, decode_header};
use serde::Deserialize;
use serde_json::Value;

use crate::TokenError;

/// Maximum difference between the clocks of the issuer and the cluster.
const LEEWAY_SECONDS: u64 = 60;
/// The prefixes of the claims from which AWS takes session tags and the source identity.
const SESSION_CLAIMS: [&str; 2] = [
    "https://aws.amazon.com/tags",
    "https://aws.amazon.com/source_identity",
];
/// The condition keys that only a standard claim can supply.
const STANDARD_KEYS: [&str; 7] = ["amr", "aud", "exp", "iss", "nbf", "oaud", "sub"];

/// A token whose signature has not been checked. It has only what is needed to find the key.
pub(crate) struct Token<'a> {
    pub(crate) text: &'a str,
    pub(crate) issuer: String,
    pub(crate) algorithm: Algorithm,
    pub(crate) key_id: Option<String>,
}

impl Token<'_> {
    pub(crate) fn parse(text: &str) -> Result<Token<'_>, TokenError> {
        // SDKs send the contents of the token file unchanged, including a final newline.
        let text = text.trim();
        let claims: Claims = insecure_decode_claims(text).map_err(|_| TokenError::Malformed)?;
        let header = decode_header(text)
            .ok()
            .filter(|it| it.alg.family() != AlgorithmFamily::Hmac);
        let header = header.ok_or(TokenError::Algorithm)?;
        Ok(Token {
            text,
            issuer: claims.iss,
            algorithm: header.alg,
            key_id: header.kid,
        })
    }
}

/// The claims of a token. Times are seconds since the Unix epoch, and may have a fraction.
#[derive(Deserialize)]
pub(crate) struct Claims {
    iss: String,
    pub(crate) sub: String,
    aud: Audiences,
    exp: f64,
    nbf: Option<f64>,
    #[serde(flatten)]
    others: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Audiences {
    One(String),
    Many(Vec<String>),
}

impl Claims {
    /// Checks the claims at the time `now`, and returns the first accepted audience that they name.
    pub(crate) fn check<'a>(
        &self,
        accepted: &'a [String],
        now: u64,
    ) -> Result<&'a str, TokenError> {
        let (start, end) = (self.nbf.unwrap_or(0.0) as u64, self.exp as u64);
        if now >= end.saturating_add(LEEWAY_SECONDS) {
            return Err(TokenError::Expired { now, end });
        }
        if now < start.saturating_sub(LEEWAY_SECONDS) {
            return Err(TokenError::NotYetValid { now, start });
        }
        if self.sub.is_empty() {
            return Err(TokenError::Malformed);
        }
        // A session without these attributes could escape a `Deny` statement that tests them.
        let is_for_session = |name: &String| SESSION_CLAIMS.iter().any(|it| name.starts_with(it));
        if self.others.keys().any(is_for_session) {
            return Err(TokenError::SessionClaims);
        }
        let audience = accepted.iter().find(|it| self.audiences().contains(it));
        audience.map(String::as_str).ok_or(TokenError::Audience)
    }

    /// Returns the name and the values of every claim other than `sub` and `aud` that has a value.
    /// As on AWS, `oaud` is the unchanged `aud` claim.
    pub(crate) fn values(&self) -> Vec<(String, Vec<String>)> {
        let standard = [
            ("iss", vec![self.iss.clone()]),
            ("oaud", self.audiences().to_vec()),
            ("exp", vec![self.exp.to_string()]),
            ("nbf", self.nbf.iter().map(f64::to_string).collect()),
        ];
        let standard = standard.map(|(name, values)| (name.to_owned(), values));
        let others = self.others.iter().filter(|(name, _)| !is_impostor(name));
        let others = others.map(|(name, value)| match value {
            Value::Array(list) => (name.clone(), list.iter().filter_map(text_of).collect()),
            value => (name.clone(), Vec::from_iter(text_of(value))),
        });
        let all = standard.into_iter().chain(others);
        all.filter(|(_, values)| !values.is_empty()).collect()
    }

    fn audiences(&self) -> &[String] {
        match &self.aud {
            Audiences::One(audience) => std::slice::from_ref(audience),
            Audiences::Many(audiences) => audiences,
        }
    }
}

/// Returns `true` if a custom claim would have the same condition key as a standard claim. Some
/// issuers let users define custom claims, and the names of condition keys ignore case.
fn is_impostor(name: &str) -> bool {
    name != "amr" && STANDARD_KEYS.contains(&name.to_lowercase().as_str())
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}
