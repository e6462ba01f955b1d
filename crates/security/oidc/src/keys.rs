//! The public keys of an issuer.

use jsonwebtoken::jwk::{CommonParameters, Jwk, KeyOperations, PublicKeyUse};
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Validation, decode};
use serde::Deserialize;
use serde_json::Value;
use squorum_types::parse_cost;

use crate::error::excerpt;
use crate::token::{Claims, Token};
use crate::{IssuerError, TokenError};

const KEYS_MAX: usize = 256;
/// Maximum number of keys that are tried for a token. This matters only if it has no key ID.
const CANDIDATES_MAX: usize = 8;

#[derive(Debug)]
pub(crate) struct KeySet {
    pub(crate) issuer: String,
    keys: Vec<Key>,
}

#[derive(Debug)]
struct Key {
    parameters: CommonParameters,
    public: DecodingKey,
}

#[derive(Deserialize)]
struct Document {
    keys: Vec<Value>,
}

impl KeySet {
    /// Parses a JWKS. Keys that cannot verify an asymmetric signature are skipped.
    pub(crate) fn parse(issuer: &str, json: &[u8]) -> Result<KeySet, IssuerError> {
        let cost = parse_cost::check(json, parse_cost::SETTINGS_BYTES_MAX);
        cost.map_err(|error| IssuerError::Keys(error.to_string()))?;
        let invalid = |_| IssuerError::Keys("expected an object with the list \"keys\"".to_owned());
        let Document { keys } = serde_json::from_slice(json).map_err(invalid)?;
        if keys.len() > KEYS_MAX {
            return Err(IssuerError::Keys(format!(
                "it has more than {KEYS_MAX} keys"
            )));
        }
        Ok(KeySet {
            issuer: issuer.to_owned(),
            keys: keys.into_iter().filter_map(Key::parse).collect(),
        })
    }

    /// Returns the claims of a token that this issuer has signed.
    pub(crate) fn verify(&self, token: &Token<'_>) -> Result<Claims, TokenError> {
        if token.issuer != self.issuer {
            return Err(TokenError::UnknownIssuer(excerpt(&token.issuer)));
        }
        // `Claims::check` does these checks, because the library cannot use the cluster's clock.
        let mut validation = Validation::new(token.algorithm);
        (validation.validate_exp, validation.validate_aud) = (false, false);
        let mut error = TokenError::UnknownKey;
        for key in self
            .keys
            .iter()
            .filter(|key| key.fits(token))
            .take(CANDIDATES_MAX)
        {
            match decode(token.text, &key.public, &validation) {
                Ok(verified) => return Ok(verified.claims),
                Err(_) => error = TokenError::Signature,
            }
        }
        Err(error)
    }
}

impl Key {
    fn parse(json: Value) -> Option<Key> {
        let jwk: Jwk = serde_json::from_value(json).ok()?;
        let (public, parameters) = (DecodingKey::from_jwk(&jwk).ok()?, jwk.common);
        let operations = parameters.key_operations.as_ref();
        let is_usable = public.family() != AlgorithmFamily::Hmac
            && matches!(
                parameters.public_key_use,
                None | Some(PublicKeyUse::Signature)
            )
            && operations.is_none_or(|it| it.contains(&KeyOperations::Verify));
        is_usable.then_some(Key { parameters, public })
    }

    fn fits(&self, token: &Token<'_>) -> bool {
        let algorithm = self.parameters.key_algorithm;
        (token.key_id.is_none() || token.key_id == self.parameters.key_id)
            && self.public.family() == token.algorithm.family()
            && algorithm.is_none_or(|it| it == token.algorithm.into())
    }
}
