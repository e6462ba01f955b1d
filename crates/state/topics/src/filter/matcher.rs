//! Defines the matchers of a filter policy. Each matcher tests a single value in a message.

use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::{Map, Value};

use super::error::{FilterError, invalid};
use super::numeric::{self, Interval};
use super::text::TextPattern;

pub(super) const OPERATORS: [&str; 9] = [
    "anything-but",
    "cidr",
    "equals-ignore-case",
    "exactly",
    "exists",
    "numeric",
    "prefix",
    "suffix",
    "wildcard",
];

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Matcher {
    /// Matches an exact string, boolean or null.
    Equal(Value),
    Number(Interval),
    Text(TextPattern),
    Network(IpNet),
    Present,
    /// Implements `"exists": false`. This never matches a value. Instead, the condition is
    /// satisfied when the message has no value at the condition's path.
    Absent,
    NoneOf(Vec<Matcher>),
}

impl Matcher {
    pub(super) fn parse(value: &Value) -> Result<Matcher, FilterError> {
        let (operator, operand) = match value {
            Value::Object(members) => only_member(members)?,
            Value::Array(_) => {
                return invalid("Match value must be String, number, true, false, or null");
            }
            Value::Number(number) => return numeric::point(number).map(Matcher::Number),
            plain => return Ok(Matcher::Equal(plain.clone())),
        };
        match (operator, operand) {
            ("exactly", Value::String(_)) => Ok(Matcher::Equal(operand.clone())),
            ("exactly", _) => invalid("exact match pattern must be a string"),
            ("exists", Value::Bool(true)) => Ok(Matcher::Present),
            ("exists", Value::Bool(false)) => Ok(Matcher::Absent),
            ("exists", _) => invalid("exists match pattern must be either true or false."),
            ("cidr", Value::String(text)) => network(text).map(Matcher::Network),
            ("cidr", _) => invalid("prefix match pattern must be a string"),
            ("numeric", _) => numeric::parse(operand).map(Matcher::Number),
            ("anything-but", _) => excluded(operand).map(Matcher::NoneOf),
            _ if TextPattern::OPERATORS.contains(&operator) => {
                TextPattern::parse(operator, operand).map(Matcher::Text)
            }
            _ => invalid(format_args!("Unrecognized match type {operator}")),
        }
    }

    /// Removes the patterns that match every string from an `anything-but` list. Returns `true` if
    /// there were any.
    pub(super) fn remove_total_exclusions(&mut self) -> bool {
        match self {
            Matcher::NoneOf(all) => all.extract_if(.., |it| it.is_any_string()).count() > 0,
            _ => false,
        }
    }

    /// Returns `true` if this is an `anything-but` list with an empty prefix or suffix.
    pub(super) fn excludes_empty_affix(&self) -> bool {
        let is_affix = |it: &Matcher| it.is_any_string() && it.wildcard_points().is_empty();
        matches!(self, Matcher::NoneOf(all) if all.iter().any(is_affix))
    }

    /// Returns `true` for an empty prefix, an empty suffix and the wildcard `*`.
    fn is_any_string(&self) -> bool {
        matches!(self, Matcher::Text(pattern) if pattern.pieces == ["", ""])
    }

    /// Returns the maximum number of comparisons needed to test one value.
    pub(super) fn comparisons(&self) -> usize {
        match self {
            Matcher::NoneOf(others) => others.len(),
            _ => 1,
        }
    }

    /// Returns the complexity score of each wildcard pattern in this matcher.
    pub(super) fn wildcard_points(&self) -> Vec<usize> {
        match self {
            Matcher::Text(pattern) if pattern.points > 0 => vec![pattern.points],
            Matcher::NoneOf(others) => others.iter().flat_map(Matcher::wildcard_points).collect(),
            _ => Vec::new(),
        }
    }
}

fn only_member(members: &Map<String, Value>) -> Result<(&str, &Value), FilterError> {
    match members.iter().next() {
        Some((operator, operand)) if members.len() == 1 => Ok((operator, operand)),
        Some(_) => invalid("Only one key allowed in match expression"),
        None => invalid("Empty objects are not allowed"),
    }
}

/// Parses the operand of `anything-but`.
fn excluded(operand: &Value) -> Result<Vec<Matcher>, FilterError> {
    if let Value::Object(members) = operand {
        let (operator, operand) = only_member(members)?;
        if !TextPattern::OPERATORS.contains(&operator) {
            return invalid(format_args!("Unsupported anything-but pattern: {operator}"));
        }
        let pattern = |text| TextPattern::parse(operator, text).map(Matcher::Text);
        return one_or_more(operand)?.iter().map(pattern).collect();
    }
    let values = one_or_more(operand)?;
    if values.iter().all(Value::is_string) || values.iter().all(Value::is_number) {
        values.iter().map(Matcher::parse).collect()
    } else if operand.is_array() {
        invalid("The values of anything-but must be all strings or all numbers.")
    } else {
        invalid("Value of anything-but must be an array or single string/number value.")
    }
}

fn one_or_more(value: &Value) -> Result<&[Value], FilterError> {
    match value {
        Value::Array(values) if values.is_empty() => invalid("Empty arrays are not allowed"),
        Value::Array(values) => Ok(values),
        value => Ok(std::slice::from_ref(value)),
    }
}

fn network(text: &str) -> Result<IpNet, FilterError> {
    let [address, bits] = text.splitn(3, '/').collect::<Vec<_>>()[..] else {
        return invalid("Malformed CIDR, one '/' required");
    };
    let Ok(bits) = bits.parse::<u32>() else {
        return invalid("Malformed CIDR, mask bits must be an integer");
    };
    let Ok(address) = address.parse::<IpAddr>() else {
        return invalid(format_args!("Nonstandard IP address: {address}"));
    };
    match IpNet::new(address, u8::try_from(bits).unwrap_or(u8::MAX)) {
        Ok(network) if network.prefix_len() < network.max_prefix_len() => Ok(network),
        _ if address.is_ipv4() => invalid("IPv4 mask bits must be < 32"),
        _ => invalid("IPv6 mask bits must be < 128"),
    }
}
