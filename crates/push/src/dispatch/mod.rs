//! The loop that moves messages from a queue to a consumer.
//!
//! A message is received only when it can be processed at once. The loop therefore waits until the
//! queue has messages, reserves a slot for a call, and only then receives. An idle job holds no
//! slot, so any number of jobs can share a function.

mod batch;
mod flow;
mod source;

use std::sync::Arc;
use std::time::Duration;

use squorum_types::service::ReceivedMessage;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

pub(crate) use self::batch::Held;
pub use self::batch::{Batch, Budget};
pub(crate) use self::flow::{Concurrency, Feedback};
use self::flow::{Flow, Yield};
pub use self::source::Source;
use crate::Recorder;

/// Time for which messages stay hidden after the longest possible call, so that they can be deleted.
pub(crate) const LEASE_MARGIN: Duration = Duration::from_secs(5);

/// Describes how batches are received for a consumer.
#[derive(Clone, Debug)]
pub struct Plan {
    pub(crate) batch_size: usize,
    /// Time to wait for more messages after the first.
    pub(crate) window: Duration,
    /// The longest time that a call can take.
    pub(crate) timeout: Duration,
    pub(crate) concurrency: Concurrency,
    pub(crate) budget: Budget,
    pub(crate) recorder: Recorder,
}

/// Processes batches of messages.
pub trait Consumer: Send + Sync + 'static {
    /// The right to make one call.
    type Slot: Send;

    fn plan(&self) -> &Plan;

    /// Waits for a free slot. `is_first` is `true` if the job has no other call in progress. The
    /// future must be safe to cancel.
    fn reserve(&self, is_first: bool) -> impl Future<Output = Self::Slot> + Send;

    /// Returns `false` if the message should not be processed. It is then deleted, unless the
    /// source [keeps it](Source::KEEPS_REJECTED).
    fn accepts(&self, _message: &ReceivedMessage) -> bool {
        true
    }

    /// Returns the time after its receive at which a failed message is due again, if the consumer
    /// gives receipt handles to code that may choose another time.
    fn retry_timeout(
        &self,
        _source: &impl Source,
    ) -> impl Future<Output = Option<Duration>> + Send {
        std::future::ready(None)
    }

    /// Processes a batch that has at least one message, and then deletes or returns its messages.
    fn consume<S: Source>(
        &self,
        slot: Self::Slot,
        batch: Batch<S>,
        turn: Turn,
    ) -> impl Future<Output = ()> + Send;
}

/// The flow control of a job. It is kept when the job restarts with new settings, so that the calls
/// in progress still count against the concurrency limit.
#[derive(Clone, Debug)]
pub(crate) struct FlowControl(watch::Sender<Flow>);

impl Default for FlowControl {
    fn default() -> FlowControl {
        FlowControl(watch::Sender::new(Flow::new(
            Concurrency::rising_to(1),
            false,
            Instant::now(),
        )))
    }
}

/// Counts one batch against the job's concurrency limit until it is dropped.
#[derive(Debug)]
pub struct Turn {
    flow: watch::Sender<Flow>,
    started_at: Instant,
}

impl Turn {
    /// Reports the result of a call, so that the job can speed up or back off.
    pub(crate) fn report(&self, feedback: Feedback) {
        let update = |flow: &mut Flow| flow.called(feedback, self.started_at, Instant::now());
        self.flow.send_modify(update);
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.flow.send_modify(Flow::finish);
    }
}

/// Feeds the messages of `source` to `consumer` until `stop` becomes `true` or its sender is
/// dropped, and then waits for the calls in progress.
///
/// Dropping the future abandons those calls and returns their messages to the queue.
pub async fn dispatch<S: Source, C: Consumer>(source: S, consumer: C, stop: watch::Receiver<bool>) {
    resume(source, consumer, FlowControl::default(), stop).await;
}

/// Like [`dispatch`], but takes over the flow control of an earlier run of the same job.
pub(crate) async fn resume<S: Source, C: Consumer>(
    source: S,
    consumer: C,
    FlowControl(flow): FlowControl,
    stop: watch::Receiver<bool>,
) {
    let (source, consumer) = (Arc::new(source), Arc::new(consumer));
    let plan = consumer.plan();
    let new = Flow::new(plan.concurrency, !plan.window.is_zero(), Instant::now());
    flow.send_modify(|flow| flow.restart(new));
    // A task outlives its turn while it deletes messages. It holds its share of the memory budget
    // until then, but we also limit the number of tasks in case the messages are tiny.
    let tasks_max = 2 * plan.concurrency.max as usize + 16;
    let mut tasks = JoinSet::new();
    loop {
        while tasks.try_join_next().is_some() {}
        if tasks.len() >= tasks_max {
            tasks.join_next().await;
        }
        let slot = tokio::select! {
            biased;
            () = stopped(stop.clone()) => break,
            slot = next_slot(&*source, &*consumer, &flow) => slot,
        };
        flow.send_modify(Flow::start);
        let turn = Turn {
            flow: flow.clone(),
            started_at: Instant::now(),
        };
        let (source, consumer) = (Arc::clone(&source), Arc::clone(&consumer));
        tasks.spawn(take_turn(source, consumer, slot, turn, stop.clone()));
    }
    while tasks.join_next().await.is_some() {}
}

/// Waits until the flow control allows another batch, the queue has messages, and a slot is free.
async fn next_slot<C: Consumer>(
    source: &impl Source,
    consumer: &C,
    flow: &watch::Sender<Flow>,
) -> C::Slot {
    let mut changes = flow.subscribe();
    loop {
        let next_start = changes.borrow_and_update().next_start();
        match next_start {
            None => drop(changes.changed().await),
            Some(at) if at > Instant::now() => tokio::select! {
                biased;
                _ = changes.changed() => {}
                () = sleep_until(at) => {}
            },
            Some(_) => {
                source.ready().await;
                let is_first = flow.borrow().is_idle();
                let slot = tokio::select! {
                    biased;
                    slot = consumer.reserve(is_first) => slot,
                    _ = changes.wait_for(Flow::is_idle), if !is_first => continue,
                };
                // A call may have failed while we were waiting.
                if flow
                    .borrow()
                    .next_start()
                    .is_some_and(|at| at <= Instant::now())
                {
                    return slot;
                }
            }
        }
    }
}

async fn take_turn<S: Source, C: Consumer>(
    source: Arc<S>,
    consumer: Arc<C>,
    slot: C::Slot,
    turn: Turn,
    stop: watch::Receiver<bool>,
) {
    let mut batch = Batch::new(source, consumer.plan());
    let filled = tokio::select! {
        biased;
        () = stopped(stop) => {
            return turn.flow.send_modify(|flow| flow.received(Yield::Partial, Instant::now()));
        }
        filled = batch.fill(&*consumer) => filled,
    };
    let found = filled.unwrap_or_else(|error| {
        let recorder = &consumer.plan().recorder;
        recorder.failure(&format!("cannot receive from the queue: {error}"));
        Yield::Failed
    });
    turn.flow
        .send_modify(|flow| flow.received(found, Instant::now()));
    if batch.is_empty() {
        batch.confirm();
    } else {
        consumer.consume(slot, batch, turn).await;
    }
}

async fn stopped(mut stop: watch::Receiver<bool>) {
    let _ = stop.wait_for(|stop| *stop).await;
}
