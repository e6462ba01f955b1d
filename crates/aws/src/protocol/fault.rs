use super::ResponseClass;

/// An error as its client gets it, whatever service it is of.
#[derive(Clone, Debug)]
pub(crate) struct Fault {
    /// `__type` of AWS JSON.
    pub(crate) json_type: &'static str,
    /// `Code` of the Query protocol.
    pub(crate) query_code: &'static str,
    pub(crate) status: u16,
    pub(crate) class: ResponseClass,
    pub(crate) message: String,
    /// The Query protocol's text, where it differs.
    pub(crate) query_message: Option<&'static str>,
    /// Whether AWS JSON calls the text `Message`, not `message`.
    pub(crate) has_capital_message: bool,
    /// Whether the client has to come again for its next request.
    pub(crate) closes_connection: bool,
}

impl Fault {
    /// Who is to blame, as both protocols write it.
    pub(crate) fn party(&self) -> &'static str {
        match self.status < 500 {
            true => "Sender",
            false => "Receiver",
        }
    }

    /// Returns the message without the canonical request, whose query may contain a message body.
    pub(super) fn audit_message(&self) -> &str {
        let parts = self.message.split_once(squorum_sigv4::EXPLANATION_START);
        parts.map_or(&self.message, |(message, _)| message)
    }

    pub(super) fn query_message(&self) -> &str {
        self.query_message.unwrap_or(&self.message)
    }
}
