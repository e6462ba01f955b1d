#![allow(clippy::unwrap_used)]

use proptest::prelude::*;
use squorum_encryption::{AccountKey, Key, SealError};

const CONTEXT: &[u8] = b"000000000000/1\0message";

fn sealed(content: &[u8]) -> (AccountKey, Vec<u8>) {
    let account = AccountKey::new(Key::new([7; 32]));
    let data = account.data_key([9; 16]);
    let mut room = data.room(content.len());
    room.extend_from_slice(content);
    let sealed = data.seal(CONTEXT, room);
    (account, sealed)
}

#[test]
fn one_changed_bit_anywhere_and_nothing_opens() {
    let (account, sealed) = sealed(b"order 7 of Ana");
    assert_eq!(
        account.open(CONTEXT, sealed.clone()).unwrap(),
        b"order 7 of Ana"
    );
    for bit in 0..sealed.len() * 8 {
        let mut changed = sealed.clone();
        changed[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(account.open(CONTEXT, changed), Err(SealError), "bit {bit}");
    }
    for length in 0..sealed.len() {
        assert_eq!(
            account.open(CONTEXT, sealed[..length].to_vec()),
            Err(SealError)
        );
    }
}

#[test]
fn what_is_moved_does_not_open() {
    let (account, sealed) = sealed(b"order 7 of Ana");
    assert_eq!(
        account.open(b"000000000000/1\0massage", sealed.clone()),
        Err(SealError)
    );
    let other = AccountKey::new(Key::new([8; 32]));
    assert_eq!(other.open(CONTEXT, sealed), Err(SealError));
}

#[test]
fn no_two_messages_have_the_same_nonce() {
    let account = AccountKey::new(Key::new([7; 32]));
    let data = account.data_key([9; 16]);
    let heads = (0..1_000).map(|_| data.seal(CONTEXT, data.room(0))[..29].to_vec());
    let heads: std::collections::BTreeSet<_> = heads.collect();
    assert_eq!(heads.len(), 1_000);
}

proptest! {
    #[test]
    fn whatever_is_sealed_opens(content in proptest::collection::vec(any::<u8>(), 0..4096)) {
        let (account, sealed) = sealed(&content);
        prop_assert_eq!(account.open(CONTEXT, sealed), Ok(content));
    }

    #[test]
    fn bytes_of_anybody_open_to_nothing(bytes in proptest::collection::vec(any::<u8>(), 0..256)) {
        let (account, _) = sealed(b"");
        prop_assert_eq!(account.open(CONTEXT, bytes), Err(SealError));
    }
}
