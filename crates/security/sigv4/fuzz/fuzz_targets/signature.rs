//! Requests that are signed and then changed.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_sigv4::fuzzing::signature(input);
});
