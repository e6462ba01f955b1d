use aws_lc_rs::hmac;

/// A secret key that is mixed into content digests. This prevents an attacker who can read a digest
/// from using it to confirm a guess about the content.
#[derive(Debug)]
pub struct DigestKey(hmac::Key);

impl DigestKey {
    pub fn new(secret: &[u8]) -> DigestKey {
        DigestKey(hmac::Key::new(hmac::HMAC_SHA256, secret))
    }

    /// Computes a keyed digest, which is the first 16 bytes of the HMAC-SHA-256 of `scope` and
    /// `digest`.
    ///
    /// The same digest produces unrelated results in different scopes. This computation is part of
    /// the persistent format.
    pub fn apply(&self, scope: u128, digest: [u8; 16]) -> [u8; 16] {
        let tag = hmac::sign(&self.0, [scope.to_be_bytes(), digest].as_flattened());
        let mut keyed = [0; 16];
        keyed.copy_from_slice(&tag.as_ref()[..16]);
        keyed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keyed_digests_never_change() {
        let keyed = DigestKey::new(&[5; 32]).apply(7, [9; 16]);
        assert_eq!(
            u128::from_be_bytes(keyed),
            0x2025_fbd8_02ca_68ce_5967_5505_af5f_0ca6
        );
    }
}
