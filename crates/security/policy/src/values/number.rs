/// Parses a finite decimal number, such as `10.0`, `+10`, `1e2` or `010`.
pub(crate) fn parse_number(text: &str) -> Option<f64> {
    // Reject `inf` and `nan`, which Rust's parser would accept.
    let is_decimal = text.starts_with(|first: char| matches!(first, '0'..='9' | '.' | '+' | '-'))
        && !text.contains(['i', 'I', 'n', 'N']);
    let number = is_decimal.then(|| text.parse::<f64>().ok())??;
    number.is_finite().then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_decimal_numbers_are_accepted() {
        for (text, number) in [
            ("10.0", 10.0),
            ("+10", 10.0),
            ("1e2", 100.0),
            ("010", 10.0),
            ("-.5", -0.5),
        ] {
            assert_eq!(parse_number(text), Some(number), "{text}");
        }
        for text in [
            "", " 1", "0x10", "1_000", "inf", "-inf", "+nan", "1e999", ".",
        ] {
            assert_eq!(parse_number(text), None, "{text}");
        }
    }
}
