//! Fuzzes the TLS handshake on the peer port with input from a client that has no certificate.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_tls::fuzzing::node_handshake(input);
});
