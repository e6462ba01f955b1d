#![allow(clippy::unwrap_used)]

use proptest::prelude::*;
use squorum_encryption::{AccountKey, DecryptError, Key};

const CONTEXT: &[u8] = b"000000000000/1\0message";

fn ciphertext(content: &[u8]) -> (AccountKey, Vec<u8>) {
    let account = AccountKey::new(Key::new([7; 32]));
    let data = account.data_key([9; 16]);
    let mut buffer = data.new_buffer(content.len());
    buffer.extend_from_slice(content);
    let ciphertext = data.encrypt(CONTEXT, buffer);
    (account, ciphertext)
}

#[test]
fn modified_or_truncated_ciphertext_is_rejected() {
    let (account, ciphertext) = ciphertext(b"order 7 of Ana");
    assert_eq!(
        account.decrypt(CONTEXT, ciphertext.clone()).unwrap(),
        b"order 7 of Ana"
    );
    for bit in 0..ciphertext.len() * 8 {
        let mut changed = ciphertext.clone();
        changed[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(
            account.decrypt(CONTEXT, changed),
            Err(DecryptError),
            "bit {bit}"
        );
    }
    for length in 0..ciphertext.len() {
        assert_eq!(
            account.decrypt(CONTEXT, ciphertext[..length].to_vec()),
            Err(DecryptError)
        );
    }
}

#[test]
fn decryption_fails_with_another_context_or_key() {
    let (account, ciphertext) = ciphertext(b"order 7 of Ana");
    assert_eq!(
        account.decrypt(b"000000000000/1\0massage", ciphertext.clone()),
        Err(DecryptError)
    );
    let other = AccountKey::new(Key::new([8; 32]));
    assert_eq!(other.decrypt(CONTEXT, ciphertext), Err(DecryptError));
}

#[test]
fn no_two_messages_have_the_same_nonce() {
    let account = AccountKey::new(Key::new([7; 32]));
    let data = account.data_key([9; 16]);
    let headers = (0..1_000).map(|_| data.encrypt(CONTEXT, data.new_buffer(0))[..29].to_vec());
    let headers: std::collections::BTreeSet<_> = headers.collect();
    assert_eq!(headers.len(), 1_000);
}

proptest! {
    #[test]
    fn encrypted_content_decrypts(content in proptest::collection::vec(any::<u8>(), 0..4096)) {
        let (account, ciphertext) = ciphertext(&content);
        prop_assert_eq!(account.decrypt(CONTEXT, ciphertext), Ok(content));
    }

    #[test]
    fn random_bytes_do_not_decrypt(bytes in proptest::collection::vec(any::<u8>(), 0..256)) {
        let (account, _) = ciphertext(b"");
        prop_assert_eq!(account.decrypt(CONTEXT, bytes), Err(DecryptError));
    }
}
