use std::fmt::Debug;

use bytes::Bytes;
use futures::future::BoxFuture;
use squorum_store::StoreError;

/// Lets the owner of a group complete a snapshot in which the sender could not read some rows.
pub trait SnapshotRepair: Debug + Send + Sync {
    /// Called before the first row of a snapshot is received.
    fn begin(&self) -> BoxFuture<'_, ()>;

    /// Returns the value to store for an incoming row. The store still has the replica's old rows.
    /// This method may block.
    fn row(&self, key: &[u8], value: Bytes) -> Result<Bytes, StoreError>;

    /// Called after the snapshot has been installed, and before its sender learns of that.
    fn installed(&self) -> BoxFuture<'_, ()>;
}
