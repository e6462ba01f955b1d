//! Policies of every kind, by which callers of every kind are judged.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_policy::fuzzing::policy(input);
});
