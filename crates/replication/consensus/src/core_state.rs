use openraft::errors::Fatal;
use openraft::{Raft, RaftState};
use tokio::sync::oneshot;

use crate::raft_types::TypeConfig;
use crate::state_machine::StateMachine;

/// Runs `read` on the core's state, after everything that the core was told before. The caller may stop
/// waiting, for example for a core that its disk holds up; openraft's own `with_raft_state` would log
/// an error each time.
pub(crate) async fn core_state<V: Send + 'static>(
    raft: &Raft<TypeConfig, StateMachine>,
    read: impl FnOnce(&RaftState<TypeConfig>) -> V + Send + 'static,
) -> Result<V, Fatal<TypeConfig>> {
    let (answer, answered) = oneshot::channel();
    let request = move |state: &RaftState<TypeConfig>| {
        // Nobody waits any more.
        let _ = answer.send(read(state));
    };
    raft.external_request(request).await?;
    answered.await.map_err(|_| Fatal::Stopped)
}
