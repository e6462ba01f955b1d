/// Returns `true` if two strings are equal after Unicode case folding.
pub(crate) fn equal_ignoring_case(one: &str, other: &str) -> bool {
    if one.is_ascii() && other.is_ascii() {
        return one.eq_ignore_ascii_case(other);
    }
    folded(one).eq(folded(other))
}

/// Returns the cost of [`equal_ignoring_case`]. Non-ASCII strings cost more because they need table
/// lookups.
pub(crate) fn folding_steps(one: &str, other: &str) -> usize {
    let per_byte = if one.is_ascii() && other.is_ascii() {
        1
    } else {
        64
    };
    (one.len() + other.len()) / 16 + one.len().min(other.len()) * per_byte
}

/// Folds the case of a string. This takes three conversions, because some letters have no
/// one-to-one mapping. For example, `ẞ` becomes `ß`, then `SS`, then `ss`.
fn folded(text: &str) -> impl Iterator<Item = char> {
    let lower = text.chars().flat_map(char::to_lowercase);
    let upper = lower.flat_map(char::to_uppercase);
    upper.flat_map(char::to_lowercase)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_is_ignored_in_any_alphabet() {
        for (one, other) in [
            ("John", "jOHN"),
            ("ΣΊΣΥΦΟΣ", "σίσυφος"),
            ("STRASSE", "Straße"),
            ("ẞ", "ß"),
        ] {
            assert!(equal_ignoring_case(one, other), "{one}");
        }
        for (one, other) in [("é", "e"), ("a", "ab"), ("ß", "s"), ("", "a")] {
            assert!(!equal_ignoring_case(one, other), "{one}");
        }
    }
}
