//! Lease handles, which change a visibility timeout without overwriting a handler's change.
//!
//! The runner of a function hides a message during a call and sets the time of its retry afterwards.
//! The handler has the same receipt handle, and may choose that time itself. The runner therefore
//! uses a *lease handle*, which is the receipt handle with a prefix. A change through a lease handle
//! has no effect once the timeout has been changed through the receipt handle.
//!
//! The condition is part of the handle so that it passes through the SQS API. A server without
//! [`Feature::LeaseHandles`](crate::Feature::LeaseHandles) rejects the handle as invalid.

/// A receipt handle never contains a dot.
const PREFIX: &str = "lease.";

/// A handle that refers to no message. Changing its visibility timeout succeeds if the server
/// accepts lease handles.
pub const PROBE: &str = "lease.probe";

pub fn from_receipt_handle(receipt_handle: &str) -> String {
    format!("{PREFIX}{receipt_handle}")
}

/// Returns the receipt handle in a lease handle, or `None` if `handle` is not a lease handle.
pub fn receipt_handle(handle: &str) -> Option<&str> {
    handle.strip_prefix(PREFIX)
}
