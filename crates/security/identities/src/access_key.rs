//! Generates access keys and unique IDs in the formats that AWS uses.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use squorum_types::{AccountId, Entropy};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccessKeyKind {
    /// A long-term access key, with the prefix `AKIA`.
    LongTerm,
    /// A temporary access key, with the prefix `ASIA`.
    Session,
}

/// Generates a 20-character access key ID. As on AWS, the ID encodes the account number, which some
/// tools extract from it.
pub fn new_access_key_id(
    kind: AccessKeyKind,
    account: &AccountId,
    entropy: &dyn Entropy,
) -> String {
    let account: u128 = account.as_str().parse().unwrap_or_default();
    let random = u128::from(entropy.next_u64() >> (64 - 39));
    // The layout is a leading 1 bit, the 40-bit account number and 39 random bits.
    let bits = (1 << 79) | (account << 39) | random;
    let prefix = match kind {
        AccessKeyKind::LongTerm => "AKIA",
        AccessKeyKind::Session => "ASIA",
    };
    prefix.to_owned() + &base32(bits, 16)
}

/// Generates a secret access key, which is 30 random bytes encoded as 40 base64 characters.
pub fn new_secret(entropy: &dyn Entropy) -> String {
    let mut random = [0; 30];
    entropy.fill(&mut random);
    STANDARD.encode(random)
}

/// Generates a 21-character unique ID. The prefix is `AIDA` for a user, `AROA` for a role and
/// `ANPA` for a managed policy.
pub fn new_unique_id(prefix: &str, entropy: &dyn Entropy) -> String {
    let random = u128::from(entropy.next_u64()) << 64 | u128::from(entropy.next_u64());
    prefix.to_owned() + &base32(random >> (128 - 85), 17)
}

/// Encodes the lowest `5 * count` bits as `count` base32 characters.
fn base32(bits: u128, count: u32) -> String {
    const DIGITS: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    let digit = |place: u32| DIGITS[(bits >> (5 * place) & 31) as usize];
    (0..count).rev().map(digit).map(char::from).collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use squorum_records::testing::Counting;

    #[test]
    fn access_key_ids_encode_the_account() {
        // On AWS, the access key ID AKIARZPUZDIKNGW42DFU belongs to account 123456789012.
        let account = AccountId::parse("123456789012").unwrap();
        let id = new_access_key_id(AccessKeyKind::LongTerm, &account, &Counting::default());
        assert_eq!(id.len(), 20);
        assert_eq!(&id[..12], "AKIARZPUZDIK");
        let secret = new_secret(&Counting::default());
        assert_eq!(secret.len(), 40);
        assert_eq!(new_unique_id("AIDA", &Counting::default()).len(), 21);
    }
}
