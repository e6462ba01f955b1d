//! Query protocol responses for clients that accept `application/json`.
//!
//! This legacy format differs from AWS JSON 1.0. Absent members are written as `null`, maps are
//! written as lists, and two member names start with a lowercase letter. The format matches
//! responses recorded from AWS.

use serde_json::{Map, Value, json};

use super::layout::{Layout, Member};
use crate::Fault;

pub(super) fn response(
    action: &str,
    result: Option<(&Layout, &Value)>,
    request_id: &str,
) -> String {
    let mut response = Map::new();
    if let Some((layout, value)) = result {
        response.insert(format!("{action}Result"), convert(layout, value));
    }
    let metadata = json!({"RequestId": request_id});
    response.insert("ResponseMetadata".to_owned(), metadata);
    json!({(format!("{action}Response")): response}).to_string()
}

pub(super) fn error(fault: &Fault, request_id: &str) -> String {
    let details = json!({
        "Type": fault.party(),
        "Code": fault.query_code,
        "Message": fault.query_message(),
        "Detail": null,
    });
    json!({"Error": details, "RequestId": request_id}).to_string()
}

fn convert(layout: &Layout, value: &Value) -> Value {
    match (layout, value) {
        (Layout::Structure(members), Value::Object(values)) => {
            let members = members.iter().map(|member| {
                let value = values.get(member.name);
                let value = value.map_or(Value::Null, |value| convert(member.layout, value));
                (name_of(member).to_owned(), value)
            });
            Value::Object(members.collect())
        }
        (Layout::List { element, .. }, Value::Array(values)) => {
            values.iter().map(|value| convert(element, value)).collect()
        }
        (
            Layout::Map {
                key_name,
                value_name,
                value: layout,
                ..
            },
            Value::Object(entries),
        ) => {
            let entries = entries.iter().map(|(key, value)| {
                let value = convert(layout, value);
                json!({(*key_name): key, (*value_name): value})
            });
            entries.collect()
        }
        (_, value) => value.clone(),
    }
}

fn name_of(member: &Member) -> &'static str {
    match member.name {
        "Messages" => "messages",
        "QueueUrls" => "queueUrls",
        name => name,
    }
}
