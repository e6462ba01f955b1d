//! Fuzzes adding a statement to a policy document and removing it again.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_meta::fuzzing::policy(input);
});
