//! The flags that describe a message to send or publish.

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use clap::Args;
use squorum_admin_api::messages::MessageAttribute;
use squorum_client::RequestError;

use crate::input::parse_pair;
use crate::resource::Resource;

#[derive(Debug, Args)]
pub(crate) struct OutgoingArguments {
    /// Add a message attribute (can be repeated)
    ///
    /// The type is String unless you specify another, as in price:Number=12.5. The value of a Binary
    /// attribute must be in Base64.
    #[arg(long = "attribute", value_name = "NAME[:TYPE]=VALUE", value_parser = parse_attribute)]
    attributes: Vec<(String, MessageAttribute)>,

    /// Message group ID, which FIFO queues and topics require
    #[arg(long, value_name = "ID")]
    pub(crate) group: Option<String>,

    /// Deduplication ID of a FIFO message [default: a unique ID, unless content-based deduplication
    /// is enabled]
    #[arg(long, value_name = "ID")]
    pub(crate) deduplication_id: Option<String>,
}

fn parse_attribute(text: &str) -> Result<(String, MessageAttribute), String> {
    let (name, value) = parse_pair(text)?;
    let (name, data_type) = name.split_once(':').unwrap_or((&name, "String"));
    let is_binary = data_type.starts_with("Binary");
    let attribute = MessageAttribute {
        data_type: data_type.to_owned(),
        string_value: (!is_binary).then(|| value.clone()),
        binary_value: is_binary.then_some(value),
    };
    Ok((name.to_owned(), attribute))
}

impl OutgoingArguments {
    pub(crate) fn attributes(&self) -> BTreeMap<String, MessageAttribute> {
        self.attributes.iter().cloned().collect()
    }

    /// Fails if several messages would get the same deduplication ID, which would drop all but one.
    pub(crate) fn check_for_lines(
        &self,
        destination: &Resource,
        has_groups: bool,
    ) -> Result<(), RequestError> {
        match self.deduplication_id {
            Some(_) => Err(RequestError::other(
                "--deduplication-id applies to one message, but the file has one on each line",
            )),
            None if has_groups => Ok(()),
            None => self
                .send(destination, |_| Ok(()))
                .map_err(|error| RequestError::Other(format!("{error}, or --group-field NAME"))),
        }
    }

    /// Calls `send` with the deduplication ID. If the destination turns out to need one and the
    /// user gave none, calls it again with a unique ID.
    pub(crate) fn send<T>(
        &self,
        destination: &Resource,
        send: impl Fn(Option<&str>) -> Result<T, RequestError>,
    ) -> Result<T, RequestError> {
        if destination.is_fifo() && self.group.is_none() {
            return Err(RequestError::Other(format!(
                "{destination} is a FIFO {}, so the message needs a group; add --group ID",
                destination.kind
            )));
        }
        match send(self.deduplication_id.as_deref()) {
            Err(error) if error.mentions("ContentBasedDeduplication") => send(Some(&unique_id())),
            result => result,
        }
    }
}

/// Returns a deduplication ID that no other message has.
pub(crate) fn unique_id() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let nanoseconds = now.unwrap_or_default().as_nanos();
    format!("squorum-{nanoseconds:x}-{:x}", std::process::id())
}
