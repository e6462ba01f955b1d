//! Recognizes a streamed JSON result that ends too early.
//!
//! Once a handler has started to stream, the Runtime Interface Emulator can no longer report its
//! failure, and ends the response as if it were complete.

use serde::de::IgnoredAny;
use serde_json::Deserializer;

/// Returns `true` if `text` ends inside a JSON object or array, possibly after complete ones.
/// Plain text such as `[INFO] done` is not cut off, because no continuation would make it JSON.
pub(super) fn is_cut_off(text: &str) -> bool {
    // Null characters separate the status and headers of a streamed HTTP response from its body.
    let is_separator = |it: char| it.is_ascii_whitespace() || matches!(it, '\0' | '\u{feff}');
    let mut rest = text.trim_matches(is_separator);
    while rest.starts_with(['{', '[']) {
        match first_value_bytes(rest) {
            Ok(bytes) => rest = rest[bytes..].trim_start_matches(is_separator),
            Err(error) if error.is_eof() => return true,
            // The parser reports an unfinished number, such as `1.`, as a syntax error.
            Err(_) => return first_value_bytes(&format!("{rest}0")).is_err_and(|it| it.is_eof()),
        }
    }
    false
}

fn first_value_bytes(text: &str) -> serde_json::Result<usize> {
    let mut values = Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next().transpose()?;
    Ok(values.byte_offset())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_types::Random;

    use super::*;

    const SCALARS: [&str; 7] = [
        "null",
        "true",
        "false",
        "0",
        "-12.5e+3",
        r#""]}\"\\\u00e9\n""#,
        "\"\u{1f600} text\"",
    ];

    fn container(random: &mut Random, depth: u32) -> String {
        let is_object = random.once_in(2);
        let items = Vec::from_iter((0..random.below(4)).map(|_| {
            let value = match depth > 0 && random.once_in(3) {
                true => container(random, depth - 1),
                false => SCALARS[random.below(SCALARS.len() as u64) as usize].to_owned(),
            };
            if is_object {
                format!("\"key\": {value}")
            } else {
                value
            }
        }));
        match is_object {
            true => format!("{{{}}}", items.join(",\n")),
            false => format!("[{}]", items.join(", ")),
        }
    }

    #[test]
    fn every_proper_prefix_of_an_object_or_array_is_cut_off() {
        let seed = std::env::var("SQUORUM_SEED").map_or(1, |it| it.parse().unwrap());
        println!("seed {seed}");
        let mut random = Random::new(seed);
        for start in ["", " \n", "\u{feff}", "{}\n[1]\n", "{}\0\0\0\0\0\0\0\0"] {
            for _ in 0..60 {
                let whole = container(&mut random, 3);
                assert!(!is_cut_off(&format!("{start}{whole}\n")), "{whole}");
                for length in 1..whole.len() {
                    let prefix = String::from_utf8_lossy(&whole.as_bytes()[..length]);
                    assert!(is_cut_off(&format!("{start}{prefix}")), "{prefix}");
                }
            }
        }
        assert!(is_cut_off(&"[".repeat(100_000)));
    }

    #[test]
    fn plain_text_is_not_cut_off() {
        for text in [
            "",
            "OK",
            "tru",
            "\"quoted",
            "done {",
            "[INFO] done",
            "[1] done",
            "[1/3 done",
            "[2024-01-01] done",
            "{name} is done",
            "{'key': 1}",
        ] {
            assert!(!is_cut_off(text), "{text}");
        }
    }
}
