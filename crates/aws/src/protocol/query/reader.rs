use serde_json::{Map, Value};

use super::layout::Layout;
use super::parameters::Parameter;

/// The JSON of a request. What the layout does not know is left out: parameters of signatures, and
/// those that AWS ignores too.
pub(crate) fn to_json(layout: &Layout, parameter: &Parameter) -> Value {
    match layout {
        Layout::Scalar | Layout::Plain => {
            Value::String(parameter.value.clone().unwrap_or_default())
        }
        Layout::Structure(members) => {
            let members = members.iter().filter_map(|member| {
                let parts = &parameter.parts;
                let given = parts
                    .get(member.wire_name())
                    .or_else(|| parts.get(member.older_name()))?;
                Some((member.name.to_owned(), to_json(member.layout, given)))
            });
            Value::Object(members.collect())
        }
        Layout::List { element, .. } => {
            let elements = parameter.elements().into_iter();
            elements.map(|given| to_json(element, given)).collect()
        }
        Layout::Map {
            key_name,
            value_name,
            value,
            ..
        } => {
            let absent = Parameter::default();
            let entries = parameter.elements().into_iter().filter_map(|entry| {
                // An entry without a key is refused where keys are checked.
                let key = entry.text(key_name);
                let key = key.or((!entry.parts.is_empty()).then_some(""))?.to_owned();
                let given = entry.parts.get(*value_name).unwrap_or(&absent);
                Some((key, to_json(value, given)))
            });
            Value::Object(entries.collect::<Map<_, _>>())
        }
    }
}
