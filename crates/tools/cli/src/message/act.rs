//! Submits the positions of messages, and retries those whose outcome is unknown.

use std::cell::RefCell;
use std::time::Duration;

use serde::Serialize;
use squorum_admin_api::message_actions::{
    MessageOutcome, MessageResults, MessageSelection, POSITIONS_MAX,
};
use squorum_admin_api::messages::{Message, MessageState};
use squorum_client::admin::AdminClient;
use squorum_client::batches::{self, Limits};
use squorum_client::output::complain;
use squorum_client::progress::Progress;
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, block_on, signals};
use squorum_types::printable::line;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

use super::select::{Selected, Selection};
use crate::backoff::Backoff;
use crate::resource::Resource;

/// Maximum number of concurrent requests.
const REQUESTS_MAX: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verb {
    Delete,
    Release,
    Redrive,
}

impl Verb {
    pub(super) fn name(self) -> &'static str {
        match self {
            Verb::Delete => "delete",
            Verb::Release => "release",
            Verb::Redrive => "redrive",
        }
    }

    pub(super) fn past(self) -> &'static str {
        match self {
            Verb::Delete => "Deleted",
            Verb::Release => "Released",
            Verb::Redrive => "Moved",
        }
    }

    /// Returns `false` for a message that a filter must not select. A release ends a retry delay,
    /// but not the delay of a message that has never been received.
    pub(super) fn applies_to(self, message: &Message) -> bool {
        let receives = message.attributes.get("ApproximateReceiveCount");
        let is_new = receives.is_none_or(|it| it == "0");
        !(self == Verb::Release && is_new && message.state == MessageState::Delayed)
    }

    /// Returns the outcome of repeating an action that has already taken effect.
    fn repeated(self) -> MessageOutcome {
        match self {
            Verb::Release => MessageOutcome::NotInFlight,
            Verb::Delete | Verb::Redrive => MessageOutcome::NotFound,
        }
    }
}

#[derive(Debug)]
pub(super) struct Action {
    pub(super) verb: Verb,
    pub(super) queue: Resource,
    pub(super) include_in_flight: bool,
    pub(super) destination: Option<Resource>,
    /// Maximum number of messages per second.
    pub(super) rate: Option<u16>,
}

#[derive(Debug, Serialize)]
pub(super) struct Outcome {
    pub(super) message_id: String,
    pub(super) outcome: MessageOutcome,
    pub(super) reason: Option<String>,
}

#[derive(Debug)]
pub(super) struct Outcomes {
    pub(super) results: Vec<Outcome>,
    /// The reason that the command stopped early or may have missed messages.
    pub(super) error: Option<String>,
}

impl Action {
    /// Returns the words that follow a number of messages, such as "from jobs-dead to jobs".
    pub(super) fn route(&self) -> String {
        match (self.verb, &self.destination) {
            (Verb::Release, _) => format!("in {}", self.queue),
            (Verb::Delete, _) => format!("from {}", self.queue),
            (Verb::Redrive, None) => format!("from {} to the source of each message", self.queue),
            (Verb::Redrive, Some(destination)) => format!("from {} to {destination}", self.queue),
        }
    }

    /// Applies the action to every selected message. Fails only if no message was affected.
    pub(super) fn apply(
        &self,
        admin: &AdminClient,
        selection: Selection,
    ) -> Result<Outcomes, RequestError> {
        let outcome = |id: &str, outcome| Outcome {
            message_id: id.to_owned(),
            outcome,
            reason: None,
        };
        let (messages, mut error) = (&selection.messages, selection.incomplete);
        let unknown = messages
            .iter()
            .map(|it| outcome(&it.id, MessageOutcome::Retry));
        let mut results = Vec::from_iter(unknown);
        match self.submit_all(admin, messages, &mut results) {
            Ok(()) => {}
            Err(failure) if results.iter().all(Outcome::is_untouched) => {
                return Err(failure);
            }
            Err(failure) => error = Some(failure.to_string()),
        }
        results.extend(selection.missing.iter().map(|id| Outcome {
            reason: Some("The queue has no message with this ID.".to_owned()),
            ..outcome(id, MessageOutcome::NotFound)
        }));
        Ok(Outcomes { results, error })
    }

