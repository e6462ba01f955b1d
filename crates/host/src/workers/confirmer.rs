use std::time::Duration;

use squorum_cluster::stopped;
use squorum_node::proposals::MetaHandle;
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};

/// How often to confirm that the local replica is up to date. Requests may only be authorized with
/// metadata that is at most one second old, so we check several times per second.
const INTERVAL: Duration = Duration::from_millis(250);

/// Periodically confirms that the local metadata replica is up to date, so that access revoked
/// through another node is also revoked on this node.
pub(crate) struct Confirmer {
    pub(crate) meta: MetaHandle,
}

impl Confirmer {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let confirm = async {
            let mut ticks = interval(INTERVAL);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            loop {
                ticks.tick().await;
                // Ignore failures and try again at the next tick. If a request needs up-to-date
                // metadata in the meantime, that request reports the error.
                let _ = self.meta.confirm_by_lease().await;
            }
        };
        tokio::select! {
            () = confirm => {}
            () = stopped(&mut shutdown) => {}
        }
    }
}
