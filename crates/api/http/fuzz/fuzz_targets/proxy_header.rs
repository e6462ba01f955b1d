//! What connections begin with where a PROXY header is demanded.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_http::fuzzing::proxy_header(input);
});
