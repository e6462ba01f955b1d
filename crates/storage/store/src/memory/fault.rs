/// The kind of operation that a [`Fault`] applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    Commit,
    Flush,
    ReplaceRange,
}

/// An injected failure that makes a single future operation return
/// [`StoreError::Io`](crate::StoreError::Io).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fault {
    pub operation: Operation,
    /// The number of operations of this kind that succeed before the fault triggers.
    pub after: u32,
    /// Whether the operation takes effect despite returning an error, as when a device completes a
    /// write but the acknowledgement is lost.
    pub takes_effect: bool,
}