    /// Submits the messages until each has a final outcome, or until none has finished for a while.
    /// Those that must wait are retried after all others, which may have a different destination.
    fn submit_all(
        &self,
        admin: &AdminClient,
        messages: &[Selected],
        results: &mut [Outcome],
    ) -> Result<(), RequestError> {
        signals::on_stop(drop).map_err(RequestError::other)?;
        let limits = match self.rate {
            Some(rate) => Limits::new(1, usize::from(rate).clamp(1, POSITIONS_MAX)),
            None => Limits::new(REQUESTS_MAX, POSITIONS_MAX),
        };
        let is_ordered = self.verb == Verb::Redrive && self.queue.is_fifo();
        let describe = |index: &usize| (messages[*index].group.as_ref().filter(|_| is_ordered), 0);
        let state = RefCell::new((
            Progress::new("Processed"),
            0,
            Backoff::new(),
            Instant::now(),
        ));
        let (mut pending, results) = (Vec::from_iter(0..messages.len()), RefCell::new(results));
        let submit = async |batch: Vec<usize>| {
            let due = state.borrow().3;
            sleep_until(due).await;
            if signals::received().is_some() {
                let advice = "interrupted; run the command again to handle the rest";
                return Err(RequestError::other(advice));
            }
            let start = Instant::now();
            let count = self.submit(admin, messages, &batch, &results).await?;
            let (progress, finished, backoff, due) = &mut *state.borrow_mut();
            if count > 0 {
                (*finished, *backoff) = (*finished + count, Backoff::new());
            }
            if let Some(rate) = self.rate {
                *due = start + Duration::from_secs(count) / u32::from(rate.max(1));
            }
            progress.set(*finished, Some(messages.len() as u64));
            Ok(())
        };
        state.borrow_mut().0.set(0, Some(messages.len() as u64));
        let mut has_explained = false;
        loop {
            let result = block_on(batches::run(pending, limits, describe, &submit));
            let (result, results) = (result.map_err(RequestError::other)?, results.borrow());
            pending = still_pending(&results);
            let reason = match (result, pending.first()) {
                (Err(error), _) if !error.is_transient() => return Err(error),
                (Err(error), _) => error.to_string(),
                (Ok(()), None) => return Ok(()),
                (Ok(()), Some(first)) => {
                    line(results[*first].reason.as_deref().unwrap_or_default()).into_owned()
                }
            };
            if !std::mem::replace(&mut has_explained, true) {
                complain(format!("Retrying: {reason}"));
            }
            if !state.borrow_mut().2.wait() {
                return Err(RequestError::Other(format!("stopped retrying: {reason}")));
            }
        }
    }

    /// Submits the messages whose indexes are in `batch`. Returns the number of final outcomes.
    async fn submit(
        &self,
        admin: &AdminClient,
        messages: &[Selected],
        batch: &[usize],
        results: &RefCell<&mut [Outcome]>,
    ) -> Result<u64, RequestError> {
        let path = self.queue.path(&format!("/messages/{}", self.verb.name()));
        let positions = batch.iter().map(|it| messages[*it].position.clone());
        let request = MessageSelection {
            positions: positions.collect(),
            include_in_flight: self.include_in_flight,
            destination: self.destination.as_ref().map(Resource::arn),
        };
        let admin = admin.clone();
        let response =
            spawn_blocking(move || admin.post::<MessageResults>(&path, &request, TIMEOUT));
        let (response, mut results) = (
            response.await.map_err(RequestError::other)?,
            results.borrow_mut(),
        );
        let response = response.inspect_err(|error| {
            for index in batch.iter().filter(|_| error.is_transient()) {
                results[*index].outcome = MessageOutcome::Retry;
                results[*index].reason = Some(format!("The outcome is unknown: {error}."));
            }
        })?;
        for (index, result) in batch.iter().zip(response.results) {
            results[*index].update(self.verb, result.outcome, result.reason);
        }
        Ok(batch
            .iter()
            .filter(|it| !may_be_retried(results[**it].outcome))
            .count() as u64)
    }
}

impl Outcome {
    /// Returns `true` if no request for the message can have taken effect.
    pub(super) fn is_untouched(&self) -> bool {
        self.outcome == MessageOutcome::Retry && self.reason.is_none()
    }

    fn update(&mut self, verb: Verb, outcome: MessageOutcome, reason: Option<String>) {
        let was_unknown = self.outcome == MessageOutcome::Retry && !self.is_untouched();
        // The attempt whose response was lost has taken effect.
        (self.outcome, self.reason) = match was_unknown && outcome == verb.repeated() {
            true => (MessageOutcome::Done, None),
            false => (outcome, reason),
        };
    }
}

/// Returns the indexes to submit again. A FIFO message may only be waiting for one that is retried.
fn still_pending(results: &[Outcome]) -> Vec<usize> {
    let first = results
        .iter()
        .position(|it| it.outcome == MessageOutcome::Retry);
    let rest = first.unwrap_or(results.len())..results.len();
    rest.filter(|it| may_be_retried(results[*it].outcome))
        .collect()
}

fn may_be_retried(outcome: MessageOutcome) -> bool {
    matches!(
        outcome,
        MessageOutcome::Retry | MessageOutcome::NotFirstInGroup
    )
}

#[cfg(test)]
mod tests {
    use MessageOutcome::{Done, InFlight, NotFirstInGroup, NotFound, Retry};

    use super::*;

    fn after(responses: &[MessageOutcome]) -> Outcome {
        let mut result = Outcome {
            message_id: String::new(),
            outcome: Retry,
            reason: None,
        };
        for outcome in responses {
            result.update(Verb::Redrive, *outcome, Some("reason".to_owned()));
        }
        result
    }

    #[test]
    fn a_message_that_is_gone_counts_as_done_only_after_an_unknown_outcome() {
        assert_eq!(after(&[NotFound]).outcome, NotFound);
        assert_eq!(after(&[NotFirstInGroup, NotFound]).outcome, NotFound);
        assert_eq!(after(&[Retry, NotFound]).outcome, Done);
        assert_eq!(after(&[Retry, InFlight]).outcome, InFlight);
    }

    #[test]
    fn fifo_messages_are_retried_with_their_predecessors() {
        let results = [NotFirstInGroup, Done, Retry, InFlight, NotFirstInGroup];
        assert_eq!(still_pending(&results.map(|it| after(&[it]))), [2, 4]);
        assert!(still_pending(&[after(&[NotFirstInGroup])]).is_empty());
    }
}
