use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use squorum_consensus::{GroupOptions, SleepWatch};
use squorum_types::{Clock, Timestamp};

use crate::cluster::{Cluster, long_timeouts};
use crate::harness::wait_until;

/// The simulated suspend time, shared by all members.
static SLEPT_MS: AtomicU64 = AtomicU64::new(0);

struct SteadyClock {
    began: Instant,
}

impl Clock for SteadyClock {
    fn now(&self) -> Timestamp {
        Timestamp(0)
    }

    fn monotonic_ms(&self) -> u64 {
        self.began.elapsed().as_millis() as u64 + SLEPT_MS.load(Ordering::Relaxed)
    }
}

fn with_sleep_watch(options: &mut GroupOptions) {
    long_timeouts(options);
    let began = Instant::now();
    options.sleep = Some(SleepWatch::new(Arc::new(SteadyClock { began })));
}

/// The clock that measures the lease stops while the machine is suspended. After resuming, the
/// leader cannot trust its lease, because another leader may have been elected in the meantime.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_resumed_leader_must_renew_its_lease_before_serving() {
    let cluster = Cluster::with(with_sleep_watch).await;
    let leader = cluster.group(cluster.leader().await);
    wait_until("the leader to serve", || leader.can_serve_locally()).await;
    SLEPT_MS.store(60_000, Ordering::Relaxed);
    assert!(!leader.can_serve_locally());
    wait_until("the leader to serve again", || leader.can_serve_locally()).await;
    cluster.shutdown().await;
}
