use bytes::Bytes;
use squorum_store::{Overlay, StateStore, StoreError};

/// A state machine that is replicated by a Raft group and runs on the group's apply thread.
///
/// Implementations must be synchronous and deterministic. Replicas that start with the same rows
/// and apply the same entries must produce the same writes.
///
/// Every key must start with the group ID (`u32`, big-endian), followed by a byte that is at least
/// [`FIRST_STATE_BYTE`](crate::FIRST_STATE_BYTE). See also
/// [`group_key_range`](crate::group_key_range).
pub trait ReplicatedState: Send + 'static {
    /// The result that is returned to the proposer of an entry.
    type Outcome: Send + 'static;

    /// Applies one entry within the transaction `txn`. `entry` contains the bytes that were passed
    /// to [`propose`](crate::Group::propose).
    ///
    /// Entries are applied in index order. The indexes may have gaps, because Raft uses some
    /// entries internally. After a restart, the store reverts to its last flush and all later
    /// entries are applied again.
    ///
    /// `wants_outcome` is `true` if a proposer on this node is waiting for the outcome. If it is
    /// `false`, the implementation can skip reading data that only the outcome needs, such as
    /// message bodies. The writes must not depend on this flag.
    ///
    /// # Errors
    ///
    /// Fails only on a store error, which is fatal for the node. An invalid command must be
    /// reported in the outcome instead.
    fn apply(
        &mut self,
        index: u64,
        entry: &Bytes,
        wants_outcome: bool,
        txn: &mut Overlay<'_, StateStore>,
    ) -> Result<Self::Outcome, StoreError>;

    /// Called with the writes of a batch of entries just before they are committed to the store.
    ///
    /// # Errors
    ///
    /// Fails only on a store error, which is fatal for the node.
    fn committing(&mut self, _txn: &Overlay<'_, StateStore>) -> Result<(), StoreError> {
        Ok(())
    }

    /// Called when the writes of all entries up to `index` are visible in the store.
    /// Implementations should publish their side effects from this method.
    ///
    /// It is called once per batch, before any proposer receives its outcome. It is also called for
    /// the initial state when the group starts, and after a snapshot is installed.
    fn committed(&mut self, index: u64);

    /// Called after a snapshot has replaced all of the group's rows. Implementations must discard
    /// any cached data.
    fn reload(&mut self, store: &StateStore) -> Result<(), StoreError>;
}
