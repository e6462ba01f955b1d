//! Keeps the batches that are in flight in order.
//!
//! A shard accepts sequence numbers in any order, so a batch can overtake an earlier one. The
//! pipeline hides this from clients:
//!
//! 1. Batches complete in the order of their submission. Once a client has a response, no earlier
//!    command can take effect.
//! 2. Failed attempts are repeated oldest first, and no new batch starts in the meantime.
//! 3. An abandoned batch may still take effect until a later batch acknowledges its numbers. The
//!    batches that were in flight with it are therefore marked as doubtful.

use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesOrdered;
use tokio::time::Instant;

use crate::shards::route::BatchResult;

/// A batch that can be submitted repeatedly.
pub(super) trait Submit: Send + 'static {
    /// Returns `None` if the attempt has failed and should be repeated.
    fn attempt(&mut self) -> impl Future<Output = Option<BatchResult>> + Send;
}

pub(super) struct Completed<B> {
    pub(super) batch: B,
    pub(super) result: BatchResult,
    /// The duration of the last attempt.
    pub(super) took: Duration,
    /// Whether an abandoned batch may yet override the effects of this one.
    pub(super) is_doubtful: bool,
}

struct Attempt<B> {
    serial: u64,
    batch: B,
    result: Option<BatchResult>,
    took: Duration,
}

pub(super) struct Pipeline<B> {
    in_flight: FuturesOrdered<BoxFuture<'static, Attempt<B>>>,
    next_serial: u64,
    doubtful_below: u64,
    is_retrying: bool,
}

impl<B> Default for Pipeline<B> {
    fn default() -> Pipeline<B> {
        Pipeline {
            in_flight: FuturesOrdered::new(),
            next_serial: 0,
            doubtful_below: 0,
            is_retrying: false,
        }
    }
}

impl<B: Submit> Pipeline<B> {
    pub(super) fn len(&self) -> usize {
        self.in_flight.len()
    }

    pub(super) fn is_retrying(&self) -> bool {
        self.is_retrying
    }

    pub(super) fn push(&mut self, batch: B) {
        self.in_flight.push_back(attempt(self.next_serial, batch));
        self.next_serial += 1;
    }

    /// Waits for the oldest attempt, and returns its batch unless it is being retried. Never completes
    /// if the pipeline is empty. This is cancel safe.
    pub(super) async fn next(&mut self) -> Option<Completed<B>> {
        let Some(oldest) = self.in_flight.next().await else {
            return std::future::pending().await;
        };
        self.is_retrying = oldest.result.is_none();
        let Some(result) = oldest.result else {
            self.in_flight
                .push_front(attempt(oldest.serial, oldest.batch));
            return None;
        };
        let is_doubtful = oldest.serial < self.doubtful_below;
        if result.is_err() {
            self.doubtful_below = self.next_serial;
        }
        Some(Completed {
            batch: oldest.batch,
            result,
            took: oldest.took,
            is_doubtful,
        })
    }
}

fn attempt<B: Submit>(serial: u64, mut batch: B) -> BoxFuture<'static, Attempt<B>> {
    Box::pin(async move {
        let started_at = Instant::now();
        let result = batch.attempt().await;
        Attempt {
            serial,
            batch,
            result,
            took: started_at.elapsed(),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shards::RouteError;

    /// The remaining attempts of a batch, each with its duration in milliseconds.
    struct Script(char, Vec<(u64, Option<BatchResult>)>);

    impl Submit for Script {
        async fn attempt(&mut self) -> Option<BatchResult> {
            let (ms, result) = self.1.remove(0);
            tokio::time::sleep(Duration::from_millis(ms)).await;
            result
        }
    }

    fn answered(ms: u64) -> (u64, Option<BatchResult>) {
        (ms, Some(Ok(Vec::new())))
    }

    #[tokio::test(start_paused = true)]
    async fn batches_complete_in_order_and_are_retried_oldest_first() {
        let (mut pipeline, start) = (Pipeline::default(), Instant::now());
        pipeline.push(Script('a', vec![(50, None), answered(10)]));
        pipeline.push(Script('b', vec![(1, None), answered(10)]));
        pipeline.push(Script('c', vec![answered(1)]));
        let mut completed = Vec::new();
        while pipeline.len() > 0 {
            match pipeline.next().await {
                Some(it) => completed.push((it.batch.0, start.elapsed().as_millis())),
                None => assert!(pipeline.is_retrying()),
            }
        }
        assert_eq!(completed, [('a', 60), ('b', 70), ('c', 70)]);
        assert!(!pipeline.is_retrying());
    }

    #[tokio::test(start_paused = true)]
    async fn a_batch_that_overtook_an_abandoned_one_is_doubtful() {
        let mut pipeline = Pipeline::default();
        pipeline.push(Script('a', vec![(50, Some(Err(RouteError::NoLeader)))]));
        pipeline.push(Script('b', vec![answered(1)]));
        pipeline.next().await;
        pipeline.push(Script('c', vec![answered(1)]));
        assert!(pipeline.next().await.is_some_and(|it| it.is_doubtful));
        assert!(pipeline.next().await.is_some_and(|it| !it.is_doubtful));
    }
}
