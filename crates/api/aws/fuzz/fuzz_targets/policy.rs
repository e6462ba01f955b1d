//! Fuzzes the `Policy` attribute of queues.

#![no_main]

#[allow(dead_code)]
#[path = "../../tests/it/fake.rs"]
mod fake;

use std::sync::Arc;

use squorum_aws::fuzzing::FuzzHarness;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let harness = FuzzHarness::new(
        fake::Fake::default(),
        Arc::new(fake::CounterEntropy::default()),
    );
    harness.policy(input);
});
