//! The values that policy conditions can refer to. Clients cannot override these values by sending
//! headers or parameters with the same names.

use std::borrow::Cow;
use std::cell::OnceCell;

use squorum_policy::{KeyValue, Keys};
use squorum_types::Timestamp;

use crate::{AccessError, AccessRequest, Request, Tags};

/// A set of condition keys and their values. Key names are stored in lowercase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConditionKeys {
    values: Vec<(String, KeyValue<'static>)>,
    unknown: Vec<&'static str>,
}

impl ConditionKeys {
    /// The keys that describe the connection of a request.
    pub const NETWORK: &[&str] = &[
        "aws:referer",
        "aws:securetransport",
        "aws:sourceip",
        "aws:sourcevpc",
        "aws:sourcevpce",
        "aws:useragent",
        "aws:vpcsourceip",
    ];

    /// Makes the statements that test one of these keys inapplicable. A name without its `/` suffix
    /// stands for a whole family of keys, such as `aws:principaltag`.
    pub fn add_unknown(&mut self, names: &[&'static str]) {
        self.unknown.extend(names);
    }

    pub fn add(&mut self, name: impl Into<String>, value: &str) {
        let value = KeyValue::One(Cow::Owned(value.to_owned()));
        self.values.push((name.into(), value));
    }

    /// Adds a multivalued key, unless it has no values.
    pub fn add_set<'v>(&mut self, name: &str, values: impl IntoIterator<Item = &'v str>) {
        let values: Vec<_> = values.into_iter().map(|it| it.to_owned().into()).collect();
        if !values.is_empty() {
            self.values.push((name.to_owned(), KeyValue::Set(values)));
        }
    }

    /// Adds `aws:RequestTag/…` and `aws:TagKeys` for the tags that a request sets.
    pub fn add_request_tags<'v>(&mut self, tags: impl Iterator<Item = (&'v str, &'v str)> + Clone) {
        for (key, value) in tags.clone() {
            self.add(format!("aws:requesttag/{}", key.to_lowercase()), value);
        }
        self.add_tag_keys(tags.map(|(key, _)| key));
    }

    /// Adds `aws:TagKeys` for the tags that a request removes.
    pub fn add_tag_keys<'v>(&mut self, keys: impl IntoIterator<Item = &'v str>) {
        self.add_set("aws:tagkeys", keys);
    }
}

impl Keys for ConditionKeys {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        let (_, value) = self.values.iter().find(|(known, _)| known == name)?;
        Some(match value {
            KeyValue::One(text) => KeyValue::One(Cow::Borrowed(text)),
            KeyValue::Set(texts) => {
                KeyValue::Set(texts.iter().map(|it| Cow::from(&**it)).collect())
            }
        })
    }

    fn is_unknown(&self, name: &str) -> bool {
        let is_match = |unknown: &&str| name.split('/').next() == Some(unknown);
        self.unknown.iter().any(is_match)
    }
}

/// Provides the condition keys that describe a request and its resource. Keys that describe the
/// principal are supplied by the policy evaluator instead.
pub(crate) struct RequestContext<'a> {
    access: &'a AccessRequest<'a>,
    /// The HTTP request, or `None` if the access does not come from a network client.
    request: Option<Request<'a>>,
    now: Timestamp,
    tags: OnceCell<Result<Tags, AccessError>>,
}

impl<'a> RequestContext<'a> {
    pub(crate) fn new(
        access: &'a AccessRequest<'a>,
        request: Option<Request<'a>>,
        now: Timestamp,
    ) -> Self {
        RequestContext {
            access,
            request,
            now,
            tags: OnceCell::new(),
        }
    }

    /// Returns an error if a condition needed the resource's tags and they could not be read. We
    /// must not allow the request in that case, because a `Deny` statement may depend on the tags.
    pub(crate) fn check_tags(self) -> Result<(), AccessError> {
        self.tags.into_inner().transpose().map(drop)
    }

    fn resource_tag(&self, key: &str) -> Option<Cow<'_, str>> {
        let load = self.access.resource.tags.as_ref()?;
        let lowered = |(name, value): (String, String)| (name.to_lowercase(), value);
        let tags = self
            .tags
            .get_or_init(|| Ok(load()?.into_iter().map(lowered).collect()));
        let mut tags = tags.as_ref().ok()?.iter();
        let (_, value) = tags.find(|(name, _)| name == key)?;
        Some(value.into())
    }

    fn network_key(&self, name: &str) -> Option<Cow<'_, str>> {
        let request = self.request?;
        let origin = request.origin;
        let address = || Some(Cow::from(origin.address.to_string()));
        match name {
            "aws:securetransport" => Some(origin.is_secure.to_string().into()),
            "aws:useragent" => request.user_agent().map(Cow::from),
            "aws:sourceip" if origin.endpoint.is_none() => address(),
            "aws:vpcsourceip" if origin.endpoint.is_some() => address(),
            "aws:sourcevpce" => origin.endpoint.as_deref().map(Cow::from),
            "aws:sourcevpc" => origin.network.as_deref().map(Cow::from),
            _ => None,
        }
    }
}

impl Keys for RequestContext<'_> {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        if let Some(value) = self.access.keys.value(name) {
            return Some(value);
        }
        let resource = &self.access.resource;
        let value = match (name, name.split_once('/')) {
            ("aws:currenttime", _) => self.now.iso_8601().into(),
            ("aws:epochtime", _) => (self.now.0 / 1000).to_string().into(),
            ("aws:requestedregion", _) => resource.region.as_str().into(),
            (_, Some(("aws:resourcetag", key))) => self.resource_tag(key)?,
            (_, Some(("iam:resourcetag", key))) if resource.kind.starts_with("AWS::IAM::") => {
                self.resource_tag(key)?
            }
            _ => self.network_key(name)?,
        };
        Some(KeyValue::One(value))
    }

    fn is_unknown(&self, name: &str) -> bool {
        self.access.keys.is_unknown(name)
    }
}
