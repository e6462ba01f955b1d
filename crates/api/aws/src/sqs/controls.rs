//! The rules for the tags that have a meaning, most of which are delivery controls. See ADR 35.
//!
//! Earlier versions stored any tag with the prefix, and programs keep repeating their tags. A request
//! is therefore never rejected for a value that the queue already has.

use std::sync::Arc;

use squorum_types::QueueTags;
use squorum_types::controls::{Control, Controls, PREFIX};
use squorum_types::names::{PROCESSING_TIME_TAG, intended_tag};
use squorum_types::service::{CreateQueue, QueueInfo, ServiceError};

use super::context::{Context, Queue};
use super::error::ApiError;
use super::generated::Action;

/// A short pause may seem to have ended already, if the caller's clock is behind.
const PAST_END_MS_MAX: u64 = 5 * 60 * 1000;

impl Context<'_> {
    /// Checks the controls among the tags of a `TagQueue` request. Removes the ones that repeat a
    /// stored value but must not take effect.
    pub(super) async fn check_new_controls(
        &self,
        queue: &Queue,
        tags: &mut QueueTags,
    ) -> Result<(), ApiError> {
        if !tags.keys().any(|key| key.starts_with(PREFIX))
            && tags.iter().all(|it| check_other(it).is_ok())
        {
            return Ok(());
        }
        let stored = self.service.list_queue_tags(self.caller, queue).await?;
        let mut new = tags.iter().filter(|it| stored.get(it.0) != Some(it.1));
        new.try_for_each(check_other)?;
        let access = self.call.queue(queue)?.into();
        let permission = Action::SetQueueAttributes.permission();
        let is_allowed =
            !self.call.requester().is_enforced() || self.call.allows(permission, &access)?;
        tags.retain(|key, value| {
            let is_repeated = key.starts_with(PREFIX) && stored.get(key) == Some(value);
            !is_repeated || (is_allowed && check_control(key, value).is_ok())
        });
        if tags.keys().any(|key| key.starts_with(PREFIX)) {
            self.call.authorize(permission, &access)?;
        }
        check_controls(tags)?;
        let key = Control::Paused.key();
        let pause = tags.get(&key).filter(|it| stored.get(&key) != Some(it));
        pause.map_or(Ok(()), |value| self.check_pause_end(value))
    }

    /// Rejects an end time in the past, because a mistyped date would resume a paused queue.
    fn check_pause_end(&self, value: &str) -> Result<(), ApiError> {
        let mut controls = Controls::default();
        let end = controls
            .set(Control::Paused, value)
            .ok()
            .and(controls.paused_until);
        if end.is_some_and(|end| self.service.now().ms_since(end) > PAST_END_MS_MAX) {
            let reason =
                "The end of the pause is in the past. To resume the queue, set the tag to false.";
            return Err(ApiError::invalid(value, "Tags", reason.to_owned()));
        }
        Ok(())
    }

    /// Checks that the caller may turn off the controls that an `UntagQueue` request names.
    pub(super) async fn check_removed_controls(
        &self,
        queue: &Queue,
        keys: &[String],
    ) -> Result<(), ApiError> {
        let removed = Vec::from_iter(keys.iter().filter_map(|key| Control::from_key(key)));
        if removed.is_empty() {
            return Ok(());
        }
        let current = self.current(queue).await?;
        if removed
            .iter()
            .any(|it| current.controls.text(*it).is_some())
        {
            let access = self.call.queue(queue)?.into();
            (self.call).authorize(Action::SetQueueAttributes.permission(), &access)?;
        }
        Ok(())
    }

    /// Checks the controls of a new queue. They are ignored if the queue already exists.
    pub(super) async fn check_initial_controls(
        &self,
        create: &mut CreateQueue,
    ) -> Result<(), ApiError> {
        let others = create.tags.iter().try_for_each(check_other);
        let Err(error) = others.and_then(|()| check_controls(&create.tags)) else {
            return Ok(());
        };
        self.service.catch_up().await?;
        let found = (self.service).find_queue(self.caller, &self.caller.account, &create.name);
        match found.await {
            Err(ServiceError::QueueDoesNotExist) => return Err(error),
            found => drop(found?),
        }
        if check_controls(&create.tags).is_err() {
            create.tags.retain(|key, _| !key.starts_with(PREFIX));
        }
        Ok(())
    }

    /// Returns the queue with every change that was acknowledged before the call.
    async fn current(&self, queue: &QueueInfo) -> Result<Arc<QueueInfo>, ServiceError> {
        self.service.catch_up().await?;
        let found = (self.service).find_queue(self.caller, &queue.account, &queue.name);
        found.await
    }
}

fn check_controls(tags: &QueueTags) -> Result<(), ApiError> {
    let mut controls = tags.iter().filter(|(key, _)| key.starts_with(PREFIX));
    controls.try_for_each(|(key, value)| check_control(key, value))
}

fn check_control(key: &str, value: &str) -> Result<(), ApiError> {
    Controls::default().set_tag(key, value).map_err(|error| {
        let invalid = Control::from_key(key).map_or(key, |_| value);
        ApiError::invalid(invalid, "Tags", format!("The tag {key} {error}."))
    })
}

/// Rejects a tag that is not a control and would not have its intended effect.
fn check_other((key, value): (&String, &String)) -> Result<(), ApiError> {
    if key == PROCESSING_TIME_TAG && value.trim().parse::<u64>().is_err() {
        let reason = format!("The tag {key} must be a whole number of seconds.");
        return Err(ApiError::invalid(value, "Tags", reason));
    }
    intended_tag(key).map_or(Ok(()), |it| Err(ApiError::misspelled(key, "Tags", &it)))
}
