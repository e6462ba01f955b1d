//! A batch of received messages, and the operations that end its lease.
//!
//! The receives of a batch stay unconfirmed while the function is called. If the function turns out
//! to be unavailable, undoing them restores the order and the receive counts of the messages, so an
//! outage causes no dead letters.
//!
//! A handler may change the visibility timeout of its messages, and its value must hold. A batch
//! therefore makes its own changes through [lease handles](lease_handle). If the source does not
//! accept those, the lease lasts until the retry is due, so that a failure needs no change.

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, stream};
use squorum_shares::{Pool, Share};
use squorum_types::limits::{BATCH_ENTRIES_MAX, MESSAGE_BYTES_MAX, WAIT_TIME_SECONDS};
use squorum_types::service::{
    ChangeVisibilityEntry, Delivery, MessageError, ReceiveRequest, ReceivedMessage, ServiceError,
};
use squorum_types::{Claimant, Interrupt, lease_handle};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::flow::Yield;
use super::{Consumer, LEASE_MARGIN, Plan, Source};
use crate::{PAYLOAD_BYTES_MAX, Recorder};

/// Maximum size of the messages that the jobs of one budget hold in memory.
const MEMORY_BYTES_MAX: usize = 128 << 20;
/// Time for which a receive waits for the memory for a whole batch.
const BATCH_MEMORY_WAIT: Duration = Duration::from_millis(100);
/// Maximum number of unconfirmed receives per node. Each one occupies a sequence number in the
/// node's session with a shard, and clients need those numbers too.
const UNCONFIRMED_MAX: usize = 1_024;
/// The approximate size of a message's metadata, both in memory and in an event.
const METADATA_BYTES: usize = 512;
/// Maximum number of concurrent requests that delete or return the messages of one batch.
const REQUESTS_MAX: usize = 16;
/// Number of attempts to delete or return a message, and the pause between them.
const ATTEMPTS_MAX: u32 = 4;
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// Minimum time before a failed message is delivered again, even if the queue's visibility timeout
/// has already ended.
const RETRY_DELAY_MIN: Duration = Duration::from_secs(1);
/// Time for which a receive may outlast the window. A remote receive that is cancelled while it is
/// being answered cannot be undone.
const FILL_GRACE: Duration = Duration::from_secs(1);
/// The pause after an unexpectedly empty receive while a batch is being filled.
const FILL_PAUSE: Duration = Duration::from_millis(20);

/// Limits the resources that a group of jobs can hold. Clones share the same limits.
#[derive(Clone, Debug)]
pub struct Budget {
    memory: Pool,
    unconfirmed: Pool,
    /// The owner of the job that uses this clone.
    pub(crate) claimant: Claimant,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget {
            memory: Pool::new(MEMORY_BYTES_MAX),
            unconfirmed: Pool::new(UNCONFIRMED_MAX),
            claimant: Claimant::default(),
        }
    }
}

impl Budget {
    /// Reserves memory for up to `count` messages of the largest size, and returns their number. It
    /// is 1 if memory is short, because what others leave free may never suffice for a whole batch.
    async fn reserve(&self, count: usize) -> (usize, Share) {
        let bytes = MESSAGE_BYTES_MAX + METADATA_BYTES;
        let reserve = |count| self.memory.acquire(self.claimant, count * bytes);
        match timeout(BATCH_MEMORY_WAIT, reserve(count)).await {
            Ok(memory) => (count, memory),
            Err(_) => (1, reserve(1).await),
        }
    }

    pub(crate) fn charged_to(&self, claimant: Claimant) -> Budget {
        Budget {
            claimant,
            ..self.clone()
        }
    }

    /// Returns a budget that has its own memory, but shares the limit on unconfirmed receives.
    pub(crate) fn with_own_memory(&self) -> Budget {
        Budget {
            unconfirmed: self.unconfirmed.clone(),
            ..Budget::default()
        }
    }
}

#[derive(Debug)]
pub(crate) struct Held {
    pub(crate) message: ReceivedMessage,
    pub(crate) received_at: Instant,
    /// Whether the receive was left unconfirmed, so that it can be undone.
    is_undoable: bool,
}

impl Held {
    /// Returns what is left of a time that started when the message was received.
    fn remaining(&self, timeout: Duration) -> Duration {
        timeout.saturating_sub(self.received_at.elapsed())
    }
}

/// Messages that are hidden from other consumers. Dropping a batch undoes its unconfirmed receives.
#[derive(Debug)]
pub struct Batch<S> {
    source: Arc<S>,
    recorder: Recorder,
    uses_lease_handles: bool,
    /// The consumer's retry timeout, if the lease has to cover it.
    covered_retry: Option<Duration>,
    messages: Vec<Held>,
    bytes: usize,
    unconfirmed: Vec<(Delivery, Share)>,
    is_confirmed: bool,
    memory: Vec<Share>,
}

