use squorum_types::{AccountId, QueueName};

use crate::shape::Text;
use crate::sqs::error::ApiError;

/// Maximum length of a queue URL. An HTTP client cannot send a longer URL to a node.
const URL_BYTES_MAX: usize = 64 * 1024;

/// The account and queue name in a queue URL. They are taken from the last two path segments. The
/// rest of the URL is ignored, so clients can use any host name to reach the service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct QueueAddress {
    /// The queue's account. If the URL does not include one, this is `None` and the caller's
    /// account is used.
    pub(crate) account: Option<AccountId>,
    pub(crate) name: QueueName,
}

impl QueueAddress {
    /// Returns the queue address from the `QueueUrl` parameter, falling back to the request path.
    pub(crate) fn from_request(
        url: Option<&Text<'_>>,
        path: &str,
    ) -> Result<QueueAddress, ApiError> {
        match url.map(Text::as_str) {
            Some(url) if !url.is_empty() => QueueAddress::parse(url),
            _ if path.len() > 1 => QueueAddress::parse(path),
            _ => Err(ApiError::missing("QueueUrl")),
        }
    }

    /// Parses a queue URL, the path of a queue URL, or a bare queue name.
    pub(crate) fn parse(url: &str) -> Result<QueueAddress, ApiError> {
        if url.len() > URL_BYTES_MAX {
            return Err(ApiError::QueueDoesNotExist);
        }
        let path = match url.split_once("://") {
            Some((_, rest)) => rest.split_once('/').map_or("", |(_, path)| path),
            None => url,
        };
        let path = path.split(['?', '#']).next().unwrap_or("");
        let mut segments = path.rsplit('/').filter(|segment| !segment.is_empty());
        let name = segments.next().unwrap_or("");
        let name = QueueName::parse(name).map_err(|_| ApiError::QueueDoesNotExist)?;
        let account = segments.next().and_then(AccountId::parse);
        Ok(QueueAddress { account, name })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn reads_the_last_two_segments() {
        for url in [
            "http://localhost:9324/123456789012/orders.fifo",
            "https://sqs.eu-west-1.amazonaws.com/123456789012/orders.fifo/",
            "http://localhost/some/prefix/123456789012/orders.fifo?x=1",
            "/123456789012/orders.fifo",
            "localhost:9324/123456789012/orders.fifo",
        ] {
            let address = QueueAddress::parse(url).unwrap();
            assert_eq!(address.account.unwrap().as_str(), "123456789012", "{url}");
            assert_eq!(address.name.as_str(), "orders.fifo", "{url}");
        }
        for url in [
            "orders",
            "http://localhost/orders",
            "http://localhost/queue/orders",
        ] {
            let address = QueueAddress::parse(url).unwrap();
            assert_eq!(
                (address.account, address.name.as_str()),
                (None, "orders"),
                "{url}"
            );
        }
        for url in [
            "",
            "/",
            "http://localhost",
            "http://",
            "http://localhost/a/b c",
            "ä",
        ] {
            assert_eq!(
                QueueAddress::parse(url),
                Err(ApiError::QueueDoesNotExist),
                "{url}"
            );
        }
    }
}
