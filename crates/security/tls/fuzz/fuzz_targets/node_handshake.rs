//! What somebody without a certificate sends to the port between nodes.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_tls::fuzzing::node_handshake(input);
});
