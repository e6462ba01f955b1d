//! Parsing of number literals and the `numeric` operator.

use std::ops::Bound::{self, Excluded, Included, Unbounded};

use serde_json::{Number, Value};

use super::error::{FilterError, invalid};

pub(super) type Interval = (Bound<f64>, Bound<f64>);

pub(super) fn point(number: &Number) -> Result<Interval, FilterError> {
    comparable(number).map(|number| (Included(number), Included(number)))
}

/// Parses the operand of `numeric`, which is either a single comparison or a lower bound followed
/// by an upper bound.
pub(super) fn parse(terms: &Value) -> Result<Interval, FilterError> {
    let Value::Array(terms) = terms else {
        return invalid("Value of numeric must be an array.");
    };
    let first = match terms.first() {
        Some(Value::String(operator)) => comparison(operator, terms.get(1))?,
        Some(other) => return invalid(format_args!("Invalid member in numeric match: {other}")),
        None => return invalid("Invalid member in numeric match: ]"),
    };
    let Some(operator) = terms.get(2) else {
        return Ok(first);
    };
    let (Included(bottom) | Excluded(bottom), Unbounded) = first else {
        return invalid("Too many elements in numeric expression");
    };
    let (_, upper) = match operator.as_str() {
        Some(operator @ ("<" | "<=")) => comparison(operator, terms.get(3))?,
        Some(other) => return invalid(format_args!("Bad numeric range operator: {other}")),
        None => return invalid(format_args!("Bad value in numeric range: {operator}")),
    };
    match upper {
        _ if terms.len() > 4 => invalid("Too many terms in numeric range expression"),
        Included(top) | Excluded(top) if bottom >= top => invalid("Bottom must be less than top"),
        _ => Ok((first.0, upper)),
    }
}

fn comparison(operator: &str, operand: Option<&Value>) -> Result<Interval, FilterError> {
    let number = || match operand {
        Some(Value::Number(number)) => comparable(number),
        _ if operator == "=" => invalid("Value of equals must be numeric"),
        _ => invalid(format_args!("Value of {operator} must be numeric")),
    };
    match operator {
        "=" => Ok((Included(number()?), Included(number()?))),
        "<" => Ok((Unbounded, Excluded(number()?))),
        "<=" => Ok((Unbounded, Included(number()?))),
        ">" => Ok((Excluded(number()?), Unbounded)),
        ">=" => Ok((Included(number()?), Unbounded)),
        _ => invalid(format_args!(
            "Unrecognized numeric range operator: {operator}"
        )),
    }
}

/// Converts a number to `f64`, rejecting integers that cannot be represented exactly.
pub(super) fn comparable(number: &Number) -> Result<f64, FilterError> {
    match number.as_f64() {
        Some(double) if number.as_i128().is_none_or(|whole| whole == double as i128) => Ok(double),
        _ => invalid(format_args!("Cannot compare number : {number}")),
    }
}
