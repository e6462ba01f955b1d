use std::time::Duration;

use squorum_log::Stepper;
use squorum_types::Random;
use tokio::time::sleep;

use super::SlowSyncs;

/// The longest that a sync normally takes on a fast disk, a typical disk and a shared disk,
/// respectively.
///
/// Simulated syncs must take some time so that we can catch a node that acknowledges an entry
/// before syncing it. Such a bug loses data only if the power fails while the sync is still in
/// progress.
const SYNC_MS_MAX: [u64; 3] = [1, 5, 25];
/// On average, one in this many syncs is much slower than usual.
const SLOW_SYNC_ONCE_IN: u64 = 200;
const SLOW_SYNC_MS_MAX: u64 = 80;
const MARKER_INTERVAL: Duration = Duration::from_millis(50);

/// Runs the log's writer as a task instead of a thread. The task writes and syncs one batch at a
/// time until its process stops.
pub async fn write_log(mut stepper: Stepper, slow_syncs: SlowSyncs, mut random: Random) {
    let sync_ms_max = SYNC_MS_MAX[random.below(SYNC_MS_MAX.len() as u64) as usize];
    let mut since_marker = Duration::ZERO;
    loop {
        let sync_ms = if random.once_in(SLOW_SYNC_ONCE_IN) {
            1 + random.below(SLOW_SYNC_MS_MAX)
        } else {
            1 + random.below(sync_ms_max)
        };
        let sync = slow_syncs.of(sync_ms);
        sleep(sync).await;
        stepper.step();
        since_marker += sync;
        if since_marker >= MARKER_INTERVAL && stepper.marker_is_behind() {
            since_marker = Duration::ZERO;
            sleep(slow_syncs.least()).await;
            stepper.sync_marker();
        }
    }
}
