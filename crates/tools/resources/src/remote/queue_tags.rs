//! Converts between the tags of a queue and the settings that they hold.

use serde_json::{Map, Value};

use super::attributes;
use crate::model::{Kind, Settings, Type, control};

/// Stores the tags that hold valid controls under their own keys, and the rest under `tags`.
pub(super) fn store(settings: &mut Settings, tags: &Value) {
    let mut tags = tags.as_object().cloned().unwrap_or_default();
    for field in Kind::Queue.fields() {
        let Type::Control(control) = field.value else {
            continue;
        };
        let key = control.key();
        let text = tags.get(&key).and_then(Value::as_str);
        if let Some(value) = text.and_then(|it| control::parse(control, it).ok()) {
            tags.remove(&key);
            if !control::is_off(&value) {
                settings.set(field.key, value);
            }
        }
    }
    attributes::set_tags(settings, &tags.into());
}

/// Returns the tags to set and the keys of the tags to remove, for the settings with these `keys`.
pub(super) fn changes(settings: &Settings, keys: &[&str]) -> (Map<String, Value>, Vec<String>) {
    let (mut tags, mut removed) = (Map::new(), Vec::new());
    let fields = settings.fields(Kind::Queue);
    for (field, value) in fields.filter(|(field, _)| keys.contains(&field.key)) {
        match field.value {
            Type::Tags => tags.extend(value.as_object().cloned().unwrap_or_default()),
            Type::Control(control) if control::is_off(value) => {
                removed.push(control.key());
            }
            Type::Control(control) => {
                tags.insert(control.key(), attributes::text(value).into());
            }
            _ => {}
        }
    }
    (tags, removed)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_valid_controls_leave_the_tags() {
        let (mut settings, invalid) = (Settings::default(), "squorum:control:max-rate");
        let tags = json!({"team": "a", invalid: "fast", "squorum:control:paused": "false",
            "squorum:control:max-in-flight": "20"});
        store(&mut settings, &tags);
        let expected = json!({"max-in-flight": 20, "tags": {"team": "a", invalid: "fast"}});
        assert_eq!(json!(settings), expected);
    }

    #[test]
    fn only_the_settings_that_differ_are_sent() {
        let mut settings = Settings::default();
        settings.set("paused", false);
        settings.set("max-rate", "off");
        settings.set("max-messages", 5);
        settings.set("tags", json!({"team": "a"}));
        let (tags, removed) = changes(&settings, &["max-rate", "max-messages"]);
        assert_eq!(json!(tags), json!({"squorum:control:max-messages": "5"}));
        assert_eq!(removed, ["squorum:control:max-rate"]);
    }
}
