//! Fuzzes the parsing and evaluation of every kind of policy, for every kind of principal.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    squorum_policy::fuzzing::policy(input);
});
