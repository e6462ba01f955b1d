//! The values of the delivery controls, which an endpoint stores as tags of the queue.

use serde_json::Value;
use squorum_client::controls::normal_form;
use squorum_types::controls::{Control, ControlError, OFF};

/// Converts the text of a tag to a setting. Every notation of a value gives the same setting.
pub(crate) fn parse(control: Control, text: &str) -> Result<Value, ControlError> {
    Ok(match normal_form(control, text)? {
        None if control == Control::Paused => false.into(),
        None => OFF.into(),
        Some(text) if text == "true" => true.into(),
        Some(text) => text
            .parse::<u64>()
            .map_or_else(|_| text.into(), Value::from),
    })
}

/// Returns `true` for a setting that turns its control off.
pub(crate) fn is_off(value: &Value) -> bool {
    *value == false || *value == OFF
}
