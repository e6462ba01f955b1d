use serde_json::{Map, Value};
use squorum_proto::topic::NotificationAttribute;

use crate::json;

/// What policies see of a message: a JSON object, or nothing that any could take.
#[derive(Clone, Debug)]
pub struct Filterable(pub(super) Option<Value>);

impl Filterable {
    pub fn of_body(body: &[u8]) -> Filterable {
        let value = std::str::from_utf8(body).ok().and_then(json::parse);
        Filterable(value.filter(Value::is_object))
    }

    pub fn of_attributes(attributes: &[NotificationAttribute]) -> Filterable {
        let member = |it: &NotificationAttribute| Some((it.name.clone(), value_of(it)?));
        let members: Map<_, _> = attributes.iter().filter_map(member).collect();
        Filterable((!members.is_empty()).then_some(Value::Object(members)))
    }
}

/// `None` for bytes, and for an array that is none.
fn value_of(attribute: &NotificationAttribute) -> Option<Value> {
    let text = attribute.value.as_str();
    let json = || json::parse(text);
    match attribute.data_type.as_str() {
        "String.Array" => json().filter(Value::is_array),
        kind if kind.starts_with("String") => Some(text.into()),
        // As JSON first, so that it is rounded as the policy's numbers are.
        kind if kind.starts_with("Number") => {
            json().or_else(|| Some(text.parse::<f64>().ok()?.into()))
        }
        _ => None,
    }
}
