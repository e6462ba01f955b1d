//! Changes the delivery controls of a queue, and checks that they have taken effect.
//!
//! Controls are tags, which Amazon SQS and other servers accept without acting on them. A successful
//! request therefore proves nothing, and only the admin API reports which controls are in effect.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};
use squorum_admin_api::queues::QueueSummary;
use squorum_client::RequestError;
use squorum_client::controls::is_ended_pause;
use squorum_client::output::complain;
use squorum_client::transport::TIMEOUT;
use squorum_types::Timestamp;
use squorum_types::controls::{Control, OFF};

use super::duration::now;
use crate::connection::Connection;
use crate::resource::Resource;

/// The check is repeated, because the node that answers it may apply the change a little later.
const CHECKS_MAX: usize = 10;
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The values of controls in their normal form, indexed by name.
type Values = BTreeMap<String, String>;

/// The result of comparing changes with the controls that are in effect.
pub(super) enum Effect {
    Confirmed,
    /// The admin API could not be read, and the user has been warned.
    Unknown,
    /// The names of the controls that have another value.
    Missing(String),
}

#[derive(Clone, Debug)]
pub(super) struct Change {
    pub(super) control: Control,
    /// The value in its normal form, or `None` to turn the control off.
    pub(super) value: Option<String>,
}

impl Change {
    fn text(&self) -> &str {
        self.value.as_deref().unwrap_or(OFF)
    }

    /// Returns the sentence that reports the change.
    pub(super) fn describe(&self, queue: &Resource) -> String {
        let name = self.control.name();
        match &self.value {
            Some(value) => format!("Set {name} of {queue} to {value}."),
            None => format!("Turned off {name} of {queue}."),
        }
    }

    fn is_in_effect(&self, values: &Values, now: Timestamp) -> bool {
        let has_ended = is_ended_pause(self.control, self.text(), now);
        has_ended || values.get(self.control.name()) == self.value.as_ref()
    }
}

/// Returns the changes as a JSON object, indexed by the names of the controls.
pub(super) fn document(changes: &[Change]) -> Value {
    Value::from_iter(changes.iter().map(|it| (it.control.name(), it.text())))
}

/// Returns the tags for the controls that the changes turn on.
pub(super) fn tags(changes: &[Change]) -> BTreeMap<String, String> {
    let tag = |it: &Change| Some((it.control.key(), it.value.clone()?));
    changes.iter().filter_map(tag).collect()
}

/// Makes the changes, and fails if they are known to have no effect. Returns `true` if their effect
/// is confirmed.
pub(super) fn apply(
    connection: &Connection,
    queue: &Resource,
    changes: &[Change],
) -> Result<bool, RequestError> {
    let (tags, removed) = (
        tags(changes),
        changes.iter().filter(|it| it.value.is_none()),
    );
    let removed = Vec::from_iter(removed.map(|it| it.control.key()));
    if !tags.is_empty() {
        connection.on_queue::<Value>(queue, "TagQueue", json!({"Tags": tags}))?;
    }
    if !removed.is_empty() {
        connection.on_queue::<Value>(queue, "UntagQueue", json!({"TagKeys": removed}))?;
    }
    // A control whose tag was removed is off at any endpoint.
    let added = Vec::from_iter(changes.iter().filter(|it| it.value.is_some()).cloned());
    match check(connection, queue, &added) {
        Effect::Confirmed => Ok(true),
        Effect::Unknown => Ok(false),
        Effect::Missing(names) => Err(ignored(connection, queue, &names)),
    }
}

/// Returns the controls that are in effect.
pub(super) fn fetch(connection: &Connection, queue: &Resource) -> Result<Values, RequestError> {
    if connection.is_aws() {
        return Ok(Values::new());
    }
    let summary: QueueSummary = connection.admin()?.get(&queue.path(""), TIMEOUT)?;
    Ok(summary.controls)
}

/// Compares `changes` with the controls that are in effect, and prints a warning if it cannot.
pub(super) fn check(connection: &Connection, queue: &Resource, changes: &[Change]) -> Effect {
    let mut result = Ok(Vec::new());
    for attempt in (0..CHECKS_MAX).filter(|_| !changes.is_empty()) {
        if attempt > 0 {
            std::thread::sleep(CHECK_INTERVAL);
        }
        result = fetch(connection, queue).map(|values| {
            let differing = changes.iter().filter(|it| !it.is_in_effect(&values, now()));
            Vec::from_iter(differing.map(|it| it.control.name()))
        });
        match &result {
            Ok(names) if !names.is_empty() => {}
            Err(RequestError::Rejected { status: 404, .. }) => {}
            _ => break,
        }
    }
    match result {
        Ok(names) if names.is_empty() => Effect::Confirmed,
        Ok(names) => Effect::Missing(names.join(", ")),
        Err(error) => {
            complain(format!(
                "squorum: warning: cannot confirm that the change has taken effect: {error}\n\
                 Delivery controls are tags, which other servers store but ignore."
            ));
            Effect::Unknown
        }
    }
}

/// Returns the error for an endpoint that has stored the tags of the named controls without effect.
pub(super) fn ignored(connection: &Connection, queue: &Resource, names: &str) -> RequestError {
    let reason = match connection.is_aws() {
        true => "Amazon SQS does not support delivery controls".to_owned(),
        false => format!(
            "{} reports other values; check that no other client is changing these tags",
            connection.flags.cluster_name()
        ),
    };
    RequestError::Other(format!(
        "the tags of {queue} were stored, but these controls are not in effect: {names}\n  {reason}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(control: Control, value: Option<&str>) -> Change {
        let value = value.map(str::to_owned);
        Change { control, value }
    }

    #[test]
    fn a_control_is_in_effect_only_with_the_requested_value() {
        let values = Values::from([("max-rate".to_owned(), "14/s".to_owned())]);
        let holds = |control, value| change(control, value).is_in_effect(&values, Timestamp(0));
        assert!(holds(Control::MaxRate, Some("14/s")));
        assert!(holds(Control::MaxInFlight, None));
        assert!(!holds(Control::MaxRate, Some("15/s")));
        assert!(!holds(Control::MaxRate, None));
        assert!(!holds(Control::Paused, Some("true")));
    }

    #[test]
    fn a_short_pause_may_end_before_it_is_checked() {
        let pause = change(Control::Paused, Some("1970-01-01T00:00:05Z"));
        assert!(!pause.is_in_effect(&Values::new(), Timestamp(4_999)));
        assert!(pause.is_in_effect(&Values::new(), Timestamp(5_000)));
    }
}
