//! The identity of the client that made a request.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

/// A twelve-digit AWS account ID.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AccountId(String);

impl AccountId {
    pub const DEFAULT: &'static str = "000000000000";

    /// Parses an account ID. Returns `None` unless `text` consists of exactly twelve digits.
    pub fn parse(text: &str) -> Option<AccountId> {
        let digits = text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit());
        digits.then(|| AccountId(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the ARN of the account's root in the partition of `region`.
    pub fn root_arn(&self, region: &Region) -> String {
        format!("arn:{}:iam::{self}:root", region.partition())
    }
}

impl Default for AccountId {
    fn default() -> Self {
        AccountId(Self::DEFAULT.to_owned())
    }
}

impl fmt::Display for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The name of a region, as it appears in the credential scope of a request signature.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Region(String);

impl Region {
    pub const DEFAULT: &'static str = "us-east-1";
    const BYTES_MAX: usize = 32;

    /// Parses a region name. Returns `None` unless `text` consists of 1 to 32 lower-case letters,
    /// digits and hyphens.
    pub fn parse(text: &str) -> Option<Region> {
        let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        let valid = (1..=Self::BYTES_MAX).contains(&text.len()) && text.bytes().all(allowed);
        valid.then(|| Region(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the AWS partition that contains this region, such as `aws` or `aws-cn`. The
    /// partition is the second field of an ARN.
    pub fn partition(&self) -> &'static str {
        const OTHERS: [(&str, &str); 4] = [
            ("cn-", "aws-cn"),
            ("us-gov-", "aws-us-gov"),
            ("us-iso-", "aws-iso"),
            ("us-isob-", "aws-iso-b"),
        ];
        let other = OTHERS.iter().find(|(start, _)| self.0.starts_with(start));
        other.map_or("aws", |(_, partition)| partition)
    }
}

impl Default for Region {
    fn default() -> Self {
        Region(Self::DEFAULT.to_owned())
    }
}

impl fmt::Display for Region {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Identifies a single attempt of an SDK call. An SDK retries a call until it receives a response,
/// and sends each attempt as a separate request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// A hash that identifies the call and stays the same across retries. A different caller,
    /// action or queue produces a different hash.
    pub call: [u8; 16],
    /// The attempt number, starting at 1.
    pub number: u32,
}

/// The client that made a request. This value is passed through every layer of the server, because
/// it is needed to check accounts, policies and network rules.
#[derive(Clone, Debug)]
pub struct Caller {
    /// The account in which unqualified queue names are resolved.
    pub account: AccountId,
    pub region: Region,
    /// The ARN-like name of the principal that signed the request, or `anonymous`.
    pub principal: String,
    /// The value that consumers see in a message's `SenderId` attribute. This is the principal's
    /// unique ID, or the principal's name if authentication is disabled.
    pub sender_id: String,
    pub source_address: IpAddr,
    /// The request ID, which appears in the response and in the logs.
    pub request_id: String,
    /// Identifies the SDK call that this request belongs to and its attempt number, so that retries
    /// can be detected. This is only set for requests that modify queues, and only if the client
    /// sends an attempt number.
    pub attempt: Option<Attempt>,
}

impl Caller {
    /// The principal of a request without a signature.
    pub const ANONYMOUS: &'static str = "anonymous";

    /// Returns the caller for work that the cluster performs by itself, such as receiving messages
    /// for a function. `service` is a service principal such as `lambda.amazonaws.com`.
    pub fn service(service: &str, account: AccountId, region: Region) -> Caller {
        Caller {
            account,
            region,
            principal: service.to_owned(),
            sender_id: service.to_owned(),
            source_address: Ipv4Addr::LOCALHOST.into(),
            request_id: String::new(),
            attempt: None,
        }
    }

    /// Returns `true` if the request has a signature. The signature is verified only if
    /// authentication is enabled.
    pub fn is_signed(&self) -> bool {
        self.principal != Caller::ANONYMOUS
    }

    /// Returns `true` if the caller is a verified IAM user or role session. This is possible only
    /// if authentication is enabled.
    pub fn is_user_or_role(&self) -> bool {
        self.is_signed() && !self.principal.ends_with(":root")
    }
}
