//! Implements the fuzz target in `fuzz/`. A unit test also runs the same code on the saved corpus.

use std::io::ErrorKind;
use std::sync::{Arc, LazyLock};

use rustls::{ServerConfig, ServerConnection};
use time::OffsetDateTime;

use crate::{CertificateAuthority, NodeIdentity};

/// The TLS record types that a node may send to an unauthenticated peer: `change_cipher_spec`,
/// `alert`, `handshake` and `application_data`. TLS 1.3 uses the last type for the encrypted part
/// of the handshake.
const RECORDS: [u8; 4] = [20, 21, 22, 23];

static NODE: LazyLock<Arc<ServerConfig>> = LazyLock::new(|| {
    let directory = std::env::temp_dir().join(format!("squorum-handshakes-{}", std::process::id()));
    let now = OffsetDateTime::now_utc();
    let authority =
        CertificateAuthority::open(&directory, now).expect("the temporary directory is writable");
    let issued = authority.issue("node1", &[], now);
    let issued = issued.expect("the node name is valid");
    let identity =
        NodeIdentity::open(&issued.directory).expect("the newly issued certificate is valid");
    let _ = std::fs::remove_dir_all(&directory);
    identity.server()
});

/// Feeds `input` to the peer port's TLS server, as if it came from a client without a certificate.
/// Returns `true` if the server started a handshake.
///
/// Panics if the handshake completes or if the server sends anything other than TLS records.
pub fn node_handshake(mut input: &[u8]) -> bool {
    let connection = ServerConnection::new(Arc::clone(&NODE));
    let mut connection = connection.expect("the server configuration is valid");
    let mut output = Vec::new();
    let mut has_started = false;
    while !input.is_empty() {
        match connection.read_tls(&mut input) {
            Ok(0) => break,
            Ok(_) => {}
            // rustls returns this error when its buffer is full and has to be processed first.
            Err(error) => assert_eq!(error.kind(), ErrorKind::Other, "{error}"),
        }
        let state = connection.process_new_packets();
        while connection.wants_write() {
            connection
                .write_tls(&mut output)
                .expect("writing to a Vec cannot fail");
        }
        let Ok(state) = state else { break };
        assert_eq!(
            state.plaintext_bytes_to_read(),
            0,
            "the server accepted data from an unauthenticated client"
        );
        has_started |= !output.is_empty();
    }
    assert!(
        connection.is_handshaking(),
        "the handshake completed without a client certificate"
    );
    check_records(&output);
    has_started
}

fn check_records(mut output: &[u8]) {
    while let Some(([kind, _, _, high, low], rest)) = output.split_first_chunk() {
        assert!(RECORDS.contains(kind), "unexpected TLS record type {kind}");
        let length = usize::from(u16::from_be_bytes([*high, *low]));
        output = &rest[length..];
    }
    assert!(output.is_empty(), "the last TLS record is truncated");
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    #[test]
    fn the_fuzz_corpus_passes() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/node_handshake");
        let mut started = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            started += u64::from(super::node_handshake(&input));
        }
        assert!(started > 0, "no input started a handshake");
    }
}
