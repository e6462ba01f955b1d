//! Paces one outgoing snapshot.

use squorum_shares::PacedJob;

use crate::entry_log::AppendedBytes;

pub(super) struct SnapshotPace<'a> {
    job: &'a PacedJob,
    appended: &'a AppendedBytes,
    /// The total of `appended` at the start of the transfer, plus the bytes that have been sent.
    covered_bytes: u64,
}

impl<'a> SnapshotPace<'a> {
    pub(super) fn new(job: &'a PacedJob, appended: &'a AppendedBytes) -> SnapshotPace<'a> {
        SnapshotPace {
            job,
            appended,
            covered_bytes: appended.total(),
        }
    }

    /// Waits until a chunk may be sent. The snapshot must keep up with the group's log, or the leader
    /// would not retain the entries that follow it, and the peer would never catch up.
    pub(super) async fn pass(&mut self, bytes: u64) {
        self.covered_bytes += bytes;
        match self.appended.total() > self.covered_bytes {
            true => self.job.hurry(bytes).await,
            false => self.job.pace(bytes).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use squorum_shares::{BackgroundPacer, RATE_MIN};
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_yields_to_clients_only_while_it_keeps_up_with_the_log() {
        let (pacer, appended) = (BackgroundPacer::default(), AppendedBytes::default());
        pacer.record_client_request(Duration::from_millis(1));
        pacer.adjust([]);
        let job = pacer.job(0..=u64::MAX);
        let (mut pace, began) = (SnapshotPace::new(&job, &appended), Instant::now());
        appended.append(1, 1, 5 * RATE_MIN as usize);
        for expected_seconds in [0, 0, 0, 0, 0, 0, 1, 2] {
            pace.pass(RATE_MIN).await;
            assert_eq!(began.elapsed().as_secs(), expected_seconds);
        }
    }
}
