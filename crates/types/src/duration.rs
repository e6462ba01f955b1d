//! Parses the durations that users write in flags and files.

use std::time::Duration;

use jiff::SpanRelativeTo;
use jiff::fmt::friendly::SpanParser;

const EXPECTED: &str = "must be a number of seconds, or a duration such as 30s, 5m, 12h or 4d";

/// Parses a number of seconds, or one or more numbers with units. This includes every form that the
/// commands and the console print, such as `500ms`, `1.5 s`, `12m5s`, `1h 30m` and `2 days`.
pub fn parse_duration(text: &str) -> Result<Duration, &'static str> {
    // jiff would also accept a sign, and a comma that may have been meant to group digits.
    let is_plain = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || ". ".contains(it);
    if !text.chars().all(is_plain) {
        return Err(EXPECTED);
    }
    let number = text.trim_end_matches(|it: char| it == ' ' || it.is_alphabetic());
    let text = match (number.parse::<f64>(), text[number.len()..].trim()) {
        (Ok(_), "") => format!("{number}s"),
        // jiff allows a fraction only in smaller units.
        (Ok(days), "d" | "day" | "days") => format!("{:.3}s", days * 86_400.0),
        _ => text.trim_end().to_owned(),
    };
    let span = SpanParser::new().parse_span(text);
    let duration = span.and_then(|span| span.to_duration(SpanRelativeTo::days_are_24_hours()));
    duration.and_then(Duration::try_from).map_err(|_| EXPECTED)
}

/// Parses a duration that must be a whole number of seconds.
pub fn parse_seconds(text: &str) -> Result<u32, &'static str> {
    let duration = parse_duration(text)?;
    match duration.subsec_nanos() {
        0 => u32::try_from(duration.as_secs()).map_err(|_| "is too long"),
        _ => Err("must be a whole number of seconds"),
    }
}

/// Returns a parser for a whole number of seconds from `min` to `max`.
pub fn seconds_within(min: u32, max: u32) -> impl Fn(&str) -> Result<u32, String> + Clone {
    move |text| match parse_seconds(text)? {
        seconds if (min..=max).contains(&seconds) => Ok(seconds),
        _ => Err(format!("must be from {min} to {max} seconds")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_printed_form_is_accepted() {
        for (text, seconds) in [
            ("0", 0),
            ("45s", 45),
            ("14d", 1_209_600),
            ("12m5s", 725),
            ("1h 30m", 5_400),
            ("15 min", 900),
            ("2 days", 172_800),
            ("1.1h", 3_960),
            ("1.5d", 129_600),
        ] {
            assert_eq!(parse_seconds(text), Ok(seconds), "{text}");
        }
        assert_eq!(parse_duration("2.5"), Ok(Duration::from_millis(2_500)));
        assert_eq!(parse_duration("500ms"), Ok(Duration::from_millis(500)));
    }

    #[test]
    fn ambiguous_and_malformed_durations_are_rejected() {
        let invalid = ["", "s", "-1", "1h30", "1M", "1,5h", "1.2.3s", "1e3", "1 2s"];
        for text in invalid.into_iter().chain(["5ms", "99999d"]) {
            assert!(parse_seconds(text).is_err(), "{text}");
        }
    }
}
