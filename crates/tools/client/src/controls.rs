//! Interprets the text of a single delivery control.

use squorum_types::Timestamp;
use squorum_types::controls::{Control, ControlError, Controls};

/// Returns the text that every notation of a value has in common, or `None` if it turns the control
/// off.
pub fn normal_form(control: Control, text: &str) -> Result<Option<String>, ControlError> {
    let mut controls = Controls::default();
    controls.set(control, text)?;
    Ok(controls.text(control))
}

/// Returns `true` if `text` is the end time of a pause, and that time has passed.
pub fn is_ended_pause(control: Control, text: &str, now: Timestamp) -> bool {
    let mut controls = Controls::default();
    controls.set(control, text).is_ok() && controls.paused_until.is_some_and(|end| end <= now)
}
