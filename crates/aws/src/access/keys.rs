//! What conditions of policies may ask of a request. All of it is from this side: headers and parameters of
//! the same names change nothing.

use std::borrow::Cow;

use squorum_iam::{KeyValue, Keys};
use squorum_types::{QueueTags, Region, Timestamp};
use time::OffsetDateTime;

use super::Requester;

/// Tags that a request gives or takes away.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum RequestTags<'a> {
    #[default]
    None,
    Given(&'a [(&'a str, &'a str)]),
    Removed(&'a [&'a str]),
}

pub(crate) struct RequestKeys<'a> {
    pub(crate) requester: &'a Requester,
    pub(crate) region: &'a Region,
    pub(crate) tags: RequestTags<'a>,
    /// Of the queue; asked only by policies that name them.
    pub(crate) resource_tags: &'a (dyn Fn() -> QueueTags + Sync),
    pub(crate) service_keys: &'a [(&'a str, &'a str)],
}

impl<'a> RequestKeys<'a> {
    /// Of a request that is about no queue.
    pub(crate) fn new(requester: &'a Requester, region: &'a Region) -> RequestKeys<'a> {
        RequestKeys {
            requester,
            region,
            tags: RequestTags::None,
            resource_tags: &QueueTags::new,
            service_keys: &[],
        }
    }
}

impl Keys for RequestKeys<'_> {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        let Some(name) = name.strip_prefix("aws:") else {
            let (_, value) = self.service_keys.iter().find(|(key, _)| *key == name)?;
            return Some(KeyValue::One(Cow::from(*value)));
        };
        let origin = &self.requester.origin;
        let address = || Some(Cow::from(origin.address.to_string()));
        let value = match name {
            "currenttime" => Some(iso_8601(self.requester.now).into()),
            "epochtime" => Some((self.requester.now.0 / 1000).to_string().into()),
            "securetransport" => Some(origin.is_secure.to_string().into()),
            "useragent" => self.user_agent().map(Cow::from),
            "requestedregion" => Some(self.region.as_str().into()),
            "sourceip" if origin.endpoint.is_none() => address(),
            "vpcsourceip" if origin.endpoint.is_some() => address(),
            "sourcevpce" => origin.endpoint.as_deref().map(Cow::from),
            "sourcevpc" => origin.network.as_deref().map(Cow::from),
            "tagkeys" => return self.tag_keys(),
            _ => match name.split_once('/')? {
                ("requesttag", key) => self.request_tag(key),
                ("resourcetag", key) => self.resource_tag(key),
                _ => None,
            },
        };
        value.map(KeyValue::One)
    }
}

impl RequestKeys<'_> {
    fn user_agent(&self) -> Option<&str> {
        self.requester.user_agent.as_ref()?.to_str().ok()
    }

    fn tag_keys(&self) -> Option<KeyValue<'_>> {
        let keys: Vec<Cow<'_, str>> = match self.tags {
            RequestTags::None => return None,
            RequestTags::Given(tags) => tags.iter().map(|(key, _)| Cow::from(*key)).collect(),
            RequestTags::Removed(keys) => keys.iter().map(|key| Cow::from(*key)).collect(),
        };
        (!keys.is_empty()).then_some(KeyValue::Set(keys))
    }

    /// Keys of tags ignore case in the names of conditions.
    fn request_tag(&self, key: &str) -> Option<Cow<'_, str>> {
        let RequestTags::Given(tags) = self.tags else {
            return None;
        };
        let found = tags.iter().find(|(name, _)| name.eq_ignore_ascii_case(key));
        found.map(|(_, value)| Cow::from(*value))
    }

    fn resource_tag(&self, key: &str) -> Option<Cow<'_, str>> {
        let mut tags = (self.resource_tags)().into_iter();
        let found = tags.find(|(name, _)| name.eq_ignore_ascii_case(key));
        found.map(|(_, value)| Cow::from(value))
    }
}

/// As `aws:CurrentTime` says it.
pub fn iso_8601(time: Timestamp) -> String {
    let seconds = i64::try_from(time.0 / 1000).unwrap_or(i64::MAX);
    let time = OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    let (date, (hour, minute, second)) = (time.date(), time.to_hms());
    let (year, month, day) = (date.year(), u8::from(date.month()), date.day());
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z")
}