impl<S: Source> Batch<S> {
    pub(super) fn new(source: Arc<S>, plan: &Plan) -> Batch<S> {
        Batch {
            uses_lease_handles: false,
            covered_retry: None,
            source,
            recorder: plan.recorder.clone(),
            messages: Vec::new(),
            bytes: 0,
            unconfirmed: Vec::new(),
            is_confirmed: false,
            memory: Vec::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    /// Receives messages until the batch is full or its window has ended.
    pub(super) async fn fill(&mut self, consumer: &impl Consumer) -> Result<Yield, ServiceError> {
        self.uses_lease_handles = self.source.accepts_lease_handles().await;
        if !self.uses_lease_handles {
            self.covered_retry = consumer.retry_timeout(&*self.source).await;
        }
        let plan = consumer.plan();
        let accepts = |message: &ReceivedMessage| consumer.accepts(message);
        let received = self.receive(plan, None, &accepts).await?;
        let deadline = Instant::now() + plan.window;
        while !self.is_empty()
            && self.messages.len() < plan.batch_size
            && self.bytes < PAYLOAD_BYTES_MAX
            && Instant::now() < deadline
            && timeout_at(deadline, self.source.ready()).await.is_ok()
        {
            // A receive can take seconds during a failover, and the lease of the messages that we
            // already have does not allow for that.
            match timeout_at(
                deadline + FILL_GRACE,
                self.receive(plan, Some(deadline), &accepts),
            )
            .await
            {
                Ok(Ok(0)) => sleep(FILL_PAUSE).await,
                Ok(Ok(_)) => {}
                Ok(Err(_)) | Err(_) => break,
            }
        }
        Ok(match received {
            0 => Yield::Empty,
            count if count < plan.batch_size => Yield::Partial,
            _ => Yield::Full,
        })
    }

    /// Receives once, and deletes or sets aside the messages that are not accepted. Returns the
    /// number of messages that were received.
    async fn receive(
        &mut self,
        plan: &Plan,
        deadline: Option<Instant>,
        accepts: &impl Fn(&ReceivedMessage) -> bool,
    ) -> Result<usize, ServiceError> {
        let wanted = BATCH_ENTRIES_MAX.min(plan.batch_size - self.messages.len());
        let budget = &plan.budget;
        let (messages_max, mut memory) = budget.reserve(wanted).await;
        let wait = deadline.map_or(u64::MAX, |at| (at - Instant::now()).as_secs());
        let lease = plan.window + plan.timeout + LEASE_MARGIN;
        let lease = lease.max(self.covered_retry.unwrap_or_default());
        let request = ReceiveRequest {
            messages_max,
            visibility_timeout_seconds: Some(seconds(lease)),
            wait_time_seconds: Some(wait.min(*WAIT_TIME_SECONDS.end() as u64) as u32),
            attempt_id: String::new(),
            interrupt: Interrupt::default(),
        };
        let mut delivery = self.source.receive(request).await?;
        let (messages, received_at) = (std::mem::take(&mut delivery.messages), Instant::now());
        let count = messages.len();
        let (mut kept, mut rejected) = (Vec::new(), Vec::<ReceivedMessage>::new());
        for message in messages {
            // A FIFO message must not overtake one of its group that stays in the queue.
            let is_blocked = S::KEEPS_REJECTED
                && message.sequence_number.is_some()
                && rejected.iter().any(|it| it.group_id == message.group_id);
            if !is_blocked && accepts(&message) {
                kept.push(message);
            } else {
                rejected.push(message);
            }
        }
        let permit = budget.unconfirmed.try_acquire(budget.claimant, 1);
        let permit = permit.filter(|_| !kept.is_empty());
        let is_undoable = permit.is_some();
        match permit {
            Some(permit) => self.unconfirmed.push((delivery, permit)),
            None => delivery.confirm(),
        }
        let size = |it: &ReceivedMessage| it.body.len() + it.attributes.len() + METADATA_BYTES;
        let bytes = kept.iter().map(size).sum::<usize>();
        memory.shrink_to(bytes);
        self.memory.push(memory);
        self.bytes += bytes;
        self.messages.extend(kept.into_iter().map(|message| Held {
            message,
            received_at,
            is_undoable,
        }));
        self.recorder.count(|it| &it.filtered_out, rejected.len());
        if S::KEEPS_REJECTED && !rejected.is_empty() {
            self.source.set_aside(rejected).await;
        } else {
            self.delete(&rejected).await;
        }
        Ok(count)
    }

    /// Removes the messages from the batch, in the order in which they were received.
    pub(crate) fn take(&mut self) -> Vec<Held> {
        std::mem::take(&mut self.messages)
    }

    /// Makes the receives permanent, so that they count towards each message's receive count.
    pub(crate) fn confirm(&mut self) {
        self.is_confirmed = true;
        for (delivery, _) in self.unconfirmed.drain(..) {
            delivery.confirm();
        }
    }

    /// Returns unprocessed messages to the queue at once. Their receive counts are restored, unless
    /// the receives have already been confirmed.
    pub(crate) async fn restore(self, messages: &[Held]) {
        let confirmed = messages
            .iter()
            .filter(|it| self.is_confirmed || !it.is_undoable);
        self.hide(confirmed, |_| Duration::ZERO).await;
    }

    pub(crate) async fn delete<'a>(&self, messages: impl IntoIterator<Item = &'a ReceivedMessage>) {
        let handles = Vec::from_iter(messages.into_iter().map(|it| it.receipt_handle.clone()));
        if let Err(error) = settle(handles, |handles| self.source.delete(handles)).await {
            let failure = format!(
                "cannot delete a processed message, so it will be delivered again: {error}"
            );
            self.recorder.failure(&failure);
        }
    }

    /// Keeps messages hidden for a call that starts now. Returns `false` if this failed for any of
    /// them.
    pub(crate) async fn extend(&self, messages: &[Held], plan: &Plan) -> bool {
        let retry = self.covered_retry.unwrap_or_default();
        let lease = |held: &Held| held.remaining(retry).max(plan.timeout + LEASE_MARGIN);
        self.hide(messages, lease).await
    }

    /// Makes failed messages return when the consumer's retry timeout has passed since they were
    /// received, unless the handler has chosen another time or the queue has a retry delay.
    pub(crate) async fn retry(&self, messages: &[Held], error: &str, consumer: &impl Consumer) {
        if messages.is_empty() || self.covered_retry.is_some() {
            return;
        }
        let timeout = consumer.retry_timeout(&*self.source).await;
        let delay = |held: &Held| RETRY_DELAY_MIN.max(held.remaining(timeout.unwrap_or_default()));
        self.change(messages, delay, Some(error)).await;
    }

    /// Sets the time for which each message remains hidden, counting from now. Returns `false` if
    /// this failed for any of them, in which case the message keeps its current lease.
    pub(crate) fn hide<'a>(
        &self,
        messages: impl IntoIterator<Item = &'a Held>,
        duration: impl Fn(&Held) -> Duration,
    ) -> impl Future<Output = bool> + Send {
        self.change(messages, duration, None)
    }

