//! Generates message bodies. Each body contains a tag, so that we can identify the message when it
//! is received.

use bytes::Bytes;

use crate::history::Tag;

/// Builds the body of a message. The body is the tag followed by padding, and the tag determines
/// the length of the padding.
pub(crate) fn for_tag(tag: Tag) -> Bytes {
    let mut body = format!("{} ", tag.0);
    let padding = (tag.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 53) as usize;
    body.extend(std::iter::repeat_n('x', padding));
    body.into()
}

/// Builds a body without padding. It names the tag twice, so that a corrupt body is not taken for
/// another one.
pub(crate) fn short(tag: Tag) -> Bytes {
    format!("{0} is message {0}", tag.0).into()
}

/// Extracts the tag from a body. Returns `None` if the body is corrupt.
pub(crate) fn tag(body: &Bytes) -> Option<Tag> {
    let text = std::str::from_utf8(body).ok()?;
    let tag = Tag(text.split(' ').next()?.parse().ok()?);
    (for_tag(tag) == *body || short(tag) == *body).then_some(tag)
}

/// Returns a tag that selects no tenant, which a published message needs. Its last two digits are
/// 99, so that it differs from the tags of producers, which end in their numbers.
pub(crate) fn tag_without_tenant(number: u64) -> Tag {
    Tag(number * 500 + 99)
}

/// Returns the message group ID to use on a standard queue. Most messages belong to one noisy
/// tenant, some belong to quiet tenants, and the rest have no tenant.
pub(crate) fn tenant(tag: Tag) -> String {
    let number = tag.0 / 100;
    match number % 5 {
        0 => String::new(),
        1 => format!("quiet-{}", number % 7),
        _ => "noisy".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_corrupt_body_is_detected() {
        for number in 0..500 {
            let body = for_tag(Tag(number));
            assert_eq!(tag(&body), Some(Tag(number)));
            assert_eq!(tag(&body.slice(1..)).filter(|tag| tag.0 == number), None);
        }
    }
}
