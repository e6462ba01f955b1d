use std::fmt;

use squorum_types::{AccountId, MessageId, QueueName, Region};

const NAME_BYTES_MAX: usize = 256;

/// A topic ARN of the form `arn:aws:sns:REGION:ACCOUNT:NAME`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicArn {
    pub region: Region,
    pub account: AccountId,
    name: String,
}

impl TopicArn {
    /// Creates a topic ARN, or returns `None` if the name is invalid. A name consists of letters,
    /// digits, hyphens and underscores, with an optional `.fifo` suffix. It must be 1 to 256
    /// characters long, including the suffix.
    pub fn new(region: Region, account: AccountId, name: &str) -> Option<TopicArn> {
        let stem = name.strip_suffix(QueueName::FIFO_SUFFIX).unwrap_or(name);
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
        let is_valid =
            !stem.is_empty() && name.len() <= NAME_BYTES_MAX && stem.bytes().all(is_allowed);
        is_valid.then(|| TopicArn {
            region,
            account,
            name: name.to_owned(),
        })
    }

    pub fn parse(text: &str) -> Option<TopicArn> {
        let (partition, rest) = text.strip_prefix("arn:")?.split_once(":sns:")?;
        let mut parts = rest.splitn(3, ':');
        let region = Region::parse(parts.next()?).filter(|it| it.partition() == partition)?;
        TopicArn::new(region, AccountId::parse(parts.next()?)?, parts.next()?)
    }

    /// Returns the ARN prefix shared by all of an account's topics in a region.
    pub fn prefix(region: &Region, account: &AccountId) -> String {
        format!("arn:{}:sns:{region}:{account}:", region.partition())
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn is_fifo(&self) -> bool {
        self.name.ends_with(QueueName::FIFO_SUFFIX)
    }
}

impl fmt::Display for TopicArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&TopicArn::prefix(&self.region, &self.account))?;
        f.write_str(&self.name)
    }
}

/// The UUID that identifies a subscription.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SubscriptionId(pub [u8; 16]);

impl SubscriptionId {
    /// Derives the message ID that this subscriber sees from the ID of the published message. The
    /// derivation is part of the on-disk format and must never change.
    pub fn message_id_for(self, publication: MessageId) -> MessageId {
        publication.for_subscription(self.0)
    }

    fn parse(text: &str) -> Option<SubscriptionId> {
        let number = u128::from_str_radix(&text.replace('-', ""), 16).ok()?;
        Some(SubscriptionId(number.to_be_bytes())).filter(|id| id.to_string() == text)
    }
}

impl fmt::Display for SubscriptionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        MessageId(self.0).fmt(f)
    }
}

/// A subscription ARN, which consists of the topic ARN, a colon and the subscription ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubscriptionArn {
    pub topic: TopicArn,
    pub id: SubscriptionId,
}

impl SubscriptionArn {
    pub fn parse(text: &str) -> Option<SubscriptionArn> {
        let (topic, id) = text.rsplit_once(':')?;
        Some(SubscriptionArn {
            topic: TopicArn::parse(topic)?,
            id: SubscriptionId::parse(id)?,
        })
    }
}

impl fmt::Display for SubscriptionArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.topic, self.id)
    }
}
