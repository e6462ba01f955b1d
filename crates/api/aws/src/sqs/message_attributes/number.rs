//! Parsing and normalization of `Number` attribute values.

use super::{Attribute, Value};

const PRECISION_MAX: usize = 38;
const MAGNITUDE_MIN: i64 = -128;
const EXPONENT_DIGITS_MAX: usize = 3;

/// A decimal number. Its absolute value is `digits * 10^exponent`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Number {
    is_negative: bool,
    /// The significant digits, without leading or trailing zeros. Empty if the number is zero.
    digits: String,
    exponent: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NumberError {
    Syntax,
    Precision,
    Range,
}

impl Number {
    /// Parses a number. `magnitude_max` is the largest exponent allowed when the number is written
    /// in scientific notation.
    pub(crate) fn parse(text: &str, magnitude_max: i64) -> Result<Number, NumberError> {
        let number = Number::read(text).ok_or(NumberError::Syntax)?;
        let magnitude = number.exponent + number.digits.len() as i64 - 1;
        if number.digits.len() > PRECISION_MAX {
            Err(NumberError::Precision)
        } else if !(MAGNITUDE_MIN..=magnitude_max).contains(&magnitude) {
            Err(NumberError::Range)
        } else {
            Ok(number)
        }
    }

    fn read(text: &str) -> Option<Number> {
        let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
        let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all = [whole, fraction].concat();
        let exponent_digits = exponent.trim_start_matches(['+', '-']).len();
        if all.is_empty() || !is_digits(&all) || exponent_digits > EXPONENT_DIGITS_MAX {
            return None;
        }
        let trailing_zeros = all.len() - all.trim_end_matches('0').len();
        let exponent =
            exponent.parse::<i64>().ok()? + trailing_zeros as i64 - fraction.len() as i64;
        let digits = all.trim_matches('0');
        Some(Number {
            is_negative: text.starts_with('-') && !digits.is_empty(),
            digits: digits.to_owned(),
            exponent: if digits.is_empty() { 0 } else { exponent },
        })
    }

    /// Formats the number as SQS returns it, without an exponent, a plus sign or redundant zeros.
    fn plain(&self) -> String {
        let (sign, digits) = (if self.is_negative { "-" } else { "" }, &self.digits);
        let places = self.exponent.unsigned_abs() as usize;
        if digits.is_empty() {
            "0".to_owned()
        } else if self.exponent >= 0 {
            format!("{sign}{digits}{}", "0".repeat(places))
        } else if places >= digits.len() {
            format!("{sign}0.{digits:0>places$}")
        } else {
            let (whole, fraction) = digits.split_at(digits.len() - places);
            format!("{sign}{whole}.{fraction}")
        }
    }
}

/// Rewrites the value of a validated `Number` attribute in plain notation, such as `1000` for
/// `1e3`. Returns `None` if the attribute is not a number or needs no rewriting.
pub(super) fn normalized_value(attribute: &Attribute<'_>) -> Option<String> {
    match attribute.value {
        Value::Text(text) if attribute.data_type.starts_with("Number") => {
            Some(Number::read(text)?.plain()).filter(|plain| plain != text)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_written_in_plain_notation() {
        for (text, plain) in [
            ("0", "0"),
            ("-0.00e999", "0"),
            ("-12.5", "-12.5"),
            ("+5", "5"),
            (".5", "0.5"),
            ("1.", "1"),
            ("001.500", "1.5"),
            ("1e3", "1000"),
            ("1200", "1200"),
            ("-1.25E+1", "-12.5"),
            ("12e-5", "0.00012"),
            ("9e125", &format!("9{}", "0".repeat(125))),
            ("1e-128", &format!("0.{}1", "0".repeat(127))),
        ] {
            for text in [text, plain] {
                let found = Number::parse(text, 125).map(|number| number.plain());
                assert_eq!(found.as_deref(), Ok(plain), "{text}");
            }
        }
    }

    #[test]
    fn invalid_numbers_are_classified() {
        for text in [
            "", "-", ".", "1..2", "0x10", "1e", "e5", "NaN", "inf", "1_0", " 1", "1e+-1", "+-1",
        ] {
            assert_eq!(Number::parse(text, 125), Err(NumberError::Syntax), "{text}");
        }
        let too_precise = Number::parse(&"1".repeat(39), 125);
        assert_eq!(too_precise, Err(NumberError::Precision));
        for text in ["1e126", "10e125", "1e-129", "0.1e-128"] {
            assert_eq!(Number::parse(text, 125), Err(NumberError::Range), "{text}");
        }
    }
}
