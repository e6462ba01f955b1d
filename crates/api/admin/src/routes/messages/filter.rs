//! Filters peeked messages by body, cause and attributes.

use memchr::memmem;
use squorum_admin_api::messages::Message;
use squorum_types::service::PeekedMessage;

use super::causes::group_id;

/// A set of conditions, all of which a message must satisfy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Filter {
    /// Text that must occur in the body.
    pub(super) body: Option<String>,
    /// The text of a [`squorum_management::TextSearch`].
    pub(super) search: Option<String>,
    /// The ID of a group of dead letters.
    pub(super) cause: Option<String>,
    /// Names and exact values of message attributes or system attributes. Binary values are
    /// compared in base64.
    pub(super) attributes: Vec<(String, String)>,
}

impl Filter {
    /// Returns `true` if the message body matches the filter. We check this before converting the
    /// message to JSON, because converting the body is the most expensive part of building a
    /// response.
    pub(super) fn matches_body(&self, message: &PeekedMessage) -> bool {
        let wanted = self.body.as_ref();
        wanted.is_none_or(|text| memmem::find(&message.body, text.as_bytes()).is_some())
    }

    pub(super) fn matches_cause(&self, message: &PeekedMessage) -> bool {
        self.cause
            .as_ref()
            .is_none_or(|id| *id == group_id(message))
    }

    pub(super) fn matches_attributes(&self, converted: &Message) -> bool {
        self.attributes.iter().all(|(name, value)| {
            let own = converted
                .message_attributes
                .get(name)
                .and_then(|attribute| {
                    let binary = attribute.binary_value.as_ref();
                    attribute.string_value.as_ref().or(binary)
                });
            own.or_else(|| converted.attributes.get(name)) == Some(value)
        })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::super::convert::tests::message;
    use super::super::convert::to_message;
    use super::*;

    fn is_match(body: Option<&str>, attributes: &[(&str, &str)]) -> bool {
        let attributes = attributes.iter();
        let filter = Filter {
            body: body.map(str::to_owned),
            attributes: attributes
                .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
                .collect(),
            ..Filter::default()
        };
        let message = message(b"order 17 for Ms H\xc3\xa4u\xc3\x9fer");
        let converted = to_message(&message).unwrap();
        filter.matches_body(&message) && filter.matches_attributes(&converted)
    }

    #[test]
    fn a_message_must_match_every_condition() {
        assert!(is_match(None, &[]));
        assert!(is_match(Some("17 for"), &[]));
        assert!(is_match(Some("Häußer"), &[]));
        assert!(!is_match(Some("order 18"), &[]));
        assert!(is_match(None, &[("kind", "order")]));
        assert!(is_match(None, &[("blob", "/wA=")]));
        assert!(is_match(None, &[("MessageGroupId", "group")]));
        assert!(is_match(
            Some("order"),
            &[("kind", "order"), ("ApproximateReceiveCount", "2")]
        ));
        for invalid in [
            ("kind", "orde"),
            ("kind", ""),
            ("Kind", "order"),
            ("none", ""),
        ] {
            assert!(
                !is_match(None, &[("kind", "order"), invalid]),
                "{invalid:?}"
            );
        }
    }
}
