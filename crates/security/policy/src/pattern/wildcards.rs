//! A fast path that only compares the start and end of a pattern. This is all that is needed if the
//! pattern has at most one `*`.

use super::{Case, MANY, ONE, is_continuation};

/// Compares the text with the parts of the pattern before the first `*` and after the last `*`.
/// Returns `None` if both parts match but the rest of the pattern still needs to be checked.
pub(super) fn match_ends(mut pattern: &[u8], mut text: &[u8], case: Case) -> Option<bool> {
    let is_same = |expected: u8, found: u8| {
        expected == found || (case == Case::Insensitive && expected.eq_ignore_ascii_case(&found))
    };
    // Both loops terminate because every iteration consumes one byte of the pattern.
    loop {
        (pattern, text) = match (pattern, text) {
            ([MANY, ..], _) => break,
            ([], _) => return Some(text.is_empty()),
            ([ONE, more @ ..], [_, rest @ ..]) => {
                let continued = rest.iter().take_while(|byte| is_continuation(**byte));
                (more, &rest[continued.count()..])
            }
            ([expected, more @ ..], [found, rest @ ..]) if is_same(*expected, *found) => {
                (more, rest)
            }
            _ => return Some(false),
        };
    }
    loop {
        (pattern, text) = match (pattern, text) {
            ([MANY], _) => return Some(true),
            ([.., MANY], _) => return None,
            ([more @ .., ONE], [.., _]) => {
                let start = text.iter().rposition(|byte| !is_continuation(*byte));
                (more, &text[..start.unwrap_or(0)])
            }
            ([more @ .., expected], [rest @ .., found]) if is_same(*expected, *found) => {
                (more, rest)
            }
            _ => return Some(false),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::super::syntax::{Syntax, parse};
    use super::*;
    use crate::Budget;
    use crate::pattern::automaton;

    const WILDCARDS: Syntax = Syntax {
        wildcards: true,
        variables: false,
    };

    /// Matches a pattern using the automaton. Also checks that the `match_ends` fast path gives the
    /// same answer, if it gives one.
    fn matches(pattern: &str, text: &str, case: Case) -> bool {
        let (bytes, budget) = (parse(pattern, WILDCARDS).bytes, Budget::default());
        let searched = automaton::any_matches(&[&*bytes], text.as_bytes(), case, &budget);
        let decided = match_ends(&bytes, text.as_bytes(), case);
        assert!(
            decided.is_none_or(|it| it == searched),
            "{pattern} and {text}"
        );
        searched
    }

    fn matches_exact_case(pattern: &str, text: &str) -> bool {
        matches(pattern, text, Case::Sensitive)
    }

    fn naive(pattern: &[char], text: &[char]) -> bool {
        match (pattern, text) {
            (['*', rest @ ..], _) => (0..=text.len()).any(|at| naive(rest, &text[at..])),
            ([expected, rest @ ..], [found, more @ ..]) => {
                (*expected == '?' || expected == found) && naive(rest, more)
            }
            _ => pattern.is_empty() && text.is_empty(),
        }
    }

    /// Returns all strings of up to `length` characters.
    fn strings(alphabet: &str, length: usize) -> Vec<Vec<char>> {
        (0..length).fold(vec![Vec::new()], |shorter, _| {
            let longer = shorter.iter().flat_map(|start| {
                alphabet
                    .chars()
                    .map(move |last| [start, &[last][..]].concat())
            });
            longer.chain([Vec::new()]).collect()
        })
    }

    #[test]
    fn short_patterns_agree_with_a_backtracking_matcher() {
        // These two non-ASCII characters were chosen because their UTF-8 encodings end with the
        // same byte.
        let texts = strings("aì€", 3);
        for pattern in strings("*?a€", 5) {
            for text in &texts {
                let (written, given) = (String::from_iter(&pattern), String::from_iter(text));
                assert_eq!(
                    matches_exact_case(&written, &given),
                    naive(&pattern, text),
                    "{written} and {given}"
                );
            }
        }
    }

    #[test]
    fn patterns_of_one_batch_are_independent() {
        let long = format!("*{}*", "a?".repeat(70));
        let patterns = ["*x*y", "z*z*", &long].map(|it| parse(it, WILDCARDS).bytes);
        let any = |text: &str| {
            automaton::any_matches(
                &patterns,
                text.as_bytes(),
                Case::Sensitive,
                &Budget::default(),
            )
        };
        assert!(any("axby") && any("zaz") && any(&"aä".repeat(70)));
        assert!(!any("xyzz") && !any(&"aä".repeat(69)));
    }

    #[test]
    fn patterns_match_the_entire_text() {
        for (pattern, text) in [
            ("", ""),
            ("*", ""),
            ("a*", "a"),
            ("*a*b*", "xxaxxb"),
            ("*ab", "aab"),
            ("a*bc*bd", "abcbcbd"),
            ("?*?", "äö"),
            ("a**b", "ab"),
            ("*.?", "a.b.c"),
        ] {
            assert!(matches_exact_case(pattern, text), "{pattern} and {text}");
        }
        for (pattern, text) in [
            ("", "a"),
            ("a", ""),
            ("a?", "a"),
            ("*a", "ab"),
            ("a*b*a", "ab"),
            ("?", "ab"),
            ("*ab*ab", "ab"),
            ("A*", "a"),
        ] {
            assert!(!matches_exact_case(pattern, text), "{pattern} and {text}");
        }
        assert!(matches("sqs:Send*", "SQS:sendMessage", Case::Insensitive));
        assert!(matches("sqs:*Mess*", "SQS:SENDmESSAGE", Case::Insensitive));
    }

    /// A naive backtracking matcher would take exponential time on this input.
    #[test]
    fn pathological_patterns_finish_quickly() {
        let pattern = "*a".repeat(2_000) + "b";
        assert!(!matches_exact_case(&pattern, &"a".repeat(10_000)));
    }
}
