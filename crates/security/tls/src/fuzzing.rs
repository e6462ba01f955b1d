//! What the fuzz target in `fuzz/` does with an input; the test below does the same with the inputs that
//! were kept.

use std::io::ErrorKind;
use std::sync::{Arc, LazyLock};

use rustls::{ServerConfig, ServerConnection};
use time::OffsetDateTime;

use crate::{CertificateAuthority, NodeIdentity};

/// Types of records that a node sends before it knows who is there: a change of ciphers, alerts, its handshake and
/// what is encrypted of it.
const RECORDS: [u8; 4] = [20, 21, 22, 23];

static NODE: LazyLock<Arc<ServerConfig>> = LazyLock::new(|| {
    let directory = std::env::temp_dir().join(format!("squorum-handshakes-{}", std::process::id()));
    let now = OffsetDateTime::now_utc();
    let authority =
        CertificateAuthority::open(&directory, now).expect("a new directory can be written");
    let issued = authority.issue("node1", &[], now);
    let issued = issued.expect("the name can be a node's");
    let identity = NodeIdentity::open(&issued.directory).expect("the files were just written");
    let _ = std::fs::remove_dir_all(&directory);
    identity.server()
});

/// What somebody without a certificate sends to the port between nodes. Panics if he is let in, or is answered
/// anything but TLS. True if a handshake began.
pub fn node_handshake(mut input: &[u8]) -> bool {
    let connection = ServerConnection::new(Arc::clone(&NODE));
    let mut connection = connection.expect("the configuration was made for servers");
    let mut answer = Vec::new();
    let mut has_begun = false;
    while !input.is_empty() {
        match connection.read_tls(&mut input) {
            Ok(0) => break,
            Ok(_) => {}
            // It takes no more before what it has is looked at.
            Err(error) => assert_eq!(error.kind(), ErrorKind::Other, "{error}"),
        }
        let state = connection.process_new_packets();
        while connection.wants_write() {
            connection
                .write_tls(&mut answer)
                .expect("memory takes everything");
        }
        let Ok(state) = state else { break };
        assert_eq!(
            state.plaintext_bytes_to_read(),
            0,
            "bytes of nobody are read"
        );
        has_begun |= !answer.is_empty();
    }
    assert!(connection.is_handshaking(), "nobody was let in");
    check_records(&answer);
    has_begun
}

fn check_records(mut answer: &[u8]) {
    while let Some(([kind, _, _, high, low], rest)) = answer.split_first_chunk() {
        assert!(RECORDS.contains(kind), "a record of type {kind}");
        let length = usize::from(u16::from_be_bytes([*high, *low]));
        answer = &rest[length..];
    }
    assert!(answer.is_empty(), "a record is cut off");
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    #[test]
    fn handshakes_that_are_kept() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/node_handshake");
        let mut begun = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            begun += u64::from(super::node_handshake(&input));
        }
        assert!(begun > 0, "{begun} handshakes began");
    }
}
