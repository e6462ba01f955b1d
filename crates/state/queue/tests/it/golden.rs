//! Golden tests for all persisted formats.
//!
//! Do not change the expected bytes, because that would break compatibility with every existing log
//! and store. The tests give each field a different value.

mod confirmations;
mod controls;
mod entry;
mod names;
mod outcome;
mod overtaking;
mod row;
mod run;
mod selected;
mod tenant;

use prost::Message;

/// Asserts that `value` encodes to the hex string `golden` and survives a round trip.
fn check<M: Message + Default + PartialEq + std::fmt::Debug>(name: &str, value: &M, golden: &str) {
    let hex: String = value
        .encode_to_vec()
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect();
    assert_eq!(hex, golden, "{name}");
    assert_eq!(
        M::decode(&value.encode_to_vec()[..]).as_ref(),
        Ok(value),
        "{name}"
    );
    assert_ne!(*value, M::default(), "{name} must not be the default value");
}

/// Returns `byte` repeated 16 times.
fn sixteen(byte: u8) -> bytes::Bytes {
    vec![byte; 16].into()
}
