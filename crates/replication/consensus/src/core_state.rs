use openraft::errors::Fatal;
use openraft::{Raft, RaftState};
use tokio::sync::oneshot;

use crate::raft_types::TypeConfig;
use crate::state_machine::StateMachine;

/// Runs `read` on the state of the Raft core, after the core has processed all earlier messages.
///
/// The caller may drop the future, for example if the core is blocked on disk I/O. We avoid
/// openraft's `with_raft_state` because it logs an error whenever that happens.
pub(crate) async fn core_state<V: Send + 'static>(
    raft: &Raft<TypeConfig, StateMachine>,
    read: impl FnOnce(&RaftState<TypeConfig>) -> V + Send + 'static,
) -> Result<V, Fatal<TypeConfig>> {
    let (sender, receiver) = oneshot::channel();
    let request = move |state: &RaftState<TypeConfig>| {
        // The send fails if the caller has stopped waiting, which is harmless.
        let _ = sender.send(read(state));
    };
    raft.external_request(request).await?;
    receiver.await.map_err(|_| Fatal::Stopped)
}
