//! Fuzzes signature verification with requests that are modified after signing.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_sigv4::fuzzing::signature(input);
});
