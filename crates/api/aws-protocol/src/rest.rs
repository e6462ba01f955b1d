//! The REST protocol with JSON bodies, in which the method and the path determine the action.

use http::HeaderValue;
use http::request::Parts;
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};
use squorum_types::parse_cost::has_more_values;

use super::{Fault, Response, ResponseClass, echo};

const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// Maximum number of query parameters that are read. `UntagResource` has one for each tag.
const PARAMETERS_MAX: usize = 256;
/// Maximum number of JSON values in a body. A valid request has fewer than 700.
const VALUES_MAX: usize = 1_024;

/// The decoded parameters of a query string.
#[derive(Debug)]
pub struct Query(pub Vec<(String, String)>);

impl Query {
    pub fn of(head: &Parts) -> Query {
        let pairs = head.uri.query().unwrap_or_default().split('&');
        let pairs = pairs.filter_map(|pair| pair.split_once('='));
        let pairs = pairs.map(|(name, value)| (decode(name), decode(&value.replace('+', " "))));
        Query(pairs.take(PARAMETERS_MAX).collect())
    }

    /// Returns all values of a parameter.
    pub fn values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let found = self.0.iter().filter(move |(key, _)| key == name);
        found.map(|(_, value)| value.as_str())
    }
}

/// Decodes a segment of a path.
pub fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Parses a body, which must be empty or a JSON object, and removes the members that are null.
pub fn parse_body(body: &[u8], bytes_max: usize) -> Result<Value, String> {
    let members = match body.trim_ascii() {
        [] => Ok(Map::new()),
        body if body.len() > bytes_max || has_more_values(body, VALUES_MAX) => Err(format!(
            "the body is too large; the limits are {bytes_max} bytes and {VALUES_MAX} values"
        )),
        body => serde_json::from_slice(body).map_err(|error| echo(&error.to_string())),
    };
    Ok(without_nulls(members?.into()))
}

pub fn without_nulls(mut object: Value) -> Value {
    if let Value::Object(members) = &mut object {
        members.retain(|_, member| !member.is_null());
    }
    object
}

pub fn success(status: u16, body: String) -> Response {
    Response {
        status,
        ..Response::success(JSON, body.into())
    }
}

/// Describes a client error.
pub fn fault(status: u16, code: &'static str, message: String) -> Fault {
    Fault {
        json_type: code,
        query_code: code,
        status,
        class: match status {
            429 => ResponseClass::Throttled,
            _ => ResponseClass::ClientError,
        },
        message,
        query_message: None,
        has_capital_message: true,
        closes_connection: false,
    }
}

/// Returns an error response. `party` is the `Type` member, which only some errors have.
pub fn failure(fault: &Fault, party: Option<&str>) -> Response {
    let key = match fault.has_capital_message {
        true => "Message",
        false => "message",
    };
    let body = without_nulls(json!({key: fault.message, "Type": party}));
    Response {
        error_type: fault.json_type.rsplit('#').next(),
        ..Response::failure(fault, JSON, body.to_string().into())
    }
}
