//! The order of numbers, and parsing of number literals and the `numeric` operator.

use std::ops::Range;

use serde_json::{Number, Value};

use super::error::{FilterError, invalid};
use crate::json;

/// The position of a number in the order of all numbers.
///
/// Large integers are often IDs, and several of them round to the same `f64`. A key therefore also
/// records on which side of that `f64` an integer lies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NumberKey {
    /// The nearest `f64`, mapped to an integer in a way that preserves the order.
    nearest: i64,
    /// The sign of the difference between the number and that `f64`.
    side: i8,
}

pub(super) type Interval = Range<NumberKey>;

impl NumberKey {
    const MIN: NumberKey = NumberKey {
        nearest: i64::MIN,
        side: 0,
    };
    const MAX: NumberKey = NumberKey {
        nearest: i64::MAX,
        side: 0,
    };

    /// Returns the key of a number in a message.
    pub(super) fn of(text: &str) -> NumberKey {
        let number = json::number(text);
        let whole = (number.abs() >= 1e15).then(|| text.parse::<i128>().ok());
        let side = whole
            .flatten()
            .map_or(0, |whole| whole.cmp(&(number as i128)) as i8);
        NumberKey::new(number, side)
    }

    /// Both `0.0` and `-0.0` get the same key.
    fn new(number: f64, side: i8) -> NumberKey {
        let magnitude = number.abs().to_bits() as i64;
        let nearest = if number < 0.0 { -magnitude } else { magnitude };
        NumberKey { nearest, side }
    }
}

/// Returns the keys that are equal to a number in a policy. Like AWS, this rejects a 64-bit integer
/// that an `f64` cannot represent.
pub(super) fn point(number: &Number) -> Result<Interval, FilterError> {
    match (number.as_f64(), number.as_i128()) {
        // The parser has rounded this number, so it stands for every number that is rounded alike.
        (Some(double), None) => Ok(NumberKey::new(double, -1)..NumberKey::new(double, 2)),
        (Some(double), Some(whole)) if whole == double as i128 => {
            Ok(NumberKey::new(double, 0)..NumberKey::new(double, 1))
        }
        _ => invalid(format_args!("Cannot compare number : {number}")),
    }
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
    if first.end != NumberKey::MAX {
        return invalid("Too many elements in numeric expression");
    }
    let second = match operator.as_str() {
        Some(operator @ ("<" | "<=")) => comparison(operator, terms.get(3))?,
        Some(other) => return invalid(format_args!("Bad numeric range operator: {other}")),
        None => return invalid(format_args!("Bad value in numeric range: {operator}")),
    };
    if terms.len() > 4 {
        return invalid("Too many terms in numeric range expression");
    }
    if first.start.nearest >= second.end.nearest {
        return invalid("Bottom must be less than top");
    }
    Ok(first.start..second.end)
}

fn comparison(operator: &str, operand: Option<&Value>) -> Result<Interval, FilterError> {
    let equal = || match operand {
        Some(Value::Number(number)) => point(number),
        _ if operator == "=" => invalid("Value of equals must be numeric"),
        _ => invalid(format_args!("Value of {operator} must be numeric")),
    };
    match operator {
        "=" => equal(),
        "<" => Ok(NumberKey::MIN..equal()?.start),
        "<=" => Ok(NumberKey::MIN..equal()?.end),
        ">" => Ok(equal()?.end..NumberKey::MAX),
        ">=" => Ok(equal()?.start..NumberKey::MAX),
        _ => invalid(format_args!(
            "Unrecognized numeric range operator: {operator}"
        )),
    }
}
