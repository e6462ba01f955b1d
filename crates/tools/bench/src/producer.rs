use std::rc::Rc;
use std::time::{Duration, Instant};

use crate::backend::{Outcome, Sender};
use crate::measurement::Operation;
use crate::run::Shared;
use crate::tag::Tag;
use crate::tag_generator::TagGenerator;

const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// Producers stop if no send has succeeded for this long.
const NO_PROGRESS_TIMEOUT: Duration = Duration::from_secs(60);

/// Sends messages until this producer has sent its share or the run stops sending. Failed sends are
/// retried unless the failure is permanent.
pub(crate) async fn produce(
    shared: Rc<Shared>,
    mut sender: impl Sender,
    mut generator: TagGenerator,
) {
    let mut tags = Vec::new();
    loop {
        let due = match &shared.pacer {
            None => None,
            Some(pacer) => match pacer.next().await {
                None => return,
                due => due,
            },
        };
        generator.next(shared.workload.batch, &mut tags);
        if tags.is_empty() || !shared.backlog.reserve(tags.len() as u64).await {
            return;
        }
        let due = due.unwrap_or_else(Instant::now);
        let due_us = due.saturating_duration_since(shared.started).as_micros() as u64;
        tags.iter_mut().for_each(|tag| tag.due_us = due_us);
        while !tags.is_empty() {
            let outcome = sender.send(&tags).await;
            if record_outcome(&shared, outcome, &mut tags) {
                let mut measurement = shared.measurement.borrow_mut();
                measurement.record(Operation::Send, sender.endpoint(), due.elapsed());
                continue;
            }
            tokio::time::sleep(RETRY_PAUSE).await;
            if shared.last_accepted.get().elapsed() > NO_PROGRESS_TIMEOUT {
                shared.stop_sending();
            }
            if shared.producers_stopped() {
                shared.backlog.release(tags.len() as u64);
                return;
            }
        }
    }
}

/// Records the outcome of a send and returns `true` if it fully succeeded. Messages that need a
/// retry remain in `tags`.
fn record_outcome(shared: &Shared, outcome: Outcome, tags: &mut Vec<Tag>) -> bool {
    let mut ledger = shared.ledger.borrow_mut();
    let reason = match outcome {
        Outcome::Done => {
            shared.last_accepted.set(Instant::now());
            tags.drain(..).for_each(|tag| ledger.acknowledge(&tag));
            return true;
        }
        Outcome::Partial { failed, reason } => {
            let mut positions = 0..;
            tags.retain(|tag| {
                let position = positions.next();
                match failed
                    .iter()
                    .find(|failure| Some(failure.position) == position)
                {
                    None => {
                        ledger.acknowledge(tag);
                        false
                    }
                    Some(failure) if failure.is_permanent => {
                        shared.backlog.release(1);
                        false
                    }
                    Some(_) => true,
                }
            });
            reason
        }
        Outcome::Rejected {
            is_permanent,
            reason,
        } => {
            if is_permanent {
                shared.backlog.release(tags.len() as u64);
                tags.clear();
            }
            reason
        }
        Outcome::Unknown { reason } => {
            tags.iter().for_each(|tag| ledger.resend(tag));
            reason
        }
    };
    shared.errors.borrow_mut().add(reason);
    false
}
