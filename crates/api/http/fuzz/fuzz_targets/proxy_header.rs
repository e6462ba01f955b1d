//! Fuzzes the parser for PROXY protocol headers.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_http::fuzzing::proxy_header(input);
});
