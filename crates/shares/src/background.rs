//! Paces background work, such as scrubs and snapshots, to the capacity that clients leave.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::cluster::ClientLatency;
use tokio::time::Instant;

use crate::spare_rate::SpareRate;

/// A job that has fallen behind may make up for this much time, since timers are not exact.
const CATCH_UP_MAX: Duration = Duration::from_millis(10);

/// The pacer of one node. Until it is first adjusted, it limits nothing. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct BackgroundPacer(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    spare: SpareRate,
    used_bytes: u64,
    current: ClientLatency,
    previous: ClientLatency,
}

impl BackgroundPacer {
    pub fn record_client_request(&self, took: Duration) {
        let (us, current) = (took.as_micros() as u64, &mut self.0.lock().current);
        current.requests += 1;
        current.squared_us = current.squared_us.saturating_add(us.saturating_mul(us));
    }

    /// Returns the latency of this node's clients in the last complete interval.
    pub fn client_latency(&self) -> ClientLatency {
        self.0.lock().previous
    }

    /// Ends an interval, given the latencies that the other members have reported.
    pub fn adjust(&self, others: impl IntoIterator<Item = ClientLatency>) {
        let state = &mut *self.0.lock();
        state.previous = std::mem::take(&mut state.current);
        let all = others.into_iter().chain([state.previous]);
        let (requests, squares) = all.fold((0.0, 0.0), |(requests, squares), it| {
            (
                requests + it.requests as f64,
                squares + it.squared_us as f64,
            )
        });
        // The root mean square follows the slowest requests more closely than the mean does.
        let latency_us = (requests > 0.0).then(|| (squares / requests).sqrt());
        let used_bytes = std::mem::take(&mut state.used_bytes);
        state.spare.adjust(used_bytes, latency_us);
    }

    /// Returns a job that runs at the pacer's rate, but within `limits`, in bytes per second. Every
    /// job gets that whole rate, so no job can starve another.
    pub fn job(&self, limits: RangeInclusive<u64>) -> PacedJob {
        let (pacer, due_at) = (self.clone(), Mutex::default());
        PacedJob {
            pacer,
            limits,
            due_at,
        }
    }
}

#[derive(Debug)]
pub struct PacedJob {
    pacer: BackgroundPacer,
    limits: RangeInclusive<u64>,
    /// The time at which the work so far is within the rate.
    due_at: Mutex<Option<Instant>>,
}

impl PacedJob {
    /// Returns a job that has a constant rate.
    pub fn fixed(bytes_per_second: u64) -> PacedJob {
        BackgroundPacer::default().job(bytes_per_second..=bytes_per_second)
    }

    pub fn bytes_per_second(&self) -> u64 {
        let spare = self.pacer.0.lock().spare.bytes_per_second;
        spare.max(*self.limits.start()).min(*self.limits.end())
    }

    /// Counts `bytes` of work, and returns the time until the work before it is within the rate.
    pub fn charge(&self, bytes: u64) -> Duration {
        self.charge_at(bytes, self.bytes_per_second())
    }

    /// Counts `bytes` of work, and waits until the work before it is within the rate.
    pub async fn pace(&self, bytes: u64) {
        wait(self.charge(bytes)).await;
    }

    /// Like [`pace`](Self::pace), but for work that must not yield to clients. Only the upper limit
    /// applies.
    pub async fn hurry(&self, bytes: u64) {
        wait(self.charge_at(bytes, *self.limits.end())).await;
    }

    fn charge_at(&self, bytes: u64, bytes_per_second: u64) -> Duration {
        self.pacer.0.lock().used_bytes += bytes;
        let (now, mut due_at) = (Instant::now(), self.due_at.lock());
        let earliest = now.checked_sub(CATCH_UP_MAX).unwrap_or(now);
        let start = due_at.map_or(now, |it| it.max(earliest));
        let cost = Duration::from_secs_f64(bytes as f64 / bytes_per_second.max(1) as f64);
        *due_at = Some(start + cost);
        start.saturating_duration_since(now)
    }
}

/// Even a timer that is due takes until the next millisecond, which would limit a fast job.
async fn wait(time: Duration) {
    match time.is_zero() {
        true => tokio::task::yield_now().await,
        false => tokio::time::sleep(time).await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RATE_MIN;

    /// Returns the seconds for which a job waits before the last of five equal steps.
    async fn seconds(bytes: u64, step: impl AsyncFn(u64)) -> f64 {
        let began = Instant::now();
        for _ in 0..5 {
            step(bytes).await;
        }
        (began.elapsed().as_secs_f64() * 10.0).round() / 10.0
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_period_does_not_allow_a_burst() {
        let job = PacedJob::fixed(1000);
        assert_eq!(seconds(500, async |it| job.pace(it).await).await, 2.0);
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!(seconds(500, async |it| job.pace(it).await).await, 2.0);
    }

    #[tokio::test(start_paused = true)]
    async fn the_clients_of_another_member_slow_a_job_down_within_its_limits() {
        let (pacer, other) = (BackgroundPacer::default(), BackgroundPacer::default());
        let took = async |limits| {
            let job = pacer.job(limits);
            seconds(RATE_MIN, async |it| job.pace(it).await).await
        };
        assert_eq!(took(0..=u64::MAX).await, 0.0);
        other.record_client_request(Duration::from_millis(3));
        other.adjust([]);
        (0..30).for_each(|_| pacer.adjust([other.client_latency()]));
        assert_eq!(took(0..=u64::MAX).await, 4.0);
        assert_eq!(took(2 * RATE_MIN..=u64::MAX).await, 2.0);
        assert_eq!(took(0..=RATE_MIN / 2).await, 8.0);
        let job = pacer.job(0..=4 * RATE_MIN);
        assert_eq!(seconds(RATE_MIN, async |it| job.hurry(it).await).await, 1.0);
    }
}
