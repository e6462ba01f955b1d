use std::fmt::Write;

use serde_json::Value;

use super::layout::{Layout, Member};
use crate::Fault;

/// The XML namespace of a service's responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Namespace(pub &'static str);

impl Namespace {
    /// Returns `true` if this service's error responses include an empty `Detail` element. In the
    /// responses that we recorded from AWS, only SQS does this.
    fn has_detail(self) -> bool {
        self.0.starts_with("http://queue.")
    }
}

const DECLARATION: &str = "<?xml version=\"1.0\"?>";

/// Serializes a success response as XML. `result` is `None` if the action has no result.
pub(super) fn response(
    namespace: Namespace,
    action: &str,
    result: Option<(&Layout, &Value)>,
    request_id: &str,
) -> String {
    let namespace = namespace.0;
    let mut out = format!("{DECLARATION}<{action}Response xmlns=\"{namespace}\">");
    if let Some((layout, value)) = result {
        element(&mut out, &format!("{action}Result"), layout, value);
    }
    out.push_str("<ResponseMetadata>");
    text_element(&mut out, "RequestId", request_id);
    out.push_str("</ResponseMetadata></");
    out.push_str(action);
    out.push_str("Response>");
    out
}

/// Serializes an error response as XML.
pub(super) fn error(namespace: Namespace, fault: &Fault, request_id: &str) -> String {
    let address = namespace.0;
    let mut out = format!("{DECLARATION}<ErrorResponse xmlns=\"{address}\"><Error>");
    text_element(&mut out, "Type", fault.party());
    text_element(&mut out, "Code", fault.query_code);
    text_element(&mut out, "Message", fault.query_message());
    if namespace.has_detail() {
        out.push_str("<Detail/>");
    }
    out.push_str("</Error>");
    text_element(&mut out, "RequestId", request_id);
    out.push_str("</ErrorResponse>");
    out
}

/// Writes a value as a single XML element, without flattening it.
fn element(out: &mut String, name: &str, layout: &Layout, value: &Value) {
    match (layout, value) {
        (Layout::Structure(members), Value::Object(values)) => nested(out, name, |out| {
            for member in *members {
                if let Some(value) = values.get(member.name) {
                    member_elements(out, member, value);
                }
            }
        }),
        (Layout::Plain, Value::Object(values)) => nested(out, name, |out| {
            for (name, value) in values.iter().filter(|(_, value)| !value.is_null()) {
                element(out, name, layout, value);
            }
        }),
        (Layout::Plain, Value::Array(values)) => nested(out, name, |out| {
            for value in values {
                element(out, "member", layout, value);
            }
        }),
        (_, Value::String(text)) => text_element(out, name, text),
        (_, other) => text_element(out, name, &other.to_string()),
    }
}

/// Writes an element with child elements. To match AWS, an element with no children is written as a
/// self-closing tag, such as `<ReceiveMessageResult/>` for an empty receive.
fn nested(out: &mut String, name: &str, write_content: impl FnOnce(&mut String)) {
    let start = out.len();
    write_into(out, format_args!("<{name}>"));
    let content = out.len();
    write_content(out);
    if out.len() == content {
        out.truncate(start);
        write_into(out, format_args!("<{name}/>"));
    } else {
        write_into(out, format_args!("</{name}>"));
    }
}

fn member_elements(out: &mut String, member: &Member, value: &Value) {
    match (member.layout, value) {
        (
            Layout::List {
                name,
                element: inner,
            },
            Value::Array(values),
        ) => {
            for value in values {
                element(out, name, inner, value);
            }
        }
        (
            Layout::Map {
                name,
                key_name,
                value_name,
                value: inner,
            },
            Value::Object(entries),
        ) => {
            for (key, value) in entries {
                write_into(out, format_args!("<{name}>"));
                text_element(out, key_name, key);
                element(out, value_name, inner, value);
                write_into(out, format_args!("</{name}>"));
            }
        }
        (layout, value) => element(out, member.name, layout, value),
    }
}

fn text_element(out: &mut String, name: &str, text: &str) {
    write_into(out, format_args!("<{name}>"));
    escape(out, text);
    write_into(out, format_args!("</{name}>"));
}

fn write_into(out: &mut String, text: std::fmt::Arguments<'_>) {
    // Writing to a `String` cannot fail.
    let _ = out.write_fmt(text);
}

/// Appends `text` to `out`, escaped for XML.
///
/// Like AWS, this also escapes quotes and carriage returns. An XML parser would convert an
/// unescaped carriage return to a line feed. Error messages may echo other control characters,
/// which XML cannot represent, so those are replaced with U+FFFD.
pub fn escape(out: &mut String, text: &str) {
    let is_plain = |c: char| c >= ' ' || c == '\t' || c == '\n';
    let is_special = |c: char| matches!(c, '&' | '<' | '>' | '"' | '\u{fffe}' | '\u{ffff}');
    let mut rest = text;
    while let Some(position) = rest.find(|c| is_special(c) || !is_plain(c)) {
        out.push_str(&rest[..position]);
        let mut others = rest[position..].chars();
        out.push_str(match others.next() {
            Some('&') => "&amp;",
            Some('<') => "&lt;",
            Some('>') => "&gt;",
            Some('"') => "&quot;",
            Some('\r') => "&#xD;",
            _ => "\u{fffd}",
        });
        rest = others.as_str();
    }
    out.push_str(rest);
}
