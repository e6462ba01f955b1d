use std::fmt;

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use crate::digest::{hex, sha256_hex};
use crate::{ALGORITHM, AmzDate, TERMINATOR};

/// A SigV4 signing key, which is derived from a secret access key for one date, region and service.
#[derive(Clone)]
pub struct SigningKey(Hmac<Sha256>);

impl SigningKey {
    /// Derives a signing key. `day` has the form `YYYYMMDD`.
    pub fn derive(secret: &str, day: &str, region: &str, service: &str) -> SigningKey {
        SigningKey(mac(&derive(secret, day, region, service)))
    }

    /// Returns the hexadecimal signature of a canonical request. `region` and `service` must be the
    /// ones that the key was derived for.
    pub fn sign(
        &self,
        canonical_request: &[u8],
        signed_at: AmzDate,
        region: &str,
        service: &str,
    ) -> [u8; 64] {
        let mac = self.signed(canonical_request, signed_at, region, service);
        hex(&mac.finalize().into_bytes().into())
    }

    /// Returns `true` if `signature` is valid for the canonical request. The comparison takes
    /// constant time.
    pub(crate) fn verify(
        &self,
        signature: &[u8; 32],
        canonical_request: &[u8],
        signed_at: AmzDate,
        region: &str,
        service: &str,
    ) -> bool {
        let mac = self.signed(canonical_request, signed_at, region, service);
        mac.verify_slice(signature).is_ok()
    }

    /// Feeds the SigV4 string to sign into an HMAC, and returns the HMAC without finalizing it.
    fn signed(
        &self,
        canonical_request: &[u8],
        signed_at: AmzDate,
        region: &str,
        service: &str,
    ) -> Hmac<Sha256> {
        let mut mac = self.0.clone();
        let time = signed_at.text();
        let (day, hash) = (&time[..8], sha256_hex(canonical_request));
        for part in [ALGORITHM.as_bytes(), b"\n", &time, b"\n", day] {
            mac.update(part);
        }
        for part in [region, service, TERMINATOR] {
            mac.update(b"/");
            mac.update(part.as_bytes());
        }
        mac.update(b"\n");
        mac.update(&hash);
        mac
    }
}

fn derive(secret: &str, day: &str, region: &str, service: &str) -> [u8; 32] {
    let secret = ["AWS4", secret].concat();
    let mut key = hmac_sha256(secret.as_bytes(), day.as_bytes());
    for text in [region, service, TERMINATOR] {
        key = hmac_sha256(&key, text.as_bytes());
    }
    key
}

fn hmac_sha256(key: &[u8], text: &[u8]) -> [u8; 32] {
    mac(key).chain_update(text).finalize().into_bytes().into()
}

fn mac(key: &[u8]) -> Hmac<Sha256> {
    Hmac::new_from_slice(key).expect("HMAC accepts keys of any length")
}

impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SigningKey")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_derivation_matches_botocore() {
        let secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
        let key = derive(secret, "20260102", "us-east-1", "sqs");
        let expected = b"d868e18798b74a70c3f3a873e6003cda476c504a467a239d34fb3f1256f743dd";
        assert_eq!(&hex(&key), expected);
    }
}
