//! XML encoding of SNS responses. Unlike the other services, SNS indents its XML, omits the XML
//! declaration and uses its own element order.

use http::HeaderValue;
use serde_json::{Map, Value};
use squorum_aws_protocol::Response;
use squorum_aws_protocol::query::escape;

use super::Action;
use super::error::SnsError;

const NAMESPACE: &str = "http://sns.amazonaws.com/doc/2010-03-31/";
const UNKNOWN_ACTION_NAMESPACE: &str = "http://webservices.amazon.com/AWSFault/2005-15-09";
const CONTENT_TYPE: HeaderValue = HeaderValue::from_static("text/xml");

#[derive(Debug)]
pub(crate) enum Element<'a> {
    Text(&'a str, String),
    Nested(&'a str, Vec<Element<'a>>),
}

/// The child elements of an action's result.
pub(super) type ResultElements = Vec<Element<'static>>;

pub(super) fn text(name: &'static str, value: impl ToString) -> Element<'static> {
    Element::Text(name, value.to_string())
}

pub(super) fn list(
    name: &'static str,
    structures: impl IntoIterator<Item = ResultElements>,
) -> Element<'static> {
    let members = structures
        .into_iter()
        .map(|members| Element::Nested("member", members));
    Element::Nested(name, members.collect())
}

pub(super) fn map(
    name: &'static str,
    entries: impl IntoIterator<Item = (impl ToString, impl ToString)>,
) -> Element<'static> {
    let entry =
        |(key, value)| Element::Nested("entry", vec![text("key", key), text("value", value)]);
    Element::Nested(name, entries.into_iter().map(entry).collect())
}

/// Converts an action's result to JSON for the audit log. Returns `None` if the result has no text
/// elements.
///
/// Nested elements are skipped. They only occur in the results of read-only actions.
pub(super) fn to_json(members: &ResultElements) -> Option<Value> {
    let texts = members.iter().filter_map(|member| match member {
        Element::Text(name, text) => Some(((*name).to_owned(), Value::from(text.as_str()))),
        Element::Nested(..) => None,
    });
    Some(Map::from_iter(texts))
        .filter(|map| !map.is_empty())
        .map(Value::Object)
}

pub(super) fn success(action: Action, members: ResultElements, request_id: &str) -> Response {
    let [result, response] = ["Result", "Response"].map(|end| [action.as_str(), end].concat());
    let mut elements = Vec::new();
    // `TagResource` and `UntagResource` return an empty result element, whereas other actions with
    // no output omit the element entirely.
    if !members.is_empty() || matches!(action, Action::TagResource | Action::UntagResource) {
        elements.push(Element::Nested(&result, members));
    }
    elements.push(Element::Nested(
        "ResponseMetadata",
        vec![text("RequestId", request_id)],
    ));
    Response::success(
        CONTENT_TYPE,
        document(&response, NAMESPACE, &elements).into(),
    )
}

pub(super) fn failure(error: &SnsError, request_id: &str) -> Response {
    let fault = error.fault();
    let details = vec![
        text("Type", fault.party()),
        text("Code", fault.query_code),
        text("Message", &fault.message),
    ];
    let elements = [
        Element::Nested("Error", details),
        text("RequestId", request_id),
    ];
    let namespace = match error {
        SnsError::UnknownAction(_) | SnsError::UnsupportedAction(_) => UNKNOWN_ACTION_NAMESPACE,
        _ => NAMESPACE,
    };
    Response::failure(
        &fault,
        CONTENT_TYPE,
        document("ErrorResponse", namespace, &elements).into(),
    )
}

fn document(name: &str, namespace: &str, elements: &[Element<'_>]) -> String {
    let mut out = format!("<{name} xmlns=\"{namespace}\">\n");
    write(&mut out, elements, 1);
    out.extend(["</", name, ">\n"]);
    out
}

fn write(out: &mut String, elements: &[Element<'_>], depth: usize) {
    let indent = &*"  ".repeat(depth);
    for element in elements {
        match element {
            Element::Text(name, text) => {
                out.extend([indent, "<", name, ">"]);
                escape(out, text);
                out.extend(["</", name, ">\n"]);
            }
            Element::Nested(name, inner) if inner.is_empty() => {
                out.extend([indent, "<", name, "/>\n"])
            }
            Element::Nested(name, inner) => {
                out.extend([indent, "<", name, ">\n"]);
                write(out, inner, depth + 1);
                out.extend([indent, "</", name, ">\n"]);
            }
        }
    }
}