    fn change<'a>(
        &self,
        messages: impl IntoIterator<Item = &'a Held>,
        duration: impl Fn(&Held) -> Duration,
        error: Option<&str>,
    ) -> impl Future<Output = bool> + Send {
        let entry = |held: &Held| ChangeVisibilityEntry {
            handle: match self.uses_lease_handles {
                true => lease_handle::from_receipt_handle(&held.message.receipt_handle),
                false => held.message.receipt_handle.clone(),
            },
            visibility_timeout_seconds: seconds(duration(held)),
            error: error.map(str::to_owned),
        };
        let entries = Vec::from_iter(messages.into_iter().map(entry));
        let source = Arc::clone(&self.source);
        async move {
            let changed = settle(entries, |entries| source.change_visibility(entries)).await;
            changed.is_ok()
        }
    }
}

/// Submits entries in groups of ten, and retries those that fail for a transient reason. Returns a
/// description of one failure, if any entry failed.
async fn settle<T: Clone, F>(entries: Vec<T>, request: impl Fn(Vec<T>) -> F) -> Result<(), String>
where
    F: Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>>,
{
    let groups = Vec::from_iter(entries.chunks(BATCH_ENTRIES_MAX).map(<[T]>::to_vec));
    let requests = Vec::from_iter(
        groups
            .into_iter()
            .map(|group| settle_group(group, &request)),
    );
    let results = stream::iter(requests).buffered(REQUESTS_MAX);
    results.collect::<Vec<_>>().await.into_iter().collect()
}

async fn settle_group<T: Clone, F>(
    mut entries: Vec<T>,
    request: &impl Fn(Vec<T>) -> F,
) -> Result<(), String>
where
    F: Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>>,
{
    let mut outcome = Ok(());
    for _ in 0..ATTEMPTS_MAX {
        match request(entries.clone()).await {
            Ok(results) => {
                let mut results = results.into_iter();
                entries.retain(|_| match results.next() {
                    Some(Ok(())) => false,
                    None | Some(Err(MessageError::Throttled | MessageError::Unavailable)) => true,
                    Some(Err(error)) => {
                        outcome = Err(error.to_string());
                        false
                    }
                });
            }
            Err(ServiceError::Throttled | ServiceError::Unavailable { .. }) => {}
            Err(ServiceError::QueueDoesNotExist) => return Ok(()),
            Err(error) => return Err(error.to_string()),
        }
        if entries.is_empty() {
            return outcome;
        }
        sleep(RETRY_PAUSE).await;
    }
    Err("the queue is unavailable".to_owned())
}

/// Converts a duration to whole seconds, rounding up.
fn seconds(duration: Duration) -> u32 {
    u32::try_from(duration.as_millis().div_ceil(1_000)).unwrap_or(u32::MAX)
}
